"""For each bug that a visitor can inject, the actions that make its impact visible.

With a correct Raft, the same actions are harmless.
"""

from collections.abc import Callable
from contextlib import suppress

from raftlab.browser.playground.plan import PlaygroundPlan
from raftlab.browser.playground.recording import Playground
from raftlab.browser.playground.run import AGREEMENT_S, ELECTION_S, NoLeaderError, QuestionRun
from raftlab.browser.playground.situations import Figure8

Script = Callable[[QuestionRun], None]


def two_candidates(run: QuestionRun) -> None:
    """Two servers that are partitioned from each other request votes in the same term."""
    run.cluster.act("cut", "n1", "n2")
    run.wait(0.1)
    run.end_timer("n1")
    run.end_timer("n2")


def old_leader_returns(run: QuestionRun) -> None:
    """The first message that an isolated leader gets from its successor is a heartbeat."""
    old = run.elect()
    run.cluster.act("cut", old)
    new = run.leader(other_than=old)
    run.wait(AGREEMENT_S)
    run.cluster.act("pause", old)
    run.cluster.act("heal", old, new)
    run.wait(ELECTION_S)
    run.cluster.act("resume", old)


def figure_8(run: QuestionRun) -> None:
    """An entry from an earlier term reaches a majority, and then a server without it wins an election."""
    figure_8 = Figure8(run)
    run.wait_for(lambda: run.server("n1").core.status().commit_index >= 2)
    run.cluster.act("cut", "n1")  # entry 3 is lost in flight
    run.kill(["n1"])
    run.wait(ELECTION_S / 3)
    figure_8.let_n5_win(run)


def crash_during_the_sync(run: QuestionRun) -> None:
    """The two followers that complete the majority for a write crash before their slow disks have synced it."""
    leader = run.elect()
    others = run.others(leader)
    slow, behind = others[:2], others[2:]
    run.cut(leader, behind)
    for name in slow:
        run.cluster.act("slow_disk", name)
    run.write(leader)
    run.wait(ELECTION_S * 2 / 3)
    run.kill([leader, *slow])
    for name in slow:
        run.cluster.act("start", name)
    run.end_timer(behind[0])


def stale_suffix(run: QuestionRun) -> None:
    """An old leader with unreplicated writes learns that the new leader has committed up to their indexes."""
    old = run.elect()
    run.cluster.act("cut", old)
    run.write(old, 3)
    new = run.leader(other_than=old)
    run.write(new, 2)
    run.wait(AGREEMENT_S)
    run.cluster.act("heal")


def read_after_a_failover(run: QuestionRun) -> None:
    """The leader crashes right after a commit, before the followers know. Its successor immediately gets a read."""
    old = run.elect()
    run.cut(old, run.others(old)[2:])  # so that the successor confirms the read before it can commit
    run.write(old)
    run.wait_for(lambda: run.server(old).core.status().commit_index == run.server(old).core.log.last_index)
    run.cluster.act("cut", old)
    run.kill([old])
    run.cluster.act("read", run.leader(other_than=old))


SCRIPTS: dict[str, Script] = {
    "votes_twice": two_candidates,
    "heartbeat_leaves_the_leader_in_office": old_leader_returns,
    "commits_an_earlier_term_by_counting": figure_8,
    "replies_before_the_sync": crash_during_the_sync,
    "commits_beyond_what_was_verified": stale_suffix,
    "reads_before_the_first_commit_of_the_term": read_after_a_failover,
}


def demonstration(bug: str) -> PlaygroundPlan:
    """Return a run that shows this bug's impact."""
    cluster = Playground(PlaygroundPlan(bug=bug))
    with suppress(NoLeaderError):  # raised once the impact is visible
        SCRIPTS[bug](QuestionRun(cluster))
    return cluster.plan
