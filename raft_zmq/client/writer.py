"""Send the writes of one engine in one session, so that they take effect in the order in which they were started.

Writes are numbered in that order, and pipelined. The leader accepts each only after the one that it follows, or as the
oldest that is pending (`Write.follows`). So a failed attempt waits until its write is the oldest, which then takes the
later ones with it. A write that was given up, but may still take effect, keeps its place in that line until a later one
acknowledges it. So it cannot take effect after a later one either.
"""

import copy
import itertools
from heapq import heappop, heappush

import msgspec

from raft_zmq.client.calls import Call, CallState
from raft_zmq.client.checks import expect, output_of
from raft_zmq.client.engine import Engine
from raft_zmq.client.session import NONCE_BYTES, ClientSession, opening
from raft_zmq.client.steps import Steps
from raft_zmq.errors import NotDoneError, RaftLabError, RejectedError
from raft_zmq.wire import client_messages as wire
from raft_zmq.wire.commands import CloseSession, SessionCommand

WRITES_MAX = 1000  # counted from the oldest pending write; nodes close a session with over 1,024 outcomes
BYTES_MAX = 32 << 20  # in flight; more would overflow the leader's queue, and be sent again and again

_encode = msgspec.msgpack.Encoder().encode


class _Write(msgspec.Struct, eq=False):
    place: int  # in the order of starting, which outlasts a session
    operation: bytes
    is_custom: bool
    call: Call
    number: int = 0  # in the session; 0 until it is sent
    command: bytes = b""  # a retry repeats it, so that the leader can tell that it already has this write
    is_given_up: bool = False


class Writer:
    """Sends the writes of one engine in order, and opens the session that they need."""

    def __init__(self, engine: Engine, session: ClientSession | None = None) -> None:
        self.engine = engine
        self.now_s = engine.host.now_s
        self.session = session  # the owner may replace it while no step runs
        self._places = itertools.count()
        self._queue: list[tuple[int, _Write]] = []  # a heap of the unsent writes, and of some that have ended
        self._sent: dict[int, _Write] = {}  # by number
        self._oldest = 0  # the lowest of those numbers; this write is never given up
        self._sent_bytes = 0
        self._must_drain = False  # a sent write has failed, and the leader would reject new ones behind it
        self._has_expired = False
        self._opening: Call | None = None
        self._nonce = b""  # of the next session, so that a repeated request opens no second one

    def apply_once(self, operation: bytes, timeout_s: float, *, is_custom: bool = False) -> Steps[bytes]:
        """Write in a session. If the session expired before the first attempt, open a new one."""
        place, deadline_s = next(self._places), self.now_s() + timeout_s
        while True:
            call = self.engine.hold(operation, deadline_s, timeout_s, self._on_retry)
            write = _Write(place, operation, is_custom, call)
            has_succeeded = False
            try:
                if self._queue or not self._send_if_room(write):
                    heappush(self._queue, (place, write))
                yield call
                if call.error is None:
                    has_succeeded = True
                    return call.body
                if not (isinstance(call.error, RejectedError) and call.error.kind == "session_expired"):
                    raise call.error
                self._has_expired = True
            finally:
                self._forget(write, has_succeeded)

    def wait_for_earlier_writes(self, until_s: float) -> Steps[None]:
        """Wait until the writes that were started so far have ended, or until that time."""
        place, begun_s = next(self._places), self.now_s()
        while self._has_write_before(place) and (now_s := self.now_s()) < until_s:
            yield min(0.001 + (now_s - begun_s) / 10, until_s - now_s)

    def close_session(self, timeout_s: float) -> Steps[None]:
        """End the session, if the cluster responds in time."""
        if self.session is not None:
            yield self.engine.write(_encode(CloseSession(self.session.session_id)), timeout_s)

    def _has_write_before(self, place: int) -> bool:
        oldest = (*itertools.islice(self._sent.values(), 1), *(write for _, write in self._queue[:1]))
        return any(write.place < place for write in oldest)

    def _forget(self, write: _Write, has_succeeded: bool) -> None:
        if not has_succeeded:
            self.engine.abandon(write.call)
        if self.session is not None and write.call.open_attempts:
            self.session.is_in_doubt = write.is_given_up = not has_succeeded

        if not write.is_given_up:
            self._remove(write.number)
        while self._sent and ((oldest := self._sent.get(self._oldest)) is None or oldest.is_given_up):
            self._remove(self._oldest)
            self._oldest += 1
        if self._queue or self._must_drain or self._has_expired:
            self._advance()

    def _remove(self, number: int) -> None:
        if write := self._sent.pop(number, None):
            self._sent_bytes -= len(write.operation)
            if write.is_given_up:
                self.engine.abandon(write.call)

    def _on_retry(self) -> None:
        self._must_drain = True
        self._advance()

    def _advance(self) -> None:
        """Send whatever may be sent now."""
        if not self._sent:
            self._must_drain = False
            if self._has_expired:
                self.session, self._has_expired = None, False
        elif self._must_drain:
            self._resend()

        while self._queue:
            _, write = self._queue[0]
            if write.call.state is not CallState.ENDED and not self._send_if_room(write):
                break
            heappop(self._queue)

    def _resend(self) -> None:
        """If the oldest write has to be sent again, send it and all later ones that have failed or were given up."""
        oldest = self._sent[self._oldest].call
        if oldest.state is not CallState.HELD:
            return

        follows = self._oldest - 1
        for number, write in self._sent.items():
            if write.is_given_up and write.call.state is CallState.ENDED:
                write.call = self.engine.hold(write.operation, oldest.deadline_at, oldest.timeout_s, self._on_retry)
            if write.call.state in (CallState.HELD, CallState.DELAYED):
                self._send(write, follows)
            follows = number

    def _send_if_room(self, write: _Write) -> bool:
        if self.session is None:
            self._opening = self._opening or self._open_session(write.call.deadline_at)
            return False

        number = self.session.number + 1
        if not self._sent:
            self._oldest = number
        is_full = number - self._oldest >= WRITES_MAX or self._sent_bytes >= BYTES_MAX
        if is_full or self._must_drain or self._has_expired:
            return False

        write.number = self.session.number = number
        self._sent[number] = write
        self._sent_bytes += len(write.operation)
        self._send(write, follows=number - 1)
        return True

    def _send(self, write: _Write, follows: int) -> None:
        assert self.session is not None
        if not write.command or write.number == self._oldest:  # the oldest acknowledges all earlier writes
            command = SessionCommand(self.session.session_id, write.number, self._oldest - 1, write.operation)
            write.command = _encode(command)
        write.call.request = wire.Write(write.call.request.request_id, write.command, write.is_custom, follows)
        self.engine.release(write.call)

    def _open_session(self, deadline_s: float) -> Call:
        self._nonce = self._nonce or self.engine.host.random_bytes(NONCE_BYTES)
        return self.engine.write(opening(self._nonce), deadline_s - self.now_s(), self._on_opened)

    def _on_opened(self, call: Call) -> None:
        self._opening = None
        try:
            if call.error is not None:
                raise call.error
            self.session = self.session or ClientSession(expect(output_of(call.body), int))
            self._nonce = b""
        except NotDoneError:  # each write has a timeout of its own
            pass
        except RaftLabError as error:
            for _, write in self._queue:
                self.engine.fail(write.call, copy.copy(error))
        self._advance()
