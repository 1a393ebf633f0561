"""Workloads for simulated clients, and the checks on their results.

To add a workload, subclass `SimulatedWorkload` and add it to `WORKLOADS`. Every seed then runs and checks it.
"""

import itertools
import re
from collections import Counter
from collections.abc import Callable
from functools import cached_property
from random import Random

import msgspec

from raft_zmq.client.calls import Call, CallState
from raft_zmq.client.client import RaftClient
from raft_zmq.client.steps import Steps
from raft_zmq.client.store import Store
from raft_zmq.errors import InvariantError, NotDoneError, OperationError, OutcomeUnknownError, RejectedError
from raft_zmq.wire.commands import Append, Get
from raft_zmq.wire.invocations import Invocation, to_wire
from raftlab.base import rules
from raftlab.base.history import Operation, begin
from raftlab.clusters.workload.clients import Keys
from raftlab.clusters.workload.history import result_of, to_history
from raftlab.simulation.core.simulation import UndecidedError
from raftlab.simulation.core.violated import violated
from raftlab.verdict.linearizability import SearchOutcome, check_history

CLIENT_ERRORS = (NotDoneError, OutcomeUnknownError, RejectedError, OperationError)


class SimulatedWorkload:
    """Each of `clients` clients repeats `step`, using a real RaftClient in its own thread.

    Write ordinary blocking code. `client.host.now_s()` and `client.host.sleep()` use simulated time, which is the same
    for all clients. Take random numbers only from `rng`.
    """

    clients = 3
    pause_s = 0.1  # average time between two steps of a client
    timeout_s = 5.0
    only_reads = False
    steps = 0  # successful steps, across all clients
    stepped_s = 0.0  # when the last of them ended

    @cached_property
    def reached(self) -> Counter[str]:
        """How often the clients reached each situation (situations.py)."""
        return Counter()

    def step(self, client: RaftClient, name: str, rng: Random) -> None:
        """Perform one operation. May raise client errors, or InvariantError for an incorrect result."""
        raise NotImplementedError

    def check(self, client: RaftClient) -> None:
        """Raise InvariantError for a wrong result. The cluster is healthy, and the clients have stopped."""
        raise NotImplementedError


class RandomOperations(SimulatedWorkload):
    """All operations on a few keys. Their history must be linearizable."""

    def __init__(self, keys: int = 4, tag: str = "random") -> None:
        self.history: list[Operation] = []
        self._keys = Keys(keys, tag)
        self._numbers = itertools.count(1)

    def step(self, client: RaftClient, name: str, rng: Random) -> None:
        number = next(self._numbers)
        self._execute(client, name, number, self._keys.random_invocation(rng, f"{name}.{number}"))

    def check(self, client: RaftClient) -> None:
        for key in self._keys.all():  # so that the history shows lost writes
            self._execute(client, "reader", next(self._numbers), Invocation("get", key))
        for verdict in check_history(self.history):
            if verdict.outcome is not SearchOutcome.LINEARIZABLE:
                problem = f"Linearizability: the history of {verdict.key} is {verdict.outcome.value}"
                raise violated(rules.LINEARIZABILITY, problem) if verdict.explanation else UndecidedError(problem)

    def _execute(self, client: RaftClient, name: str, number: int, invocation: Invocation) -> None:
        position = len(self.history)
        request = to_wire(invocation)
        self.history.append(begin(name, number, invocation, _now_ns(client)))

        def end(**fields: object) -> None:
            self.history[position] = msgspec.structs.replace(self.history[position], return_=_now_ns(client), **fields)

        try:
            output = to_history(client.query(request) if isinstance(request, Get) else client.write(request))
        except OperationError as error:
            raise InvariantError(f"a valid operation failed: {error}") from error
        except CLIENT_ERRORS as error:
            if result_of(invocation, error) == "fail":
                end(result="fail")
            raise

        end(result="ok", output=output)
        self._keys.update(invocation, output)


class NewClients(RandomOperations):
    """Each operation comes from a new client, which knows only its configuration, as with `raftctl`."""

    clients = 1
    pause_s = 0.3

    def __init__(self) -> None:
        super().__init__(tag="new")

    def step(self, client: RaftClient, name: str, rng: Random) -> None:
        with RaftClient(client.config, timeout_s=self.timeout_s, host=client.host) as new_client:
            super().step(new_client, name, rng)


class Writes(SimulatedWorkload):
    """Clients that write as fast as they can, each to its own keys. No acknowledged write may be lost."""

    def __init__(self, clients: int = 4, value_bytes: int = 16 << 10, keys: int = 64, pause_s: float = 0.0) -> None:
        self.clients = clients
        self.pause_s = pause_s
        self.value_bytes = value_bytes
        self._keys_per_client = max(1, keys // clients)
        self._numbers: dict[str, int] = {}  # number of the last write, by client
        self._acknowledged: dict[bytes, int] = {}  # number of the last acknowledged write, by key
        self._unknown: dict[bytes, list[int]] = {}  # writes that may still take effect

    def step(self, client: RaftClient, name: str, rng: Random) -> None:  # noqa: ARG002
        number = self._numbers[name] = self._numbers.get(name, 0) + 1
        key = f"{name}/{number % self._keys_per_client}".encode()

        unknown = self._unknown.setdefault(key, [])
        unknown.append(number)
        try:
            client.put(key, self._value(number))
        except NotDoneError, RejectedError:
            unknown.pop()
            raise
        self._acknowledged[key] = unknown.pop()

    def check(self, client: RaftClient) -> None:
        for key, number in self._acknowledged.items():
            if client.get(key) not in [self._value(possible) for possible in (number, *self._unknown[key])]:
                raise violated(
                    rules.ACKNOWLEDGED_WRITES, f"an acknowledged write is lost: number {number} of {key.decode()}"
                )

    def _value(self, number: int) -> bytes:
        return (b"%d," % number).ljust(self.value_bytes, b".")


class ConcurrentWrites(SimulatedWorkload):
    """A client with several writes in flight in one session, as with asyncio. Each appends its number to one key."""

    clients = 1
    pause_s = 0.3
    KEY = b"concurrent"

    def __init__(self) -> None:
        self._store: Store | None = None
        self._numbers = itertools.count(1)
        self._ends: dict[bytes, object] = {}  # the value's length after each acknowledged write
        self._unknown: set[bytes] = set()

    def step(self, client: RaftClient, name: str, rng: Random) -> None:  # noqa: ARG002
        store = self._store = self._store or Store(client.engine)
        writes = [self._append(store, b"%d," % next(self._numbers)) for _ in range(rng.randint(2, 4))]

        waiting = {write: next(write) for write in writes}
        while waiting:
            store.engine.turn()
            for write, call in list(waiting.items()):
                if isinstance(call, Call) and call.state is CallState.ENDED:
                    del waiting[write]
                    waiting.update((write, step) for step in itertools.islice(write, 1))

    def check(self, client: RaftClient) -> None:
        parts = re.findall(rb"\d+,", client.get(self.KEY) or b"")
        ends = dict(zip(parts, itertools.accumulate(map(len, parts)), strict=True))
        known_ends = {part: end for part, end in ends.items() if part not in self._unknown}
        if len(ends) < len(parts) or known_ends != self._ends:
            raise violated(
                rules.LINEARIZABILITY, "a concurrent write was lost, repeated, applied after an error, or misreported"
            )
        if parts != sorted(parts, key=lambda part: int(part[:-1])):
            raise InvariantError("a client's concurrent writes did not take effect in the order of their start")

    def _append(self, store: Store, part: bytes) -> Steps[None]:
        self._unknown.add(part)
        try:
            self._ends[part] = yield from store.write(Append(self.KEY, part), self.timeout_s)
        except OutcomeUnknownError:
            return
        except OperationError as error:
            raise InvariantError(f"a concurrent write failed: {error}") from error
        except NotDoneError, RejectedError:
            pass
        self._unknown.remove(part)


def _now_ns(client: RaftClient) -> int:
    return round(client.host.now_s() * 1e9)


WORKLOADS: tuple[Callable[[], SimulatedWorkload], ...] = (RandomOperations, ConcurrentWrites)
