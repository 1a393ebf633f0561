"""Probe a solution's behavior by running extra instances of it.

The instances run in a separate process, so the server under test sees no elapsed time and no extra messages.
"""

import contextlib
from collections.abc import Iterator
from typing import NamedTuple

import msgspec

from raftlab.base.texts import Text
from raftlab.learning import AppendEntries, Entry, RequestVote, VoteReply
from raftlab.learning.lessons.mit.dialect import Dialect
from raftlab.learning.lessons.mit.peers import RequiredReply
from raftlab.learning.lessons.mit.simulation import (
    EMPTY,
    Body,
    Called,
    CrashError,
    GoSimulation,
    Persister,
    Replied,
    StateChanged,
)
from raftlab.learning.lessons.solo import ELECTION_S
from raftlab.learning.runtime.failure import NotRunError

FAR = 1_000_000  # an index beyond every log


class RestartState(NamedTuple):
    """What a server knows after a restart."""

    term: int
    keeps_vote: bool
    last: Entry


def unreachable() -> NotRunError:
    """The error for a state that cannot be set up. If a bug is the cause, the scenario for its rule reports it."""
    return NotRunError(Text("The solution cannot be brought into this scenario's initial state."))


class Probes:
    """Short-lived instances for a scenario whose server has index 0. Raises NotRunError."""

    def __init__(self, simulation: GoSimulation, dialect: Dialect, servers: int) -> None:
        self._simulation = simulation
        self._dialect = dialect
        self._servers = servers
        self._replies: dict[bytes, Body] = {}
        self._stored: dict[tuple[Persister, int], RestartState] = {}

    def reply(self, answer: RequiredReply) -> Body:
        """Have a real instance produce the reply, since only the solution can fill in extra fields (fast backup)."""
        key = msgspec.json.encode([answer.call.to, answer.call.event.args, answer.log, answer.rival_term])
        if key not in self._replies:
            with self._instance(answer.call.event.to) as instance:
                self._prepare(instance, answer)
                self._replies[key] = self._call(instance, answer.call.event.method, answer.call.event.args)
        self._check(answer, self._replies[key])
        return self._replies[key]

    def _prepare(self, instance: int, answer: RequiredReply) -> None:
        peer = answer.call.event.to
        request = answer.call.request
        log = tuple(answer.log)
        if log and not self._is_granted(instance, AppendEntries(log[-1].term, 0, 0, log, 0), 0, peer):
            raise unreachable()

        if answer.rival_term:
            self._is_granted(instance, RequestVote(answer.rival_term, FAR, answer.rival_term), self._other(peer), peer)
        elif isinstance(request, AppendEntries):  # the peer has taken part in the election
            self._is_granted(instance, RequestVote(request.term, FAR, request.term), 0, peer)

    def _check(self, answer: RequiredReply, body: Body) -> None:
        """Raise NotRunError if the instance's reply differs from the one that Figure 2 requires.

        A wrong reply is a bug in the follower code, and must not be blamed on the leader code.
        """
        if answer.reply is None or answer.call.request is None:
            return

        term, is_positive = self._dialect.outcome(answer.call.event.method, body)
        expected = answer.reply.vote_granted if isinstance(answer.reply, VoteReply) else answer.reply.success
        must_report_term = answer.reply.term > answer.call.request.term
        if is_positive != expected or (must_report_term and term != answer.reply.term):
            raise unreachable()

    def stored(self, disk: Persister, voted_for: int) -> RestartState:
        """Restart the server from this disk. It has kept its vote if it rejects any other candidate."""
        if (disk, voted_for) not in self._stored:
            with self._instance(0, disk) as instance:
                term = _next_event(self._simulation, instance, StateChanged).term - self._dialect.first_term
                last = self.next_election(self._simulation, instance)
            with self._instance(0, disk) as instance:
                votes_again = self._is_granted(instance, RequestVote(term, FAR, term), self._other(voted_for), 0)
            self._stored[disk, voted_for] = RestartState(term, not votes_again, last)
        return self._stored[disk, voted_for]

    def end_of_log(self, simulation: GoSimulation, instance: int) -> Entry:
        """The last entry of a follower in another simulation, which is left undisturbed."""
        try:
            with contextlib.closing(simulation.fork()) as copy:
                return self.next_election(copy, instance)
        except CrashError as error:
            raise unreachable() from error

    def next_election(self, simulation: GoSimulation, instance: int) -> Entry:
        """Wait for the next RequestVote, which reveals where the log ends."""
        request = self._dialect.decode(_next_event(simulation, instance, Called))
        if not isinstance(request, RequestVote):
            raise unreachable()
        return Entry(request.last_log_index, request.last_log_term)

    def _other(self, server: int) -> int:
        return next(index for index in range(1, self._servers) if index != server)

    @contextlib.contextmanager
    def _instance(self, me: int, disk: Persister = EMPTY) -> Iterator[int]:
        try:
            instance = self._simulation.make(me, self._servers, disk)
            yield instance
            self._simulation.kill(instance)
        except CrashError as error:
            raise unreachable() from error

    def _call(self, instance: int, method: str, args: Body) -> Body:
        self._simulation.request(instance, method, args)
        return _next_event(self._simulation, instance, Replied).reply

    def _is_granted(self, instance: int, request: RequestVote | AppendEntries, sender: int, receiver: int) -> bool:
        method, args = self._dialect.encode(request, sender, receiver)
        return self._dialect.outcome(method, self._call(instance, method, args))[1]


def _next_event[Wanted: (Called, Replied, StateChanged)](
    simulation: GoSimulation, instance: int, kind: type[Wanted]
) -> Wanted:
    """Wait for an event, and discard those before it."""
    end_s = simulation.now_s + ELECTION_S
    while simulation.now_s < end_s:
        while simulation.events:
            event = simulation.events.pop(0)
            if isinstance(event, kind) and event.instance == instance:
                return event
        simulation.run(end_s - simulation.now_s)
    raise unreachable()
