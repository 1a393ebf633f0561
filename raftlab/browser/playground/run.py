"""Helpers that drive a cluster into a particular situation."""

from collections.abc import Callable, Iterable
from random import Random
from typing import Any

from raft_zmq.core.interface import RaftFactory, Role
from raft_zmq.core.raft import Raft
from raftlab.browser.playground.plan import PlaygroundPlan
from raftlab.browser.playground.recording import Playground
from raftlab.simulation.core.server import Server

STEP_S = 0.005
LEADER_S = 5.0  # a correct Raft elects a leader within this time
AGREEMENT_S = 0.5  # enough to replicate entries to all servers and announce the commit
ELECTION_S = 0.15  # from an election timeout until the votes arrive
TIMER_CALLS_MAX = 200  # some classes set a short timer repeatedly until the election timeout expires


class NoLeaderError(Exception):
    """This Raft elected no leader. The argument, if any, is the violation or exception that stopped it."""


class QuestionRun:
    """One run. Without a random generator, `choose` always picks the first option."""

    def __init__(self, cluster: Playground, random: Random | None = None) -> None:
        self.cluster = cluster
        self._random = random

    @classmethod
    def start(cls, random: Random, make_raft: RaftFactory = Raft) -> QuestionRun:
        """Start a cluster with a random seed."""
        return cls(Playground(PlaygroundPlan(seed=random.randrange(1 << 30)), make_raft), random)

    def copy(self) -> QuestionRun:
        return QuestionRun(self.cluster.copy(), self._random)

    def choose[Choice](self, *choices: Choice) -> Choice:
        """Pick one of the choices."""
        return self._random.choice(choices) if self._random else choices[0]

    # -- time ----------------------------------------------------------------------------------------------------------

    def wait(self, seconds: float) -> None:
        """Run for this long. Raises NoLeaderError on a violation."""
        self.cluster.advance(round(self.cluster.now_s + seconds, 3))
        if self.cluster.violation is not None:
            raise NoLeaderError(self.cluster.violation.what) from self.cluster.raised

    def wait_for(self, condition: Callable[[], object]) -> None:
        """Continue until the condition is true. Raises NoLeaderError if this takes too long."""
        limit_s = self.cluster.now_s + LEADER_S
        while not condition():
            if self.cluster.now_s > limit_s:
                raise NoLeaderError
            self.wait(STEP_S)

    def leader(self, other_than: str = "") -> str:
        """Run until there is a leader besides `other_than`, and return the newest one."""
        self.wait_for(lambda: self._newest_leader() not in ("", other_than))
        return self._newest_leader()

    def _newest_leader(self) -> str:
        leading = [name for name in self.cluster.world.servers if self.leads(name)]
        return max(leading, key=lambda name: self.server(name).core.status().term, default="")

    def elect(self) -> str:
        """Continue until all servers follow a leader, and return its name."""
        name = self.leader()
        self.wait(AGREEMENT_S)
        return name

    # -- what happens to the cluster -----------------------------------------------------------------------------------

    def cut(self, name: str, others: Iterable[str]) -> None:
        for other in others:
            self.cluster.act("cut", name, other)

    def write(self, leader: str, number: int = 1) -> None:
        for _ in range(number):
            self.cluster.act("write", leader)
            self.wait(STEP_S)

    def kill(self, names: Iterable[str]) -> None:
        for name in names:
            self.cluster.act("kill", name)

    def end_timer(self, name: str) -> None:
        """Expire a server's election timer, so that it requests votes in a new term."""
        term = self.server(name).core.status().term
        for _ in range(TIMER_CALLS_MAX):
            self.cluster.act("time_out", name)
            if self.server(name).core.status().term > term:
                return

    # -- current state -------------------------------------------------------------------------------------------------

    def server(self, name: str) -> Server:
        return self.cluster.world.servers[name]

    def others(self, name: str) -> list[str]:
        """All other servers, in random order."""
        names = [other for other in self.cluster.world.servers if other != name]
        return self._random.sample(names, len(names)) if self._random else names

    def running(self) -> list[str]:
        return [name for name, server in self.cluster.world.servers.items() if server.up]

    def leads(self, name: str) -> bool:
        """Whether the server believes that it is the leader."""
        return self.server(name).up and self.server(name).core.status().role is Role.LEADER

    def can_win(self, name: str) -> bool:
        """Whether this server wins if it times out first. It gets several attempts in case of a split vote."""
        copy = self.copy()
        for _ in range(3):
            copy.end_timer(name)
            copy.wait(ELECTION_S)
            if any(map(copy.leads, copy.running())):
                break
        return copy.leads(name)

    def commands(self, name: str) -> list[str]:
        log = self.server(name).core.log
        return [text for entry in log.entries(log.first_index, log.last_index) if (text := self.cluster.text(entry))]

    def events(self, name: str) -> list[tuple[str, dict[str, Any]]]:
        """The servers that logged an event, with its fields."""
        trace = self.cluster.world.trace
        return [(place, details[0]) for _, place, what, details in trace if what == name]
