"""A scenario of the safety tests, and its outcome."""

import ast
import contextlib
import traceback
from collections.abc import Callable
from pathlib import Path

import msgspec

from raft_zmq.errors import InvariantError, RaftLabError
from raftlab.base import rules
from raftlab.learning.runtime.failure import NotApplicableError, SlowServerError, TooManyMessagesError
from raftlab.simulation.core.checker import ViolationError
from raftlab.simulation.core.simulation import TooSlowError, UndecidedError
from raftlab.simulation.core.violated import violated
from raftlab.simulation.core.world import World
from raftlab.verdict.verdict import Violation

# These rules measure efficiency: a Raft that breaks only them is slow or wasteful, but safe. All other checks count.
NOT_SAFETY = frozenset(
    (
        rules.MAJORITY_MAKES_A_LEADER.id,
        rules.COMPACTION_IS_BOUNDED.id,
        rules.APPLYING_YIELDS.id,
        rules.NEEDED_ENTRIES_ARE_KEPT.id,
    )
)


class NotReachedError(RaftLabError):
    """The scenario could not bring the code into the situation that it tests. That proves nothing about safety."""


class StuckError(RaftLabError):
    """The code did not return in time. Later scenarios would only wait for it again."""


# The errors that prove no bug, so that their scenario is not tested. Every other error fails.
EXCUSES = (
    NotReachedError,
    NotApplicableError,
    UndecidedError,
    SlowServerError,  # the script may not fit the design; a cluster shows whether it really stalls
    TooManyMessagesError,  # an inefficiency
)


class Recording(msgspec.Struct, frozen=True):
    """What a student's Raft printed in one run, and the cluster if one failed."""

    printed: list[str]
    world: World | None = None


class SafetyScenario(msgspec.Struct, frozen=True):
    """One named safety test.

    `run` returns if the code passes, and otherwise raises ViolationError, NotReachedError or StuckError.
    """

    name: str
    run: Callable[[], object]
    is_search: bool = False  # a broad test, which would only find the consequences of an earlier violation
    record: Callable[[], Recording] | None = None  # runs it again for debugging; only for a Raft of your own


class SafetyOutcome(msgspec.Struct, frozen=True):
    """The result of a scenario. It has passed if all other fields are empty."""

    scenario: str
    violation: Violation | None = None
    not_reached: str = ""
    missing: str = ""  # why it could not run


def guarded(run: Callable[[], object]) -> None:
    """Run a scenario, and convert the simulators' errors into ViolationError or NotReachedError.

    Whatever a simulator finds is a violation, unless it is one of the EXCUSES or NOT_SAFETY switches it off.
    """
    try:
        run()
    except ViolationError, StuckError:
        raise
    except EXCUSES as error:
        raise NotReachedError(str(error)) from None
    except InvariantError as error:
        raise violated(rules.ENGINE_GUARANTEES, str(error)) from None
    except TooSlowError as error:
        raise violated(rules.RECOVERS_FROM_FAULTS, f"A wait timed out: {str(error).splitlines()[0]}.") from None


def name_of(function: Callable[..., object]) -> str:
    """A name in the style of the lessons, such as CountVotes."""
    return "".join(part.capitalize() for part in function.__name__.split("_"))


def with_details(error: ViolationError, **details: object) -> ViolationError:
    """The same error, with more fields of its violation filled in."""
    return ViolationError(error.rule, msgspec.structs.replace(error.violation, **details))


def crashed(error: Exception) -> ViolationError:
    """Report an exception in the engine, at the innermost of its functions."""
    frames = [frame for frame in traceback.extract_tb(error.__traceback__) if "raft_zmq" in Path(frame.filename).parts]
    found = violated(rules.SAFETY_TESTS, f"The engine raised {traceback.format_exception_only(error)[-1].strip()}")
    return with_details(
        found, function=function_at(Path(frames[-1].filename), frames[-1].lineno or 0) if frames else ""
    )


def function_at(file: Path, line: int) -> str:
    """Name a line of a Python file, such as "on_request_vote() in my_raft.py:88"; "" if it is in no function."""
    if line:
        with contextlib.suppress(OSError, SyntaxError, ValueError):
            for node in ast.walk(ast.parse(file.read_bytes())):
                if isinstance(node, ast.FunctionDef) and node.lineno <= line <= (node.end_lineno or 0):
                    return f"{node.name}() in {file.name}:{line}"
    return ""
