"""Run the engine's scenarios in two processes and within a time limit, because the user may have edited the engine."""

import contextlib
import signal
import traceback
from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

import msgspec

from raft_zmq.errors import InvariantError
from raftlab.base import rules
from raftlab.base.worker_context import worker_context
from raftlab.learning.runtime.failure import NotApplicableError
from raftlab.learning.safety.engine import SCENARIOS
from raftlab.learning.safety.outcome import SafetyOutcome, function_at
from raftlab.simulation.core.checker import ViolationError
from raftlab.simulation.core.simulation import TooSlowError, UndecidedError
from raftlab.simulation.core.violated import violated
from raftlab.verdict.explaining.usual_causes import causes_in_simulator

IN_WORKER = ("NodesWithIsolatedLeaders", "NodesWithSlowApply")  # about half of the time; this process runs the others
SCENARIO_CPU_S_MAX = 20.0  # a scenario needs about a second


class _OutOfTimeError(BaseException):
    """A scenario has exceeded its CPU time limit. `except Exception` cannot catch this."""


def outcomes(only: str) -> list[SafetyOutcome]:
    """Run this scenario, or else all of them until one fails."""
    if only:
        return [outcome_of(only)] if only in SCENARIOS else []

    worker = ProcessPoolExecutor(1, worker_context(), signal.signal, (signal.SIGINT, signal.SIG_IGN))
    try:
        pending = {name: worker.submit(outcome_of, name) for name in IN_WORKER}
        found = []
        for name in SCENARIOS:
            found.append(pending[name].result() if name in pending else outcome_of(name))
            if found[-1].is_final:
                break
        return found
    finally:
        worker.terminate_workers()


def outcome_of(name: str) -> SafetyOutcome:
    """Run a scenario. Every error is a violation, unless it is known to prove nothing."""
    try:
        with _cpu_limit():
            SCENARIOS[name]()
    except (NotApplicableError, UndecidedError) as error:
        return SafetyOutcome(name, not_reached=str(error))
    except _OutOfTimeError:
        problem = f"{name} did not finish within {SCENARIO_CPU_S_MAX:g} s of CPU time."
        return SafetyOutcome(name, missing=f"{problem} Look for an infinite loop, or a flood of messages.")
    except Exception as error:  # noqa: BLE001 - the user may have edited the engine
        broken = _as_violation(error)
        found = msgspec.structs.replace(
            broken.violation, usual_causes=broken.violation.usual_causes or causes_in_simulator(broken.rule)
        )
        return SafetyOutcome(name, violation=found)
    return SafetyOutcome(name)


def _as_violation(error: Exception) -> ViolationError:
    match error:
        case ViolationError():
            return error
        case InvariantError():
            return violated(rules.ENGINE_GUARANTEES, str(error))
        case TooSlowError():
            return violated(rules.RECOVERS_FROM_FAULTS, f"A wait timed out: {str(error).splitlines()[0]}.")
        case _:
            return _crashed(error)


def _crashed(error: Exception) -> ViolationError:
    """Report an exception in the engine, at the innermost of its functions."""
    frames = [frame for frame in traceback.extract_tb(error.__traceback__) if "raft_zmq" in Path(frame.filename).parts]
    function = function_at(Path(frames[-1].filename), frames[-1].lineno or 0) if frames else ""
    found = violated(rules.SAFETY_TESTS, f"The engine raised {traceback.format_exception_only(error)[-1].strip()}")
    return ViolationError(found.rule, msgspec.structs.replace(found.violation, function=function))


@contextlib.contextmanager
def _cpu_limit() -> Iterator[None]:
    def interrupt(*_: object) -> None:
        raise _OutOfTimeError

    before = signal.signal(signal.SIGVTALRM, interrupt)
    signal.setitimer(signal.ITIMER_VIRTUAL, SCENARIO_CPU_S_MAX)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_VIRTUAL, 0)
        signal.signal(signal.SIGVTALRM, before)
