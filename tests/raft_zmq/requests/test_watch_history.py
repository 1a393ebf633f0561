"""A watch resumes on a node that has just loaded a snapshot, or is told that it cannot."""

from itertools import islice

import pytest

from raft_zmq import CompactedError


def restart(cluster):
    cluster.kill(*cluster.nodes)
    cluster.start(*cluster.nodes)


def replace_disk(cluster):
    cluster.wipe(name := cluster.followers()[0])
    cluster.start(name)
    cluster.wait_for_voters()
    cluster.transfer(name)


@pytest.mark.parametrize("load_snapshot", [restart, replace_disk])
def test_watch_resumes_from_each_revision_without_a_gap(simulate, load_snapshot):
    """The snapshot has space for three and a half transactions."""
    cluster = simulate(trailing_entries=0)
    client, revisions = cluster.client(), []
    for number in range(6):
        revisions.append(client.get_many([]).revision)
        client.transact(put=dict.fromkeys((b"a", b"b"), bytes([number]) * 35_000))
    cluster.wait_until_equal()
    for _ in range(2):  # the changes also survive a second snapshot
        client.delete(b"absent")
        cluster.wait_until_equal()
        for node in cluster:
            client.snapshot(node.address)
        load_snapshot(cluster)
    for revision in revisions[:3]:
        with pytest.raises(CompactedError):
            next(client.watch(after=revision))
    for first, revision in enumerate(revisions[3:], 3):
        wanted = [(key, number) for number in range(first, 6) for key in (b"a", b"b")]
        changes = islice(client.watch(after=revision), len(wanted))
        assert [(change.key, change.value[0]) for change in changes] == wanted
