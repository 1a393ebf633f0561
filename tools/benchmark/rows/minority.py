"""One bad follower of three: throughput and longest write gap, beside etcd.

The stores hold 64 MiB, and eight Python threads write 16 KiB values as fast as they can (to etcd's JSON gateway).
Each fault is compared with a dead follower just before it. A paused follower is stopped for 3 s and runs for 0.3 s; a
slow one runs for 10 ms of every 100 ms. Results are the median ratio and the longest gap of three rounds.
"""

import contextlib
import itertools
import os
import signal
import statistics
import threading
import time
from collections.abc import Callable, Iterator
from functools import partial
from typing import NamedTuple

from raft_zmq.errors import RaftLabError
from tests.support.waiting import wait_until
from tools.benchmark.cluster import Cluster
from tools.benchmark.etcd import Etcd, missing, running_etcd
from tools.benchmark.figures import Figure, Measured
from tools.benchmark.plan import Plan

WRITERS, VALUE_BYTES, KEYS = 8, 16 << 10, 4096
TIMEOUT_S = 10.0
CATCH_UP_S_MAX = 60.0
RATIO_MIN, GAP_S_MAX = 0.5, 1.0
DEAD, PAUSED, SLOW, EMPTY = "dead", "paused repeatedly", "slow", "catching up from an empty disk"
DUTY_S = {PAUSED: (3.0, 0.3), SLOW: (0.09, 0.01)}  # stopped, and running


class Run(NamedTuple):
    per_s: float
    gap_s: float
    seconds: float


class Ours:
    """The operations of this row on our cluster. `Theirs` has the same."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster, self._follower = cluster, cluster.followers()[0]

    @contextlib.contextmanager
    def writer(self) -> Iterator[Callable[[bytes], object]]:
        with self._cluster.client(timeout_s=TIMEOUT_S) as client:
            yield lambda key: client.put(key, bytes(VALUE_BYTES))

    def leader(self) -> object:
        return self._cluster.leader_and_term()

    def pid(self) -> int:
        return self._cluster.pid(self._follower)

    def kill(self) -> None:
        self._cluster.kill(self._follower)

    def wipe(self) -> None:
        self._cluster.wipe(self._follower)

    def start(self) -> None:
        self._cluster.start(self._follower)

    def applied(self) -> tuple[int, int]:
        """The last applied entries of the leader and the follower."""
        nodes = self._cluster.leader(), self._follower
        leader, follower = (self._cluster.status(node).get("last_applied", 0) for node in nodes)
        return leader, follower


class Theirs:
    def __init__(self, etcd: Etcd) -> None:
        self._etcd, self._leader = etcd, etcd.leader()
        self._follower = (self._leader + 1) % len(etcd.ports)

    @contextlib.contextmanager
    def writer(self) -> Iterator[Callable[[bytes], object]]:
        def put(key: bytes) -> None:
            if not self._etcd.put(self._leader, VALUE_BYTES, TIMEOUT_S, key):
                raise RaftLabError("etcd did not acknowledge a write")

        yield put

    def leader(self) -> object:
        return self._etcd.leader(), self._etcd.status(self._leader).get("raftTerm")

    def pid(self) -> int:
        return self._etcd.processes[self._follower].pid

    def kill(self) -> None:
        self._etcd.kill(self._follower)

    def wipe(self) -> None:
        self._etcd.replace(self._follower)

    def start(self) -> None:
        self._etcd.compact()  # it keeps old values, and would otherwise exceed its quota
        self._etcd.start(self._follower)

    def applied(self) -> tuple[int, int]:
        self._etcd.put(self._leader, 0)  # after a snapshot, etcd updates this index only with the next entry
        statuses = map(self._etcd.status, (self._leader, self._follower))
        leader, follower = (int(status.get("raftAppliedIndex", 0)) for status in statuses)
        return leader, follower


def measure(plan: Plan) -> Measured:
    with plan.cluster() as cluster:
        runs = {"ours": _rounds(Ours(cluster), plan)}
    measured = Measured(figures=[], raw=runs, doubts=[f"no comparison, because {why}" for why in missing("etcd")])
    if not measured.doubts:
        with running_etcd() as etcd:
            runs["etcd"], measured.etcd = _rounds(Theirs(etcd), plan), etcd.version
    for fault in (DEAD, PAUSED, SLOW, EMPTY):
        measured.figures += _figures(fault, {name: found[fault] for name, found in runs.items()})
    return measured


def _figures(fault: str, pairs: dict[str, list[tuple[Run, Run]]]) -> list[Figure]:
    """Our figures for one fault, with etcd's in the notes."""

    def figure(what: str, value: Callable[[list[tuple[Run, Run]]], float], **fields) -> Figure:
        note = f"etcd: {Figure(what='', value=value(pairs['etcd']), **fields).result}" if "etcd" in pairs else ""
        return Figure(what=f"{fault}: {what}", value=value(pairs["ours"]), note=note, **fields)

    def median(value: Callable[[Run, Run], float]) -> Callable[[list[tuple[Run, Run]]], float]:
        return lambda found: statistics.median(itertools.starmap(value, found))

    gap = figure("longest gap", lambda found: max(run.gap_s for _, run in found), unit="s", at_most=GAP_S_MAX)
    if fault == DEAD:
        return [figure("writes/s", median(lambda _, run: run.per_s)), gap]
    ratio = figure("writes/s ÷ dead", median(lambda dead, run: run.per_s / dead.per_s), at_least=RATIO_MIN)
    duration = [figure("duration", median(lambda _, run: run.seconds), unit="s")] if fault == EMPTY else []
    return [ratio, gap, *duration]


def _rounds(store: Ours | Theirs, plan: Plan) -> dict[str, list[tuple[Run, Run]]]:
    """For each fault, pairs of a run with a dead follower and a run with the fault."""
    seconds, leader = plan.choose(2.0, 1.0), store.leader()
    with store.writer() as put:
        for number in range(plan.choose(KEYS, KEYS // 16)):
            put(b"%d" % number)
    pairs: dict[str, list[tuple[Run, Run]]] = {DEAD: [], PAUSED: [], SLOW: [], EMPTY: []}
    for fault in (PAUSED, SLOW, EMPTY) * plan.choose(3, 1):
        store.kill()
        dead = _under_load(store, partial(time.sleep, seconds))
        if fault == EMPTY:
            store.wipe()
        store.start()
        suffer = partial(_stop_repeatedly, store.pid(), *DUTY_S[fault], 1.6 * seconds) if fault in DUTY_S else None
        pairs[fault].append((dead, _under_load(store, suffer or partial(_catch_up, store))))
        pairs[DEAD].append((dead, dead))
        _catch_up(store)
    if store.leader() != leader:
        raise RaftLabError(f"the leader or its term changed from {leader} to {store.leader()}")
    return pairs


def _stop_repeatedly(pid: int, stopped_s: float, running_s: float, seconds: float) -> None:
    until_s = time.monotonic() + seconds
    while time.monotonic() < until_s:
        time.sleep(running_s)
        os.kill(pid, signal.SIGSTOP)
        try:
            time.sleep(stopped_s)
        finally:
            os.kill(pid, signal.SIGCONT)


def _catch_up(store: Ours | Theirs) -> None:
    """Wait until the follower has applied what the leader had applied half a second earlier."""

    def is_level() -> bool:
        goal, _ = store.applied()
        time.sleep(0.5)
        return store.applied()[1] >= goal > 0

    wait_until(is_level, "the follower to catch up", CATCH_UP_S_MAX)


def _under_load(store: Ours | Theirs, during: Callable[[], None]) -> Run:
    acknowledged_s: list[float] = []
    stop = threading.Event()

    def write(key: bytes) -> None:
        with store.writer() as put:
            while not stop.is_set():
                with contextlib.suppress(RaftLabError):  # the gap shows it
                    put(key)
                    acknowledged_s.append(time.monotonic())

    threads = [threading.Thread(target=write, args=(b"%d" % number,)) for number in range(WRITERS)]
    for thread in threads:
        thread.start()
    try:
        wait_until(lambda: len(acknowledged_s) >= WRITERS, "the first writes")
        start_s = time.monotonic()
        during()
        end_s = time.monotonic()
    finally:
        stop.set()
        for thread in threads:
            thread.join()
    times_s = [start_s, *sorted(at_s for at_s in acknowledged_s if start_s < at_s < end_s), end_s]
    gap_s = max(later - earlier for earlier, later in itertools.pairwise(times_s))
    return Run((len(times_s) - 2) / (end_s - start_s), gap_s, end_s - start_s)
