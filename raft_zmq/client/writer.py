"""Send the writes of one engine in sessions, in the order in which they were started."""

from collections import OrderedDict
from functools import partial

import msgspec

from raft_zmq.client.calls import Call, CallState
from raft_zmq.client.checks import expect, output_of
from raft_zmq.client.engine import Engine
from raft_zmq.client.session import NONCE_BYTES, SharedSession, opening
from raft_zmq.client.steps import Steps
from raft_zmq.errors import RejectedError
from raft_zmq.wire import client_messages as wire
from raft_zmq.wire.commands import CloseSession

_encode = msgspec.msgpack.Encoder().encode


class _Write(msgspec.Struct, eq=False):
    session: SharedSession
    number: int
    operation: bytes
    is_custom: bool
    timeout_s: float
    deadline_s: float
    call: Call | None = None  # once the engine has it


class Writer:
    """Sends the writes of one engine in order, and opens the sessions that they need.

    A write waits in a queue until its own session is open, and those of all earlier writes.
    """

    def __init__(self, engine: Engine) -> None:
        self.engine = engine  # the owner may replace it while no step runs
        self.now_s = engine.host.now_s
        self._sessions: list[SharedSession] = []
        self._queue: OrderedDict[_Write, None] = OrderedDict()  # a cancelled write leaves it from any position

    def apply_once(self, operation: bytes, timeout_s: float, *, is_custom: bool = False) -> Steps[bytes]:
        """Write in a session. If the session expired before the first attempt, open a new one."""
        deadline_s = self.now_s() + timeout_s
        while True:
            session = self._session()
            write = _Write(session, session.begin(), operation, is_custom, timeout_s, deadline_s)
            try:
                return (yield from self._send(write))
            except RejectedError as error:
                if error.kind != "session_expired":
                    raise
                self._sessions = [other for other in self._sessions if other is not session]
            finally:
                session.end(write.number)

    def close_sessions(self, timeout_s: float) -> Steps[None]:
        """End the sessions, if the cluster responds in time."""
        sessions, self._sessions = self._sessions, []
        closing = (CloseSession(session.session_id) for session in sessions if session.session_id)
        yield from [self.engine.write(_encode(command), timeout_s) for command in closing]

    def _session(self) -> SharedSession:
        for session in self._sessions:
            if session.has_room:
                return session
        self._sessions.append(SharedSession(self.engine.host.random_bytes(NONCE_BYTES)))
        return self._sessions[-1]

    def _send(self, write: _Write) -> Steps[bytes]:
        must_wait = self._queue or not write.session.session_id
        call = (yield from self._submit_in_turn(write)) if must_wait else self._submit(write)

        if call.state is not CallState.ENDED:
            yield call
        if call.error is not None:
            raise call.error
        return call.body

    def _submit_in_turn(self, write: _Write) -> Steps[Call]:
        """Queue the write, and return its call once it has been submitted after all earlier writes.

        Whichever write first learns a session's ID submits the others too, so that no new write overtakes them.
        """
        self._queue[write] = None
        try:
            while True:
                self._submit_ready()
                if write.call is not None:
                    return write.call
                yield from self._open_session_for(write)
        except BaseException:
            self._queue.pop(write, None)
            if write.call is not None:
                self.engine.abandon(write.call)
            raise

    def _open_session_for(self, write: _Write) -> Steps[None]:
        """Open the write's own session, or else the one that holds up the queue.

        Each waiting write asks, so none depends on another's timeout. The same nonce gives them the same session.
        """
        session = next(iter(self._queue)).session if write.session.session_id else write.session
        call = self._ask_for(write, opening(session.nonce))
        yield call

        if write.call is not None:  # it was submitted meanwhile, so only its own outcome counts
            return
        if call.error is not None:
            raise call.error
        session.session_id = session.session_id or expect(output_of(call.body), int)

    def _submit_ready(self) -> None:
        while self._queue and (first := next(iter(self._queue))).session.session_id:
            del self._queue[first]
            first.call = self._submit(first)

    def _submit(self, write: _Write) -> Call:
        command = write.session.command(write.number, write.operation)
        return self._ask_for(write, command, is_custom=write.is_custom)

    def _ask_for(self, write: _Write, command: bytes, *, is_custom: bool = False) -> Call:
        left_s = max(0.0, write.deadline_s - self.now_s())
        call = self.engine.ask(partial(wire.Write, command=command, is_custom=is_custom), left_s)
        call.timeout_s = max(0.0, write.timeout_s)  # an error names the time that the caller has waited
        return call
