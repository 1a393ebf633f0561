"""The client-visible impact of an injected bug. A run continues past the first violation until this impact appears."""

import math
from collections.abc import Callable, Iterator
from itertools import combinations
from typing import NamedTuple

from raft_zmq.core.interface import Role
from raftlab.base.texts import Text
from raftlab.simulation.core.checker import InvariantChecker, ViolationError
from raftlab.simulation.core.server import Server
from raftlab.simulation.core.world import World
from raftlab.verdict.verdict import Violation


class FirstInvariant(InvariantChecker):
    """Records violations instead of raising them, and only those of the first invariant that fails.

    The violations of other invariants are only consequences.
    """

    latest: Violation | None = None
    _broken: Callable[..., Iterator[str]] | None = None

    def _check[**Arguments](
        self, invariant: Callable[Arguments, Iterator[str]], *arguments: Arguments.args, **named: Arguments.kwargs
    ) -> None:
        if self._broken in (None, invariant):
            try:
                super()._check(invariant, *arguments, **named)
            except ViolationError as error:
                self._broken, self.latest = invariant, error.violation


class HarmError(Exception):
    """Ends a run. The argument describes what a client or an operator can now observe."""

    def __init__(self, problem: Text, caused_by_s: float = math.inf) -> None:
        super().__init__(problem)
        self.caused_by_s = caused_by_s  # a later violation is not its cause


class _Write(NamedTuple):
    """An acknowledged write."""

    command: str
    entry_term: int | None
    leader_term: int
    at_s: float


class Harm:
    """Watches a cluster for split brain, lost writes, diverging logs and stale reads."""

    def __init__(self, world: World) -> None:
        self._world = world
        self._acknowledged: dict[int, _Write] = {}  # by index

    def acknowledged(self, command: str, index: int, leader: Server) -> None:
        """Record that a write has been acknowledged to a client."""
        entry_term, leader_term = leader.core.log.term_at(index), leader.core.status().term
        self._acknowledged[index] = _Write(command, entry_term, leader_term, self._world.now_s)

    def newest_write(self) -> int:
        """The index that a read starting now must reflect."""
        return max(self._acknowledged, default=0)

    def check_read(self, server: Server, needed_index: int) -> None:
        """Raise HarmError if a server served a read without having applied that index."""
        if server.replica.last_applied < needed_index:
            name, write = server.node_id, self._acknowledged[needed_index].command
            raise HarmError(
                Text(t"Stale read: {name}'s response is missing {write}, although that write was already committed.")
            )

    def check(self, _changed: Server) -> None:
        """Raise HarmError if the servers show any harm now."""
        servers = [server for server in self._world.servers.values() if server.up]
        leaders = [server for server in servers if server.core.status().role is Role.LEADER]
        for error in (*_split_brain(leaders), *self._lost_writes(leaders), *_diverged(servers)):
            raise error

    def _lost_writes(self, leaders: list[Server]) -> Iterator[HarmError]:
        for leader in leaders:
            log, term = leader.core.log, leader.core.status().term
            for index, write in self._acknowledged.items():
                if term > write.leader_term and index >= log.first_index and log.term_at(index) != write.entry_term:
                    problem = Text(
                        t"Lost write: {write.command} was committed as entry {index}, "
                        t"but the new leader {leader.node_id} does not have it."
                    )
                    yield HarmError(problem, write.at_s)


def _split_brain(leaders: list[Server]) -> Iterator[HarmError]:
    for first, second in combinations(leaders, 2):
        if (term := first.core.status().term) == second.core.status().term:
            yield HarmError(Text(t"Split brain: {first.node_id} and {second.node_id} are both leaders of term {term}."))


def _diverged(servers: list[Server]) -> Iterator[HarmError]:
    for first, second in combinations(servers, 2):
        index = min(server.core.status().commit_index for server in (first, second))
        terms = {server.core.log.term_at(index) for server in (first, second)}
        if len(terms - {None}) > 1:
            problem = Text(
                t"Replicas diverged: {first.node_id} and {second.node_id} "
                t"have committed different entries at index {index}."
            )
            yield HarmError(problem)
