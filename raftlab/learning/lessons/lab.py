"""The fixtures available to a scenario: single servers and clusters that run the student's class."""

import math
from collections.abc import Callable
from functools import partial
from typing import Any, ClassVar

import msgspec

from raft_zmq.core.config import Config
from raft_zmq.core.interface import RaftCore, Uniform
from raft_zmq.core.raft import Raft
from raft_zmq.core.stored import Stored
from raftlab.base import rules
from raftlab.learning import Message, Node
from raftlab.learning.lessons.checks.every_call import RULES, RuleCheckingServer
from raftlab.learning.lessons.checks.reads import UNCONFIRMED_READ
from raftlab.learning.lessons.cluster import LessonCluster
from raftlab.learning.lessons.disguise import Disguise
from raftlab.learning.lessons.service_cluster import Services
from raftlab.learning.lessons.solo import REACTION_S, TIMER_S, Solo
from raftlab.learning.runtime.adapter import Adapter
from raftlab.learning.runtime.bootstrap import factory
from raftlab.learning.runtime.failure import NotApplicableError, UnsafeCallError
from raftlab.learning.runtime.program import Program, ProgramError

ELECTION_LESSON = 1
COMMAND_LESSON = 2
SAVE_LESSON = 3
READ_LESSON = 5
SNAPSHOT_LESSON = 6
MEMBERSHIP_LESSON = 7
TIMER_S_MAX = 10.0  # a longer timer is assumed to be in milliseconds
JITTER_S = 0.15  # added to election timeouts if lesson 1 failed
# `RuleCheckingServer` decides these, not the simulator. On disk, deleting a conflict without appending looks like
# rewriting an entry or resetting the log. And only a leader knows whether all servers have acknowledged an old entry.
LEFT_TO_CALLS = {
    rules.TRUNCATES_ONLY_A_CONFLICT.id,
    rules.COMMITTED_ENTRIES_STAY.id,
    rules.SNAPSHOT_KEEPS_WHAT_MATCHES.id,
    rules.LEADER_COMMITS_ITS_OWN_TERM.id,
}


class LessonScenario(msgspec.Struct, frozen=True):
    """A test of a student's class."""

    name: str
    rule: str  # the paper's rule, with its section
    hint: str
    run: Callable[[Lab], None]
    seed: int = 0
    secret: str = ""  # disguises what a single server sees; clusters ignore it, so that luck decides no grade
    helped: frozenset[int] = frozenset()  # earlier failed lessons, which the node compensates for or avoids
    brief: bool = False  # skip tracing and the report when a cluster fails
    ignored: frozenset[str] = frozenset()  # IDs of rules that another lesson grades
    checked_lessons: tuple[int, ...] = tuple(RULES)  # their rules are checked after every call
    keeps_output: bool = False  # keep all printed lines, instead of the last ones


class PassiveServer(Program):
    """A server that leaves elections to the others: its timer fires only while it may owe a reaction to a message."""

    _heard_s = -math.inf
    _heard_term = 0

    def on_message(self, sender: str, message: Message) -> None:
        self._heard_s = self._now_s()
        self._heard_term = message.term
        super().on_message(sender, message)

    def on_timer(self) -> None:
        # A class that ignores candidates while it has a leader (§6) needs its timer to notice that the leader is gone.
        if self._now_s() - self._heard_s < REACTION_S or self._heard_term > self.current_term:
            super().on_timer()
        else:
            self._node.set_timer(REACTION_S / 2)

    def _now_s(self) -> float:
        assert isinstance(self._node, Adapter)
        return self._node.now_s


class Forgiving(Program):
    """A server whose timer may be in milliseconds. Only one scenario deducts a point for that."""

    milliseconds: ClassVar[list[float]]  # the values that were treated as milliseconds

    def _set_timer(self, seconds: float) -> None:
        if seconds * self.timer_scale > TIMER_S_MAX:
            self.milliseconds.append(seconds)
            seconds /= 1000
        super()._set_timer(seconds)


class WithElectionTimer(Program):
    """A server whose election timer is started and randomized for it, in case the class does neither."""

    def __init__(self, me: str, peers: list[str], node: Node, *state: Any, **named: Any) -> None:
        node.set_timer(node.random(TIMER_S, TIMER_S + JITTER_S))
        super().__init__(me, peers, node, *state, **named)

    def _set_timer(self, seconds: float) -> None:
        is_election_timeout = self.role != "leader" and seconds >= JITTER_S  # a shorter timer is a tick
        super()._set_timer(seconds + self._node.random(0, JITTER_S) if is_election_timeout else seconds)


class Lab:
    """One run of one scenario. The same seed and secret give the same run."""

    def __init__(self, program: Any, lesson: int, scenario: LessonScenario, *, watched: bool = False) -> None:
        self.scenario = scenario
        self.made: list[Solo | LessonCluster | Services] = []
        self.skipped: list[NotApplicableError] = []  # why single cases of the scenario did not run
        self.program = program.with_record(watched=watched, keeps_output=scenario.keeps_output)
        self.milliseconds: list[float] = []  # values of node.set_timer that were treated as milliseconds
        self.reverses_names = False  # whether the next single server has the highest name, instead of the lowest
        self.lesson = lesson
        self.is_among_itself = False  # whether the latest servers are a cluster of the class alone, with no script
        self._violation: UnsafeCallError | None = None
        self._starts_timer = lesson > ELECTION_LESSON
        self._replicates = lesson >= COMMAND_LESSON
        self._save_always = lesson < SAVE_LESSON or SAVE_LESSON in scenario.helped

    @property
    def has_cluster(self) -> bool:
        return any(isinstance(made, LessonCluster) for made in self.made)

    @property
    def violation(self) -> UnsafeCallError | None:
        """The first call in which a single server broke a safety rule."""
        found = (made.violation for made in self.made if isinstance(made, Solo))
        return self._violation or next(filter(None, found), None)

    def close(self) -> None:
        """Drop the single servers made so far, which ends their processes."""
        self._violation = self.violation
        while self.made:
            vars(self.made.pop()).pop("raft", None)

    def _program(self, *variants: type[Program], **settings: object) -> Any:
        settings |= {
            "milliseconds": self.milliseconds,
            "checked_lessons": self.scenario.checked_lessons,
            "checks_reads": UNCONFIRMED_READ.id not in self.scenario.ignored,
        }
        return type("Server", (Forgiving, *variants, self.program, RuleCheckingServer), settings)

    def server(self, *terms: int, has_leader: bool = False, **state: Any) -> Solo:
        """A single server; see `Solo.start`. Unless it restarts, it receives its log in messages if it can."""
        if terms and self._replicates and state.keys() <= {"term", "servers"}:
            try:
                solo = self._start(**state | {"term": 0})
                if solo.catches_up(terms, state.get("term", terms[-1]), has_leader=has_leader):
                    return solo
            except ProgramError:  # the scenario that tests that code reports it
                self._replicates = False
        return self._start(*terms, **state)

    def _start(self, *terms: int, **state: Any) -> Solo:
        self.is_among_itself = False
        program = self._program(violations=[], led_terms=set())
        secret = self.scenario.secret and f"{self.scenario.secret}/{len(self.made)}"
        if secret or self.reverses_names:
            start = program.start
            disguise = partial(Disguise, secret=secret, reverses_names=self.reverses_names)
            disguised = staticmethod(lambda *options: disguise(start(*options)))
            program = type("Disguised", (program,), {"start": disguised})

        self.program.record.begin_case()
        solo = Solo(program, save_always=self._save_always, starts_timer=self._starts_timer)
        self.made.append(solo)
        solo.start(*terms, **state)
        return solo

    def cluster(self, servers: int, built_in: tuple[str, ...] = (), **options: Any) -> LessonCluster:
        """A simulated cluster. If some servers are `built_in` (this project's Raft), the rest act only as followers."""
        self.is_among_itself = not built_in
        scenario = self.scenario
        variants: list[type[Program]] = []
        if built_in:
            variants.append(PassiveServer)
        elif ELECTION_LESSON in scenario.helped:
            variants.append(WithElectionTimer)
        student = factory(self._program(*variants), save_always=self._save_always)

        def start(config: Config, stored: Stored, uniform: Uniform, now_s: float) -> RaftCore:
            return (Raft if config.node_id in built_in else student)(config, stored, uniform, now_s)

        cluster: LessonCluster | None = None  # while it starts its servers
        self.program.record.now_s = lambda: cluster.world.now_s if cluster else 0.0
        cluster = LessonCluster(servers, scenario.seed, start, **options)
        cluster.world.checker.ignored = scenario.ignored | LEFT_TO_CALLS
        cluster.asks_only_leaders = COMMAND_LESSON in scenario.helped
        self.made.append(cluster)
        return cluster

    def services(self) -> Services:
        """A log, and servers that run the student's service."""
        services = Services(self.program, self.scenario.secret)
        self.made.append(services)
        return services
