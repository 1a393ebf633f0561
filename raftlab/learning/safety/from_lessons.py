"""The safety tests run every scenario of the lessons, unless it is excluded here."""

from collections.abc import Iterator

from msgspec.structs import replace

from raftlab.base import rules
from raftlab.base.rules import Rule
from raftlab.learning.lessons import advice, lab
from raftlab.learning.lessons.grade import Lesson
from raftlab.learning.lessons.scenarios import second_votes
from raftlab.learning.lessons.solo import SAVES
from raftlab.learning.runtime.failure import RuleBrokenError
from raftlab.verdict.explaining.usual_causes import SENDS_ITS_OWN_ENTRIES

EXCLUDED = {  # each with the reason; the name of a random run stands for all its seeds
    "ElectionTimer": "Other rules for resetting the timer only make elections slower or more frequent.",
    "InitialElection": "A needless election is only inefficient.",
    "RPCBytes": "It measures traffic.",
    "Count": "It measures traffic.",
    "SnapshotBasic": "It measures the size of the log.",
    "FollowerAmongBuiltInNodes": "It suppresses the timer of the class, so a stall proves nothing.",
    "FollowerCopiesLog": "It suppresses the timer of the class, so a stall proves nothing.",
    "Lesson1Random": "The random runs of lesson 4 include its faults.",
    "Lesson2Random": "The random runs of lesson 4 include its faults.",
    "Lesson3Random": "The random runs of lesson 4 include its faults.",
}

# The scenarios that point to one rule. They run first, because the others may show only a consequence.
ROOT_CAUSES = {
    "NewerTerm": rules.NEWER_TERM_IS_ADOPTED,
    "OlderTerm": rules.OLDER_TERM_IS_REJECTED,
    "OneVote": rules.ONE_VOTE_PER_TERM,
    "StartElection": rules.ONE_VOTE_PER_TERM,
    "CountVotes": rules.WON_BY_A_MAJORITY,
    "StepDown": rules.NEWER_TERM_IS_ADOPTED,
    "ConsistencyCheck": rules.LOG_MATCHING,
    "ConflictingEntries": rules.LOG_MATCHING,
    "LateRequest": rules.TRUNCATES_ONLY_A_CONFLICT,
    "FollowerCommits": rules.COMMITS_WHAT_WAS_COMMITTED,
    "UpToDateLog": rules.ELECTION_RESTRICTION,
    "AppendCommand": rules.LOG_MATCHING,
    "MajorityCommits": rules.COMMITTED_IS_DURABLE,
    "TryEarlierEntries": rules.LOG_MATCHING,
    "LateReplies": rules.COMMITTED_IS_DURABLE,
    "UseStoredState": rules.STATE_SURVIVES_RESTARTS,
    "SaveVote": rules.PROMISE_IS_DURABLE,
    "SaveEntries": rules.PROMISE_IS_DURABLE,
    "SaveAsLeader": rules.COMMITTED_IS_DURABLE,
    "CommitOwnTerm": rules.LEADER_COMMITS_ITS_OWN_TERM,
    "ConfirmLeadership": rules.READ_IS_FRESH,
    "ReplyBeforeTheRead": rules.READ_IS_FRESH,
    "FirstCommitOfTheTerm": rules.READ_IS_FRESH,
    "Compact": rules.SNAPSHOT_KEEPS_WHAT_MATCHES,
    "Install": rules.LOG_MATCHING,
    "RequestBeforeTheLog": rules.LOG_MATCHING,
    "LatestConfiguration": rules.LATEST_MEMBERSHIP_COUNTS,
    "RemovedConfiguration": rules.LATEST_MEMBERSHIP_COUNTS,
    "OneChangeAtATime": rules.ONE_CHANGE_AT_A_TIME,
    "RemoveLeader": rules.LATEST_MEMBERSHIP_COUNTS,
}
# The checks that test another rule than their scenario, by their advice
CHECKS: dict[tuple[str, str] | None, Rule] = {
    SAVES: rules.PROMISE_IS_DURABLE,
    advice.DESCRIBES_LOG: rules.ELECTION_RESTRICTION,
    advice.PREVIOUS_ENTRY: SENDS_ITS_OWN_ENTRIES,
    advice.ONLY_REQUESTS: rules.RECOVERS_FROM_FAULTS,
    advice.CAMPAIGNS_UNTIL_REMOVED: rules.RECOVERS_FROM_FAULTS,
    advice.FOLLOWS_HINT: rules.RECOVERS_FROM_FAULTS,
    advice.ONE_SERVER: rules.MAJORITIES_OVERLAP,
    second_votes.KEEPS_VOTE: rules.VOTE_NEVER_CHANGES,
}


def included(lesson: Lesson) -> Iterator[lab.LessonScenario]:
    """The lesson's scenarios, with names that are unique among all lessons."""
    for scenario in lesson.scenarios():
        name = f"Lesson{lesson.number}Random" if scenario.seed else scenario.name
        if name not in EXCLUDED:
            yield replace(scenario, name=f"{name}{scenario.seed or ''}")


def usual_causes(scenario: lab.LessonScenario, error: RuleBrokenError) -> tuple[str, ...]:
    """The hint of the failed check or of its scenario; none if the broken rule has its own list of causes."""
    if error.rule:
        return error.rule[1:]
    return () if scenario.seed or scenario.name in ROOT_CAUSES else (error.hint or scenario.hint,)


def broken_rule(scenario: lab.LessonScenario, error: RuleBrokenError) -> Rule:
    """The rule of the failed check or of its scenario, or else the lesson's own words."""
    if known := CHECKS.get(error.rule) or ROOT_CAUSES.get(scenario.name):
        return known
    if scenario.seed:
        return rules.RECOVERS_FROM_FAULTS

    section, _, claim = scenario.rule.partition(": ")
    return replace(
        rules.SAFETY_TESTS,
        section=section,
        claim=claim[:1].upper() + claim[1:],
        failure=f"the code broke the rule that {scenario.name} checks",
    )
