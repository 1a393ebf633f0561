"""Lesson 4: partitions, unreliable networks, and committing entries from earlier terms (§5.4.2, Figure 8)."""

from raftlab.base.texts import Text
from raftlab.learning.lessons import advice
from raftlab.learning.lessons.cluster import ELECTION_S, LessonCluster
from raftlab.learning.lessons.lab import Lab
from raftlab.simulation.core.network import Conditions

LONG_REORDERING = Conditions(loss=0.1, delay_s_max=0.027, straggler=2 / 3, straggler_s=2.2)
TURNS = 100
BACKLOG = 40  # entries; enough for several batches, so that the acknowledgment of a full one is lost
SHORT_S = 0.013  # shorter than a round trip
_LONG_PAUSE_SHARE = 0.1


def commit_own_term(lab: Lab) -> None:
    """§5.4.2, Figure 8: an entry from an earlier term is committed only by committing one from the current term.

    Hint: Before you count the replicas of an entry, compare its term with current_term.
    """
    server = lab.server(1, 2, term=3, servers=5)
    server.elect()
    term = server.raft.current_term
    server.acknowledge("n2", 2)
    server.acknowledge("n3", 2)
    server.is_now(
        Text(
            t"entry 2 is from term 2 and the current term is {term}, so a later leader could still overwrite it, "
            t"as in Figure 8 (d)"
        ),
        commit_index=0,
    )

    server.command()
    last = server.raft.log[-1].index
    server.acknowledge("n2", last)
    with advice.hinting(advice.MORE_THAN_HALF):
        server.is_now(Text(t"only 2 of 5 servers (n1 and n2) have an entry from term {term}"), commit_index=0)

    for peer in ("n3", "n4", "n5"):
        server.acknowledge(peer, last)
    because = Text(t"a majority has an entry from term {term}, which also commits all earlier entries")
    with advice.hinting(advice.PAST_OLD_ENTRIES):
        server.is_now(because, commit_index=last)


def figure_8(lab: Lab) -> None:
    """§5.4.2, Figure 8: committed entries survive even when leaders crash right after appending an entry.

    Hint: See CommitOwnTerm. In the second half, messages are dropped, delayed and reordered; see LateReplies.
    """
    cluster = lab.cluster(5)
    cluster.one(5)
    for turn in range(2 * TURNS):
        if turn == TURNS:
            cluster.unreliable(LONG_REORDERING)
        leader = _start_everywhere(cluster)
        cluster.wait(_pause_s(cluster))
        if leader:
            fail = cluster.crash if turn < TURNS else cluster.rng.choice((cluster.crash, cluster.disconnect))
            fail(leader)
        away = [name for name in cluster.names if name not in cluster.connected or not cluster.is_up(name)]
        if len(away) > 2:
            cluster.restart(cluster.rng.choice(away))

    cluster.reliable()
    cluster.restart(*cluster.names)
    cluster.one(5)


def unreliable_agree(lab: Lab) -> None:
    """§5.3: the servers reach agreement even when the network drops and delays messages.

    Hint: Resend AppendEntries with every heartbeat until the follower replies.
    """
    cluster = lab.cluster(5)
    cluster.unreliable()
    for _ in range(20):
        for _ in range(4):
            cluster.start(cluster.leader())
        cluster.one(1)
        cluster.copied()

    for _ in range(BACKLOG):
        cluster.start(cluster.leader())
    cluster.one(1)
    cluster.reliable()
    cluster.one(5)


def _start_everywhere(cluster: LessonCluster) -> str:
    """Propose a command at every server. Returns the last one that accepted it."""
    return next((name for name in reversed(cluster.names) if cluster.start(name)), "")


def _pause_s(cluster: LessonCluster) -> float:
    longest_s = ELECTION_S / 2 if cluster.rng.random() < _LONG_PAUSE_SHARE else SHORT_S
    return cluster.rng.uniform(0, longest_s)
