"""The cluster configuration: voters, learners and, during a change, the old voters (§6, thesis 4).

A Membership is immutable. While `outgoing` is not empty, the configuration is joint: every decision needs a majority of
`voters` and a majority of `outgoing`.
"""

import ipaddress
import re

import msgspec

from raft_zmq.core.messages import BootstrapId, Incarnation, NodeId, ProtocolVersion

_HOST_NAME = re.compile(r"[A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9_.])?")


class Member(msgspec.Struct, frozen=True, array_like=True):
    """One server: its name, its addresses ("host:port") and the incarnation of its data directory.

    `auto_promote`: the leader promotes this learner to voter once it has caught up.
    """

    node_id: NodeId
    peer_address: str = ""
    client_address: str = ""
    incarnation: Incarnation = ""
    auto_promote: bool = True


class Membership(msgspec.Struct, frozen=True, array_like=True):
    """The members, sorted by node ID, as stored in a CONFIGURATION entry."""

    voters: tuple[Member, ...] = ()
    outgoing: tuple[Member, ...] = ()
    learners: tuple[Member, ...] = ()
    bootstrap_id: BootstrapId = ""  # random cluster ID; nodes reject messages with a different one
    protocol_version: ProtocolVersion = 1  # the leader raises it to finalize an upgrade
    predecessors: tuple[BootstrapId, ...] = ()  # ids that the cluster had before it was recovered (`--recover`)

    @property
    def joint(self) -> bool:
        """Whether a change of voters is in progress (§6)."""
        return bool(self.outgoing)

    def member(self, node_id: str) -> Member | None:
        """The record of a server: among the voters first, then the learners, then the old voters."""
        for group in (self.voters, self.learners, self.outgoing):
            for member in group:
                if member.node_id == node_id:
                    return member
        return None

    def node_ids(self) -> tuple[str, ...]:
        """The ids of all members, sorted."""
        groups = (self.voters, self.learners, self.outgoing)
        return tuple(sorted({member.node_id for group in groups for member in group}))

    def is_voter(self, node_id: str, incarnation: str) -> bool:
        """Whether a server is a voter with this incarnation. A server that lost its disk is not (rule 15)."""
        return any(
            member.node_id == node_id and member.incarnation == incarnation != ""
            for group in (self.voters, self.outgoing)
            for member in group
        )


NO_MEMBERS = Membership()


def encode(membership: Membership) -> bytes:
    """Encode the data of a CONFIGURATION entry."""
    return msgspec.msgpack.encode(membership)


def decode(data: bytes) -> Membership:
    """Decode the data of a CONFIGURATION entry. Raises msgspec.ValidationError."""
    return msgspec.msgpack.decode(data, type=Membership)


def is_host(text: str) -> bool:
    """Whether the string is a valid host: a hostname or an IP address. An IPv6 address may have brackets."""
    if _HOST_NAME.fullmatch(text):
        return True
    try:
        ipaddress.IPv6Address(text[1:-1] if text.startswith("[") and text.endswith("]") else text)
    except ValueError:
        return False
    return True


def is_port(text: str) -> bool:
    return text.isascii() and text.isdigit() and len(text) <= 5 and 1 <= int(text) <= 65535
