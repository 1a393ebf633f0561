"""An upgraded cluster keeps its data format until an operator asks for the newest one."""

import pytest

from raft_zmq import RejectedError
from raft_zmq.requests import administration
from raft_zmq.wire.frames import NODE_PROTOCOL_VERSION
from raftlab.simulation.nodes.workloads import RandomOperations


@pytest.fixture
def upgraded(simulate, monkeypatch):
    """Create a cluster as a release with this protocol version did."""

    def new(version, oldest=1):
        monkeypatch.setattr("raft_zmq.requests.upgrade.OLDEST_VERSION", oldest)
        monkeypatch.setattr(administration, "NODE_PROTOCOL_VERSION", version)
        return simulate()

    return new


def formats(cluster):
    cluster.run_for(1.0)
    return {node.node.parts.storage.identity.format for node in cluster if node.is_up}


@pytest.mark.parametrize("version", range(1, NODE_PROTOCOL_VERSION))
def test_format_stays_until_the_operator_asks(upgraded, version, tmp_path):
    cluster = upgraded(version)
    cluster.wait_for_steps(cluster.start_workload(RandomOperations()))
    with cluster.client() as client:
        revision = client.get_prefix(b"").revision
        client.put(b"a", b"1")
        assert next(client.watch(b"a", after=revision)).value == b"1"
    cluster.succeed("backup", str(tmp_path / "backup"))
    cluster.transfer(cluster.followers()[0])
    cluster.grow("n4")
    assert formats(cluster) == {version}
    assert "You can still roll back" in cluster.succeed("status")
    for _ in range(2):
        cluster.succeed("finalize", knows=(cluster.followers()[0],))
    assert formats(cluster) == {NODE_PROTOCOL_VERSION}
    assert cluster.succeed("status").endswith("Data format 4, which requires version 0.13.0 or later.")
    cluster.check()


@pytest.mark.parametrize("version", [1, 2])
def test_oldest_formats_are_migrated(upgraded, version):
    assert formats(upgraded(version, oldest=3)) == {3}


@pytest.mark.parametrize(("fault", "after_s"), [("kill", 0.01), ("kill", 5.0), ("cut_power", 1.0), ("pause", 1.0)])
def test_format_stays_while_a_member_is_down(upgraded, fault, after_s):
    """It may be in the middle of a rollback, although it has announced the new version."""
    cluster = upgraded(2)
    down = cluster[cluster.followers()[0]]
    getattr(down, fault)()
    cluster.run_for(after_s)
    assert cluster.raftctl("finalize").failed(1, "Upgrade, start or remove the other members")
    with pytest.raises(RejectedError) as raised:
        cluster.client().transact(put={b"a": b"1"})
    assert raised.value.kind == "not_upgraded"
    down.kill()
    cluster.start(down.name)
    cluster.wait_for_voters()
    assert formats(cluster) == {2}, "a rejected request has no later effect"


@pytest.mark.parametrize("role", ["follower", "leader"])
def test_watch_survives_a_failed_member_before_the_upgrade_is_final(upgraded, role):
    cluster = upgraded(2)
    with cluster.client() as client:
        changes = client.watch(b"a", after=client.get_prefix(b"").revision)
        client.put(b"a", b"1")
        assert next(changes).value == b"1"
        followers = cluster.followers()
        cluster.kill(next(name for name in cluster.nodes if (name in followers) == (role == "follower")))
        cluster.run_for(5.0)
        client.put(b"a", b"2")
        assert next(changes).value == b"2"
    assert formats(cluster) == {2}


def test_recovery_keeps_the_format(upgraded):
    cluster = upgraded(2)
    cluster.wipe("n2", "n3")
    cluster.kill("n1")
    cluster["n1"].start(recovers=True)
    cluster.start(*cluster.nodes)
    cluster.wait_for_voters()
    assert formats(cluster) == {2}


def test_status_does_not_blame_a_rollback_for_a_node_that_is_down(simulate):
    cluster = simulate()
    cluster.kill(cluster.followers()[0])
    shown = cluster.succeed("status")
    assert "which requires version" in shown
    assert "rolled back" not in shown


def test_operations_of_format_4_are_refused_until_the_upgrade_is_final(upgraded):
    cluster = upgraded(3)
    with cluster.client() as client, client.lock(b"job") as lock:
        calls = (
            lambda: client.put(b"a", b"1", while_held=lock),
            lambda: client.transact(expect=client.get_prefix(b"a")),
            lambda: client.delete_prefix(b"a"),
        )
        for call in calls:
            with pytest.raises(RejectedError, match="run `raftctl finalize`"):
                call()

        cluster.succeed("finalize")

        assert [call() for call in calls] == [None, True, 1]
