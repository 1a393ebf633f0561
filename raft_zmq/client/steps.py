"""Multi-request operations, written once for the blocking client, asyncio and the simulator.

Each operation is a generator that yields either an engine call to wait for, or a number of seconds to sleep.
"""

from collections.abc import Generator

from raft_zmq.client.calls import Call
from raft_zmq.client.engine import Engine

CLOSED = "The client was closed."


type Steps[T] = Generator[Call | float, None, T]


def run[T](engine: Engine, steps: Steps[T]) -> T:
    """Execute the steps in the calling thread, and return their result."""
    try:
        while True:
            step = next(steps)
            if isinstance(step, Call):
                engine.wait(step)
            else:
                engine.host.sleep(step)
    except StopIteration as stop:
        result: T = stop.value
        return result
    except KeyboardInterrupt as error:
        steps.throw(error)  # so that they can note how far they got
        raise
    finally:
        steps.close()


def body_of(call: Call) -> Steps[bytes]:
    """Wait for a call. Return its result or raise its error."""
    yield call
    if call.error is not None:
        raise call.error
    return call.body
