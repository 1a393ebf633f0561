"""Run one scenario, and explain its failure: the rule, what happened, and the line of the student's file."""

import inspect
import linecache
from collections.abc import Callable, Sequence
from pathlib import Path

import msgspec

from raft_zmq.errors import RaftLabError
from raftlab.checker.verdict import Violation
from raftlab.learning.lessons import run_page
from raftlab.learning.lessons.cluster import Cluster
from raftlab.learning.lessons.lab import Lab, Scenario
from raftlab.learning.lessons.service_cluster import Services
from raftlab.learning.lessons.solo import SAVES, Solo, show
from raftlab.learning.runtime.adapter import Adapter, NewRaft
from raftlab.learning.runtime.failure import NotApplicableError, RuleBrokenError, TooManyMessagesError
from raftlab.learning.runtime.kinds import as_program
from raftlab.learning.runtime.program import ProgramError
from raftlab.rules import PROMISE_IS_DURABLE
from raftlab.simulator.checker import ViolationError
from raftlab.texts import Text, said

EVENTS_MAX = 12
HIDDEN = Text("Your class breaks this rule in a hidden scenario.")
CALLERS_MAX = 3


class Failure(msgspec.Struct, kw_only=True):
    """Why a scenario failed."""

    problem: str
    rule: str
    hint: str
    file: str = ""  # that has the line, if it is not the graded one
    line: int = 0  # of the student's file; 0 if no single line decided
    code: str = ""  # that line
    callers: list[str] = []  # the lines that led to it, the nearest first
    events: list[str] = []  # the events before
    page: str = ""  # file that shows the whole run of a cluster
    alone: bool = False  # whether a single server failed, and not a cluster
    invariant: str = ""  # id of the broken rule in raftlab/rules.py, if it is there
    unsafe: bool = False  # whether it breaks a safety rule that the lesson teaches
    attempted: bool = True  # whether the program has any code for the lesson


class Result(msgspec.Struct, kw_only=True):
    """The result of one scenario."""

    lesson: int
    scenario: str
    seconds: float = 0.0
    failure: Failure | None = None
    not_applicable: str = ""  # why the scenario has neither passed nor failed
    unreadable: bool = False  # whether the program's RPCs are that reason; only then it stays in the maximum
    printed: list[str] = []  # the last lines that the class has printed; the first one is … if there were more


def scenario_of(function: Callable[[Lab], None]) -> Scenario:
    """Use the docstring of the function, and its name in the style of the MIT labs: InitialElection."""
    rule, _, hint = (inspect.getdoc(function) or "").partition("\n\nHint: ")
    name = "".join(part.capitalize() for part in function.__name__.split("_")).replace("Rpc", "RPC")
    return Scenario(name, rule, " ".join(hint.split()), function)


def fails(new_raft: NewRaft, lesson: int, scenario: Scenario) -> bool:
    """Run the scenario once, without an explanation."""
    return _run(scenario, Lab(as_program(new_raft), lesson, scenario)) is not None


def attempt(new_raft: NewRaft, lesson: int, scenario: Scenario, runs: Path | None = None) -> Result:
    """Run the scenario. If it breaks a rule, run it again to find the line that decided.

    The folder `runs` gets the page of a failed cluster.
    """
    lab = Lab(as_program(new_raft), lesson, scenario)
    result = Result(lesson=lesson, scenario=scenario.name)
    error = _run(scenario, lab)
    if isinstance(error, NotApplicableError):
        result.not_applicable = said(error)
    elif error:
        alone = not any(isinstance(made, Cluster) for made in lab.made)
        if not isinstance(error, ProgramError) and (alone or not scenario.brief):
            lab = Lab(lab.program, lesson, scenario, watched=True)
            error = _run(scenario, lab)
        result.failure = _explain(error, scenario, lab, runs)
        result.failure.alone = alone
    if not scenario.secret:  # the class could print its details
        result.printed = lab.program.record.printed()
    return result


def _run(scenario: Scenario, lab: Lab) -> Exception | None:
    try:
        scenario.run(lab)
    except Exception as error:  # noqa: BLE001 - a class can also confuse the simulator
        return error
    return None


def _explain(error: Exception | None, scenario: Scenario, lab: Lab, runs: Path | None) -> Failure:
    if error is None:
        problem = Text(
            "The scenario failed once and then passed. Use node.random, and no other source of randomness or time."
        )
        return Failure(problem=problem, rule=Text("A run must be repeatable."), hint="")
    failure = _describe(error, scenario, lab)
    if scenario.secret:
        return msgspec.structs.replace(failure, problem=HIDDEN if failure.rule else failure.problem, events=[])
    if runs and not scenario.brief and lab.made and isinstance(cluster := lab.made[-1], Cluster):
        section, _, claim = scenario.rule.partition(": ")
        broken = Violation(rule=f"The rule of {scenario.name}", section=section, claim=claim, what=failure.problem)
        if not failure.rule:  # an exception has ended the scenario
            broken = Violation(rule=f"The scenario {scenario.name}", what=failure.problem)
        violation = error.violation if isinstance(error, ViolationError) else broken
        failure.page = run_page.write(runs / scenario.name, cluster, violation)
    return failure


def _describe(error: Exception, scenario: Scenario, lab: Lab) -> Failure:
    made, program = lab.made[-1] if lab.made else None, lab.program
    failure = Failure(problem=said(error), rule=scenario.rule, hint=scenario.hint)
    lines: Sequence[int] = []
    if made is not None:
        failure.events = made.events[-EVENTS_MAX:]
    match error:
        case RuleBrokenError():
            failure.rule, failure.hint = error.rule or (failure.rule, failure.hint)
            failure.unsafe = error.unsafe
            failure.invariant = PROMISE_IS_DURABLE.id if error.rule == SAVES else ""
            lines = error.lines or program.record.lines.get(error.decided, [])
            if isinstance(made, Solo | Services) and not lines and made.method in program.methods:
                lines = [program.methods[made.method]]
        case ViolationError() if isinstance(made, Cluster):
            failure.invariant, failure.rule = error.rule.id, error.rule.text
            failure.hint = error.rule.hint or scenario.hint
            server = made.world.servers.get(error.violation.node)  # None if the clients have found it
            if server and hasattr(server.core, "learner"):
                lines = server.core.learner.lines.get(error.rule.decided, [])
        case TooManyMessagesError():
            failure.hint = Text(
                "Send one reply to each request. After a reply, send messages only if the other server needs more "
                "entries."
            )
            for (sent, method, received, decisive), _ in program.record.sends.most_common(1):
                lines, problem = decisive, failure.problem
                failure.problem = Text("{0} Most of them: {1} sends {2}.", problem, method, sent)
                if received:
                    failure.problem = Text(
                        "{0} Most of them: {1} sends {2} for each {3}.", problem, method, sent, received
                    )
                if sent == "AppendReply":  # a leader repeats a request at once only if it was rejected
                    failure.hint = Text(
                        "If you reject AppendEntries, match_index must be less than prev_log_index; 0 always works."
                    )
        case ProgramError():
            failure.rule, failure.hint, lines = "", error.hint, error.lines  # no rule of the paper is broken
            if isinstance(made, Cluster):
                failure.events += [event for name in made.names if (event := _interrupted_event(made, name))]
        case _ if not isinstance(error, RaftLabError):
            failure.rule, failure.problem = "", Text("The lab raised {0}: {1}", type(error).__name__, error)
            failure.hint = Text(
                "Check the types of the values that you give to node. Otherwise, it is a bug in the lab."
            )
    show_lines(failure, lines, str(program.path))
    return failure


def _interrupted_event(cluster: Cluster, name: str) -> str:
    """The event that the class of this server was handling when it raised an exception, or ""."""
    if not isinstance(core := cluster.world.servers[name].core, Adapter) or core.calling is None:
        return ""
    (method, arguments), raft = core.calling, core.learner
    event = Text("runs {0}", method)
    if len(arguments) == 2:
        event = Text("receives {0} from {1}", show(arguments[1]), arguments[0])
    now_s = f"{cluster.world.now_s:6.2f}"
    return Text("{0} s  {1} ({2}, term {3}) {4}", now_s, name, raft.role, raft.current_term, event)


def show_lines(failure: Failure, lines: Sequence[int], file: str) -> None:
    """Add the line that decided, which is the first one, and its callers."""
    failure.line, *callers = lines or [0]
    failure.code = linecache.getline(file, failure.line).strip()
    failure.callers = [
        Text("line {0}: {1}", line, linecache.getline(file, line).strip()) for line in callers[:CALLERS_MAX]
    ]
