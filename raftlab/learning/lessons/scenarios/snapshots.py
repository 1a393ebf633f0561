"""Lesson 6: log compaction with snapshots (§7, Figure 13). The node writes, sends and restores the snapshots."""

import contextlib
from collections.abc import Callable
from itertools import combinations_with_replacement, permutations

from raftlab.base.texts import Text
from raftlab.learning import AppendEntries, AppendReply, Entry
from raftlab.learning.lessons import advice
from raftlab.learning.lessons.cluster import LessonCluster
from raftlab.learning.lessons.lab import Lab
from raftlab.learning.lessons.solo import COPY_S, REACTION_S, ScriptedFollower, Solo, append
from raftlab.learning.runtime import translate
from raftlab.learning.runtime.failure import RuleBrokenError, expect, expect_progress
from raftlab.learning.runtime.program import ProgramError

INTERVAL = 10  # number of applied entries between two snapshots
LOG_ENTRIES_MAX = 3 * INTERVAL
ROUND_TRIPS_MAX = 20  # a leader that follows a hint needs two

# The terms of a follower's entries, compared with a snapshot through entry 5 from term 3
SHORT_LOG = (1, 1)
CONFLICTING_LOG = (1, 1, 1, 1, 1, 1)
MATCHING_LOGS = ((3, 3, 3, 3, 3, 3, 3), (3, 3, 3, 3, 3))


def _has_log_after(server: Solo, index: int, because: str, *terms: int) -> None:
    """Check the entries after the snapshot. A server may also keep some that it covers, for slow followers."""
    start, *entries = server.raft.log
    trailing = [entry.term for entry in entries if entry.index <= index]
    server.has_log(because, *trailing, *terms)
    expect(
        start.index == index - len(trailing),
        t"log[0].index is {start.index}; expected {index - len(trailing)}, the last entry that was compacted.",
    )


def compact(lab: Lab) -> None:
    """§7, Figure 13, step 6: a snapshot replaces the entries that it covers, and the entries after it are kept.

    Hint: Implement on_snapshot(last). `last` becomes the new log[0], so entry i is no longer at log[i].
    """
    server = lab.server(1, 1, 2, 2, term=2)
    server.node_has_snapshot(Entry(2, 1, server.raft.log[0].command))
    _has_log_after(server, 2, "the snapshot does not cover entries 3 and 4", 2, 2)

    server.receive("n2", append(3, (3, 2), 3))
    server.replies("entry 3 matches", success=True)
    _has_log_after(server, 2, "the leader's entry at index 4 is from term 3", 2, 3)

    server.node_has_snapshot(Entry(3, 2, server.raft.log[0].command))
    _has_log_after(server, 3, "the log contains the snapshot's last entry", 3)


def install(lab: Lab) -> None:
    """Figure 13, steps 6 and 7: discard the whole log only if it lacks the last entry of the leader's snapshot.

    Hint: Compare the term, not just the index. If your log lacks the snapshot's last entry, keep none of it.
    """
    harmless: list[tuple[tuple[int, ...], RuleBrokenError]] = []  # reported last, so that they hide no violation
    for terms in (SHORT_LOG, CONFLICTING_LOG, *MATCHING_LOGS):
        try:
            _installs(lab, terms)
        except RuleBrokenError as error:
            if error.unsafe:
                raise
            harmless.append((terms, error))

    if harmless:
        first_terms, first = harmless[0]
        _installs(lab, first_terms)  # the explanation shows the events of the latest server
        raise first


def _installs(lab: Lab, terms: tuple[int, ...]) -> None:
    """Check a server with this log that receives a snapshot through entry 5 from term 3."""
    server = lab.server(*terms, term=max(2, *terms))
    server.install(Entry(5, 3, server.raft.log[0].command))

    if terms == SHORT_LOG:
        server.has_log(Text("the log ends before the snapshot"))
        with advice.hinting(advice.SNAPSHOT_IS_COMMITTED):
            server.is_now("the snapshot covers only committed entries", commit_index=5)
    elif terms == CONFLICTING_LOG:
        server.has_log(Text("the log has a different term at index 5"))
    else:
        with advice.hinting(advice.KEEPS_MATCHING_LOG):
            _has_log_after(server, 5, "the log contains the snapshot's last entry", *terms[5:])


def request_before_the_log(lab: Lab) -> None:
    """§7: entries covered by a snapshot are committed, so they match every leader's log.

    Hint: A delayed request may start before log[0]. Make sure you never index the log with a negative position.
    """
    if isinstance(lab, Lab):  # only its servers are checked after every call
        with contextlib.suppress(ProgramError):  # the cases below explain a wrong position better than its exception
            _receive_every_late_request(lab)

    server = lab.server(1, 1, 1, 2, 2, snapshot=3)
    for reply in _replies_to(server, append(3, (1, 1), 1)):
        with advice.hinting(advice.ACKNOWLEDGES_VERIFIED):
            expect(
                not reply.success or reply.match_index <= 3,
                t"n1 acknowledges entry {reply.match_index}, "
                t"but the new leader may have other entries after the snapshot.",
                decided="sent",
                unsafe=True,
            )

    server = lab.server(1, 1, 1, 2, 2, snapshot=3)
    replies = _replies_to(server, append(2, (1, 1), 1, 1, 2, 2, 2))
    rejects_with_hint = any(not reply.success and reply.match_index >= 3 for reply in replies)
    if not rejects_with_hint:
        server.replies("entries 2 and 3 are in the snapshot, and entries 4 and 5 match", success=True)

    server.receive("n2", append(2, (3, 1), 2, 2, 2))  # for a class that acknowledges only the snapshot at first
    server.replies("the entries follow the snapshot", success=True, match_index=6)
    server.has_log("only entry 6 is new", 2, 2, 2)

    if rejects_with_hint:
        _leader_follows_hint(lab)

    server = lab.server(1, 1, 1, 2, 2, snapshot=3)
    with advice.hinting(advice.SNAPSHOT_IS_COMMITTED):
        server.is_now("a snapshot covers only committed entries", commit_index=3)


def _receive_every_late_request(lab: Lab) -> None:
    """Send every part of the leader's log to a follower with a snapshot, with and without entries after it."""
    terms = (0, 1, 1, 1, 2, 2)  # by index
    for last_index in (3, 4):
        server = lab.server(*terms[1 : last_index + 1], term=2, snapshot=3)
        for after, through in combinations_with_replacement(range(len(terms)), 2):
            _replies_to(server, append(2, (after, terms[after]), *terms[after + 1 : through + 1]))


def _replies_to(server: Solo, request: AppendEntries) -> list[AppendReply]:
    server.receive("n2", request)
    server.wait(REACTION_S, lambda: server.messages("n2", AppendReply))
    return server.messages("n2", AppendReply)


def _leader_follows_hint(lab: Lab) -> None:
    """Check that a leader gets past the snapshot of a follower whose acknowledgments were lost.

    Only the class knows what its hint means, so it plays both servers. Each sees the other as n2.
    """
    leader = lab.server().lead()
    leader.follow("n3")
    leader.command()
    compacted = leader.raft.log[-1].index
    leader.delay_acknowledgment("n2", compacted)  # it is never delivered
    leader.wait(COPY_S, lambda: leader.raft.commit_index >= compacted)

    term = leader.raft.current_term
    follower = lab.server(*[term] * compacted, term=term, snapshot=compacted)
    leader.command()
    for _ in range(ROUND_TRIPS_MAX):
        leader.message("n2", AppendEntries)
        for request in leader.messages("n2", AppendEntries):
            sent = translate.outgoing(request, None, transfer=False)
            for reply in _replies_to(follower, request):  # the nodes limit its hint
                if received := translate.incoming(translate.outgoing(reply, sent, transfer=False, compacted=compacted)):
                    leader.receive("n2", received)
        if follower.raft.log[-1].index > compacted:
            return

    problem = "n1 keeps rejecting requests that start before its snapshot, and your class as leader keeps sending them."
    raise RuleBrokenError(problem, "sent", advice.FOLLOWS_HINT, stalls=True)


def send_snapshot(lab: Lab) -> None:
    """§7: the leader sends a snapshot when the entries that a follower needs have already been compacted.

    Hint: Call node.snapshot(peer) instead of node.send if next_index <= log[0].index.
    """
    server = lab.server(1, 1, 1, 1, 1, snapshot=3)
    server.elect()
    server.follow("n2", terms=())
    server.wait(COPY_S, lambda: server.snapshots)
    expect_progress("n2" in server.snapshots, "n2's log is empty, but n1 does not send it a snapshot.")
    with advice.checking(advice.SNAPSHOT_REPLY):
        problem = "n2 has installed the snapshot through entry 3, but n1 does not send entries 4 and later."
        server.copies_log("n2", problem, decided="")  # blames the handler of the reply, instead of the last sender

    server.follow("n3", terms=(1, 1))
    server.copies_log("n3", "n3's log ends just before the snapshot's last entry, and n1 does not bring it up to date.")

    if isinstance(lab, Lab):  # an MIT solution's rejections have their own format
        with advice.checking(advice.SERVES_OTHER_FOLLOWERS):
            for absent, healthy in permutations(("n2", "n3")):
                _replicates_during_snapshot(lab, absent, healthy)
        with advice.checking(advice.COMPACTION_KEEPS_PROGRESS):
            _compacts_while_follower_is_down(lab)


def _replicates_during_snapshot(lab: Lab, absent: str, healthy: str) -> None:
    """One follower reveals that it needs a snapshot, and then crashes. The other still forms a majority with n1."""
    terms = (1, 1, 1)
    server = lab.server(*terms, snapshot=len(terms))
    server.elect()
    server.receive(absent, ScriptedFollower(()).copy(server.message(absent, AppendEntries)))
    server.follow(healthy, terms=terms)
    server.command()
    server.copies_log(healthy, Text(t"{absent} needs a snapshot and is down, and n1 stops replicating to {healthy}."))


def _compacts_while_follower_is_down(lab: Lab) -> None:
    """The leader's own snapshot covers entries that n2 has never received."""
    server = lab.server()
    server.elect()
    server.follow("n3")
    server.command()
    last = server.raft.log[-1]
    is_committed = last.index and server.wait(COPY_S, lambda: server.raft.commit_index >= last.index)
    if not is_committed or not hasattr(server.raft, "on_snapshot"):
        return  # lesson 2 or Compact reports why

    server.report_snapshot(Entry(last.index, last.term, server.raft.log[0].command))
    server.follow("n2", terms=())
    problem = "n2 was down while n1 compacted its log, and n1 does not bring it up to date."
    server.copies_log("n2", problem, decided="")


# -- clusters: the scenarios of the MIT 6.5840 labs, part 3D -----------------------------------------------------------


def _cluster(lab: Lab) -> LessonCluster:
    return lab.cluster(3, snapshot_entries=INTERVAL, snapshot_s=0.005, trailing_entries=0)


def _commit_many(cluster: LessonCluster, turns: int, fault: Callable[[str], None] | None = None) -> None:
    """Commit many commands. With a fault, a server misses so many entries that it needs a snapshot."""
    cluster.one(3)
    for turn in range(turns):
        leader = cluster.leader()
        victim = leader if turn % 3 == 1 else cluster.others(leader)[0]
        if fault:
            fault(victim)
        cluster.some(INTERVAL // 2 + cluster.rng.randrange(INTERVAL), servers=2 if fault else 3)

        entries = cluster.longest_log()
        problem = Text(
            t"A log has grown to {entries} entries even though a snapshot is taken every {INTERVAL} entries."
        )
        expect(fault or entries <= LOG_ENTRIES_MAX, problem)

        cluster.restart(victim)
        cluster.one(3)


def snapshot_basic(lab: Lab) -> None:
    """§7: the logs stay short while the servers commit commands.

    Hint: See Compact.
    """
    _commit_many(_cluster(lab), turns=9)


def snapshot_install(lab: Lab) -> None:
    """§7: a server that was disconnected or crashed catches up from a snapshot and the entries after it.

    Hint: Messages can be lost. Call node.snapshot(peer) again with each heartbeat, until the follower replies.
    """
    cluster = _cluster(lab)
    for change_network in (cluster.reliable, cluster.unreliable):
        change_network()
        for fault in (cluster.disconnect, cluster.crash):
            _commit_many(cluster, turns=3, fault=fault)


def snapshot_all_crash(lab: Lab) -> None:
    """§7: after a crash, all servers recover from their snapshots and logs.

    Hint: commit_index starts at log[0].index.
    """
    cluster = _cluster(lab)
    for _ in range(5):
        leader = cluster.leader()
        for _ in range(2 * INTERVAL):
            cluster.start(leader)
            cluster.wait(0.002)  # so that entries are committed while a snapshot is written

        before = cluster.one(3)
        cluster.crash(*cluster.names)
        cluster.restart(*cluster.names)
        after = cluster.one(3)
        expect(
            after > before,
            t"After the crash, a new command got index {after}, but an earlier one already had index {before}.",
        )


def snapshot_init(lab: Lab) -> None:
    """§7: a server keeps its snapshot across several restarts, even if no new command arrives.

    Hint: log[0] is part of the log that node.save() writes.
    """
    cluster = _cluster(lab)
    for _ in range(2 * INTERVAL):
        if cluster.one(3) % INTERVAL == 0:
            break  # the snapshot covers all entries
    cluster.wait()
    for _ in range(2):
        cluster.crash(*cluster.names)
        cluster.restart(*cluster.names)
        cluster.one(3)
