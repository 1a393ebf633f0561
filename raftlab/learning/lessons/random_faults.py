"""Random faults for a lesson. A failing run is shrunk until every remaining fault is needed to reproduce it."""

import random
import time
from collections.abc import Callable, Sequence
from typing import Any, ClassVar

import msgspec

from raftlab.base.texts import Text
from raftlab.learning.lessons import random_peers
from raftlab.learning.lessons.cluster import LessonCluster
from raftlab.learning.lessons.lab import Lab
from raftlab.simulation.core.checker import ViolationError
from raftlab.simulation.core.liveness import demand_commit
from raftlab.simulation.core.network import Conditions
from raftlab.simulation.core.shrink import fewest

STEPS = 30
SHRINK_S_MAX = 3.0
RULE = "Figure 3: safety holds under any faults, and the servers reach agreement once the faults clear (§5.4)."
HINT = "Look at the last few faults in the event list, and work out what each server should have done."

NETWORK = ("disconnect", "disconnect", "connect", "mute", "delay")
COMMANDS = ("command", "command", "command_everywhere")
CRASHES = ("crash", "crash", "restart")
_LEADER_SHARE = 0.4  # of the steps target the leader


class FaultStep(msgspec.Struct, frozen=True):
    """One fault or command, and the pause after it."""

    action: str
    choice: float  # selects the server; between 0 and 1
    pause_s: float


class Random(msgspec.Struct, frozen=True):
    """A kind of random run: which actions are possible, and the options of the cluster."""

    actions: tuple[str, ...]
    options: dict[str, Any] = {}
    rule: ClassVar = RULE
    hint: ClassVar = HINT
    replicates: bool = True  # whether the servers must agree on a command at the end, not just on a leader
    repeats: bool = False  # whether every second run duplicates requests, which the MIT labs' network never does

    def draw(self, seed: object) -> list[FaultStep]:
        rng = random.Random(f"{seed}/learning")
        pause_s = rng.choice([0.02, 0.1, 0.3])
        return [FaultStep(rng.choice(self.actions), rng.random(), rng.expovariate(1 / pause_s)) for _ in range(STEPS)]

    def play(self, steps: Sequence[FaultStep], lab: Lab) -> None:
        """Run the steps, and check that a bare majority makes progress. Then clear all faults, and expect agreement."""
        if isinstance(lab, Lab):  # only a class shows its state after each call
            random_peers.play(lab)

        servers = 5 if lab.scenario.seed % 3 == 0 else 3
        cluster = lab.cluster(servers, **self.options)
        if self.repeats and lab.scenario.seed % 2 and isinstance(cluster, LessonCluster):
            cluster.repeat_requests()

        for step in steps:
            _do(cluster, step)
            cluster.wait(step.pause_s)

        cluster.reliable()
        if isinstance(cluster, LessonCluster):  # an MIT solution has no `world`
            self._continue_with_bare_majority(cluster, lab.scenario.seed)

        cluster.restart(*cluster.names)
        if self.replicates:
            cluster.finish()
        else:
            cluster.leader()

    def _continue_with_bare_majority(self, cluster: LessonCluster, seed: int) -> None:
        """Connect only a bare majority, and check that it makes progress.

        Running servers are preferred, because a restart would reset whatever state is stuck.
        """
        shuffled = random.Random(seed).sample(cluster.names, len(cluster.names))
        by_preference = sorted(shuffled, key=cluster.is_up, reverse=True)
        size = len(by_preference) // 2 + 1
        majority = sorted(by_preference[:size])
        cluster.disconnect(*sorted(by_preference[size:]))
        cluster.restart(*majority)  # starts only those that are down, and connects all

        if not self.replicates:
            cluster.leader()
            return
        try:
            demand_commit(cluster.world, majority, Text("after random faults"))
        except ViolationError as error:
            for evidence in error.violation.why:
                cluster.note(evidence)
            raise


def shrink(steps: Sequence[Any], fails: Callable[[Sequence[Any]], bool]) -> Sequence[Any]:
    """Find the smallest failing subset of the steps within a time budget."""
    until_s = time.monotonic() + SHRINK_S_MAX
    return fewest(steps, lambda fewer: time.monotonic() < until_s and fails(fewer))


def _do(cluster: LessonCluster, step: FaultStep) -> None:
    name = cluster.names[int(step.choice * len(cluster.names))]
    second_draw = step.choice * 10 % 1  # the later digits of the same random number
    if second_draw < _LEADER_SHARE:
        name = cluster.current_leader() or name
    ACTIONS[step.action](cluster, name)


def _command(cluster: LessonCluster, name: str) -> None:
    if cluster.start(name):
        cluster.note(Text(t"{name} accepts a command"))


def _command_everywhere(cluster: LessonCluster, _name: str) -> None:
    for name in cluster.names:
        _command(cluster, name)


ACTIONS: dict[str, Callable[[LessonCluster, str], None]] = {
    "disconnect": lambda cluster, name: cluster.disconnect(name),
    "connect": lambda cluster, name: cluster.connect(name),
    "mute": lambda cluster, name: cluster.mute(name),
    "delay": lambda cluster, _name: cluster.unreliable(Conditions(loss=0.1, straggler=0.3, straggler_s=0.5)),
    "command": _command,
    "command_everywhere": _command_everywhere,
    "crash": lambda cluster, name: cluster.crash(name),
    "restart": lambda cluster, name: cluster.restart(name),
}
