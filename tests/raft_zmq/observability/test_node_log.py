"""What the logs of real nodes show about their entries."""

import pytest

from raft_zmq import events
from raft_zmq.errors import RaftLabError
from raft_zmq.node import digest_log


def digests(node) -> dict[int, str]:
    return {event.index: event.digest for event in node.logged(events.Applied)}


def write(cluster, count: int, pause_s: float = 0.0) -> None:
    with cluster.client() as client:
        for number in range(count):
            client.put(b"key", b"%d" % number)
            cluster.run_for(pause_s)


def test_all_nodes_log_the_last_entry_once_when_writes_pause(simulate):
    cluster = simulate()
    write(cluster, 20)
    cluster.run_for(1)
    last = cluster["n1"].status
    assert [digests(node).get(last.last_applied) for node in cluster] == [last.digest] * 3

    cluster.run_for(3)
    assert len(cluster["n1"].logged(events.Applied)) == len(digests(cluster["n1"]))


def test_a_node_that_missed_an_election_logs_the_same_digests_for_it(simulate):
    cluster = simulate()
    write(cluster, 20)
    old_leader = cluster["n1"].status.leader_id
    cluster.kill(old_leader)
    write(cluster, 5)
    cluster.start(old_leader)
    cluster.run_for(1)

    leader = cluster[cluster["n1"].status.leader_id]
    last_old_index = leader.logged(events.BecameLeader)[-1].last_log_index
    for index in (last_old_index, last_old_index + 1):
        assert len({digests(node)[index] for node in cluster}) == 1


def test_occasional_writes_do_not_each_cause_a_line(simulate):
    cluster = simulate(1)
    write(cluster, 100, pause_s=0.7)
    assert len(digests(cluster["n1"])) < 50

    cluster.run_for(digest_log.LONG_IDLE_S + 1)
    assert max(digests(cluster["n1"])) == cluster["n1"].status.last_applied


def stages(node, command: str) -> list[type]:
    return [type(event) for event in node.logged(events.WriteEvent) if event.command == command]


def test_debug_level_follows_the_first_writes_after_a_pause_on_all_nodes(simulate):
    cluster = simulate(log_level="debug")
    write(cluster, 200)
    cluster.run_for(1)
    cluster.put(b"x", b"1")
    cluster.run_for(1)

    for node in cluster:
        assert stages(node, "put key=0") == [events.WriteAppended, events.WriteCommitted, events.WriteApplied]
        assert stages(node, "put x=1") == stages(node, "put key=0")
        assert len(node.logged(events.WriteEvent)) == 3 * 11


def test_an_overwritten_write_is_never_logged_as_committed(simulate):
    cluster = simulate(log_level="debug")
    old_leader = cluster[cluster["n1"].status.leader_id]
    client = cluster.client(timeout_s=0.1)
    client.put(b"x", b"kept")
    cluster.partition([old_leader.name], cluster.followers())
    with pytest.raises(RaftLabError):
        client.put(b"x", b"lost")

    cluster.run_for(2)
    cluster.heal()
    cluster.run_for(5)
    assert old_leader.logged(events.LogTruncated)
    assert stages(old_leader, "put x=lost") == [events.WriteAppended]


def test_default_level_logs_no_keys_or_values(simulate):
    cluster = simulate(1)
    cluster.put(b"secret", b"secret")
    assert "secret" not in str(cluster["n1"].logged(events.Event))


@pytest.mark.slow
def test_only_a_node_that_keeps_waiting_suggests_raftctl_init(simulate):
    healthy = simulate()
    waiting = simulate(start=False)
    waiting.start("n1")
    for cluster, hints in ((healthy, 0), (waiting, 1)):
        cluster.run_for(35)
        assert str(cluster["n1"].logged(events.Message)).count("raftctl init") == hints
