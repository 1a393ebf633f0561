"""Run one scenario, and explain its failure: the rule, what happened, and the offending line."""

import inspect
import linecache
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

import msgspec

from raft_zmq.errors import RaftLabError
from raftlab.base.rules import LOG_MATCHING, PROMISE_IS_DURABLE, READ_IS_FRESH, Rule
from raftlab.base.texts import Text, said
from raftlab.learning.lessons import advice, run_page
from raftlab.learning.lessons.checks.every_call import CAUSES, LESSON_OF
from raftlab.learning.lessons.cluster import LessonCluster
from raftlab.learning.lessons.lab import Lab, LessonScenario
from raftlab.learning.lessons.service_cluster import Services
from raftlab.learning.lessons.solo import SAVES, Solo, show
from raftlab.learning.lessons.verdicts import Verdict, broken_rule, verdict_of
from raftlab.learning.runtime.adapter import Adapter, NewRaft
from raftlab.learning.runtime.failure import (
    ExcusedError,
    NotApplicableError,
    NotRunError,
    RuleBrokenError,
    StalledError,
    TooManyMessagesError,
    UnreadableError,
    UnsafeCallError,
)
from raftlab.learning.runtime.kinds import as_program
from raftlab.learning.runtime.program import ProgramError
from raftlab.simulation.core.checker import ViolationError
from raftlab.verdict.verdict import Violation

HIDDEN = Text("Your class violates this rule in a hidden scenario.")
CALLERS_MAX = 3


class Failure(msgspec.Struct, kw_only=True):
    """Why a scenario failed."""

    problem: str
    rule: str
    hint: str
    file: str = ""  # the file containing the line, if it is not the graded file
    line: int = 0  # in the student's file; 0 if no single line is responsible
    code: str = ""  # the source of that line
    callers: list[str] = []  # the call stack, innermost first
    events: list[str] = []  # all events leading up to the failure; see `last_events`
    page: str = ""  # HTML report of the cluster's run
    alone: bool = False  # whether a single server failed, rather than a cluster
    invariant: str = ""  # ID of the violated rule in raftlab/base/rules.py, if it is listed there
    in_call: bool = False  # whether it broke one of the rules that hold after every call
    unsafe: bool = False  # whether it violates a safety rule that the lesson teaches
    attempted: bool = True  # whether the program has any code for the lesson
    verdict: Verdict = ""  # whatever it costs; with a verdict, it also fails the safety tests
    broken_rule: Rule | None = None  # the reason for the verdict

    def judge(self, rule: Rule | None) -> None:
        self.broken_rule = rule
        self.verdict = verdict_of(rule)


class ScenarioResult(msgspec.Struct, kw_only=True):
    """The result of one scenario."""

    lesson: int
    scenario: str
    seconds: float = 0.0
    failure: Failure | None = None
    not_applicable: str = ""  # why the scenario has neither passed nor failed
    unreadable: bool = False  # it could not run, so it still counts toward the maximum
    excused: bool = False  # not applicable only because of this program's design
    incomplete: str = ""  # why it passed without running all its cases
    printed: list[str] = []  # the lines of output, starting with … if truncated


def scenario_of(function: Callable[[Lab], None]) -> LessonScenario:
    """Build a scenario from a function's docstring and name it in MIT style, such as InitialElection."""
    rule, _, hint = (inspect.getdoc(function) or "").partition("\n\nHint: ")
    name = "".join(part.capitalize() for part in function.__name__.split("_")).replace("Rpc", "RPC")
    return LessonScenario(name, rule, " ".join(hint.split()), function)


def fails(new_raft: NewRaft, lesson: int, scenario: LessonScenario) -> bool:
    """Run the scenario once, without an explanation."""
    return error_in(scenario, Lab(as_program(new_raft), lesson, scenario)) is not None


def attempt(new_raft: NewRaft, lesson: int, scenario: LessonScenario, runs: Path | None = None) -> ScenarioResult:
    """Run the scenario. If it violates a rule, rerun it with tracing to find the offending line.

    If a cluster fails, its report is written to the `runs` folder.
    """
    result = ScenarioResult(lesson=lesson, scenario=scenario.name)
    lab = Lab(as_program(new_raft), lesson, msgspec.structs.replace(scenario, secret=""))
    error = error_in(scenario, lab)
    skipped = lab.skipped
    if (
        scenario.secret
        and not scenario.seed
        and not error
        and any(isinstance(made, Solo | Services) for made in lab.made)
    ):
        lab = Lab(lab.program, lesson, scenario)  # it can only expose hard-coded values
        error = error_in(scenario, lab)

    if error and is_inconclusive(error):
        record_inconclusive(result, error)
    elif error:
        alone = not lab.has_cluster or isinstance(error, UnsafeCallError)
        if not isinstance(error, ProgramError) and (alone or not scenario.brief):
            traced_lab = Lab(lab.program, lesson, lab.scenario, watched=True)
            traced_error = error_in(scenario, traced_lab)
            if not (traced_error and is_inconclusive(traced_error)):
                lab = traced_lab
                error = traced_error
        result.failure = _explain(error, scenario, lab, runs)
        result.failure.alone = alone
    elif skipped:
        result.incomplete = said(skipped[0])

    if not scenario.secret:  # printed output could leak the hidden details
        result.printed = lab.program.record.printed()
    return result


def is_inconclusive(error: Exception) -> bool:
    """Whether the error proves nothing about the program, whose own exceptions always arrive as a RaftLabError."""
    return isinstance(error, NotApplicableError) or not isinstance(error, RaftLabError)


def record_inconclusive(result: ScenarioResult, error: Exception) -> None:
    """Record why the scenario has neither passed nor failed, and how it counts."""
    if not isinstance(error, NotApplicableError):
        error = NotRunError(_grader_bug(error))

    result.not_applicable = said(error)
    if isinstance(error, UnreadableError):
        result.not_applicable = Text(t"{said(error)} Make your RPCs and their field names follow Figure 2.")
    result.unreadable = isinstance(error, NotRunError)
    result.excused = isinstance(error, ExcusedError)


def _grader_bug(error: Exception) -> Text:
    return Text(t"The grader raised {type(error).__name__}: {error}. This is a bug in raftlab; please report it.")


def error_in(scenario: LessonScenario, lab: Lab) -> Exception | None:
    """Run the scenario once, and return its failure.

    A scenario explains its own safety checks best, but neither a pass nor a harmless failure hides an unsafe call.
    """
    try:
        scenario.run(lab)
    except Exception as error:  # noqa: BLE001 - a class can also crash the simulator
        is_unsafe = isinstance(error, RuleBrokenError) and error.unsafe
        return error if is_unsafe else lab.violation or error
    return lab.violation


def _explain(error: Exception | None, scenario: LessonScenario, lab: Lab, runs: Path | None) -> Failure:
    if error is None:
        problem = Text(
            "The scenario failed once and then passed. Use only node.random for randomness, and do not read the clock."
        )
        return Failure(problem=problem, rule=Text("Runs must be deterministic."), hint="")

    failure = describe(error, scenario, lab)
    if scenario.secret:
        return msgspec.structs.replace(failure, problem=HIDDEN if failure.rule else failure.problem, events=[])

    if runs and not scenario.brief and lab.made and isinstance(cluster := lab.made[-1], LessonCluster):
        section, _, claim = scenario.rule.partition(": ")
        broken = Violation(
            rule=f"The rule checked by {scenario.name}", section=section, claim=claim, what=failure.problem
        )
        if not failure.rule:  # an exception aborted the scenario
            broken = Violation(rule=f"The scenario {scenario.name}", what=failure.problem)
        violation = error.violation if isinstance(error, ViolationError) else broken
        failure.page = run_page.write(runs / scenario.name, cluster.world, cluster.faults, violation)
    return failure


def describe(error: Exception, scenario: LessonScenario, lab: Lab) -> Failure:
    made = lab.made[-1] if lab.made and not isinstance(error, UnsafeCallError) else None
    program = lab.program
    failure = Failure(problem=said(error), rule=scenario.rule, hint=scenario.hint)
    failure.judge(broken_rule(error, lab.violation, is_among_itself=lab.is_among_itself))
    lines: Sequence[int] = []
    if isinstance(made, LessonCluster):
        failure.events = [*made.events, *made.latest_duplicates()]
    elif made is not None:
        failure.events = list(made.events)

    match error:
        case StalledError() if not error.rule:
            failure.hint = advice.as_hint(error.usual_causes)
        case UnsafeCallError():
            failure.rule, failure.hint = error.invariant.text, error.invariant.hint
            failure.unsafe = failure.in_call = True
            failure.events = error.events
            lines = [
                max((first for first in program.methods.values() if first <= line), default=0)
                for line in error.lines[:1]
            ]
        case RuleBrokenError():
            _describe_check(failure, error, scenario, made)
            lines = _blame_check(error, made, program)
        case ViolationError() if isinstance(made, LessonCluster):
            failure.invariant = error.rule.id
            failure.in_call = error.rule in LESSON_OF
            failure.rule = error.rule.text
            causes = error.violation.usual_causes
            failure.hint = advice.as_hint(causes) if causes else error.rule.hint
        case TooManyMessagesError():
            lines = _blame_busiest_sender(failure, lab)
        case ProgramError():
            failure.rule = ""  # no Raft rule was violated
            failure.hint = error.hint
            lines = error.lines
            if isinstance(made, LessonCluster):
                failure.events += [event for name in made.names if (event := _interrupted_event(made, name))]
        case _:
            pass

    show_lines(failure, lines, str(program.path))
    return failure


def _describe_check(failure: Failure, error: RuleBrokenError, scenario: LessonScenario, made: object) -> None:
    """Add the advice of a scenario's failed check, and the wrong state that has caused it."""
    failure.rule, failure.hint = error.rule or (failure.rule, failure.hint)
    failure.hint = error.hint or failure.hint
    if isinstance(made, Solo) and (cause := made.violation) and cause.invariant in CAUSES:
        failure.problem = Text(t"{said(cause)} {failure.problem}")
        failure.hint = failure.hint if error.rule else cause.invariant.hint
        if not error.rule and cause.invariant.id != LOG_MATCHING.id:  # which says less than the scenario's rule
            failure.rule = cause.invariant.text
    failure.unsafe = error.unsafe
    failure.invariant = PROMISE_IS_DURABLE.id if error.rule == SAVES else ""
    if isinstance(made, Solo) and error.unsafe and error.decided == "response":
        failure.invariant = READ_IS_FRESH.id  # so that later lessons do not deduct points for it again
        if scenario.seed and not error.rule:  # a random run has no advice about reads
            failure.rule, failure.hint = READ_IS_FRESH.text, READ_IS_FRESH.hint


def _blame_check(error: RuleBrokenError, made: object, program: Any) -> Sequence[int]:
    lines = error.lines or program.record.lines.get(error.decided, [])
    if isinstance(made, Solo | Services) and not lines and made.method in program.methods:
        lines = [program.methods[made.method]]
    if lines and not isinstance(made, Services):  # the line itself may only pass on an earlier decision
        lines = [max((first for first in program.methods.values() if first <= lines[0]), default=0)]
    if isinstance(made, Solo) and made.has_counted and error.decided in ("role", "commit_index"):
        lines = []  # the count is private, so any method may have corrupted it
    return lines


def _blame_busiest_sender(failure: Failure, lab: Lab) -> Sequence[int]:
    """Name the method that sent the most messages, add a hint, and return the lines that sent them."""
    failure.hint = Text(
        "Send exactly one reply per request. After receiving a reply, send another message only if that "
        "server needs more entries."
    )
    sends = lab.program.record.sends
    if not sends:
        return []

    sent, method, received, lines = max(sends, key=sends.__getitem__)
    problem = failure.problem
    if received:
        failure.problem = Text(t"{problem} The main cause is that {method} sends {sent} for each {received}.")
    else:
        failure.problem = Text(t"{problem} The main cause is that {method} sends {sent}.")

    if method == "on_timer":
        failure.hint = Text(
            "Your timer expires too often. It takes seconds, and about ten heartbeats per second are enough."
        )
    elif sent == "AppendReply":  # a leader retries immediately only after a rejection
        failure.hint = Text(
            "If you reject AppendEntries, match_index must be less than prev_log_index; 0 always works."
        )
    return list(lines)


def _interrupted_event(cluster: LessonCluster, name: str) -> str:
    """The event that this server's class was handling when it raised an exception, or ""."""
    core = cluster.world.servers[name].core
    if not isinstance(core, Adapter) or core.calling is None:
        return ""

    method, arguments = core.calling
    raft = core.raft
    event = Text(t"runs {method}")
    if len(arguments) == 2:
        event = Text(t"receives {show(arguments[1])} from {arguments[0]}")
    now_s = f"{cluster.world.now_s:6.2f}"
    return Text(t"{now_s} s  {name} ({raft.role}, term {raft.current_term}) {event}")


def show_lines(failure: Failure, lines: Sequence[int], file: str) -> None:
    """Add the offending line, which comes first in `lines`, and its callers."""
    failure.line, *callers = lines or [0]
    failure.code = linecache.getline(file, failure.line).strip()
    failure.callers = [Text(t"line {line}: {linecache.getline(file, line).strip()}") for line in callers[:CALLERS_MAX]]
