"""Clients of a simulated cluster. Each sends one operation at a time and records its history."""

import random
from collections.abc import Generator

import msgspec

from raft_zmq.wire import client_messages as wire
from raft_zmq.wire.commands import Get, OpenSession, Outcome, SessionCommand
from raft_zmq.wire.invocations import Invocation, OperationName, Result, to_wire
from raftlab.base.history import Operation, begin
from raftlab.simulation.core.cluster import CoreCluster

POLL_S = 0.001  # interval at which a client checks for a response
ATTEMPT_S = 0.4  # request timeout, after which the client tries another server
STRAY = 0.15  # probability of sending a request to a random server instead of the leader
OPERATION_S = 3.0  # operation timeout, after which the outcome is unknown
OPERATIONS: tuple[OperationName, ...] = ("get", "get", "put", "append", "cas", "cas", "incr", "delete")

type Steps[Returned] = Generator[float, None, Returned]  # yields how many seconds to wait

_encode = msgspec.msgpack.Encoder().encode
_decode_outcome = msgspec.msgpack.Decoder(Outcome).decode


class CoreClient:
    """One client with its own session (thesis 6.3)."""

    def __init__(self, world: CoreCluster, client_id: str) -> None:
        self.world = world
        self.client_id = client_id
        self.rng = random.Random(f"{world.seed}/{client_id}")
        self.history: list[Operation] = []
        self.idle = True  # no request in progress
        self.stray_share = STRAY
        self._session_id = 0
        self._number = 0
        self._target = ""  # the leader, if it is known
        self._known: dict[str, str | None] = {}  # last values read, so that some compare-and-swaps succeed

    def start(self) -> None:
        """Repeat operations with random delays, until the clients are stopped."""
        self.world.play(self._operate())

    def read(self, key: str, target: str) -> None:
        """Read one key from the server `target`, even if the clients are stopped."""
        self._target = target
        self.world.play(self._perform(Invocation("get", key)))

    # -- operations ----------------------------------------------------------------------------------------------------

    def _operate(self) -> Steps[None]:
        while True:
            yield self.rng.expovariate(1 / self.world.options.think_s)
            if self.world.clients_stopped:
                return
            yield from self._perform(self._draw()) if self._session_id else self._open_session()

    def _draw(self) -> Invocation:
        rng = self.rng
        op = rng.choice(OPERATIONS)
        if op == "incr":
            return Invocation(op, "c0", 1)
        key = f"k{rng.randrange(self.world.options.keys)}"
        value = f"{self.client_id}.{self._number + 1}"
        if op == "get":
            return Invocation(op, rng.choice([key, key, "c0"]))
        if op == "delete":
            return Invocation(op, key)
        if op == "cas":
            return Invocation(op, key, value, self._known.get(key))
        if op == "append":
            return Invocation(op, key, f"{value};")
        return Invocation(op, key, value)

    def _open_session(self) -> Steps[None]:
        command = OpenSession(f"{self.client_id}/{self.world.now_s}".encode())
        _, session_id = yield from self._request(_encode(command), is_read=False)
        if isinstance(session_id, int):
            self._session_id = session_id

    def _perform(self, invocation: Invocation) -> Steps[None]:
        """Execute an operation and record it in the history."""
        self._number += 1
        begun = begin(self.client_id, self._number, invocation, round(1e9 * self.world.now_s))
        self.history.append(begun)
        operation = to_wire(invocation)
        payload, is_read = _encode(operation), isinstance(operation, Get)
        if not is_read:
            payload = _encode(SessionCommand(self._session_id, self._number, self._number - 1, payload))
        result, output = yield from self._request(payload, is_read)
        if is_read and result == "ok":
            self._known[begun.key] = output if isinstance(output, str) else None
        if result == "unknown":
            self._session_id = 0  # open a new session, because the write may still arrive after the next one
        else:
            begun = msgspec.structs.replace(begun, result=result, output=output, return_=round(1e9 * self.world.now_s))
            self.history[-1] = begun
        self.world.note(self.client_id, result, begun.id, begun.op, begun.key, begun.value, output)

    def _request(self, payload: bytes, is_read: bool) -> Steps[tuple[Result, str | int | None]]:
        """Retry a request until a server executes it or the timeout expires. Returns the result and the output."""
        self.idle = False
        deadline_s = self.world.now_s + OPERATION_S
        may_have_happened = False
        while self.world.now_s < deadline_s:
            stray = self.rng.random() < self.stray_share and not self.world.clients_stopped  # may find a deposed leader
            target = self.rng.choice(list(self.world.servers)) if stray or not self._target else self._target
            responses: list[wire.Response] = []
            self.world.client_asks(target, payload, is_read, responses.append)
            timeout_s = self.world.now_s + ATTEMPT_S
            while not responses and self.world.now_s < timeout_s:
                yield POLL_S
            response = responses[0] if responses else None
            if isinstance(response, wire.Done):
                self.idle = True
                outcome = _decode_outcome(response.body)
                assert outcome.error is None, f"{self.client_id} got the error {outcome.error!r}"
                assert isinstance(outcome.output, bytes | int | None), "simulated clients never scan keys"
                return "ok", outcome.output.decode() if isinstance(outcome.output, bytes) else outcome.output
            if isinstance(response, wire.Rejected) and response.kind == "session_expired":
                self._session_id = 0
                break
            may_have_happened |= response is None or isinstance(response, wire.Unknown)
            self._target = response.leader_id if isinstance(response, wire.Redirect) else ""
            if response is not None:
                yield self.rng.uniform(0.01, 0.1)
        self.idle = True
        return "unknown" if may_have_happened else "fail", None
