"""The situations in which a Raft that breaks a rule of Figure 2 violates a guarantee of Figure 3."""

from typing import NamedTuple

from raftlab.base import rules
from raftlab.base.rules import Rule


class LabSituation(NamedTuple):
    """A situation that the fault scenario causes in order to test some of Raft's rules.

    `action` is what the lab does, and `duty` what Raft must do in response.

    `tests` are the checks that can fail here. For each of them, the tests plant a mistake that does.
    """

    title: str
    tests: tuple[Rule, ...]
    action: str = ""
    duty: str = ""


PODS_DELETED = LabSituation(
    "all pods deleted",
    (rules.STATE_SURVIVES_RESTARTS,),
    action="Deleted the pods of all nodes at once.",
    duty="Each node restarts from its own volume.",
)
ISOLATED_LEADER_WRITES = LabSituation(
    "writes at an isolated leader",
    (rules.ACKNOWLEDGED_BY_A_MAJORITY,),
    action="Partitioned the leader from the majority, and sent it writes.",
    duty="The isolated leader acknowledges nothing, and the majority elects a new leader (§5.3).",
)
CONFLICTING_CANDIDATE = LabSituation(
    "candidate with a conflicting log",
    (rules.LEADER_COMPLETENESS, rules.COMMITTED_ENTRIES_STAY),
    action="Isolated the new leader, reconnected the old one, and delivered only the old leader's vote requests.",
    duty="The voters reject a longer log whose last term is older (§5.4.1).",
)
LOG_REPAIR = LabSituation(
    "repair of a diverged log",
    (rules.LOG_MATCHING, rules.STATE_MACHINE_SAFETY, rules.COMMITTED_ENTRIES_STAY),
    action="Delivered all vote requests again, and wrote through the next leader.",
    duty="The new leader replaces the old leader's uncommitted entries, and no others (§5.3).",
)
DEPOSED_LEADER_READ = LabSituation(
    "read at a deposed leader",
    (rules.LINEARIZABILITY, rules.TERM_NEVER_GOES_BACK, rules.LEADER_APPEND_ONLY),
    action="Paused the leader, dropped all messages to it, and asked it for a key that its successor had written.",
    duty="The old leader does not serve the read (§8), and the others reject its term (§5.1).",
)
FOLLOWER_DOWN = LabSituation(
    "writes while a node is down",
    (rules.STATE_SURVIVES_RESTARTS, rules.TERM_NEVER_GOES_BACK),
    action="Isolated and killed a follower, and kept writing.",
    duty="The majority commits without the follower, which restarts with its log (Figure 2).",
)
SHORTER_CANDIDATE = LabSituation(
    "candidate with a shorter log",
    (rules.LEADER_COMPLETENESS, rules.ACKNOWLEDGED_WRITES),
    action="Isolated the leader, reconnected a lagging follower, and delivered only that follower's vote requests.",
    duty="The voters reject a log that lacks committed entries (§5.4.1).",
)
RIVAL_CANDIDATES = LabSituation(
    "two candidates in one term",
    (rules.ONE_VOTE_PER_TERM, rules.ELECTION_SAFETY),
    action="Dropped all messages from the leader, including its votes, and delayed those of the followers.",
    duty="Each node votes for only one of the candidates (§5.2).",
)
SLOW_SYNCS = LabSituation(
    "slow syncs",
    (rules.ACKNOWLEDGED_BY_A_MAJORITY,),
    action="Slowed down the disks of enough nodes that every majority had a slow one.",
    duty="A write is acknowledged only after a majority has synced it (Figure 2).",
)
POWER_FAILURE = LabSituation(
    "power failure of all nodes",
    (rules.STATE_SURVIVES_RESTARTS, rules.ACKNOWLEDGED_WRITES, rules.LINEARIZABILITY),
    action="Stopped all nodes under load, and discarded what they had not synced.",
    duty="Each node restarts with its term and its log, and every acknowledged write is still there (Figure 2).",
)
