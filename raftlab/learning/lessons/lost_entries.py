"""The random runs of lesson 7: short terms, in which leaders overwrite each other's entries, as in Figure 8.

A run that draws only faults spends its time on heartbeats, and its timers seldom elect the same server twice. These
runs draw the terms themselves: who campaigns, whom the winner reaches, and what happens within its first round trips.
"""

from collections.abc import Container, Sequence
from random import Random
from typing import ClassVar, NamedTuple

from raft_zmq.core.inputs import Tick
from raftlab.base.texts import Text
from raftlab.learning.lessons import random_faults, random_peers
from raftlab.learning.lessons.lab import Lab
from raftlab.learning.lessons.random_run import HEARTBEATS_S, RandomRun
from raftlab.simulation.core.server import TICK_S_MIN, Server

SIZES = (4, 5, 3, 5)  # only among five can a majority leave out both a leader and its follower
FEW_REQUESTS = (0, 1, 2)
MANY_REQUESTS = (1, 2, 3, 4)  # so that a deposed leader's log is often longer than its successor's
GAPS_S = (0.0, 0.002, 0.004)  # between requests: less than a round trip
ROUND_TRIPS_S = 0.03
TIMER_S_MAX = 0.75  # twice the average election timeout
CAMPAIGNS = 3  # a former leader needs one to learn the current term, and may split the vote in the next
MEMBERS_MIN = 2  # a cluster of one need not make progress

# The probability that …
PREFERENCE = 0.9  # a draw prefers the servers whose logs conflict with the leader's
RIVAL = 0.15  # a second server campaigns at the same time
READ = 0.3  # a request is a read
LEAVE = 0.3  # the leader of a healthy cluster removes itself
RESTART = 0.15  # a server restarts at the end of a term, or before it loses entries
RESTART_WITH_CONFIGURATION = 0.6  # a server restarts before it loses a configuration


class Round(NamedTuple):
    """Some terms, after which the cluster must recover."""

    terms: int
    change: float  # the probability that a leader is asked for a membership change
    snapshot: float  # the probability that the servers take snapshots before the deposed leader returns
    is_compacted_early: bool = False  # only on the leader's side, so that entries and no snapshot repair those logs


# The rounds differ, because a snapshot or a change also repairs much of the stale state that a comeback would expose.
ROUNDS = (Round(1, change=0.9, snapshot=0.9), Round(2, change=0.1, snapshot=0.1), Round(3, change=0.5, snapshot=0.5))
EARLY_SNAPSHOT = Round(1, change=0.9, snapshot=0.0, is_compacted_early=True)


class ShortTerms:
    """The kind of random run. Its steps are rounds."""

    rule: ClassVar = random_faults.RULE
    hint: ClassVar = random_faults.HINT

    def draw(self, seed: object) -> list[Round]:
        return [*Random(f"{seed}/rounds").sample(ROUNDS, len(ROUNDS)), EARLY_SNAPSHOT]

    def play(self, rounds: Sequence[Round], lab: Lab) -> None:
        random_peers.play(lab)

        servers = SIZES[lab.scenario.seed % len(SIZES)]
        run = RandomRun(lab, servers)
        if servers < max(SIZES):
            run.cluster.add_server()
        LostEntries(run).play(rounds)


class LostEntries:
    """Draws the terms of one run."""

    def __init__(self, run: RandomRun) -> None:
        self._run = run
        self._rng = run.rng
        self._cluster = run.cluster
        self._world = run.world
        self._size = len(run.world.first_members)

    def play(self, rounds: Sequence[Round]) -> None:
        self._elect()
        for round_ in rounds:
            self._play_round(round_)
            self._rotate_members()

    def _play_round(self, round_: Round) -> None:
        self._run.is_recovering = False
        deposed: set[str] = set()
        for _ in range(round_.terms):
            leader = self._cluster.current_leader()
            self._lead_some(deposed, FEW_REQUESTS if deposed else MANY_REQUESTS, round_.change)
            if self._run.has_snapshots and round_.is_compacted_early:
                self._run.compact(sorted(self._cluster.connected))

            left_out = set(self._cluster.names) - self._cluster.connected
            self._elect(deposed or left_out)
            deposed = {leader}

        if self._run.has_snapshots and self._happens(round_.snapshot):
            self._commit()
            self._run.compact(self._cluster.names)

        self._restart_before_the_repair()
        self._run.recover()

    def _restart_before_the_repair(self) -> None:
        """Let servers load from disk what the leader is about to overwrite. The others keep their stale state."""
        members = set(self._cluster.members())
        for name in self._diverged():
            loses_configuration = self._cluster.configuration_of(name) != members
            if self._happens(RESTART_WITH_CONFIGURATION if loses_configuration else RESTART):
                self._run.restart([name])

    def _diverged(self) -> list[str]:
        """The servers whose last entry the latest leader lacks."""
        seen = self._world.checker.seen
        term = max(seen.leaders, default=0)
        logs = {server.node_id: server.core.log for server in self._run.running()}
        return [name for name, log in logs.items() if seen.leader_lacks(term, log.last_index, log.last_term)]

    def _happens(self, probability: float) -> bool:
        return self._rng.random() < probability

    # -- elections -----------------------------------------------------------------------------------------------------

    def _elect(self, preferred: Container[str] = ()) -> None:
        """Let one server after another campaign, until one of them wins."""
        candidates = self._others(preferred)
        # If the others can do without its vote, the leader does not learn of its successor.
        voters = candidates if len(self._cluster.members()) > 2 else self._cluster.names
        for name in candidates:
            if self._wins(name, voters):
                return

    def _others(self, first: Container[str]) -> list[str]:
        """All servers but the leader, in random order. These servers usually come first."""
        leader = self._cluster.current_leader()
        others = [name for name in self._cluster.names if name != leader]
        self._rng.shuffle(others)
        if self._happens(PREFERENCE):
            others.sort(key=lambda name: name not in first)
        return others

    def _wins(self, name: str, voters: Sequence[str]) -> bool:
        """Let this server campaign. Returns whether a new term has a leader, which may be a rival."""
        leaders = self._world.checker.seen.leaders
        before = len(leaders)
        self._run.connect_only(set(voters))
        for _ in range(CAMPAIGNS):
            self._expire_timer(self._world.servers[name])
            if self._happens(RIVAL):
                self._expire_timer(self._world.servers[self._rng.choice(voters)])
            self._run.wait(lambda: len(leaders) > before, ROUND_TRIPS_S)
            if len(leaders) > before:
                self._cluster.note(Text(t"{leaders[max(leaders)]} leads term {max(leaders)}"))
                return True
        return False

    def _expire_timer(self, server: Server) -> None:
        """Advance this server's clock until it sends something. A class that counts ticks needs many steps."""
        sent = self._cluster.messages()
        until_s = server.now_s + TIMER_S_MAX
        while self._cluster.messages() == sent and server.now_s < until_s:
            server.clock.jump(self._world.now_s, max(0.0, server.core.wake_at_s() - server.now_s) + TICK_S_MIN)
            server.deliver(Tick())

    # -- a term --------------------------------------------------------------------------------------------------------

    def _lead_some(self, preferred: Container[str], request_counts: Sequence[int], change: float) -> None:
        """Let the leader reach only some servers, usually too few, while it gets requests."""
        leader = self._cluster.current_leader()
        if not leader:
            return

        others = self._others(preferred)
        too_few = max(0, len(self._cluster.members()) // 2 - 1)
        reached = others[: self._rng.choice((0, too_few, too_few, too_few, too_few + 1))]
        self._run.connect_only({leader, *reached})

        self._send_requests(self._rng.choice(request_counts))
        if self._happens(change):
            self._propose_change(self._cluster.names)
            self._send_requests(self._rng.choice(FEW_REQUESTS))
        self._cluster.wait(ROUND_TRIPS_S)

        if self._happens(RESTART):
            self._run.restart([self._rng.choice(self._cluster.names)])

    def _rotate_members(self) -> None:
        """Sometimes remove the leader. Then add a server if one is missing, so that the cluster keeps its size."""
        if self._happens(LEAVE) and self._world.leader():
            self._change_under_load([self._cluster.current_leader()])

        members = self._cluster.members()
        if len(members) < self._size:
            self._change_under_load([name for name in self._cluster.names if name not in members])

    def _change_under_load(self, names: Sequence[str]) -> None:
        """Add or remove one of these servers, while commands are in flight before and after that entry."""
        self._cluster.connect()
        self._send_requests(self._rng.choice(FEW_REQUESTS))
        self._propose_change(names)
        self._send_requests(self._rng.choice(MANY_REQUESTS))
        self._cluster.wait(ROUND_TRIPS_S)

        if not self._world.leader():
            self._elect()
            self._commit()

    def _commit(self) -> None:
        """Give the leader time to commit an entry of its term. It may lack a majority."""
        if leader := self._world.leader():
            if leader.core.log.last_term != leader.core.status().term:
                self._cluster.start(leader.node_id)
            index = leader.core.log.last_index
            self._run.wait(lambda: self._world.checker.seen.commit_index >= index, HEARTBEATS_S)

    def _send_requests(self, count: int) -> None:
        """Send reads and commands to every leader, including deposed ones, faster than it can serve them."""
        for _ in range(count):
            self._cluster.wait(self._rng.choice(GAPS_S))
            for leader in self._run.leaders():
                if self._happens(READ):
                    self._run.read(leader)
                else:
                    self._cluster.start(leader.node_id)

    def _propose_change(self, names: Sequence[str]) -> None:
        if members := self._run.draw_change(MEMBERS_MIN, names):
            self._run.propose_change(members)
