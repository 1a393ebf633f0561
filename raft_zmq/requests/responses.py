"""Pending requests, admission control, and the queue of outgoing responses."""

import msgspec

from raft_zmq.core.ready import Rejected
from raft_zmq.measures import Counters
from raft_zmq.wire import client_messages as wire

RETRY_AFTER_S = 0.05  # when the core is temporarily not accepting proposals, or is transferring leadership
OVERLOADED_RETRY_S = 0.2  # when too many requests are pending; an early retry would only add load
_BUSY_REASONS = ("busy", "transferring")
_READS = (wire.Read, wire.Watch, wire.AwaitLock, wire.GetHolder, wire.ListLocks, wire.ReadSnapshot)
_encode = msgspec.msgpack.Encoder().encode


class Pending(msgspec.Struct, frozen=True, gc=False):
    """One request and the client that waits for the response."""

    connection: bytes
    client: str  # the client's name, which the limits are keyed by
    request: wire.Request
    arrived_s: float


class Admission:
    """Limits in-flight requests, so that memory usage stays bounded under overload.

    A request counts from its arrival to its response. Clients are identified by name, across all their connections.
    """

    def __init__(self, most: int, most_of_client: int) -> None:
        self._most = most
        self._most_of_client = most_of_client
        self._of_client: dict[str, int] = {}
        self.pending = 0

    def admit(self, client: str, wanted: int) -> int:
        """Return how many of these requests are accepted; they count from now on."""
        mine = self._of_client.get(client, 0)
        admitted = min(wanted, self._most_of_client - mine, self._most - self.pending)
        if admitted:
            self._of_client[client] = mine + admitted
            self.pending += admitted
        return admitted

    def ended(self, client: str) -> None:
        self.pending -= 1
        mine = self._of_client[client] - 1
        if mine:
            self._of_client[client] = mine
        else:
            del self._of_client[client]  # names come and go


class Responses:
    """A node's outgoing responses. Each response releases its request's admission slot.

    A client receives all of a turn's responses in one message.
    """

    def __init__(self, admission: Admission, counters: Counters) -> None:
        self.admission = admission
        self._counters = counters
        self.by_connection: dict[bytes, list[wire.Response]] = {}
        self.revoked: frozenset[str] = frozenset()  # clients that get no more data

    def take(self) -> dict[bytes, list[wire.Response]]:
        """The responses since the last call, by connection."""
        taken, self.by_connection = self.by_connection, {}
        return taken

    def done(self, pending: Pending, result: object) -> None:
        """Report success, with a result that is not encoded yet."""
        self.done_encoded(pending, _encode(result))

    def done_encoded(self, pending: Pending, result: bytes) -> None:
        """Report success, with the state machine's own result."""
        if pending.client in self.revoked and isinstance(pending.request, _READS):
            self.refuse(pending)
        else:
            self._add(pending, wire.Done(pending.request.request_id, result))

    def refuse(self, pending: Pending) -> None:
        self._add(pending, wire.revoked(pending.request.request_id, pending.client))

    def reject(self, pending: Pending, kind: str, message: str) -> None:
        """Report an error that a retry will not fix."""
        self._add(pending, wire.Rejected(pending.request.request_id, kind, message))

    def not_upgraded(self, pending: Pending, what: str) -> None:
        self.reject(pending, "not_upgraded", wire.not_upgraded(what))

    def rejected_by_core(self, pending: Pending, rejection: Rejected, leader_id: str, address: str) -> None:
        """Translate a rejection by the core into a redirect, a retry or an error."""
        if rejection.reason == "not_leader":
            self._add(pending, wire.Redirect(pending.request.request_id, leader_id, address))
        elif rejection.reason in _BUSY_REASONS:
            self.retry_later(pending, RETRY_AFTER_S)
        else:
            self.reject(pending, rejection.reason, rejection.detail)

    def retry_later(self, pending: Pending, after_s: float = OVERLOADED_RETRY_S) -> None:
        self._counters.busy += 1
        self._add(pending, wire.Busy(pending.request.request_id, after_s))

    def unknown(self, pending: Pending) -> None:
        """Report that a later leader may or may not commit the request (rule 24)."""
        self._add(
            pending, wire.Unknown(pending.request.request_id, "leadership was lost before the entry was committed")
        )

    def over_limit(self, connection: bytes, requests: list[wire.Request]) -> None:
        """Reject requests that were never admitted."""
        self._counters.busy += len(requests)
        responses = self.by_connection.setdefault(connection, [])
        responses += [wire.Busy(request.request_id, OVERLOADED_RETRY_S) for request in requests]

    def _add(self, pending: Pending, response: wire.Response) -> None:
        self.admission.ended(pending.client)
        self.by_connection.setdefault(pending.connection, []).append(response)
