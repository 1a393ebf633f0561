"""Find the leader from the nodes' responses.

A term has at most one leader (§5.2), so the status with the highest term wins. After a lost connection or a redirect,
the client returns to the same leader only if that node itself claims leadership, because followers notice a failure
later than the client does.
"""

from collections.abc import Sequence

import msgspec

from raft_zmq.client.config import Endpoint
from raft_zmq.errors import OUTDATED_DATA
from raft_zmq.transport.families import lookup_problem
from raft_zmq.wire.client_messages import NodeStatus

CANNOT_CONNECT = "cannot connect"  # because of a problem on the client's machine
KEY_REJECTED = "it rejected this client's key"
TOO_MANY_CONNECTIONS = "too many connections with this client's key for the node's open file limit"
_NO_RESPONSE = "no response"


class Leader(msgspec.Struct, eq=False):
    """The leader of one term. Objects are compared by identity: a call stores the leader that it was sent to."""

    term: int
    node_id: str
    address: str
    reached_at: str = ""  # its address, or that of a node that forwards requests

    def __post_init__(self) -> None:
        self.reached_at = self.address

    def __str__(self) -> str:
        return str(Endpoint(self.node_id, self.address))


class ClusterView:
    """The current leader and the addresses of all members. `leader` is None while it is unknown."""

    def __init__(self, endpoints: Sequence[Endpoint]) -> None:
        self.endpoints = tuple(endpoints)
        self._address_of = {endpoint.node_id: endpoint.address for endpoint in endpoints if endpoint.node_id}
        self._named: dict[str, str] = {}  # addresses of members that are not in the configuration
        self._named_in_term = 0
        self._last_responses: dict[str, str] = {}
        self._rejections: dict[str, str] = {}
        self._previous_leader: Leader | None = None
        self.leader: Leader | None = None
        self.surveyed: dict[str, NodeStatus | None] = {}  # the responses to the last survey, by address

    def addresses(self) -> list[str]:
        """Return the configured endpoints, the last leader, and the members that the nodes reported.

        The client needs the reported members if all configured nodes were removed from the cluster.
        """
        last = self.leader or self._previous_leader
        known = [endpoint.address for endpoint in self.endpoints]
        known += [last.address] if last else []
        return list(dict.fromkeys([*known, *self._named.values()]))

    def resolve(self, node_id: str, address: str) -> str:
        """Return the configured address of a node, otherwise the reported one."""
        return self._address_of.get(node_id) or address

    def name_of(self, address: str) -> str:
        """Return the id of the member at that address, "" if unknown."""
        return next((name for name, place in (self._address_of | self._named).items() if place == address), "")

    def may_be_service(self, address: str) -> bool:
        """Whether a new connection to that address may reach another node: it is configured, and is no member's."""
        return Endpoint("", address) in self.endpoints and not self.name_of(address)

    def reaches_a_node(self) -> bool:
        """Whether any node has responded to its latest probe."""
        return any(self._last_responses.get(place, _NO_RESPONSE) != _NO_RESPONSE for place in self.addresses())

    def update(self, asked: str, status: NodeStatus | None) -> None:
        """Update the leader from the status of the node at `asked`, which is None if it did not respond."""
        if status is None:
            self._last_responses[asked] = _NO_RESPONSE
            return
        self._rejections.pop(asked, None)
        self.learn_members(status)
        self._last_responses[asked] = (
            OUTDATED_DATA
            if status.outdated
            else f"{status.role} in term {status.term}, leader {status.leader_id or 'unknown'}"
        )
        address = self.resolve(status.leader_id, status.leader_address)
        if not status.leader_id or not address:
            return
        known = self.leader or self._previous_leader
        confirmed = status.role == "leader" and self.leader is None
        if known is None or status.term > known.term or (status.term == known.term and confirmed):
            self.leader, self._previous_leader = Leader(status.term, status.leader_id, address), None

    def store_surveyed(self, asked: str, status: NodeStatus | None) -> None:
        """Record a survey's response from the node at `asked`, which is None if it did not respond."""
        self.surveyed[asked] = status
        if status is not None:
            self._rejections.pop(asked, None)
            self.learn_members(status)

    def store_rejection(self, asked: str, reason: str) -> None:
        """Record that the node at `asked` rejects this client."""
        self._rejections[asked] = reason.rstrip(".")

    def rejection_by(self, asked: str) -> str:
        """Return why the node at `asked` rejects this client, "" if it accepts it."""
        return self._rejections.get(asked, "")

    def forget_leader(self) -> None:
        """Search for the leader again, because the known one may have failed."""
        self._previous_leader = self.leader or self._previous_leader
        self.leader = None

    def forget_terms(self) -> None:
        """Accept a leader of any term, because the cluster may have been recreated."""
        self.leader = self._previous_leader = None
        self._named_in_term = 0

    def describe_responses(self) -> str:
        """Describe the last response of each node, for an error message."""
        names = {endpoint.address: str(endpoint) for endpoint in self.endpoints}
        responses = {**self._last_responses, **self._rejections}
        return "; ".join(
            f"{names.get(place, place)}: {lookup_problem(place) or responses.get(place, _NO_RESPONSE)}"
            for place in self.addresses()
        )

    def learn_members(self, status: NodeStatus) -> None:
        """Store the addresses of the members, unless the status is outdated."""
        if status.term < self._named_in_term or not status.client_addresses:
            return
        addresses = status.client_addresses.items()
        self._named = {name: place for name, place in addresses if place and name not in self._address_of}
        self._named_in_term = status.term
