"""Failures of nodes and of the network: a cluster works while a majority does, and says so if none does."""

import msgspec
import pytest

from raft_zmq import events
from raft_zmq.errors import NotLeaderError
from raft_zmq.wire.client_messages import PROCESS_FAULT_DELAY_S, Read, Write
from raft_zmq.wire.commands import ClaimLock, Get, Outcome, Put
from raftlab.simulation.nodes.cluster import CLIENTS
from raftlab.simulation.nodes.host import SimulatedHost
from raftlab.simulation.nodes.workloads import RandomOperations
from tests.raft_zmq.client.programs import Blocking


def test_write_without_a_majority_exits_3(simulate):
    cluster = simulate(5)
    victims = [cluster.leader(), *cluster.followers()[:2]]
    cluster.kill(*victims)
    assert cluster.raftctl("put", "key", "lost?").failed(3, "No response")
    cluster.start(victims[0])
    cluster.succeed("put", "key", "after")
    assert cluster.succeed("get", "key") == "after"


def test_stopped_leader_is_replaced_without_an_election_timeout(simulate):
    cluster = simulate()
    old = cluster[cluster.leader()]
    old.stop()
    cluster.run_for(0.1)
    assert cluster.current_leader() not in ("", old.name)
    assert [event.reason for event in old.logged(events.NodeStopped)] == ["SIGTERM"]


@pytest.mark.parametrize("lease_reads", [False, True])
def test_paused_leader_serves_no_stale_read(simulate, lease_reads):
    """Rule 19: the read is already waiting when the old leader continues."""
    cluster = simulate(lease_reads=lease_reads)
    client, old, others = cluster.client(), cluster[cluster.leader()], cluster.followers()
    client.put(b"key", b"before")
    assert client.get(b"key") == b"before"
    cluster.partition([old.name], others)
    old.pause()
    cluster.put(b"key", b"after")
    cluster.scheduler.at(0.05, old.resume)
    with pytest.raises(NotLeaderError):
        client.ask(lambda request_id: Read(request_id, msgspec.msgpack.encode(Get(b"key"))), Outcome, old.address)


def test_new_leader_does_not_expire_a_lock_early(simulate, monkeypatch):
    """Maintenance is due in every turn, so also in the one that receives the winning vote."""
    monkeypatch.setattr("raft_zmq.node.loop.MAINTENANCE_S", 0.0)
    cluster, ttl_s = simulate(), 10
    client, leader = cluster.client(), cluster[cluster.leader()]

    def claim(owner):
        command = msgspec.msgpack.encode(ClaimLock(b"job", owner, ttl_s * 1000))
        return client.ask(lambda request_id: Write(request_id, command), Outcome, leader.address).output

    cluster.run_for(3.0)
    claimed_s = cluster.now_s
    assert claim(b"first")
    cluster.run_for(0.3)  # the next step of the clock starts the time-to-live
    leader = cluster[cluster.followers()[0]]
    cluster.transfer(leader.name)
    cluster.run_for(claimed_s + ttl_s - 0.1 - cluster.now_s)
    assert not claim(b"second")
    cluster.run_for(2.0)
    assert claim(b"second")


def test_minority_leader_steps_down(simulate):
    """Rule 24, thesis 6.2: without a majority there is neither a write nor a read, and no stale value."""
    cluster = simulate(5)
    minority, majority = [cluster.leader(), cluster.followers()[0]], cluster.followers()[1:]
    client, term = cluster.client(), cluster[minority[0]].status.term
    command = client.open_session().next_command(Put(b"key", b"of the minority"))
    cluster.partition(minority, majority)
    cluster.run_for(2.0)
    client.put(b"key", b"after")
    for node in (cluster[name] for name in minority):
        for request in (
            lambda request_id: Read(request_id, msgspec.msgpack.encode(Get(b"key"))),
            lambda request_id: Write(request_id, command),
        ):
            with pytest.raises(NotLeaderError) as rejected:
                client.ask(request, Outcome, node.address)
            assert rejected.value.leader_id == ""
        assert node.logged(events.BecamePreCandidate)[-1].term == node.status.term == term, "pre-votes raise no terms"
    cluster.heal()
    cluster.wait_for_voters()
    assert cluster.leader() in majority
    assert client.get(b"key") == b"after"
    cluster.check()


def test_silent_follower(simulate):
    """It is not ready, and a new leader does not send it the same entries again and again (rule 36)."""
    cluster = simulate(fault_injection=True)
    silent, leader = cluster.followers()
    cluster.succeed("fault", silent, "drop")
    cluster.transfer(leader)
    for _ in range(20):
        cluster.put(b"key", bytes(100_000))
    cluster.run_until(lambda: not cluster[silent].status.ready, f"{silent} not to be ready")
    assert cluster.network.sent_bytes[leader, silent] < 100_000
    cluster.succeed("fault", silent, "clear")
    cluster.wait_for_voters()


def test_nodes_support_every_fault_of_raftctl(simulate):
    """The node logs each kind of fault, and `clear` ends them all."""
    cluster = simulate(1, fault_injection=True)
    node, kinds = cluster["n1"], ["full_disk", "drop", "delay", "duplicate", "partition", "slow_disk"]
    for kind in kinds:
        cluster.succeed("fault", "n1", kind, "--seconds", "0.2")
    assert [event.kind for event in node.logged(events.FaultInjected)] == kinds
    cluster.run_until(lambda: node.logged(events.DiskFull), "the full disk to be reported")
    cluster.succeed("fault", "n1", "full_disk", "--for", "0.1")  # replaces the long one
    cluster.run_until(lambda: node.logged(events.DiskUsable), "the end of the full disk")
    cluster.put(b"key", b"value")
    assert {round(event.sync_s, 1) for event in node.logged(events.SlowDisk)} == {0.2}
    cluster.succeed("fault", "n1", "clear")
    assert node.logged(events.FaultCleared)


@pytest.mark.parametrize(("fault", "has_begun"), [("pause", True), ("kill --for 5", True), ("kill", False)])
def test_raftctl_waits_for_a_process_fault_unless_its_container_may_end(simulate, monkeypatch, fault, has_begun):
    def inject_later(_host, request, **_):
        cluster.scheduler.at(PROCESS_FAULT_DELAY_S, begun.append, request)

    begun = []
    monkeypatch.setattr(SimulatedHost, "inject_process_fault", inject_later)
    cluster = simulate(1, fault_injection=True)

    cluster.succeed("fault", "n1", *fault.split())

    assert bool(begun) == has_begun


def test_fault_ends_by_itself(simulate):
    """A client that injects a fault and then crashes leaves no fault behind."""
    cluster = simulate(fault_injection=True)
    old = cluster[cluster.leader()]
    cluster.start_workload(RandomOperations())
    cluster.succeed("fault", old.name, "partition", "--for", "2")
    cluster.run_for(1.9)
    assert (len(old.logged(events.SteppedDown)), old.logged(events.FaultCleared)) == (1, [])
    cluster.run_for(0.4)
    assert old.logged(events.FaultCleared)
    cluster.check()


def test_fault_injection_needs_its_setting(simulate):
    assert simulate(1).raftctl("fault", "n1", "drop").failed(2, "fault_injection")


def test_first_write_reports_its_whole_timeout(simulate):
    cluster = simulate()
    program = Blocking(cluster, timeout_s=5)
    cluster.set_bandwidth(CLIENTS, 10_000)  # enough to open the session, but not for the value
    cluster.partition([CLIENTS], cluster.nodes)
    write = program.start(program.client.put, b"photo", bytes(100_000))
    cluster.run_for(2)
    cluster.heal()

    assert "within 5 s. The request was sent" in str(write.wait(5))
