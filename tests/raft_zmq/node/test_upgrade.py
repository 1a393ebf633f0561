"""An upgraded cluster keeps its data format until an operator asks for the newest one."""

import pytest

from raft_zmq import KeyInfo, RejectedError
from raft_zmq.requests import administration
from raft_zmq.state_machine.revisions import floor_at
from raft_zmq.wire.frames import NODE_PROTOCOL_VERSION
from raftlab.simulation.nodes.workloads import RandomOperations
from tests.released.new_calls import check_refused, new_calls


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
    assert cluster.succeed("status").endswith("Data format 5, which requires version 0.14.0 or later.")
    cluster.check()


def test_finalize_skips_to_the_current_time(upgraded):
    """The disks may be copies from before an earlier finalize."""
    cluster = upgraded(4)
    floor = floor_at(cluster.client_host().unix_time_s() - 10)  # the nodes' clocks differ

    cluster.succeed("finalize")

    assert cluster.client().put(b"key", b"") > floor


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

        revision, *outputs = (call() for call in calls)
        assert (revision > lock.token, outputs) == (True, [True, 1])


@pytest.mark.parametrize("version", [3, 4])
def test_calls_of_format_5_are_refused_until_the_upgrade_is_final(upgraded, version):
    cluster = upgraded(version)
    with cluster.client() as client, client.lock(b"job") as lock:
        check_refused(client, lock)

        cluster.succeed("finalize")

        for call in new_calls(client, lock).values():
            call()
    cluster.check()


def test_keys_have_revision_1_until_they_are_written_in_format_5(upgraded):
    cluster = upgraded(4)
    with cluster.client() as client:
        client.transact(put={b"kept": b"1", b"written": b"1"})
        cluster.succeed("snapshot", "n1")
        client.put(b"kept", b"2")
        cluster.succeed("snapshot", "n2")
        read = client.get_prefix(b"")
        cluster.succeed("finalize")

        assert client.transact(expect=read), "a read from before still compares values"
        revision = client.put(b"written", b"2")
        for name in cluster.nodes:
            cluster.kill(name)
            cluster.start(name)
            cluster.wait_for_voters()
            cluster.transfer(name)

            values = client.get_prefix(b"")
            assert [values.info(key) for key in values] == [KeyInfo(1, 1, 0, b""), KeyInfo(1, revision, 0, b"")]


def test_finalize_fails_if_an_older_leader_confirms_its_own_format(upgraded, monkeypatch):
    cluster = upgraded(4)
    monkeypatch.setattr("raft_zmq.requests.upgrade.NODE_PROTOCOL_VERSION", 4)

    assert cluster.raftctl("finalize").failed(1, "uses data format 4, not 5")
