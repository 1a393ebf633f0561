"""Concurrent random operations on a few keys, recorded in a history that `raftlab verify` can check."""

import itertools
import random
import threading
from collections import Counter
from collections.abc import Iterable, Iterator

import msgspec

from raft_zmq.client.engine import Engine
from raft_zmq.errors import RaftLabError
from raft_zmq.wire.invocations import Invocation, OperationName, Result, to_wire
from raftlab.clusters.workload.history import HistoryOutput, HistoryWriter, to_history
from raftlab.clusters.workload.loop import ClientRequests, Loop, Steps, is_permanent

# Operation weights for keys that hold strings, and for keys that hold numbers.
TEXT_WEIGHTS: dict[OperationName, int] = {"get": 40, "put": 20, "cas": 20, "append": 12, "delete": 8}
NUMBER_WEIGHTS: dict[OperationName, int] = {"get": 40, "incr": 60}
# Failed final reads; after that the cluster is down, and each read would wait for its full timeout
SILENT_READS_MAX = 3
NUMBER_KEYS_SHARE = 5  # one key in 5 holds a number


class Keys:
    """A run's keys, with names that no other run uses, and their last known values."""

    def __init__(self, count: int, tag: str) -> None:
        numbers = 0 if count < 2 else max(1, count // NUMBER_KEYS_SHARE)
        self.texts = [f"{tag}/t{number}" for number in range(count - numbers)]
        self.numbers = [f"{tag}/n{number}" for number in range(numbers)]
        self.last_values: dict[str, str | None] = {}

    def all(self) -> list[str]:
        return [*self.texts, *self.numbers]

    def random_invocation(self, rng: random.Random, value: str) -> Invocation:
        """Choose a random operation. `value` is the string to write, if any."""
        key = rng.choice(self.all())
        weights = NUMBER_WEIGHTS if key in self.numbers else TEXT_WEIGHTS
        (op,) = rng.choices(list(weights), list(weights.values()))
        if op in ("get", "delete"):
            return Invocation(op, key)
        if op == "incr":
            return Invocation(op, key, rng.randint(-9, 99))
        return Invocation(op, key, value, self.last_values.get(key) if op == "cas" else None)

    def update(self, invocation: Invocation, output: HistoryOutput) -> None:
        """Remember the value that this response reveals, for the next cas to expect."""
        if invocation.op == "get":
            self.last_values[invocation.key] = output if isinstance(output, str) else None
        elif invocation.op == "put" or (invocation.op == "cas" and output is True):
            self.last_values[invocation.key] = str(invocation.value)


class Workload(msgspec.Struct, frozen=True, kw_only=True):
    """Parameters of a workload. `tag` is part of client names, keys and values, and must be unique to the run.

    `pause_s` is the time between two operations of one client. The first `writers` clients never read.
    """

    tag: str
    clients: int
    keys: int
    seconds: float
    seed: str
    timeout_s: float
    pause_s: float = 0.0
    writers: int = 0


def run(
    engine: Engine, workload: Workload, history: HistoryWriter, stop: threading.Event | None = None
) -> Counter[Result]:
    """Run the workload and return the operation counts by result. `stop` ends it early, but the final reads still run.

    Raises a request's error if retrying cannot help.
    """
    counts: Counter[Result] = Counter()
    keys = Keys(workload.keys, workload.tag)
    ends_at = engine.host.now_s() + workload.seconds

    def random_invocations(name: str, rng: random.Random, only_writes: bool) -> Iterator[Invocation]:
        for number in itertools.count(1):
            if engine.host.now_s() >= ends_at or (stop is not None and stop.is_set()):
                return
            invocation = keys.random_invocation(rng, f"{name}.{number}")
            if not (only_writes and invocation.op == "get"):
                yield invocation

    def execute(name: str, invocations: Iterable[Invocation]) -> Steps[None]:
        requests = ClientRequests(engine, workload.timeout_s)
        for invocation in invocations:
            try:
                with history.record(name, invocation) as record:
                    record.output = to_history((yield from requests.execute(to_wire(invocation))))
                keys.update(invocation, record.output)
            except RaftLabError as error:
                if is_permanent(error):
                    raise
            counts[record.result] += 1
            if workload.pause_s:
                yield workload.pause_s

    rngs = {
        f"{workload.tag}-{number}": random.Random(f"{workload.seed}/{number}") for number in range(workload.clients)
    }
    writers = list(rngs)[: workload.writers]
    Loop(engine, [execute(name, random_invocations(name, rng, name in writers)) for name, rng in rngs.items()]).run()
    # Read every key at the end, so that the history contains the final values.
    unknown = counts["unknown"]

    def reads() -> Iterator[Invocation]:
        for key in keys.all():
            if counts["unknown"] >= unknown + SILENT_READS_MAX:
                return
            yield Invocation("get", key)

    Loop(engine, [execute(f"{workload.tag}-reader", reads())]).run()
    return counts
