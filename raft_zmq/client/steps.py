"""Multi-request operations, written once for the blocking client, asyncio and the simulator.

Each operation is a generator that yields either an engine call to wait for, or a number of seconds to sleep.
"""

from collections.abc import Callable, Generator
from typing import TypeAlias, TypeVar

from raft_zmq.client.calls import Call
from raft_zmq.client.engine import Engine

_T = TypeVar("_T")

Steps: TypeAlias = Generator[Call | float, None, _T]


def run(engine: Engine, steps: Steps[_T], sleep: Callable[[float], object] | None = None) -> _T:
    """Execute the steps in the calling thread, and return their result."""
    try:
        while True:
            step = next(steps)
            if isinstance(step, Call):
                engine.wait(step)
            else:
                (sleep or engine.host.sleep)(step)
    except StopIteration as stop:
        result: _T = stop.value
        return result
    finally:
        steps.close()


def body_of(call: Call) -> Steps[bytes]:
    """Wait for a call. Return its result or raise its error."""
    yield call
    if call.error is not None:
        raise call.error
    return call.body
