"""The situations in which a Raft that breaks a rule of Figure 2 violates a guarantee of Figure 3."""

from typing import NamedTuple

from raftlab import rules
from raftlab.rules import Rule


class Situation(NamedTuple):
    """`tests` are the checks that can fail in this situation."""

    title: str
    tests: tuple[Rule, ...]


_PERSISTENCE = (rules.STATE_SURVIVES_RESTARTS, rules.TERM_NEVER_GOES_BACK, rules.ACKNOWLEDGED_WRITES)

PODS_DELETED = Situation("all pods deleted", (rules.STATE_SURVIVES_RESTARTS, rules.ACKNOWLEDGED_WRITES))
DEPOSED_LEADER_READ = Situation(
    "read at a deposed leader", (rules.LINEARIZABILITY, rules.ELECTION_SAFETY, rules.TERM_NEVER_GOES_BACK)
)
ISOLATED_LEADER_WRITES = Situation(
    "writes at an isolated leader", (rules.ACKNOWLEDGED_BY_A_MAJORITY, rules.ACKNOWLEDGED_WRITES)
)
CONFLICTING_CANDIDATE = Situation(
    "candidate with a conflicting log", (rules.LEADER_COMPLETENESS, rules.COMMITTED_ENTRIES_STAY)
)
LOG_REPAIR = Situation(
    "repair of a diverged log",
    (rules.LOG_MATCHING, rules.STATE_MACHINE_SAFETY, rules.LEADER_APPEND_ONLY, rules.COMMITTED_ENTRIES_STAY),
)
FOLLOWER_DOWN = Situation("writes while a node is down", (rules.LOG_MATCHING, rules.STATE_MACHINE_SAFETY))
SHORTER_CANDIDATE = Situation("candidate with a shorter log", (rules.LEADER_COMPLETENESS,))
RIVAL_CANDIDATES = Situation("two candidates in one term", (rules.ONE_VOTE_PER_TERM, rules.ELECTION_SAFETY))
SLOW_SYNCS = Situation("slow syncs on a majority", (rules.ACKNOWLEDGED_BY_A_MAJORITY,))
POWER_FAILURE = Situation("power failure of all nodes", (*_PERSISTENCE, rules.LINEARIZABILITY))
