"""A simulated server's handling of client requests and of the simulator's membership changes.

Client requests go through the real node's code (`raft_zmq.requests`), so the history check covers that code too. The
simulator's membership changes bypass it, because some of them, such as demotions, have no client request.
"""

import itertools
from collections import Counter
from collections.abc import Callable, Sequence

from raft_zmq.core.inputs import ChangeMembership, CoreInput
from raft_zmq.core.interface import RaftCore
from raft_zmq.core.membership import Member, Membership
from raft_zmq.core.messages import Entry
from raft_zmq.core.ready import Ready
from raft_zmq.measures import Measures
from raft_zmq.requests.requests import Requests
from raft_zmq.requests.responses import Admission, Responses
from raft_zmq.state_machine.replica import Replica
from raft_zmq.wire import client_messages as wire

CHANGE_TICKETS = 1 << 32  # first ticket for the simulator's membership changes
CONNECTION = b"all clients"
REQUESTS_MAX = 1_000_000  # the simulated clients stay far below it

Respond = Callable[[wire.Response], None]


class PendingRequests:
    """The pending requests of a server. They are lost in a crash, and the clients retry them.

    `deliver` passes an input to the server. `counts` tallies the membership changes that the leader accepted.
    """

    def __init__(
        self,
        core: RaftCore,
        replica: Replica,
        make_requests: Callable[..., Requests],
        deliver: Callable[[CoreInput], None],
        counts: Counter[str],
    ) -> None:
        self._replica, self._deliver, self._counts = replica, deliver, counts
        measures = Measures()
        self._responses = Responses(Admission(REQUESTS_MAX, REQUESTS_MAX), measures.counters)
        self._requests = make_requests(core, self._responses, measures, replica.machine.query)
        self._clients: dict[int, Respond] = {}  # by request id
        self.requested: dict[int, tuple[str, Membership]] = {}  # by ticket: undecided changes with their names
        self._request_ids, self._tickets = itertools.count(1), itertools.count(CHANGE_TICKETS)

    def ask_for_client(self, payload: bytes, is_read: bool, respond: Respond) -> None:
        """Process a client's request."""
        request = (wire.Read if is_read else wire.Write)(next(self._request_ids), payload)
        self._clients[request.request_id] = respond
        self._requests.receive([(CONNECTION, "clients", [request])], 0.0)
        self._work()

    def change_members(self, what: str, voters: tuple[Member, ...], learners: tuple[Member, ...]) -> None:
        """Request a membership change for the simulator. It is counted as `what` if the leader accepts it."""
        ticket = next(self._tickets)
        self.requested[ticket] = what, Membership(voters, learners=learners)
        self._deliver(ChangeMembership(ticket, voters, learners))

    def take(self, ready: Ready) -> None:
        """Process the results in a Ready."""
        for accepted in ready.accepted:
            if accepted.ticket in self.requested:
                self._counts[self.requested.pop(accepted.ticket)[0]] += 1
        for rejection in ready.rejected:
            self.requested.pop(rejection.ticket, None)
        self._requests.decided(ready, self._replica.last_applied)
        self._work()

    def applied(self, entries: Sequence[Entry], outcomes: Sequence[bytes | None]) -> None:
        """Respond to the requests whose indexes have been applied."""
        self._requests.applied(entries, outcomes, self._replica.last_applied, 0.0)
        self._work()

    def stepped_down(self) -> None:
        """Respond to pending requests after losing leadership. Their outcome is unknown (rule 24)."""
        self._requests.leadership_lost()
        self._work()

    def _work(self) -> None:
        """Pass all waiting requests to the core, and send all available responses."""
        while self._requests.has_work:
            for item in self._requests.begin_turn():
                self._deliver(item)
        for responses in self._responses.take().values():
            for response in responses:
                self._clients.pop(response.request_id)(response)
