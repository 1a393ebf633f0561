"""Lesson 3: crash recovery (Figure 2, persistent state). From this lesson on, the class must call node.save()."""

from collections.abc import Iterable

from raftlab.base.texts import Text
from raftlab.learning import AppendEntries, RequestVote, VoteReply
from raftlab.learning.lessons import advice
from raftlab.learning.lessons.figure_2 import NEWER, TERM, Case, cases, check_all
from raftlab.learning.lessons.lab import Lab
from raftlab.learning.lessons.solo import REACTION_S, Solo, append
from raftlab.learning.runtime.failure import expect, expect_progress

FIRST_TIMEOUT = (
    "§5.2: a server starts as a follower and waits for a leader.",
    "At startup, set the timer to a random election timeout.",
)


def use_stored_state(lab: Lab) -> None:
    """Figure 2, persistent state: after a restart, a server recovers its term, vote and log.

    Hint: The node provides current_term, voted_for and log at startup.
    """
    server = lab.server(1, 2, term=5, voted_for="n2")
    server.is_now("this is the term and vote stored on disk", current_term=5, voted_for="n2", role="follower")
    server.has_log("these are the entries stored on disk", 1, 2)
    with advice.hinting(advice.VOLATILE_STATE):
        server.is_now("a stored entry may be uncommitted", commit_index=0)

    granted = server.grants_vote("n3", RequestVote(5, 2, 2))
    # Not `refuses_vote`: lesson 1 already penalizes a class that always votes twice.
    expect(not granted, "n1 votes for n3 even though it voted for n2 before restarting.", decided="sent")
    server.receive("n2", append(5, (2, 2)))
    server.replies("entry 2 matches", success=True)

    server = lab.server(term=5, voted_for="n1")
    server.is_now("this is the term and vote stored on disk", voted_for="n1")
    server.receive("n2", VoteReply(server.raft.current_term, True))
    with advice.hinting(advice.VOLATILE_STATE):
        server.is_now("n1 has restarted since it requested this vote", role="follower")


def save_vote(lab: Lab) -> None:
    """Figure 2, persistent state (§5.2): a server persists its term and vote before replying.

    Hint: Call node.save() after you change voted_for or current_term, and before node.send().
    """
    server = lab.server()
    server.time_out()
    server.time_out()
    heartbeats = (case for case in cases(AppendEntries, NEWER) if not case.message.entries)
    _check_saves(lab, [*cases(RequestVote, TERM, NEWER), *heartbeats])
    check_all(lab, (case for case in cases(RequestVote, NEWER) if not case.vote), _has_saved_term, needs_log=True)


def _has_saved_term(server: Solo, _case: Case) -> None:
    """Check that n1 has saved its term even if it refuses the vote. Figure 2 demands that, but safety does not."""
    saved_term, _, _ = server.saved
    for reply in server.messages("n2", VoteReply):
        expect_progress(
            reply.term <= saved_term,
            t"n1 sends term {reply.term} to n2, but its persisted term is {saved_term}.",
            decided="sent",
        )


def save_entries(lab: Lab) -> None:
    """Figure 2, persistent state (§5.3): a follower persists entries before acknowledging them.

    Hint: Call node.save() after you change the log, and before node.send().
    """
    _check_saves(lab, cases(AppendEntries, TERM))


def _check_saves(lab: Lab, selected: Iterable[Case]) -> None:
    """Check that n1 saves before it replies, in the selected cases in which it has not voted yet.

    `Solo` compares every reply with the disk, so the cases need no check of their own.
    """
    followers = (case for case in selected if not case.vote)
    check_all(lab, followers, lambda _server, _case: None, needs_log=True)


def save_as_leader(lab: Lab) -> None:
    """Figure 2, persistent state (§5.3): the leader counts its own copy of an entry only after persisting it.

    Hint: Call node.save() after you append an entry as the leader, including a no-op.
    """
    server = lab.server()
    server.elect()
    if server.raft.log[-1].index:  # a no-op
        _commits_only_saved(server)
    server.command()
    _commits_only_saved(server)


def _commits_only_saved(server: Solo) -> None:
    server.commit("n2")
    last = server.raft.log[-1].index
    saved = server.saved[2][-1].index
    problem = (
        t"n1 committed entry {last}, but its on-disk log ends at entry {saved}, so only n2 has persisted the entry."
    )
    expect(saved >= server.raft.commit_index, problem, unsafe=True)


# -- clusters: the scenarios of the MIT 6.5840 labs, part 3C -----------------------------------------------------------


def persist_1(lab: Lab) -> None:
    """Figure 2, persistent state: no committed entry is lost when a follower, the leader or every server crashes.

    Hint: commit_index starts at 0 after a restart, and the next leader works out which entries are committed.
    """
    cluster = lab.cluster(3)
    cluster.one(3)
    cluster.crash(*cluster.names)
    cluster.restart(*cluster.names)
    cluster.one(3)

    for _ in range(2):
        leader = cluster.leader()
        cluster.crash(leader)
        cluster.one(2)
        cluster.restart(leader)
        cluster.one(3)

    follower = cluster.others(cluster.leader())[0]
    cluster.crash(follower)
    cluster.one(2)
    term = max(cluster.terms())
    cluster.restart(follower)
    cluster.wait(REACTION_S)
    problem = Text(
        t"{follower} started an election immediately after restarting, even though the cluster has a leader."
    )
    expect_progress(max(cluster.terms()) == term, problem, rule=FIRST_TIMEOUT)
    cluster.one(3)


def persist_3(lab: Lab) -> None:
    """§5.4.1: a server that is missing the latest entry cannot become leader after the other servers crash.

    Hint: See Persist1.
    """
    cluster = lab.cluster(3)
    cluster.one(3)
    leader = cluster.leader()
    (follower, away) = cluster.others(leader)
    cluster.disconnect(away)
    cluster.one(2)
    cluster.crash(leader, follower)

    cluster.connect(away)
    cluster.restart(leader)
    cluster.one(2)
    cluster.restart(follower)
    cluster.one(3)

    found = len(cluster.proposed.intersection(cluster.committed_commands()))
    expect(found == 4, t"Four commands were committed, but the log contains {found}.")
