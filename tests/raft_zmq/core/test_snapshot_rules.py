"""Log compaction and InstallSnapshot (§7, Figure 13), seen from both ends."""

import msgspec
import pytest

from raft_zmq.core import inputs
from raft_zmq.core import membership as memberships
from raft_zmq.core.interface import Role
from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import AppendEntries, AppendReply, HardState, InstallSnapshot, SnapshotReply, TimeoutNow
from raft_zmq.core.progress import ProgressState
from raft_zmq.core.ready import LogRead
from raft_zmq.core.stored import Stored
from raft_zmq.events import MembershipChanged, SnapshotSendStarted, SnapshotSent
from tests.raft_zmq.core.raft_group import Group
from tests.raft_zmq.core.raft_server import (
    ELECTION_TIMEOUT_S,
    HEARTBEAT_INTERVAL_S,
    Server,
    append,
    append_rejection,
    append_reply,
    incarnation,
    log,
    members,
)

MEMBERS = Membership(voters=members("n1", "n2", "n3"))


def chunk(offset: int = 0, data: bytes = b"", *, last=(5, 2), term: int = 3, done: bool = False) -> InstallSnapshot:
    """A chunk of the snapshot that ends at `last` = (index, term)."""
    return InstallSnapshot(
        term=term,
        last_index=last[0],
        last_term=last[1],
        membership=memberships.encode(MEMBERS),
        offset=offset,
        total_bytes=12,
        data=data,
        done=done,
    )


def wants(offset: int, *, last=(5, 2), term: int = 3, installed: bool = False) -> SnapshotReply:
    return SnapshotReply(term=term, last_index=last[0], last_term=last[1], next_offset=offset, installed=installed)


# the follower's end


def test_a_snapshot_drops_a_log_that_differs():
    """rule 20: otherwise the whole log goes (Figure 13, InstallSnapshot RPC, 7)"""
    server = Server(term=3, entries=log(1, 1, 1, 1, 1, 1, 3), commit_index=1)
    server.receive("n2", chunk(0, b"all", done=True))
    assert server.log_resets == [(5, 2)]
    assert server.log_terms() == []
    state = server.raft.state
    assert (state.commit_index, state.last_applied, state.log.last_index, state.log.last_term) == (5, 5, 5, 2)
    (_, installing), installed = server.take_sent()
    assert (installing.installing, installing.match_index, installed) == (True, 0, ("n2", wants(0, installed=True)))
    server.receive("n2", append(3, prev=(5, 2), entries=log(1, 1, 2, 2, 2, 3)[5:]))
    assert server.log_terms() == [3]


def test_snapshot_keeps_later_entries_of_a_matching_log():
    """rule 20: the suffix stays, for it may have been acknowledged (Figure 13, InstallSnapshot RPC, 6)"""
    server = Server(term=3, entries=log(1, 1, 2, 2, 2, 3, 3), commit_index=1)
    server.receive("n2", chunk(0, b"all", done=True))
    assert (server.snapshot_chunks, server.log_resets) == ([], [])
    assert server.log_terms() == [1, 1, 2, 2, 2, 3, 3]
    assert server.commit_index == 5
    assert server.take_sent() == [("n2", wants(0, installed=True))]


def test_a_snapshot_of_what_is_committed_changes_nothing():
    """rule 20: a late one"""
    server = Server(term=3, entries=log(1, 1, 2, 2, 2, 3, 3), commit_index=6)
    server.receive("n2", chunk(0, b"all", last=(2, 1), done=True))
    assert (server.snapshot_chunks, server.commit_index) == ([], 6)
    assert server.take_sent() == [("n2", wants(0, last=(2, 1), installed=True))]


def test_chunks_are_taken_in_order_and_once():
    """Figure 13: data at the given offset; the reply names the next byte that is wanted"""
    server = Server(term=3)
    for offset, data in [(0, b"abcd"), (8, b"ijkl"), (0, b"abcd"), (4, b"efgh")]:
        server.receive("n2", chunk(offset, data))
    assert [taken.offset for taken in server.snapshot_chunks] == [0, 4]
    assert [reply.next_offset for _, reply in server.take_sent()] == [4, 4, 4, 8]
    server.receive("n2", chunk(8, b"ijkl", done=True))
    assert b"".join(taken.data for taken in server.snapshot_chunks) == b"abcdefghijkl"
    assert server.commit_index == 5


@pytest.mark.parametrize(("sender", "last"), [("n3", (5, 2)), ("n2", (6, 2))])
def test_another_snapshot_starts_from_its_own_beginning(sender, last):
    """Figure 13: another leader's file, or a newer one, may differ in its bytes"""
    server = Server(term=3)
    server.receive("n2", chunk(0, b"abcd"))
    server.take_sent()
    server.receive(sender, chunk(4, b"efgh", last=last, term=4))
    assert server.take_sent() == [(sender, wants(0, last=last, term=4))]
    assert len(server.snapshot_chunks) == 1


def test_snapshot_of_an_older_term_is_rejected():
    """reject stale term (§5.1; rule 10)"""
    server = Server(term=9)
    server.receive("n2", chunk(0, b"abcd"))
    ((_, reply),) = server.take_sent()
    assert isinstance(reply, AppendReply)
    assert (reply.ok, reply.term, server.snapshot_chunks) == (False, 9, [])


def test_damaged_snapshot_is_requested_again():
    """rule 28: it is checked before it takes the place of anything"""
    server = Server(term=3, entries=log(1))
    server.raft.step(0.0, inputs.Received("n2", incarnation("n2"), chunk(0, b"abcd", done=True)))
    server.raft.ready()
    server.raft.advance()
    server.step(inputs.SnapshotFailed(5))
    assert (server.log_terms(), server.commit_index) == ([1], 0)
    server.receive("n2", chunk(4, b"efgh"))
    assert server.take_sent() == [("n2", wants(0))]


def test_no_appends_during_a_snapshot_installation():
    """rule 20: what came in between the last chunk and its installation would go with the old log, acknowledged"""
    server = Server(term=3)
    server.raft.step(0.0, inputs.Received("n2", incarnation("n2"), chunk(0, b"all", done=True)))
    server.raft.step(0.0, inputs.Received("n2", incarnation("n2"), append(3, entries=log(1, 1))))
    ready = server.raft.ready()
    assert (ready.entries, [reply.match_index for _, reply in ready.messages_after_sync]) == ([], [0])


def test_installing_server_replies_to_heartbeats_and_does_nothing_else():
    """The caller restores the state machine in the background."""
    server = Server(term=3, entries=log(1, 1))
    raft = server.raft
    for message in (append(3, prev=(2, 1), commit=2), chunk(0, b"all", done=True), append(3), TimeoutNow(term=3)):
        raft.step(0.0, inputs.Received("n2", incarnation("n2"), message))
    raft.step(60.0, inputs.Tick())
    ready = raft.ready()
    raft.advance()
    replies = [(reply.ok, reply.match_index, reply.installing) for _, reply in ready.messages_after_sync]
    assert replies == [(True, 2, False), (True, 0, True), (True, 0, True)]
    assert (ready.committed, ready.messages, server.role, raft.has_ready()) == ([], [], Role.FOLLOWER, False)
    server.step(inputs.SnapshotFailed(5))
    assert [entry.index for entry in server.applied] == [1, 2]


# the leader's end


def leader(*, entries: int = 10, snapshot_index: int = 8, **options: object) -> Server:
    """A leader of term 2 that has compacted its log up to a snapshot; n2 holds all of it, n3 has not replied yet."""
    server = Server(**{"term": 1, "entries": log(*[1] * entries), "trailing_entries": 0, **options})
    server.become_leader()
    server.acknowledge("n2")
    server.step(inputs.SnapshotWritten(snapshot_index, 1, 0))
    server.take_sent()
    return server


def behind(server: Server) -> None:
    """n3 turns out to hold nothing."""
    probed_at = server.raft.state.progress["n3"].next_index - 1
    server.receive("n3", append_rejection(2, prev_log_index=probed_at, hint=(0, 0)))


def test_follower_behind_the_log_gets_a_snapshot():
    """§7: with the configuration and the term of its last entry"""
    server = leader()
    assert server.raft.state.log.first_index == 9
    behind(server)
    (message,) = server.sent_to("n3", InstallSnapshot)
    assert (message.last_index, message.last_term, message.offset) == (8, 1, 0)
    assert memberships.decode(message.membership) == MEMBERS
    assert server.raft.state.progress["n3"].state is ProgressState.SNAPSHOT


def test_snapshot_has_the_configuration_of_its_index():
    """§7: a newer one, in the entries after it, may yet be rolled back"""
    server = leader()
    server.step(inputs.ChangeMembership(1, members("n1", "n2"), ()))
    assert server.raft.state.membership.joint
    behind(server)
    (message,) = server.sent_to("n3", InstallSnapshot)
    assert memberships.decode(message.membership) == MEMBERS


def test_next_chunk_is_sent_after_each_reply():
    """Figure 13"""
    server = leader()
    behind(server)
    for offset in (300, 600, 0, 300):
        server.take_sent()
        server.receive("n3", wants(offset, last=(8, 1), term=2))
        assert [message.offset for message in server.sent_to("n3", InstallSnapshot)] == [offset]


def test_late_replies_do_not_double_the_stream():
    """Figure 13: or every chunk from there on would go out twice"""
    server = leader()
    behind(server)
    server.take_sent()
    for _ in range(3):
        server.receive("n3", wants(300, last=(8, 1), term=2))
    server.receive("n3", wants(600, last=(4, 1), term=2))
    behind(server)
    assert [message.offset for message in server.sent_to("n3", InstallSnapshot)] == [300]


def test_snapshot_receiver_gets_heartbeats_but_no_entries():
    """§5.2, §7"""
    server = leader()
    behind(server)
    server.take_sent()
    server.propose(b"x")
    server.wait(HEARTBEAT_INTERVAL_S)
    to_follower = server.sent_to("n3", AppendEntries)
    assert [(message.prev_log_index, message.entries) for message in to_follower] == [(0, ())]


def test_deleted_snapshot_is_replaced_by_the_newer_one():
    """§7: its file could not be read any more"""
    server = leader(entries=20)
    behind(server)
    server.receive("n3", wants(300, last=(8, 1), term=2))
    server.step(inputs.SnapshotWritten(20, 1, 0))
    server.take_sent()
    server.step(inputs.SnapshotGone("n3"))
    (message,) = server.sent_to("n3", InstallSnapshot)
    assert (message.last_index, message.offset) == (20, 0)


def receiving(**options: object) -> Server:
    """A leader that has sent n3 a part of the snapshot up to entry 8."""
    server = leader(entries=20, **options)
    behind(server)
    server.receive("n3", wants(300, last=(8, 1), term=2))
    server.take_sent()
    return server


def needs_from(server: Server) -> int:
    return next(follower.needs_from for follower in server.raft.status().followers if follower.node_id == "n3")


def write_and_compact(server: Server, keeps_log: bool = True) -> int:
    """n2 acknowledges one more entry, and a snapshot covers it; returns its index."""
    server.propose(b"x")
    server.acknowledge("n2")
    index = server.commit_index
    server.step(inputs.LogKept(needs_from(server) if keeps_log else 0))
    server.step(inputs.SnapshotWritten(index, 2, 0))
    server.take_sent()
    return index


def chunks(server: Server) -> list[tuple[int, int]]:
    """The snapshot and offset of each chunk to n3 since the last call."""
    sent = [(chunk.last_index, chunk.offset) for chunk in server.sent_to("n3", InstallSnapshot)]
    server.take_sent()
    return sent


def reply_to_heartbeats(server: Server, seconds: float, read_token: int | None = None) -> None:
    """n3 replies to each heartbeat, or to old ones that had this token."""
    for _ in range(round(seconds / HEARTBEAT_INTERVAL_S)):
        server.wait(HEARTBEAT_INTERVAL_S)
        server.acknowledge("n3", 0, read_token=server.raft.state.read_token if read_token is None else read_token)


def test_failed_snapshot_is_replaced_by_a_newer_one():
    """§7: a damaged file or a lack of space would spoil it again"""
    server = receiving()
    index = write_and_compact(server)
    server.receive("n3", wants(0, last=(8, 1), term=2))
    assert chunks(server) == [(index, 0)]
    assert needs_from(server) == index + 1


def test_window_of_chunks_grows_with_each_reply():
    server = leader(sent_chunk_bytes=100, inflight_bytes_max=600)
    behind(server)
    sent = [chunks(server)]
    for offset in (100, 200, 200, 400):
        server.receive("n3", wants(offset, last=(8, 1), term=2))
        sent.append(chunks(server))
    assert [[offset for _, offset in each] for each in sent] == [[0], [100, 200], [300, 400], [], [500, 600]]


def test_chunk_is_sent_again_only_after_a_reply_to_a_later_message():
    """On a slow link, the replies to earlier heartbeats arrive while the chunk is still on its way."""
    server = receiving()
    reply_to_heartbeats(server, 5 * ELECTION_TIMEOUT_S[1], read_token=0)
    assert chunks(server) == []
    reply_to_heartbeats(server, 2 * HEARTBEAT_INTERVAL_S)
    assert chunks(server) == [(8, 300)]


def test_transfer_that_makes_progress_is_not_restarted():
    """§7: not even if the entries after its snapshot are gone, so that another one must follow"""
    server = receiving()
    index = write_and_compact(server, keeps_log=False)
    assert needs_from(server) == 0
    server.receive("n3", wants(600, last=(8, 1), term=2))
    assert chunks(server) == [(8, 600)]
    server.receive("n3", wants(0, last=(8, 1), term=2, installed=True))
    assert chunks(server) == [(index, 0)]


@pytest.mark.parametrize("keeps_log", [True, False])
def test_interrupted_transfer_is_resumed_if_the_log_was_kept(keeps_log):
    server = receiving()
    index = write_and_compact(server, keeps_log)
    server.step(inputs.ReportUnreachable("n3"))
    assert chunks(server) == [(8, 300) if keeps_log else (index, 0)]


def test_silent_follower_gets_no_snapshot():
    """The leader would keep its log for a follower that may be gone for good."""
    server = leader()
    server.wait(2 * ELECTION_TIMEOUT_S[1])
    index = write_and_compact(server)
    server.step(inputs.ReportUnreachable("n3"))
    server.wait(2 * ELECTION_TIMEOUT_S[1])
    assert (chunks(server), needs_from(server)) == ([], 0)
    reply_to_heartbeats(server, HEARTBEAT_INTERVAL_S)
    assert chunks(server) == [(index, 0)]


def test_receiver_gets_entries_after_a_long_installation():
    """§7: they come from the disk, because the leader has written snapshots of its own in the meantime"""
    server = receiving()
    server.wait(2 * ELECTION_TIMEOUT_S[1])
    write_and_compact(server)
    index = write_and_compact(server)
    assert server.raft.log.first_index == index + 1
    server.receive("n3", wants(0, last=(8, 1), term=2, installed=True))
    sent = [(each.prev_log_index, each.prev_log_term, each.entries[-1]) for each in server.sent_to("n3", AppendEntries)]
    assert [(*before, last.index, last.term) for *before, last in sent] == [(8, 1, 20, 1), (20, 1, index, 2)]
    assert chunks(server) == []


def test_log_is_kept_for_a_follower_catching_up():
    """§7: what it lacks is kept until it has been as far as the others"""
    server = receiving()
    server.wait(3 * HEARTBEAT_INTERVAL_S)
    server.receive("n3", wants(0, last=(8, 1), term=2, installed=True))
    server.acknowledge("n3", 10)
    write_and_compact(server)
    server.step(inputs.ReportUnreachable("n3"))
    assert [message.prev_log_index for message in server.sent_to("n3", AppendEntries)] == [10]
    assert needs_from(server) == 11
    server.acknowledge("n3")
    assert needs_from(server) == 0


def test_trailing_entries_avoid_a_snapshot():
    """§7"""
    server = leader(trailing_entries=3)
    assert server.raft.state.log.first_index == 6
    server.receive("n3", append_rejection(2, prev_log_index=10, hint=(5, 1)))
    assert [message.prev_log_index for message in server.sent_to("n3", AppendEntries)] == [5]


def test_a_server_starts_from_its_snapshot():
    """§7: what it holds is applied, committed, and what the log's checks begin with"""
    group = Group("n1", "n2", "n3", trailing_entries=0)
    group.elect("n1")
    group.propose(b"x", b"y")
    group.await_agreement()
    group["n2"].take_snapshot()
    group.propose(b"z")
    group.await_agreement()
    group.restart("n2")
    state = group["n2"].raft.state
    assert (state.log.first_index, state.log.last_index, state.last_applied) == (4, 4, 3)
    group.propose(b"!")
    group.await_agreement()
    assert group["n2"].commands() == [b"x", b"y", b"z", b"!"]


def test_a_leader_reports_the_start_and_the_end_of_a_transfer():
    server = leader()
    server.events.clear()
    behind(server)

    server.receive("n3", wants(0, last=(4, 1), term=2, installed=True))
    assert server.follower("n3").state == "snapshot", "an older snapshot does not end it"

    server.receive("n3", wants(0, last=(8, 1), term=2, installed=True))
    assert server.events == [SnapshotSendStarted(term=2, to="n3", index=8), SnapshotSent(term=2, to="n3", index=8)]


def test_a_transfer_ends_if_the_follower_turns_out_to_have_the_entries():
    server = receiving()
    server.acknowledge("n3", 8)
    assert (server.follower("n3").state, chunks(server)) == ("replicate", [])


def test_a_reply_to_a_chunk_confirms_the_leader():
    """§8: the receiver may be needed for a majority"""
    server = leader()
    server.read(ticket=7)
    behind(server)
    (message,) = server.sent_to("n3", InstallSnapshot)

    server.receive("n3", msgspec.structs.replace(wants(300, last=(8, 1), term=2), read_token=message.read_token))

    assert [granted.ticket for granted in server.reads] == [7]


@pytest.mark.parametrize(
    "message", [chunk(0, b"part"), chunk(0, b"all", done=True), chunk(last=(1, 1))], ids=["part", "last", "known"]
)
def test_a_follower_echoes_the_read_token_of_a_chunk(message):
    server = Server(term=3, entries=log(1))
    server.receive("n2", msgspec.structs.replace(message, read_token=7))
    assert server.sent[0][1].read_token == 7


def test_an_installed_snapshot_brings_its_configuration():
    server = Server(voters=("n1", "n2"), term=3)
    server.receive("n2", chunk(0, b"all", done=True))

    assert server.events[-1] == MembershipChanged(term=3, index=5, voters=("n1", "n2", "n3"), outgoing=(), learners=())
    assert (server.raft.log.snapshot_index, server.raft.log.snapshot_term, server.raft.log.stable_index) == (5, 2, 5)


def test_a_follower_frees_its_applied_entries_before_it_restores_a_snapshot():
    server = Server(term=3, entries=log(1, 1, 1), commit_index=2)
    server.step(inputs.SnapshotStored())
    assert server.raft.log.first_index == 3


def test_a_late_snapshot_of_its_own_does_not_replace_a_newer_one():
    server = leader()
    server.step(inputs.SnapshotWritten(5, 1, 0))
    assert server.raft.log.snapshot_index == 8


def test_an_installing_follower_gets_no_chunks_until_it_asks_again():
    server = receiving()
    for _ in range(round(2 * ELECTION_TIMEOUT_S[1] / HEARTBEAT_INTERVAL_S)):
        server.wait(HEARTBEAT_INTERVAL_S)
        server.acknowledge("n3", 0, read_token=server.raft.state.read_token, installing=True)
    assert chunks(server) == []

    server.receive("n3", wants(0, last=(8, 1), term=2))
    assert chunks(server) == [(8, 0)]


def test_a_dropped_chunk_is_repeated_once_per_election_timeout():
    """A follower without space drops every chunk."""
    server = receiving()
    reply_to_heartbeats(server, 0.9 * ELECTION_TIMEOUT_S[1])
    assert chunks(server) == []

    reply_to_heartbeats(server, 1.5 * ELECTION_TIMEOUT_S[1])
    assert chunks(server) == [(8, 300)] * 2


def test_the_window_of_chunks_starts_again_with_one_after_a_loss():
    server = receiving(sent_chunk_bytes=100)
    server.step(inputs.ReportUnreachable("n3"))
    assert chunks(server) == [(8, 300)]


def test_a_full_backlog_does_not_stop_a_snapshot():
    """The snapshot replaces the backlog."""
    server = receiving()
    server.acknowledge("n3", 0, backlog_full=True)
    server.receive("n3", wants(600, last=(8, 1), term=2))
    assert chunks(server) == [(8, 600)]


def test_a_full_backlog_does_not_delay_the_start_of_a_snapshot():
    server = leader()
    server.acknowledge("n3", backlog_full=True)
    write_and_compact(server)
    assert server.follower("n3").state == "snapshot"


def test_chunks_that_the_caller_did_not_send_follow_after_its_pause():
    server = receiving(sent_chunk_bytes=100)
    server.wait(HEARTBEAT_INTERVAL_S)
    server.step(inputs.DiskReadsPaused(server.now_s, {}))
    server.step(inputs.DiskReadsPaused(server.now_s + HEARTBEAT_INTERVAL_S / 2, {"n3": 500}))
    server.propose(b"x")
    assert (server.sent_to("n2", AppendEntries)[-1].entries != (), chunks(server)) == (True, [])

    server.wait(HEARTBEAT_INTERVAL_S / 2)
    assert chunks(server) == [(8, 500), (8, 600)]


def test_a_lost_snapshot_does_not_disturb_a_follower_that_gets_entries():
    server = leader()
    for node_id in ("n2", "non-member"):
        server.step(inputs.SnapshotGone(node_id))
    assert (server.follower("n2").state, server.sent) == ("replicate", [])


def test_a_follower_whose_next_entries_were_compacted_gets_a_snapshot():
    server = leader(inflight_messages_max=1)
    server.acknowledge("n3")
    write_and_compact(server)
    index = write_and_compact(server)

    server.wait(HEARTBEAT_INTERVAL_S)

    assert [(each.prev_log_index, each.prev_log_term) for each in server.sent_to("n3", AppendEntries)] == [(0, 0)]
    assert chunks(server) == [(index, 0)]


def test_a_restarted_leader_knows_the_term_before_its_first_entry():
    """§7: a follower that has exactly the compacted entries needs no snapshot"""
    stored = Stored(
        hard_state=HardState(3),
        snapshot_index=3,
        snapshot_term=3,
        snapshot_membership=MEMBERS,
        entries=log(1, 2, 3)[2:],
        start_term=2,
    )
    server = Server(stored=stored)
    server.become_leader()

    server.receive("n3", append_rejection(4, prev_log_index=3, hint=(2, 2)))

    assert [(each.prev_log_index, each.prev_log_term) for each in server.sent_to("n3", AppendEntries)] == [(2, 2)]


# entries that the leader has compacted, but keeps on disk


def keeping(**options: object) -> Server:
    """A leader of term 4 that has compacted entries 1 to 6, and keeps those from 2 on."""
    server = Server(term=3, entries=log(1, 1, 2, 2, 3, 3), trailing_entries=0, **options)
    server.become_leader()
    server.acknowledge("n2")
    server.step(inputs.LogKept(2))
    server.step(inputs.SnapshotWritten(6, 3, 0))
    server.take_sent()
    return server


def log_reads(server: Server, item: inputs.Input) -> list[LogRead]:
    server.raft.step(server.now_s, item)
    ready = server.raft.ready()
    server.gather(ready)
    server.raft.advance()
    return ready.log_reads


def from_n3(message: AppendReply) -> inputs.Received:
    return inputs.Received("n3", incarnation("n3"), message)


def test_kept_entries_are_read_term_by_term_within_the_window():
    """A probe needs only one entry."""
    server = keeping(inflight_bytes_max=100)
    server.raft.state.progress["n3"].become_probe(2)
    assert log_reads(server, inputs.Tick()) == [LogRead("n3", 2, 2, term=1, bytes_max=1)]

    assert log_reads(server, from_n3(append_reply(4, 2))) == [LogRead("n3", 3, 4, term=2, bytes_max=100)]

    read = inputs.EntriesRead("n3", log(1, 1, 2, 2)[2:])
    assert log_reads(server, read) == [LogRead("n3", 5, 6, term=3, bytes_max=98)]
    assert server.sent_to("n3", AppendEntries)[-1] == append(4, prev=(2, 1), entries=read.entries, commit=7)


@pytest.mark.parametrize(
    ("meanwhile", "first_index"),
    [(inputs.Tick(), 4), (inputs.LogKept(5), 3), (from_n3(append(5)), 3)],
    ids=["other entries", "no longer kept", "deposed"],
)
def test_entries_that_were_read_in_vain_are_not_sent(meanwhile, first_index):
    server = keeping()
    server.raft.state.progress["n3"].become_probe(3)
    server.raft.step(server.now_s, meanwhile)

    log_reads(server, inputs.EntriesRead("n3", log(1, 1, 2, 2)[first_index - 1 :]))

    assert server.sent_to("n3", AppendEntries) == []
