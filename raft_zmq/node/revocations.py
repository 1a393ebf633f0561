"""Record revoked clients in the Raft log, so that no node's outdated list of clients can readmit them.

A node refuses a client as soon as the revocation is in its log. Waiting until it is applied would let a new leader
with a backlog accept writes that are ordered after the revocation.
"""

from collections.abc import Iterable
from typing import Final

import msgspec

from raft_zmq.core import inputs
from raft_zmq.core.interface import RaftCore, Role, Status
from raft_zmq.core.messages import Entry, EntryKind
from raft_zmq.keys.key_folder import KeyRing
from raft_zmq.node.network import NodeNetwork
from raft_zmq.observability.log import EventLog
from raft_zmq.requests.requests import Requests
from raft_zmq.state_machine.replica import Replica
from raft_zmq.wire.client_messages import NAME_IS_REVOKED, RevokedClients
from raft_zmq.wire.commands import SINCE_VERSION, Revoke
from raft_zmq.wire.node_messages import RevokeRequest

RETRY_S = 1.0
_PREFIX: Final = msgspec.msgpack.encode(Revoke(()))[:2]  # the array's length and its tag


class Revocations:
    """Passes the revocations in this node's clients.yaml to the leader, and enforces those in the log."""

    def __init__(
        self, keys: KeyRing, raft: RaftCore, replica: Replica, requests: Requests, network: NodeNetwork, log: EventLog
    ) -> None:
        self._keys = keys
        self._raft = raft
        self._replica = replica
        self._requests = requests
        self._network = network
        self._log = log
        self._requested: set[str] = set()  # by other nodes, since the last proposal
        self._retry_at_s = 0.0
        self._reported_reused: set[str] = set()
        self.enforce(raft.log.entries(max(raft.log.first_index, replica.last_applied + 1), raft.log.last_index))

    def enforce(self, appended: Iterable[Entry]) -> None:
        """Refuse the clients that these entries or the applied state revoke."""
        names = set(self._replica.revoked)
        for entry in appended:
            if entry.data.startswith(_PREFIX) and self._is_revocation(entry):
                names.update(msgspec.msgpack.decode(entry.data, type=Revoke).names)
        if names and not names <= self._keys.revoked:
            self._keys.revoked |= names
            self._requests.refuse(self._keys.revoked)

    def receive(self, request: RevokeRequest, bootstrap_id: str) -> None:
        if bootstrap_id == self._raft.status().bootstrap_id:
            self._requested.update(request.names)

    def check(self, now_s: float, core: Status) -> None:
        """Have the missing revocations recorded, and report reused names. Call this several times per second."""
        self._report_reused()
        missing = (self._requested | self._keys.current.revoked) - self._replica.revoked
        can_record = core.leader_id and core.membership.protocol_version >= SINCE_VERSION[Revoke]
        if not missing or not can_record or now_s < self._retry_at_s:
            return

        self._retry_at_s = now_s + RETRY_S
        self._requested.clear()  # the other nodes repeat their requests too
        names = tuple(sorted(missing))
        if core.role is Role.LEADER:
            self._raft.step(now_s, inputs.Propose(0, [msgspec.msgpack.encode(Revoke(names))]))
        else:
            self._network.to_peer(core.leader_id, RevokeRequest(names))

    def status(self) -> RevokedClients:
        recorded = self._replica.revoked
        return RevokedClients(
            recorded=tuple(sorted(recorded)),
            unrecorded=tuple(sorted(self._keys.current.revoked - recorded)),
            still_listed=tuple(sorted(self._reused())),
        )

    def _is_revocation(self, entry: Entry) -> bool:
        """In the first protocol versions, a client could put any bytes into the log."""
        version = self._raft.membership_at(entry.index).protocol_version
        return entry.kind == EntryKind.COMMAND and version >= SINCE_VERSION[Revoke]

    def _reused(self) -> set[str]:
        recorded = self._replica.revoked
        return {user.name for user in self._keys.current.clients.values() if user.name in recorded}

    def _report_reused(self) -> None:
        reused = self._reused() if self._replica.revoked else set()
        for name in sorted(reused - self._reported_reused):
            self._log.message("warning", f"clients.yaml still gives a role to {name}. {NAME_IS_REVOKED}")
        self._reported_reused = reused
