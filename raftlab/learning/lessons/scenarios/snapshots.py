"""Lesson 6: log compaction with snapshots (§7, Figure 13). The node writes, sends and restores the snapshots."""

from collections.abc import Callable

from raftlab.learning import Entry
from raftlab.learning.lessons.cluster import Cluster
from raftlab.learning.lessons.lab import Lab
from raftlab.learning.lessons.solo import COPY_S, append
from raftlab.learning.runtime.failure import expect
from raftlab.texts import Text

INTERVAL = 10  # number of applied entries between two snapshots
LOG_ENTRIES_MAX = 3 * INTERVAL


def compact(lab: Lab) -> None:
    """§7, Figure 13, step 6: a snapshot replaces the entries that it covers, and the log keeps those after it.

    Hint: Write on_snapshot(last). `last` becomes the new log[0], so entry i is no longer at log[i].
    """
    server = lab.server(1, 1, 2, 2, term=2)
    server.node_has_snapshot(Entry(2, 1, server.raft.log[0].command))
    server.has_log("entries 3 and 4 are not in the snapshot", 2, 2)
    found = server.raft.log[0].index
    expect(found == 2, "log[0].index is {0}; expected 2, the last entry in the snapshot.", found)
    server.receive("n3", append(3, (3, 2), 3))
    server.replies("entry 3 matches", success=True)
    server.has_log("the leader has an entry of term 3 at index 4", 2, 3)


def install(lab: Lab) -> None:
    """Figure 13, step 7: a snapshot of the leader replaces a log that does not have its last entry.

    Hint: Compare the term, not only the index. Everything in a snapshot is committed.
    """
    for terms, what in (((1, 1), "ends before the snapshot"), ((1, 1, 1, 1, 1, 1), "has a different term at index 5")):
        server = lab.server(*terms, term=3)
        server.node_has_snapshot(Entry(5, 3, server.raft.log[0].command))
        server.has_log(Text("the log {0}", what))
        server.is_now("the snapshot covers committed entries only", commit_index=5)


def request_before_the_log(lab: Lab) -> None:
    """§7: entries that a snapshot covers are committed, so they match the log of every leader.

    Hint: A late request may begin before log[0]. Do not use a negative position in the log.
    """
    server = lab.server(1, 1, 1, 2, 2, snapshot=3)
    server.is_now("a snapshot covers committed entries only", commit_index=3)
    server.receive("n2", append(2, (1, 1), 1, 1, 2, 2, 2))
    server.replies("entries 2 and 3 are in the snapshot, and entries 4 and 5 match", success=True)
    server.receive("n2", append(2, (3, 1), 2, 2, 2))  # for a class that acknowledges only the snapshot at first
    server.replies("the entries follow the snapshot", success=True, match_index=6)
    server.has_log("only entry 6 is new", 2, 2, 2)


def send_snapshot(lab: Lab) -> None:
    """§7: the leader sends a snapshot to a follower that needs entries which the log no longer has.

    Hint: Call node.snapshot(peer) instead of node.send if next_index is not after log[0].
    """
    server = lab.server(1, 1, 1, 1, 1, snapshot=3)
    server.elect()
    server.follow("n2", terms=())
    server.wait(COPY_S, lambda: server.snapshots)
    expect("n2" in server.snapshots, "n2 has an empty log, but n1 does not send it a snapshot.")
    server.copies_log("n2", "n2 has installed the snapshot up to entry 3, but n1 does not send the entries from 4 on.")


# -- clusters: the scenarios of the MIT 6.5840 labs, part 3D -----------------------------------------------------------


def _cluster(lab: Lab) -> Cluster:
    return lab.cluster(3, snapshot_entries=INTERVAL, snapshot_s=0.005, trailing_entries=0)


def _commit_many(cluster: Cluster, turns: int, fault: Callable[[str], None] | None = None) -> None:
    """Commit many commands. With a fault, a server misses so many entries that it needs a snapshot."""
    cluster.one(3)
    for turn in range(turns):
        leader = cluster.leader()
        victim = leader if turn % 3 == 1 else cluster.others(leader)[0]
        if fault:
            fault(victim)
        cluster.some(INTERVAL // 2 + cluster.rng.randrange(INTERVAL), servers=2 if fault else 3)
        entries = cluster.longest_log()
        problem = Text("a log has {0} entries, with a snapshot every {1} entries.", entries, INTERVAL)
        expect(fault or entries <= LOG_ENTRIES_MAX, problem)
        cluster.restart(victim)
        cluster.one(3)


def snapshot_basic(lab: Lab) -> None:
    """§7: the logs stay short while the servers commit commands.

    Hint: See Compact.
    """
    _commit_many(_cluster(lab), turns=9)


def snapshot_install(lab: Lab) -> None:
    """§7: a server that was disconnected or has crashed gets a snapshot and the entries after it.

    Hint: Messages can be lost. Call node.snapshot(peer) again with each heartbeat, until the follower replies.
    """
    cluster = _cluster(lab)
    for change_network in (cluster.reliable, cluster.unreliable):
        change_network()
        for fault in (cluster.disconnect, cluster.crash):
            _commit_many(cluster, turns=3, fault=fault)


def snapshot_all_crash(lab: Lab) -> None:
    """§7: after a crash, all servers continue with their snapshots and logs.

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
        expect(after > before, "After the crash, a command is at index {0}; before, one was at {1}.", after, before)


def snapshot_init(lab: Lab) -> None:
    """§7: a server keeps its snapshot through several restarts, even if no command follows.

    Hint: log[0] is part of the log that node.save() writes.
    """
    cluster = _cluster(lab)
    for _ in range(2 * INTERVAL):
        if cluster.one(3) % INTERVAL == 0:
            break  # the snapshot has all entries
    cluster.wait()
    for _ in range(2):
        cluster.crash(*cluster.names)
        cluster.restart(*cluster.names)
        cluster.one(3)
