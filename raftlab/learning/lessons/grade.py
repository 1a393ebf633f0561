"""The lessons, and how a learner's class is graded."""

import inspect
import re
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from pathlib import Path
from types import ModuleType
from typing import Any

import msgspec

from raftlab.learning.lessons.explain import BREAKABLE, Failure, Result, attempt, fails, scenario_of
from raftlab.learning.lessons.lab import Lab, Scenario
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
from raftlab.learning.runtime.adapter import NewRaft
from raftlab.learning.runtime.kinds import RAFT, SERVICE, Kind
from raftlab.texts import Text

SEEDS = 4
INCLUDED = {  # tests of the MIT 6.5840 labs, and the scenario that does the same and more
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
CLUSTERS_MAX = 3  # failed clusters, until the remaining ones of a lesson fail without a run
NOT_RUN = Text("The scenario did not run, because others of this lesson have failed.")
RANDOM_NAME = re.compile("Random([1-9][0-9]{0,8})")


class Lesson(msgspec.Struct, frozen=True):
    """One part of Raft: named scenarios, then random faults. Each scenario is one point."""

    number: int
    title: str
    functions: tuple[Callable[[Lab], None], ...]
    faults: Random | RandomLog
    kind: Kind = RAFT  # of the class that it tests

    @property
    def points(self) -> int:
        """The number of scenarios."""
        return len(self.functions) + SEEDS

    def scenarios(self, secret: str = "", only: str = "") -> Iterator[Scenario]:
        """All scenarios, in order, or the one with this name. A secret changes their details."""
        for scenario in map(scenario_of, self.functions):
            if INCLUDED.get(only, only) in ("", scenario.name):
                yield msgspec.structs.replace(scenario, secret=secret)
        further = RANDOM_NAME.fullmatch(only)  # also one that gives no point, such as Random57
        for seed in [int(further[1])] if further else [] if only else range(1, SEEDS + 1):
            yield self.random(seed, self.faults.draw(f"{secret}{seed}"), secret)

    def random(self, seed: int, steps: Sequence[Any], secret: str = "") -> Scenario:
        """A scenario with these faults."""
        run = partial(self.faults.play, steps)
        return Scenario(f"Random{seed}", self.faults.rule, self.faults.hint, run, seed, secret)


def _scenarios(lesson: ModuleType) -> tuple[Callable[[Lab], None], ...]:
    """The public functions of the file, in their order."""
    return tuple(
        each
        for each in vars(lesson).values()
        if inspect.isfunction(each) and each.__module__ == lesson.__name__ and not each.__name__.startswith("_")
    )


LESSONS = (
    Lesson(1, "Leader election", _scenarios(election), Random(NETWORK, replicates=False)),
    Lesson(2, "Log replication", _scenarios(replication), Random(NETWORK + COMMANDS)),
    Lesson(3, "Crash recovery", _scenarios(recovery), Random(COMMANDS + CRASHES)),
    Lesson(4, "Partitions and the commit rule", _scenarios(partitions), Random(NETWORK + COMMANDS + CRASHES)),
    Lesson(5, "Linearizable reads", _scenarios(reads), Random(NETWORK + CRASHES, {"clients": 3})),
    Lesson(
        6,
        "Snapshots",
        _scenarios(snapshots),
        Random(NETWORK + COMMANDS + CRASHES, {"snapshot_entries": 3, "snapshot_s": 0.005, "trailing_entries": 0}),
    ),
    Lesson(7, "Membership changes", _scenarios(membership), Random(NETWORK + COMMANDS + CRASHES)),
)
SERVICE_LESSON = Lesson(8, "The service above Raft", _scenarios(services), RandomLog(), SERVICE)


Examine = Callable[[Lesson, Scenario], Result]


def run_lesson(examine: Examine, lesson: Lesson) -> Iterator[Result]:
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
) -> Iterator[Result]:
    """Run all scenarios of these lessons. Only the first failure is explained in full, if at all."""
    lessons = list(lessons)
    skipped = (
        [] if only else [each for each in LESSONS if each.kind is lessons[0].kind and each.number < lessons[0].number]
    )
    earlier = Earlier(run_all(examine, skipped, secret=secret, explain=False) if skipped else None)
    for lesson in lessons:
        results = []
        for result in _run_whole(examine, lesson, only, secret, earlier, explain):
            results.append(result)
            yield result
        earlier.add(results)
        earlier.is_explained = bool(earlier.known)


class Earlier:
    """The failures of earlier lessons. Those that nobody asked for run only if a result depends on them."""

    def __init__(self, skipped: Iterator[Result] | None) -> None:
        self.skipped = skipped  # None if all of them have run
        self.known: list[Failure] = []
        self.is_explained = False  # whether the first failure was shown

    def add(self, results: Iterable[Result]) -> None:
        self.known += [result.failure for result in results if result.failure]

    def failures(self) -> list[Failure]:
        """Those of all earlier lessons."""
        skipped, self.skipped = self.skipped or iter(()), None
        self.add(skipped)
        return self.known


def _run_whole(
    examine: Examine, lesson: Lesson, only: str, secret: str, earlier: Earlier, explain: bool
) -> Iterator[Result]:
    """Run the scenarios of a lesson, which counts for itself."""
    failures: list[Failure] = []
    for scenario in lesson.scenarios(secret, only):
        began_s = time.monotonic()
        if sum(not each.alone for each in failures) < CLUSTERS_MAX:  # each failed cluster takes long
            brief = not explain or earlier.is_explained or bool(failures)
            chosen = msgspec.structs.replace(scenario, brief=brief)
            result = _examine_fairly(examine, lesson, chosen, earlier, replace=not any(each.alone for each in failures))
        else:
            failure = Failure(problem=NOT_RUN, rule="", hint="")
            result = Result(lesson=lesson.number, scenario=scenario.name, failure=failure)
        if result.failure:
            failures.append(result.failure)
        result.seconds = round(time.monotonic() - began_s, 3)
        yield result


def _examine_fairly(examine: Examine, lesson: Lesson, scenario: Scenario, earlier: Earlier, *, replace: bool) -> Result:
    """Run a scenario. A mistake that took points in an earlier lesson takes none here, as far as possible.

    `replace`: whether the class has the rules of this lesson, so that built-in servers may replace the others.
    """
    if not earlier.known:
        result = examine(lesson, scenario)
        if not result.failure or not earlier.skipped:
            return result
        helped = msgspec.structs.replace(scenario, brief=True)
        if _examine_helped(examine, lesson, helped, BREAKABLE, replace).failure or not earlier.failures():
            return result
    broken = {each.invariant for each in earlier.known}
    return _examine_helped(examine, lesson, scenario, broken, replace)


def _examine_helped(
    examine: Examine, lesson: Lesson, scenario: Scenario, ignored: Iterable[str], replace: bool
) -> Result:
    """Help the class, ignore these rules, and let built-in servers replace all servers of a cluster but one.

    Such clusters come first, because they are faster, and most classes with a mistake need them.
    """
    scenario = msgspec.structs.replace(scenario, helped=True, ignored=frozenset(ignored))
    if replace:
        result = examine(lesson, msgspec.structs.replace(scenario, filled=True))
        if result.failure is None or result.failure.alone:
            return result
    return examine(lesson, scenario)


def examine(new_raft: NewRaft, lesson: Lesson, scenario: Scenario, runs: Path | None = None) -> Result:
    """Run a scenario, and explain its failure with few faults. The folder `runs` gets the page of a failed cluster."""
    result = attempt(new_raft, lesson.number, scenario, runs)
    if not result.failure or not scenario.seed or scenario.secret or scenario.brief:
        return result
    steps = lesson.faults.draw(scenario.seed)

    def with_only(chosen: Sequence[Any]) -> Scenario:
        return msgspec.structs.replace(scenario, run=partial(lesson.faults.play, chosen))

    fewest = shrink(steps, lambda fewer: fails(new_raft, lesson.number, with_only(fewer)))
    explained = attempt(new_raft, lesson.number, with_only(fewest), runs)
    return explained if explained.failure else result
