"""The scenarios for a Raft of your own: the scripts for Figure 2, the lessons' scenarios, and random runs."""

import contextlib
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from pathlib import Path
from typing import Any

import msgspec

from raft_zmq.core.interface import RaftFactory
from raft_zmq.errors import RaftLabError
from raftlab.base import rules
from raftlab.base.rules import Rule
from raftlab.base.texts import said
from raftlab.learning.lessons import explain, lab
from raftlab.learning.lessons.checks.every_call import LESSON_OF, RULES, RuleCheckingServer
from raftlab.learning.lessons.cluster import LessonCluster
from raftlab.learning.lessons.features import FEATURES, MEMBERSHIP, SNAPSHOTS, absent_in, with_usual_timeouts
from raftlab.learning.lessons.grade import LESSONS
from raftlab.learning.lessons.last_events import last_events
from raftlab.learning.own_copy import OwnCopy
from raftlab.learning.runtime.bootstrap import factory
from raftlab.learning.runtime.failure import RuleBrokenError, StalledError, UnsafeCallError
from raftlab.learning.runtime.languages import built
from raftlab.learning.runtime.load import is_program
from raftlab.learning.runtime.processes import ProgramHost
from raftlab.learning.runtime.program import ProgramError
from raftlab.learning.safety import figure_2, from_lessons, lost_entries, mixed_faults, progress
from raftlab.learning.safety.scenario import (
    EXCUSES,
    NOT_SAFETY,
    NotReachedError,
    Recording,
    SafetyScenario,
    StuckError,
    function_at,
    guarded,
    name_of,
    with_details,
)
from raftlab.simulation.core.checker import ViolationError
from raftlab.simulation.core.liveness import COMMIT_S_MAX
from raftlab.simulation.core.options import Options
from raftlab.simulation.core.violated import violated
from raftlab.simulation.core.world import World
from raftlab.verdict.explaining.usual_causes import causes_in_simulator

# Figure 2's own formula can lower a commit index, and the node still applies each entry once.
HARMLESS = NOT_SAFETY | {rules.COMMIT_INDEX_NEVER_GOES_BACK.id}
IGNORED = HARMLESS | lab.LEFT_TO_CALLS
COUNTS = (rules.WON_BY_A_MAJORITY.id, rules.COMMITTED_IS_DURABLE.id)


class OwnRaft:
    """The Raft in a file, with one process per server. Raises SettingsError or ProgramError if it cannot start."""

    def __init__(self, file: Path, scratch: Path, copy: OwnCopy, *, keeps_output: bool = False) -> None:
        self._keeps_output = keeps_output
        self._file = file
        self._copy = copy
        executable = built(file)
        self._host = ProgramHost(executable, is_class=not is_program(executable), scratch=scratch)
        scaled = with_usual_timeouts(self._host.program)
        self._program: Any = type("CheckedServer", (RuleCheckingServer, scaled), {})

        self._absent = absent_in(scaled)
        self._host.failures = 0  # a scenario will run into the same problem, and report it

    def close(self) -> None:
        self._host.close()

    @property
    def absent_features(self) -> list[str]:
        return [FEATURES[lesson] for lesson in self._absent]

    def scenarios(self) -> Iterator[SafetyScenario]:
        for scenario in self._unguarded():
            yield msgspec.structs.replace(scenario, run=partial(guarded, scenario.run))

    def _unguarded(self) -> Iterator[SafetyScenario]:
        """Yield all scenarios in order, not yet wrapped in `guarded`.

        Single servers come first, because they show a cause, and a cluster shows its consequence.
        """
        for script in figure_2.SCRIPTS:
            yield self._script(name_of(script), partial(_play, script))

        lessons = list(self._from_lessons())
        yield from (scenario for scenario in lessons if not scenario.is_search)

        for size in (3, 4):
            run = partial(progress.healthy_majority, options=Options(servers=size), ignored=IGNORED)
            yield self._majority(f"HealthyMajority{size}", run, is_search=False)

        yield from (scenario for scenario in lessons if scenario.is_search)

        for seed in progress.SEEDS:
            options = progress.options_for(seed, has_snapshots=SNAPSHOTS not in self._absent)
            run = partial(progress.bare_majority, options=options, ignored=IGNORED, seed=seed)
            yield self._majority(f"BareMajority{seed}", run, is_search=True)

        yield from self._random_runs("MixedFaults", mixed_faults.play, mixed_faults.SEEDS)
        yield from self._random_runs("LostEntries", lost_entries.play, lost_entries.SEEDS)

    def _random_runs(self, name: str, play: Callable[..., None], seeds: Iterable[int]) -> Iterator[SafetyScenario]:
        run = partial(play, has_snapshots=SNAPSHOTS not in self._absent, changes_members=MEMBERSHIP not in self._absent)
        for seed in seeds:
            scenario = lab.LessonScenario(f"{name}{seed}", rule="", hint="", run=run, seed=seed)
            yield self._with_fixtures(MEMBERSHIP, scenario, is_search=True)

    def _from_lessons(self) -> Iterator[SafetyScenario]:
        for lesson in LESSONS:
            if lesson.number in self._absent:
                continue
            for scenario in from_lessons.included(lesson):
                is_search = scenario.name not in from_lessons.ROOT_CAUSES
                yield self._with_fixtures(lesson.number, scenario, is_search=is_search)

    def _script(self, name: str, run: Callable[[RaftFactory], None]) -> SafetyScenario:
        """A scenario in which a script plays the peers of one server."""

        def record() -> Recording:
            program = self._program.with_record(keeps_output=self._keeps_output)
            with contextlib.suppress(RaftLabError):
                run(factory(program))
            return Recording(self._printed(program))

        return SafetyScenario(name, partial(self._simulate, run, is_cluster=False), record=record)

    def _majority(self, name: str, run: Callable[..., None], *, is_search: bool) -> SafetyScenario:
        """A scenario from progress.py, in which a cluster's majority must commit."""

        def record() -> Recording:
            worlds: list[World] = []
            program = self._program.with_record(keeps_output=self._keeps_output)
            program.record.now_s = lambda: worlds[0].now_s
            try:
                run(factory(program), on_start=worlds.append)
            except RaftLabError:
                return Recording(self._printed(program), worlds[0])
            return Recording(self._printed(program))

        return SafetyScenario(name, partial(self._simulate, run, is_cluster=True), is_search, record)

    def _with_fixtures(self, lesson: int, scenario: lab.LessonScenario, *, is_search: bool) -> SafetyScenario:
        """A scenario with the lessons' fixtures, but with all safety rules, and with time for a slow design."""
        scenario = msgspec.structs.replace(
            scenario,
            brief=True,
            ignored=HARMLESS,
            checked_lessons=tuple(RULES),
            agree_s=COMMIT_S_MAX,
            keeps_output=self._keeps_output,
        )

        def record() -> Recording:
            fixtures = lab.Lab(self._program, lesson, scenario)
            error = explain.error_in(scenario, fixtures)
            printed = self._printed(fixtures.program)
            if error and fixtures.made and isinstance(cluster := fixtures.made[-1], LessonCluster):
                return Recording(printed, cluster.world)
            return Recording(printed)

        return SafetyScenario(scenario.name, partial(self._attempt, lesson, scenario), is_search, record)

    def _printed(self, program: Any) -> list[str]:
        return list(map(self._copy.in_text, program.record.printed()))

    def _simulate(self, run: Callable[[RaftFactory], None], *, is_cluster: bool) -> None:
        try:
            run(factory(self._program.with_record()))
        except ViolationError as error:
            raise with_details(error, function=self._blame(run, error.rule)) from None
        except (ProgramError, RuleBrokenError) as error:
            raise self._crashed(error, is_cluster=is_cluster) from None

    def _blame(self, run: Callable[[RaftFactory], None], rule: Rule) -> str:
        """Run again with tracing, which is slow, to find the function that made the decision."""
        if not rule.decided or not self._program.methods:
            return ""

        traced = self._program.with_record(watched=True)
        with contextlib.suppress(ViolationError, ProgramError):
            run(factory(traced))
        lines = traced.record.lines.get(rule.decided) or [0]
        if rule.decided in ("log", "sent") or rule.id in COUNTS:
            lines = lines[-2:]  # the handler that on_message called, not the helper that it passed a wrong value to
        return function_at(self._file, lines[0])

    def _attempt(self, lesson: int, scenario: lab.LessonScenario) -> None:
        fixtures = lab.Lab(self._program, lesson, scenario)
        error = explain.error_in(scenario, fixtures)
        if (call := fixtures.violation) and LESSON_OF[call.invariant] == lesson:
            error = call  # it names the rule more exactly than a scenario can
        match error:
            case None:
                return
            case ProgramError():
                crash = self._crashed(error, is_cluster=fixtures.has_cluster)
                raise self._explained(crash, lesson, scenario) if isinstance(crash, ViolationError) else crash
            case _ if explain.is_inconclusive(error):
                raise NotReachedError(explain.attempt(self._program, lesson, scenario).not_applicable or str(error))
            case ViolationError():
                rule, causes = error.rule, error.violation.usual_causes
            case UnsafeCallError():
                rule, causes = error.invariant, (error.invariant.hint,)
            case StalledError():
                rule, causes = rules.RECOVERS_FROM_FAULTS, error.usual_causes
            case RuleBrokenError() if not isinstance(error, EXCUSES):
                rule = from_lessons.broken_rule(scenario, error)
                causes = from_lessons.usual_causes(scenario, error)
            case _:
                raise error

        if fixtures.made and isinstance(cluster := fixtures.made[-1], LessonCluster):
            causes = (*cluster.causes_in_peers(), *(causes or causes_in_simulator(rule)))
        found = with_details(violated(rule, str(said(error))), usual_causes=causes)
        raise self._explained(found, lesson, scenario)

    def _explained(self, found: ViolationError, lesson: int, scenario: lab.LessonScenario) -> ViolationError:
        """Add the events and the function that `grade` would show."""
        failure = explain.attempt(self._program, lesson, scenario).failure
        if failure is None:
            return found

        events = tuple(str(event).strip() for event in last_events(failure.events))
        return with_details(found, why=events, function=function_at(self._file, failure.line))

    def _crashed(self, error: ProgramError | RuleBrokenError, *, is_cluster: bool) -> Exception:
        """Convert a program's crash or timeout into the error that the scenario reports.

        Only a cluster proves that a crash can happen. A script may send what this design's peers never would.
        """
        problem = self._copy.in_text(str(error))
        function = function_at(self._file, error.lines[0] if error.lines else 0)
        if self._host.failures:
            return StuckError(f"{problem} It stopped in {function}." if function else problem)
        if not is_cluster:
            return NotReachedError(problem)
        return with_details(violated(rules.SAFETY_TESTS, problem), function=function)


def _play(script: Callable[[figure_2.ScriptStage], None], make_raft: RaftFactory) -> None:
    figure_2.ScriptStage(make_raft, Options(), IGNORED).play(script)
