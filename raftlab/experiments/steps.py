"""Execute an experiment's steps, either on a platform or in the web playground as simulated time advances."""

import math
import random
from abc import abstractmethod
from collections.abc import Callable, Generator, Iterator, Sequence
from typing import Protocol

from raftlab.experiments.judging.situations import Observations, proof
from raftlab.experiments.plan import targets
from raftlab.experiments.plan.experiment_format import GROUPS, RANDOM_GROUPS, Step, schedule, seconds
from raftlab.experiments.plan.targets import TargetedFault

TARGET_S = 10.0  # how long a step waits for a leader to target
POLL_S = 0.1
LINGER_S = 1.0  # a held fault continues this long, so that more than one operation encounters the situation
PROBE_S = 0.3  # time for a read to reach a stopped node

Act = Callable[[TargetedFault], None]


class StepTarget(Protocol):
    """A step's view of the cluster."""

    @abstractmethod
    def now_s(self) -> float:
        """The current time on the clients' clock."""

    @abstractmethod
    def node_ids(self) -> list[str]:
        """All nodes. An experiment file calls the first one n1, and so on."""

    @abstractmethod
    def leader(self) -> str:
        """The leader; "" if there is none."""

    def leader_now(self) -> str:
        """Like `leader`, but never waits for an election."""
        return self.leader()

    @abstractmethod
    def seen(self) -> Observations:
        """The evidence so far, going back at least to the oldest active fault."""

    @abstractmethod
    def can_hold(self, fault: TargetedFault) -> bool:
        """Whether the fault lasts until the lab clears it."""

    @abstractmethod
    def probe(self, node_id: str) -> None:
        """Send the node a read of a key that was just written, without waiting for the response."""


def play(
    steps: Sequence[Step], cluster: StepTarget, began_s: float, rng: random.Random, begin: Act, end: Act
) -> Iterator[float]:
    """Start and end each step on schedule. Yields the number of seconds to wait.

    A step whose target does not exist gets a fault with no nodes, which is never applied.
    """
    active: dict[int, TargetedFault] = {}
    begun: list[TargetedFault] = []
    futile: set[str] = set()  # situations that a step has already timed out on
    for at_s, begins, number in schedule(steps):
        step = steps[number]
        if not begins:
            fault = active.pop(number)
            yield from _last(fault, cluster, began_s + at_s, futile)
            began_s += fault.held_s
            end(fault)
            continue

        yield max(0.0, began_s + at_s - cluster.now_s())
        spared = begun if step.target == "other_follower" else [*active.values()]
        until_s = cluster.now_s() + TARGET_S
        while not (fault := _choose(step, cluster, spared, rng)).nodes and cluster.now_s() < until_s:
            yield POLL_S

        fault.end_s = began_s + at_s + seconds(fault.step.duration)
        fault.late_s = max(0.0, fault.at_s - began_s - at_s)
        active[number] = fault
        begun.append(fault)
        begin(fault)


def _choose(step: Step, cluster: StepTarget, spared: Sequence[TargetedFault], rng: random.Random) -> TargetedFault:
    if step.target in (*targets.EVERY_NODE, *RANDOM_GROUPS):
        leader = ""
    elif step.target in GROUPS:
        leader = cluster.leader()
    else:  # for a named node, the leader only decides whether to expect a failover
        leader = cluster.leader_now()
    return targets.choose(step, cluster.node_ids(), leader, spared, cluster.now_s(), rng)


def _last(fault: TargetedFault, cluster: StepTarget, due_s: float, futile: set[str]) -> Iterator[float]:
    """Wait until the step is due to end and its situation has occurred."""
    until = fault.step.until
    probes = until == "old_leader_read"
    probe_s = PROBE_S if probes else 0.0
    yield max(0.0, due_s - probe_s - cluster.now_s())
    if not until or not fault.nodes or fault.effect.state == "skipped":
        return

    awaited = "failover" if probes else until
    fault.end_s = math.inf
    is_possible = awaited not in futile and (awaited != "failover" or fault.can_cause_failover)
    waits = is_possible and cluster.can_hold(fault) and not proof(awaited, cluster.seen(), [fault])
    if waits and not (yield from _await(awaited, fault, cluster)):
        futile.add(awaited)

    if probes:
        for node_id in fault.nodes:
            cluster.probe(node_id)
        yield PROBE_S

    fault.end_s = cluster.now_s()
    fault.held_s = max(0.0, fault.end_s - due_s) if waits else 0.0


def _await(situation: str, fault: TargetedFault, cluster: StepTarget) -> Generator[float, None, bool]:
    """Wait for the situation. Returns whether it occurred before the timeout."""
    until_s = cluster.now_s() + cluster.seen().limits.timeout_s(situation)
    while cluster.now_s() < until_s:
        yield POLL_S
        if proof(situation, cluster.seen(), [fault]):
            yield LINGER_S
            return True
    return False
