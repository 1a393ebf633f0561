"""Run a scenario on an MIT solution, and explain its failure."""

import contextlib
import linecache
import random
import tempfile
from collections.abc import Callable, Iterator, Set
from functools import cached_property
from pathlib import Path
from typing import Any, cast

from raftlab.base.rules import PROMISE_IS_DURABLE
from raftlab.base.texts import Text, said
from raftlab.learning.lessons.explain import (
    CALLERS_MAX,
    HIDDEN,
    Failure,
    ScenarioResult,
    is_inconclusive,
    record_inconclusive,
)
from raftlab.learning.lessons.grade import LESSONS, NOT_ATTEMPTED, Examine, Lesson
from raftlab.learning.lessons.lab import COMMAND_LESSON, SAVE_LESSON, SNAPSHOT_LESSON, Lab, LessonScenario
from raftlab.learning.lessons.mit import wording
from raftlab.learning.lessons.mit.applying import InvariantBrokenError
from raftlab.learning.lessons.mit.dialect import Dialect, observe
from raftlab.learning.lessons.mit.lost_replies import commits_only_stored
from raftlab.learning.lessons.mit.observed_cluster import MitCluster
from raftlab.learning.lessons.mit.observed_leader import sent_kinds
from raftlab.learning.lessons.mit.request_kinds import RequestKind
from raftlab.learning.lessons.mit.simulation import ClockStoppedError, CrashError, GoSimulation, Lines
from raftlab.learning.lessons.mit.solo import MitSolo
from raftlab.learning.lessons.scenarios.replication import late_replies
from raftlab.learning.lessons.solo import SAVES
from raftlab.learning.lessons.verdicts import broken_rule
from raftlab.learning.mit.build import build
from raftlab.learning.mit.solution import Solution
from raftlab.learning.runtime.failure import (
    ImpossibleCaseError,
    NoLogError,
    NotApplicableError,
    NotRunError,
    RuleBrokenError,
    TooManyMessagesError,
    UnreadableError,
    expect,
)
from raftlab.learning.runtime.limits import FAILURES_MAX, environment

EXTRA_CASES: dict[str, Callable[[Any], None]] = {  # only for MIT solutions, by scenario
    "MajorityCommits": late_replies,
    "RequestBeforeTheLog": lambda lab: commits_only_stored(lab.server),
}
OTHER_LESSONS = {
    5: Text("In the MIT lab, reads go through the log, so Raft needs no special code for them."),
    7: Text("The MIT lab has no membership changes."),
}
RESTARTS = ("UseStoredState",)  # scenarios whose single server must get its initial state from the Persister


@contextlib.contextmanager
def examining(solution: Solution) -> Iterator[Examine]:
    """Build the solution, and yield a function that runs a scenario on it. Raises SettingsError."""
    with tempfile.TemporaryDirectory(prefix="raftlab-") as folder:
        program = Path(folder, "lessons")
        build(solution, "lessons", program, environment())
        yield Examiner(program).examine


class Examiner:
    """Runs scenarios on one built solution."""

    def __init__(self, program: Path) -> None:
        self.program = program
        self._dialect: Dialect | str = ""  # or the reason it is unknown; "" until a scenario needs it
        self._results: dict[tuple[int, str], ScenarioResult] = {}
        self._stops: list[ClockStoppedError] = []

    def dialect(self) -> Dialect:
        """The solution's RPC format, which is inferred from a run on first use.

        Raises UnreadableError, or CrashError if the solution cannot even run three servers.
        """
        if not self._dialect:
            with contextlib.closing(GoSimulation(self.program, 0)) as simulation:
                try:
                    self._dialect = observe(simulation)
                except UnreadableError as error:
                    self._dialect = said(error)
        if isinstance(self._dialect, str):
            raise UnreadableError(self._dialect)
        return self._dialect

    @cached_property
    def _unsent_kinds(self) -> set[RequestKind]:
        """The kinds of request that the solution's leader is not seen to send."""
        with contextlib.ExitStack() as simulations:

            def new_simulation() -> GoSimulation:
                return simulations.enter_context(contextlib.closing(GoSimulation(self.program, 0)))

            return set(RequestKind) - sent_kinds(new_simulation, self.dialect())

    def examine(self, lesson: Lesson, scenario: LessonScenario) -> ScenarioResult:
        """Run a scenario, or return its cached result.

        A result is final: Go's scheduler is random, so a second run could hide the first one's failure.
        """
        key = (lesson.number, scenario.name)
        if key not in self._results:
            self._results[key] = self._run(lesson, scenario)
        return self._results[key]

    def _why_incomplete(self, skipped: list[NotApplicableError]) -> str:
        """The reason for the first skipped case that could hide a bug of this solution, or ""."""
        for error in skipped:
            has_no_log = isinstance(error, NoLogError) and not self.dialect().replicates
            if not has_no_log and not isinstance(error, ImpossibleCaseError):
                return said(error)
        return ""

    def _run(self, lesson: Lesson, scenario: LessonScenario) -> ScenarioResult:
        """Run a scenario. A solution has no peers but itself, so only requests that it sends can make it unsafe."""
        if lesson.number in OTHER_LESSONS:
            return ScenarioResult(
                lesson=lesson.number, scenario=scenario.name, not_applicable=OTHER_LESSONS[lesson.number]
            )

        result, received = self._attempt(lesson, scenario, withheld=set())
        failure = result.failure
        if not failure or not failure.unsafe or not any(kind in self._unsent_kinds for kind in received):
            return result

        retried, _ = self._attempt(lesson, scenario, withheld=self._unsent_kinds)
        if retried.failure and retried.failure.unsafe:
            return retried

        failure.unsafe = False
        failure.judge(None)
        failure.invariant = ""  # otherwise, the lesson that teaches it would count it as unsafe
        failure.problem = Text(t"{failure.problem} {wording.NEVER_SENT}")
        return result

    def _is_caused_by_script(self, lesson: Lesson, lab: MitLab) -> bool:
        """Whether a crash is outside a cluster, and does not happen in the random runs, which have no script."""
        if lab.is_cluster:
            return False

        lesson = LESSONS[max(lesson.number, COMMAND_LESSON) - 1]  # learning the RPCs takes a command
        failures = (self.examine(lesson, scenario).failure for scenario in lesson.scenarios() if scenario.seed)
        return not any(failure and not failure.rule for failure in failures)

    def _attempt(
        self, lesson: Lesson, scenario: LessonScenario, withheld: Set[RequestKind]
    ) -> tuple[ScenarioResult, set[RequestKind]]:
        """Run the cases that need no `withheld` request. Also returns the kinds that the last server received."""
        result = ScenarioResult(lesson=lesson.number, scenario=scenario.name)
        with contextlib.closing(MitLab(self, lesson.number, scenario, withheld)) as lab:
            try:
                if len(self._stops) == FAILURES_MAX:  # each takes seconds
                    raise self._stops[0]
                _play(scenario, lesson.number, lab)
                result.incomplete = self._why_incomplete(lab.skipped)
            except (RuleBrokenError, TooManyMessagesError, CrashError) as error:
                if isinstance(error, ClockStoppedError) and error not in self._stops:
                    self._stops.append(error)
                if type(error) is CrashError and self._is_caused_by_script(lesson, lab):
                    record_inconclusive(result, _not_run(error))
                else:
                    result.failure = _explain(error, scenario, lab.made)
            except Exception as error:
                if not is_inconclusive(error):
                    raise
                record_inconclusive(result, error)

            if lab.made and not scenario.secret:
                result.printed = lab.made.simulation.printed(keeps_output=scenario.keeps_output)
            return result, lab.made.received_kinds if isinstance(lab.made, MitSolo) else set()


class MitLab:
    """The equivalent of `Lab` for MIT solutions."""

    milliseconds = ()  # Go's durations have a unit

    def __init__(self, examiner: Examiner, lesson: int, scenario: LessonScenario, withheld: Set[RequestKind]) -> None:
        self._examiner = examiner
        self._withheld = withheld
        self._lesson = lesson
        self.scenario = scenario
        self._seeds = random.Random(f"/{scenario.name}")
        self._open = contextlib.ExitStack()
        self.made: MitSolo | MitCluster | None = None  # the last one
        self.is_cluster = False  # also while it starts
        self.skipped: list[NotApplicableError] = []

    def close(self) -> None:
        self._open.close()
        self.made = None

    def _simulation(self) -> GoSimulation:
        simulation = GoSimulation(self._examiner.program, self._seeds.getrandbits(32))
        return self._open.enter_context(contextlib.closing(simulation))

    def server(self, *terms: int, **state: Any) -> MitSolo:
        state.pop("has_leader", None)  # a faulty heartbeat handler could delete entries without our noticing
        restarts = self.scenario.name in RESTARTS
        checks_disk = self._lesson == SAVE_LESSON and not restarts
        self.made = solo = MitSolo(
            self._simulation, self._examiner.dialect(), checks_disk=checks_disk, withheld=self._withheld
        )
        solo.start(*terms, **state)
        if restarts:
            solo.reboot(solo.raft.peers)
        return solo

    def cluster(self, servers: int, built_in: tuple[str, ...] = (), **options: Any) -> MitCluster:
        if built_in:
            raise NotApplicableError(
                Text("The solution defines its own RPC structs, so it cannot run in a cluster with built-in servers.")
            )

        self.is_cluster = True
        seed = self._seeds.getrandbits(32)
        snapshot_entries = options.get("snapshot_entries", 0)
        self.made = MitCluster(self._simulation(), servers, seed, snapshot_entries)
        return self.made


def _play(scenario: LessonScenario, lesson: int, lab: MitLab) -> None:
    """Run the scenario. If a single server cannot show that a lesson was attempted, check a cluster's disks."""
    if scenario.name == "LateReplies":  # existing grade tables of MIT solutions have no point for it
        lab.server()  # unless their RPCs are unreadable, which this raises
        raise NotApplicableError(Text("MajorityCommits includes this scenario, if the solution's RPCs allow it."))

    try:
        _play_all_cases(scenario, lab)
    except NotApplicableError:
        if scenario.name != "Attempted" or lesson not in (SAVE_LESSON, SNAPSHOT_LESSON):
            raise

        cluster = lab.cluster(3, snapshot_entries=2)
        cluster.some(4, servers=3)
        has_saved = any(disk.state if lesson == SAVE_LESSON else disk.snapshot for disk in cluster.disks())
        expect(has_saved, NOT_ATTEMPTED)


def _play_all_cases(scenario: LessonScenario, lab: MitLab) -> None:
    """Run the scenario and its extra cases, which a harmless failure must not hide."""
    try:
        scenario.run(cast("Lab", lab))
    except RuleBrokenError as error:
        if not error.unsafe and scenario.name in EXTRA_CASES:
            _play_extra_cases(scenario, lab, only_unsafe=True)
            scenario.run(cast("Lab", lab))  # the explanation shows the events of the latest server
        raise

    if scenario.name in EXTRA_CASES:
        _play_extra_cases(scenario, lab, only_unsafe=False)


def _play_extra_cases(scenario: LessonScenario, lab: MitLab, *, only_unsafe: bool) -> None:
    try:
        EXTRA_CASES[scenario.name](lab)
    except NotApplicableError as error:
        lab.skipped.append(error)
    except RuleBrokenError as error:
        if error.unsafe or not only_unsafe:
            raise


def _explain(error: Exception, scenario: LessonScenario, made: MitSolo | MitCluster | None) -> Failure:
    failure = Failure(problem=wording.problem(said(error)), rule=scenario.rule, hint=scenario.hint)
    lines: Lines = []
    if isinstance(error, CrashError):
        failure.rule = ""
        failure.hint = ""
        lines = error.lines
    elif isinstance(error, RuleBrokenError):
        failure.rule, failure.hint = error.rule or (failure.rule, failure.hint)
        failure.hint = error.hint or failure.hint
        failure.unsafe = error.unsafe
        failure.invariant = PROMISE_IS_DURABLE.id if error.rule == SAVES else ""
        if isinstance(made, MitSolo) and not failure.invariant:  # Make, too, can lose persistent state
            lines = list(error.handler or (made.lines if error.decided == "sent" else made.handler))
    failure.judge(broken_rule(error, None, is_among_itself=isinstance(made, MitCluster)))
    if isinstance(error, InvariantBrokenError):
        failure.invariant = error.invariant.id
        failure.judge(error.invariant)
        lines = []

    failure.alone = isinstance(made, MitSolo)
    failure.hint = wording.hint(failure.hint, scenario.name)
    _add_lines(failure, lines)

    if scenario.secret:
        failure.problem = HIDDEN if failure.rule else failure.problem
    elif made:
        failure.events = list(made.events)
    return failure


def _not_run(crash: CrashError) -> NotRunError:
    place = "".join(f" ({Path(file).name}:{line})" for file, line in crash.lines[:1])
    return NotRunError(
        Text(
            t"The solution runs among its own peers, but not with the grader's RPCs: {crash.cause}{place}. "
            t"The last one was {crash.rpc}."
        )
    )


def _add_lines(failure: Failure, lines: Lines) -> None:
    if not lines:
        return

    (file, failure.line), *callers = lines
    failure.file = file.removeprefix(f"{Path.cwd()}/")
    failure.code = linecache.getline(file, failure.line).strip()
    failure.callers = [
        f"{Path(file).name}:{line}: {linecache.getline(file, line).strip()}" for file, line in callers[:CALLERS_MAX]
    ]
