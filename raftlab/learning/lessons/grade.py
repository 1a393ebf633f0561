"""The lessons, and how a student's class is graded."""

import inspect
import re
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from pathlib import Path
from types import ModuleType
from typing import Any

import msgspec

from raftlab.base import rules
from raftlab.base.texts import Text
from raftlab.learning.lessons import attempts
from raftlab.learning.lessons.explain import Failure, ScenarioResult, attempt, fails, scenario_of
from raftlab.learning.lessons.lab import READ_LESSON, Lab, LessonScenario
from raftlab.learning.lessons.lost_entries import ShortTerms
from raftlab.learning.lessons.random_faults import COMMANDS, CRASHES, NETWORK, Random, shrink
from raftlab.learning.lessons.random_log import RandomLog
from raftlab.learning.lessons.scenarios import (
    election,
    membership,
    partitions,
    reads,
    recovery,
    replication,
    services,
    snapshots,
)
from raftlab.learning.lessons.timeouts import with_usual_timeouts
from raftlab.learning.runtime.adapter import NewRaft
from raftlab.learning.runtime.failure import expect
from raftlab.learning.runtime.kinds import RAFT, SERVICE, ClassKind

SEEDS = 4
INCLUDED = {  # MIT 6.5840 tests, each mapped to the scenario that subsumes it
    "BasicAgree": "RPCBytes",
    "FollowerFailure": "FailNoAgree",
    "LeaderFailure": "FailNoAgree",
    "FailAgree": "Backup",
    "Rejoin": "Backup",
    "Persist2": "Persist3",
    "Figure8Unreliable": "Figure8",
    "ReliableChurn": "Figure8",
    "UnreliableChurn": "Figure8",
    "SnapshotInstallUnreliable": "SnapshotInstall",
    "SnapshotInstallCrash": "SnapshotInstall",
    "SnapshotInstallUnCrash": "SnapshotInstall",
}
NOT_ATTEMPTED = Text("Your class does not implement this lesson yet.")
RANDOM_NAME = re.compile("Random([1-9][0-9]{0,8})")


class Lesson(msgspec.Struct, frozen=True):
    """One part of Raft: named scenarios, then runs with random faults. Each scenario is worth one point."""

    number: int
    title: str
    functions: tuple[Callable[[Lab], None], ...]
    faults: Random | ShortTerms | RandomLog
    is_attempted: Callable[[Lab], bool]
    teaches: tuple[rules.Rule, ...] = ()  # the simulator's safety rules that this lesson teaches
    extends: tuple[rules.Rule, ...] = ()  # rules of earlier lessons that its feature can break again
    premature: tuple[rules.Rule, ...] = ()  # rules that this lesson does not check yet
    kind: ClassKind = RAFT  # the kind of class under test
    basics: tuple[str, ...] = ()  # clusters without faults; failing them all costs as much as being unsafe

    @property
    def points(self) -> int:
        """The number of scenarios."""
        return len(self.functions) + SEEDS

    @property
    def is_optional(self) -> bool:
        """Whether a cluster works without this lesson. The earlier ones are Figure 2."""
        return self.number >= READ_LESSON

    def scenarios(self, secret: str = "", only: str = "") -> Iterator[LessonScenario]:
        """All scenarios, in order, or the one with this name. A secret changes their details."""
        for scenario in map(scenario_of, self.functions):
            if INCLUDED.get(only, only) in ("", scenario.name):
                yield self._adopt(scenario, secret)

        seeds: Sequence[int] = () if only else range(1, SEEDS + 1)
        if named := RANDOM_NAME.fullmatch(only):  # includes ungraded seeds, such as Random57
            seeds = [int(named[1])]
        for seed in seeds:
            yield self.random(seed, self.faults.draw(seed), secret)

    def random(self, seed: int, steps: Sequence[Any], secret: str = "") -> LessonScenario:
        """A scenario with these faults."""
        run = partial(self.faults.play, steps)
        return self._adopt(LessonScenario(f"Random{seed}", self.faults.rule, self.faults.hint, run, seed), secret)

    def _adopt(self, scenario: LessonScenario, secret: str) -> LessonScenario:
        """The scenario with the rules of this lesson and the earlier ones."""
        checked = tuple(range(1, self.number + 1))
        return msgspec.structs.replace(scenario, secret=secret, ignored=_ids(self.premature), checked_lessons=checked)

    def probe(self) -> LessonScenario:
        """A scenario that fails with NOT_ATTEMPTED if the program has no code for this lesson."""

        def run(lab: Lab) -> None:
            expect(self.is_attempted(lab), NOT_ATTEMPTED)

        helped = frozenset(range(1, self.number))
        ignored = _ids([rules.READ_IS_FRESH])
        return LessonScenario("Attempted", "", "", run, helped=helped, brief=True, ignored=ignored, checked_lessons=())


def _scenarios(lesson: ModuleType) -> tuple[Callable[[Lab], None], ...]:
    """The public functions of the module, in definition order."""
    return tuple(
        each
        for each in vars(lesson).values()
        if inspect.isfunction(each) and each.__module__ == lesson.__name__ and not each.__name__.startswith("_")
    )


def _ids(some: Iterable[rules.Rule]) -> frozenset[str]:
    return frozenset(rule.id for rule in some)


COMMITMENT = (rules.COMMITTED_IS_DURABLE, rules.LEADER_COMPLETENESS, rules.STATE_MACHINE_SAFETY)
LESSONS = (
    Lesson(
        1,
        "Leader election",
        _scenarios(election),
        Random(NETWORK, replicates=False),
        attempts.elects,
        teaches=(rules.ELECTION_SAFETY, rules.ONE_VOTE_PER_TERM, rules.VOTE_NEVER_CHANGES, rules.WON_BY_A_MAJORITY),
        premature=(*COMMITMENT, *(rule for rule in rules.RULES if rule.decided in ("log", "commit_index"))),
    ),
    Lesson(
        2,
        "Log replication",
        _scenarios(replication),
        Random(NETWORK + COMMANDS),
        attempts.appends,
        teaches=(*COMMITMENT, rules.LOG_MATCHING, rules.COMMITTED_ENTRIES_STAY, rules.COMMITS_WHAT_WAS_COMMITTED),
        premature=(rules.LEADER_COMMITS_ITS_OWN_TERM,),
        basics=("RPCBytes", "ConcurrentStarts", "Count"),
    ),
    Lesson(
        3,
        "Crash recovery",
        _scenarios(recovery),
        Random(COMMANDS + CRASHES, repeats=True),
        attempts.saves,
        teaches=(rules.PROMISE_IS_DURABLE, rules.DURABLE_TERM_NEVER_GOES_BACK, rules.COUNTS_ONLY_WHAT_IS_SYNCED),
        premature=(rules.LEADER_COMMITS_ITS_OWN_TERM,),
    ),
    Lesson(
        4,
        "Partitions and the commit rule",
        _scenarios(partitions),
        Random(NETWORK + COMMANDS + CRASHES, repeats=True),
        attempts.commits,
        teaches=(*COMMITMENT, rules.LEADER_COMMITS_ITS_OWN_TERM, rules.ONLY_LEADERS_COMMIT_FIRST),
    ),
    Lesson(
        5,
        "Linearizable reads",
        _scenarios(reads),
        Random(NETWORK + CRASHES, {"clients": 3}),
        attempts.reads,
        teaches=(rules.READ_IS_FRESH, rules.LINEARIZABILITY),
    ),
    Lesson(
        6,
        "Snapshots",
        _scenarios(snapshots),
        Random(NETWORK + COMMANDS + CRASHES, {"snapshot_entries": 3, "snapshot_s": 0.005, "trailing_entries": 0}),
        attempts.compacts,
        teaches=(rules.SNAPSHOT_KEEPS_WHAT_MATCHES, rules.EQUAL_STATES),
        extends=(*COMMITMENT, rules.READ_IS_FRESH),
    ),
    Lesson(
        7,
        "Membership changes",
        _scenarios(membership),
        ShortTerms(),
        attempts.reconfigures,
        teaches=(rules.ONE_CHANGE_AT_A_TIME, rules.MAJORITIES_OVERLAP, rules.LATEST_MEMBERSHIP_COUNTS),
        extends=(*COMMITMENT, rules.ELECTION_SAFETY, rules.WON_BY_A_MAJORITY, rules.READ_IS_FRESH),
    ),
)
SERVICE_LESSON = Lesson(8, "The service above Raft", _scenarios(services), RandomLog(), attempts.applies, kind=SERVICE)
ALL_LESSONS = (*LESSONS, SERVICE_LESSON)


Examine = Callable[[Lesson, LessonScenario], ScenarioResult]


def run_lesson(examine: Examine, lesson: Lesson) -> Iterator[ScenarioResult]:
    """Run the scenarios of a lesson until one fails."""
    for scenario in lesson.scenarios():
        began_s = time.monotonic()
        result = examine(lesson, scenario)
        result.seconds = round(time.monotonic() - began_s, 3)
        yield result
        if result.failure:
            return


def run_all(
    examine: Examine, lessons: Iterable[Lesson], only: str = "", secret: str = "", *, explain: bool = True
) -> Iterator[ScenarioResult]:
    """Run all scenarios of these lessons. At most the first failure is minimized and gets a report."""
    grading = _Grading(examine, secret, explain)
    for lesson in lessons:
        yield from grading.run(lesson, only)


class _Grading:
    """Grades one program. A lesson's results do not depend on which other lessons were selected."""

    def __init__(self, examine: Examine, secret: str, explain: bool) -> None:
        self._examine = examine
        self._secret = secret
        self._explain = explain  # until a failure has been shown
        self._failures: dict[int, list[Failure]] = {}  # by lesson number, for the lessons run so far

    def run(self, lesson: Lesson, only: str = "", *, is_shown: bool = True) -> Iterator[ScenarioResult]:
        """Run a lesson's scenarios, skipping the rest after the first failure if the lesson was not attempted."""
        failures: list[Failure] = []
        failed: set[str] = set()  # the scenarios' names
        for scenario in lesson.scenarios(self._secret, only):
            began_s = time.monotonic()
            scenario = msgspec.structs.replace(
                scenario, brief=not (is_shown and self._explain), keeps_output=bool(only)
            )
            if _has_unsafe(failures):  # the same mistake must not also fail each scenario in which it occurs
                scenario = msgspec.structs.replace(scenario, checked_lessons=())
            if failures and not failures[0].attempted:
                failure = Failure(problem=NOT_ATTEMPTED, rule="", hint="", attempted=False)
                result = ScenarioResult(lesson=lesson.number, scenario=scenario.name, failure=failure)
            else:
                result = self._examine(lesson, scenario) if only else self._examine_fairly(lesson, scenario)

            if result.failure:
                if scenario.seed and not result.failure.alone:
                    result.failure.unsafe = False  # a cluster with random faults costs only its own point
                if not failures and not only:
                    self._note_attempt(lesson, result.failure)
                failures.append(result.failure)
                failed.add(scenario.name)
                if scenario.name in lesson.basics and failed.issuperset(lesson.basics):
                    result.failure.judge(result.failure.broken_rule or rules.MAJORITY_COMMITS)
                self._explain = self._explain and not is_shown

            result.seconds = round(time.monotonic() - began_s, 3)
            yield result
        self._failures[lesson.number] = failures

    def _note_attempt(self, lesson: Lesson, first: Failure) -> None:
        """Note in its first failure whether the program has code for this lesson. An exception counts as an attempt."""
        probed = self._examine(lesson, lesson.probe()).failure
        first.attempted = probed is None or probed.problem != NOT_ATTEMPTED
        if not first.attempted:
            first.judge(None if lesson.is_optional else first.broken_rule or rules.MAJORITY_COMMITS)

    def _examine_fairly(self, lesson: Lesson, scenario: LessonScenario) -> ScenarioResult:
        """Run a scenario, and retry with assistance if a mistake from an earlier lesson may have caused the failure."""
        result = self._examine(lesson, scenario)
        failure = result.failure
        if failure is None or not failure.rule or (failure.alone and not failure.invariant and not failure.in_call):
            return result  # assistance cannot change an exception or a single server's reply

        failures: list[Failure] = []  # of the earlier lessons
        helped: frozenset[int] = frozenset()
        ignored: set[str] = set()  # rules that have already cost points
        checked = scenario.checked_lessons
        for earlier in LESSONS[: lesson.number - 1]:
            found = self._failures_of(earlier)
            failures += found
            if found:
                helped |= {earlier.number}
            if _has_unsafe(found):
                ignored |= _ids(earlier.teaches)
            if any(each.attempted and (each.unsafe or each.in_call) for each in found):
                checked = tuple(number for number in checked if number > earlier.number)
        ignored |= {each.invariant for each in failures if each.invariant}
        ignored -= _ids(lesson.teaches)

        if helped or failure.invariant in ignored or checked != scenario.checked_lessons:
            ignored |= scenario.ignored
            scenario = msgspec.structs.replace(
                scenario, helped=helped, ignored=frozenset(ignored), checked_lessons=checked
            )
            result = self._examine(lesson, scenario)

        if failure := result.failure:
            if not failure.alone and _has_unsafe(failures):
                failure.unsafe = False  # a cluster of unsafe servers can violate any rule
            elif failure.invariant:
                failure.unsafe = failure.invariant in _ids(lesson.teaches + lesson.extends)
        return result

    def _failures_of(self, lesson: Lesson) -> list[Failure]:
        """Run an unselected lesson on demand, when another result depends on it."""
        if lesson.number not in self._failures:
            list(self.run(lesson, is_shown=False))
        return self._failures[lesson.number]


def _has_unsafe(failures: Iterable[Failure]) -> bool:
    return any(each.unsafe and each.attempted for each in failures)


def examine(new_raft: NewRaft, lesson: Lesson, scenario: LessonScenario, runs: Path | None = None) -> ScenarioResult:
    """Run a scenario and, if it fails, minimize its faults. A failed cluster's report is written to `runs`."""
    new_raft = with_usual_timeouts(new_raft) if lesson.kind == RAFT else new_raft
    result = attempt(new_raft, lesson.number, scenario, runs)
    if (
        not result.failure
        or not scenario.seed
        or (result.failure.alone and lesson.kind == RAFT)
        or scenario.secret
        or scenario.brief
    ):
        return result
    steps = lesson.faults.draw(scenario.seed)

    def with_only(chosen: Sequence[Any]) -> LessonScenario:
        return msgspec.structs.replace(scenario, run=partial(lesson.faults.play, chosen))

    fewest = shrink(steps, lambda fewer: fails(new_raft, lesson.number, with_only(fewer)))
    explained = attempt(new_raft, lesson.number, with_only(fewest), runs)
    return explained if explained.failure else result
