"""How the disks of the servers affect replication and leadership: full disks and slow ones."""

import msgspec

from raft_zmq.core import inputs
from raft_zmq.core.interface import Role
from raft_zmq.core.messages import AppendEntries, AppendReply
from raft_zmq.node.disk_watch import server_with_better_disk
from tests.raft_zmq.core.raft_group import Group
from tests.raft_zmq.core.raft_server import Server, append, append_reply, leader, log


def hears(server: Server, follower: str, *, full: bool = False, sync_ms: int = 0) -> None:
    """That follower holds the whole log, and reports its disk."""
    reply = append_reply(server.term, server.raft.state.log.last_index)
    server.receive(follower, msgspec.structs.replace(reply, disk_full=full, sync_ms=sync_ms))


def test_full_leader_rejects_commands_and_serves_reads():
    """a leader with a full disk"""
    server = leader()
    server.step(inputs.DiskChanged(True))
    before = server.raft.state.log.last_index
    server.propose(b"x", ticket=7)
    (rejection,) = server.rejected
    assert (rejection.ticket, rejection.reason) == (7, "disk_full")
    assert "n1" in rejection.detail
    assert server.raft.state.log.last_index == before
    server.read(ticket=8)
    token = server.sent_to("n2", AppendEntries)[-1].read_token
    server.acknowledge("n2", read_token=token)
    assert [granted.ticket for granted in server.reads] == [8]
    server.step(inputs.DiskChanged(False))
    server.propose(b"x", ticket=9)
    assert [accepted.ticket for accepted in server.accepted] == [9]


def test_leader_needs_a_majority_with_disk_space():
    """It appends no entries that it cannot commit."""
    server = leader()
    hears(server, "n2", full=True)
    server.propose(b"x")
    assert server.rejected == []
    hears(server, "n3", full=True)
    server.propose(b"x")
    assert [rejection.reason for rejection in server.rejected] == ["disk_full"]
    assert "n2, n3" in server.rejected[0].detail
    hears(server, "n3")
    server.propose(b"x")
    assert len(server.rejected) == 1


def test_full_follower_gets_entries_if_another_fails():
    """There is no majority without it. The leader rejects further commands."""
    group = Group("n1", "n2", "n3")
    group.elect("n1")
    group.step("n3", inputs.DiskChanged(True))
    group.run(1.0)
    group.stop("n2")
    group.propose(b"x")
    group.run_until(lambda: group["n1"].commands() == [b"x"])
    group.propose(b"y")
    assert [rejection.reason for rejection in group["n1"].rejected] == ["disk_full"]


def test_follower_with_full_disk_reports_it():
    server = Server(term=1, entries=log(1, 1))
    server.step(inputs.DiskChanged(True))
    server.take_sent()
    server.receive("n2", append(1, prev=(2, 1), entries=log(1, 1, 1)[2:], commit=3))
    (reply,) = server.sent_to("n2", AppendReply)
    assert (reply.ok, reply.match_index, reply.disk_full) == (True, 3, True)
    server.receive("n2", append(1, prev=(4, 1)))
    assert server.sent_to("n2", AppendReply)[-1].disk_full, "a rejection reports it too"


def test_full_followers_get_entries_needed_for_a_majority():
    """Before its first entry is committed, the new leader cannot serve reads."""
    group = Group("n1", "n2", "n3")
    for name in ("n1", "n2", "n3"):
        group.step(name, inputs.DiskChanged(True))
    group.elect("n1")
    group.run_until(lambda: group["n1"].commit_index == group["n1"].raft.state.log.last_index)


def test_leader_resumes_sending_after_a_disk_has_space():
    group = Group("n1", "n2", "n3")
    group.elect("n1")
    group.step("n3", inputs.DiskChanged(True))
    group.run(1.0)
    before = group["n3"].raft.state.log.last_index
    group.delivered.clear()
    for number in range(20):
        group.step("n1", inputs.Propose(number, [b"x" * 100]))
        group.run(0.1)
    assert group["n1"].commit_index == before + 20
    assert group["n3"].raft.state.log.last_index == before
    sent = [m for _, to, m in group.delivered if to == "n3" and isinstance(m, AppendEntries)]
    assert sent, "heartbeats go on"
    assert all(message.entries == () for message in sent)
    assert group["n3"].role is Role.FOLLOWER
    group.step("n3", inputs.DiskChanged(False))
    group.run_until(lambda: group["n3"].commit_index == before + 20)


def test_leader_with_full_disk_transfers_leadership():
    """If all disks are equal, the leader remains."""
    server = leader()

    def target(full: bool = False) -> str:
        return server_with_better_disk(server.raft.status(), full, slow_s=0.1)

    assert target() == "n3"
    hears(server, "n3", sync_ms=200)
    assert target() == "n2"
    hears(server, "n2", sync_ms=200)
    assert target() == "", "all are slow"
    hears(server, "n3", full=True)
    assert target(full=True) == "n2", "slow is better than full"
    hears(server, "n2", full=True)
    assert target(full=True) == "", "all are full"


def test_transfer_prefers_a_disk_with_space():
    server = leader()
    server.propose(b"x")
    server.acknowledge("n3")
    hears(server, "n3", full=True)
    server.step(inputs.TransferLeadership(1, ""))
    assert server.raft.state.transfer is not None
    assert server.raft.state.transfer.target == "n2"
