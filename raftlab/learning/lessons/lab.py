"""What a scenario can use: single servers and clusters that run the learner's class."""

import math
import random
from collections.abc import Callable
from typing import Any

import msgspec

from raft_zmq.core.config import Config
from raft_zmq.core.interface import RaftCore, Uniform
from raft_zmq.core.raft import Raft
from raft_zmq.core.stored import Stored
from raftlab.learning import Message
from raftlab.learning.lessons.cluster import Cluster
from raftlab.learning.lessons.disguise import Disguise
from raftlab.learning.lessons.service_cluster import Services
from raftlab.learning.lessons.solo import REACTION_S, Solo
from raftlab.learning.runtime.adapter import Adapter
from raftlab.learning.runtime.bootstrap import factory
from raftlab.learning.runtime.program import Program
from raftlab.rules import RULES

SAVE_LESSON = 3  # from this lesson on, the class saves its state itself

# Lesson 1 does not check them: most classes replicate nothing yet.
REPLICATION = frozenset(rule.id for rule in RULES if rule.decided in ("log", "commit_index"))


class Scenario(msgspec.Struct, frozen=True):
    """A test of a learner's class."""

    name: str
    rule: str  # of the paper, with its section
    hint: str
    run: Callable[["Lab"], None]
    seed: int = 0
    secret: str = ""  # changes all details that a class could know before
    filled: bool = False  # whether built-in servers replace all servers of a cluster except for one, which follows
    helped: bool = False  # after a failed lesson: the node saves the state, and only leaders get commands
    brief: bool = False  # whether a failure of a cluster needs no line and no page
    ignored: frozenset[str] = frozenset()  # rules that took points in another lesson


class Follower(Program):
    """A server that starts no election, because its timer ends only after a message: then, it may have to reply."""

    _heard_s = -math.inf

    def on_message(self, sender: str, message: Message) -> None:
        self._heard_s = self._now_s()
        super().on_message(sender, message)

    def on_timer(self) -> None:
        if self._now_s() - self._heard_s < REACTION_S:
            super().on_timer()
        else:
            self._node.set_timer(REACTION_S / 2)

    def _now_s(self) -> float:
        assert isinstance(self._node, Adapter)
        return self._node.now_s


class Lab:
    """One run of one scenario. The same seed and secret give the same run."""

    def __init__(self, program: Any, lesson: int, scenario: Scenario, *, watched: bool = False) -> None:
        self.scenario = scenario
        self.made: list[Solo | Cluster | Services] = []
        self.program = program.with_record(watched=watched)
        self._starts_timer = lesson > 1
        self._save_always = lesson < SAVE_LESSON or (scenario.helped and lesson > SAVE_LESSON)
        self._ignored = scenario.ignored | (REPLICATION if lesson == 1 else frozenset())

    def server(self, *terms: int, **state: Any) -> Solo:
        """A single server; see `Solo.start`."""
        program = self.program
        if self.scenario.secret:
            secret, start = f"{self.scenario.secret}/{len(self.made)}", program.start
            disguised = staticmethod(lambda *options: Disguise(start(*options), secret))
            program = type("Disguised", (program,), {"start": disguised})
        solo = Solo(program, save_always=self._save_always, starts_timer=self._starts_timer)
        self.made.append(solo)
        solo.start(*terms, **state)
        return solo

    def cluster(self, servers: int, built_in: tuple[str, ...] = (), **options: Any) -> Cluster:
        """A simulated cluster. With `built_in` servers, which run the Raft of this project, the others only follow."""
        program, scenario = self.program, self.scenario
        if built_in or scenario.filled:  # the first half that a learner writes is that of a follower
            program = type("Follower", (Follower, program), {})
        learner = factory(program, save_always=self._save_always)

        def start(config: Config, stored: Stored, uniform: Uniform, now_s: float) -> RaftCore:
            is_built_in = config.node_id != f"n{servers}" if scenario.filled else config.node_id in built_in
            return (Raft if is_built_in else learner)(config, stored, uniform, now_s)

        seed = scenario.seed
        if scenario.secret:
            seed = random.Random(f"{scenario.secret}/{seed}").getrandbits(32)
        cluster: Cluster | None = None  # while it starts its servers
        self.program.record.time = lambda: f"{cluster.world.now_s if cluster else 0.0:6.2f} s  "
        cluster = Cluster(servers, seed, start, **options)
        cluster.world.checker.ignored = self._ignored
        cluster.asks_only_leaders = scenario.helped
        self.made.append(cluster)
        return cluster

    def services(self) -> Services:
        """A log, and servers with the learner's service."""
        services = Services(self.program, self.scenario.secret)
        self.made.append(services)
        return services
