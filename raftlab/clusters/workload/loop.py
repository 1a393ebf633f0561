"""Closed-loop clients that share one connection and one thread.

A client is a generator. It yields either a request, and then receives the completed call, or a pause in seconds.
"""

import math
from collections.abc import Callable, Generator, Iterable
from functools import partial
from typing import Any

import msgspec

from raft_zmq.client.calls import Call
from raft_zmq.client.client import output_of
from raft_zmq.client.engine import Engine, OnEnd
from raft_zmq.client.session import ClientSession, opening
from raft_zmq.errors import NotDoneError, OutcomeUnknownError, RaftLabError, RejectedError
from raft_zmq.wire.commands import Operation, Query

type Steps[T] = Generator[Callable[[OnEnd], object] | float, Any, T]

_encode = msgspec.msgpack.Encoder().encode


class ClientRequests:
    """Sends one client's requests. Each returns the output or raises the error."""

    def __init__(self, engine: Engine, timeout_s: float) -> None:
        self._engine = engine
        self._timeout_s = timeout_s
        self._session: ClientSession | None = None

    def execute(self, request: Operation | Query) -> Steps[Any]:
        """Execute a read, or a write in the client's session."""
        if isinstance(request, Query):
            return output_of_call((yield partial(self._engine.read, _encode(request), self._timeout_s)))
        if self._session is None:
            call = yield partial(self._engine.write, opening(), self._timeout_s)
            if isinstance(call.error, OutcomeUnknownError):
                raise NotDoneError(f"No session could be opened, so nothing was written. {call.error}")
            self._session = ClientSession(output_of_call(call))
        call = yield partial(self._engine.write, self._session.next_command(request), self._timeout_s)
        expired = isinstance(call.error, RejectedError) and call.error.kind == "session_expired"
        if expired or isinstance(call.error, OutcomeUnknownError):
            self._session = None  # this write's sequence number may never be acknowledged
        return output_of_call(call)


def output_of_call(call: Call) -> Any:
    """Return the decoded output of a completed call, or raise its error."""
    if call.error is not None:
        raise call.error
    return output_of(call.body)


def is_permanent(error: RaftLabError) -> bool:
    """Whether a retry cannot help, because the request or the configuration is invalid."""
    return error.exit_code == 2


class Loop:
    """Runs clients until they finish. An error raised by a client aborts the run."""

    def __init__(self, engine: Engine, clients: Iterable[Steps[None]]) -> None:
        self._engine = engine
        self._clients = list(clients)
        self._running = len(self._clients)
        self._paused: dict[Callable[[], None], float] = {}  # how to continue, and when
        for client in self._clients:
            self._start(client)

    def _start(self, client: Steps[None]) -> None:
        def resume(call: Call | None = None) -> None:
            try:
                step = client.send(call)
            except StopIteration:
                self._running -= 1
                return
            if callable(step):
                step(resume)
            else:
                self._paused[resume] = self._engine.host.now_s() + step

        resume()

    def run(self, seconds: float = math.inf) -> None:
        """Run the clients until all have finished, or for at most `seconds`."""
        ends_at = self._engine.host.now_s() + seconds
        try:
            while self._running and (now := self._engine.host.now_s()) < ends_at:
                wake_at = min([ends_at, *self._paused.values()])
                self._engine.turn(wake_at - now)
                now = self._engine.host.now_s()
                for resume in [resume for resume, due_at in self._paused.items() if due_at <= now]:
                    del self._paused[resume]
                    resume()
        except BaseException:  # including Ctrl-C
            for client in self._clients:
                client.close()
            raise
