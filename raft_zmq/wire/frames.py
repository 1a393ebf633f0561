"""The header frame of every ZeroMQ message, and the limits for frames (docs/reference/wire-protocol.md).

Between nodes, one frame for each message follows the PeerHeader. Between a client and a node, one frame with an array
of requests or responses follows the ClientHeader. A ROUTER socket also puts its routing id in front.
"""

from collections.abc import Callable, Iterator, Sequence
from typing import Annotated

import msgspec

from raft_zmq.core.messages import BootstrapId, Incarnation, NodeId, ProtocolVersion

# Increase a version if the meaning of a message or a command changes. A new field at the end does not change it.
PROTOCOL_VERSION = 1  # between clients and nodes
NODE_PROTOCOL_VERSION = 5  # between nodes. 2: values above 1.5 MiB (version_1.py); later: commands.SINCE_VERSION
FIRST_RELEASES = {
    1: "0.1.0",
    2: "0.2.0",
    3: "0.3.0",
    4: "0.13.0",
    5: "0.14.0",
}  # by node protocol version, which is also the data format

PEER_MESSAGES_MAX = 256  # frames after a PeerHeader
CONTACTS_MAX = 100  # nodes whose addresses a node remembers
CLIENT_BATCH_MAX = 4096  # requests or responses in one frame
FRAME_BYTES_MAX = 20 << 20  # the node closes a connection that sends a larger frame
COMMAND_BYTES_MAX = FRAME_BYTES_MAX - (64 << 10)  # a command must fit into a frame between nodes


ClusterId = Annotated[str, msgspec.Meta(min_length=1, max_length=63)]
Address = Annotated[str, msgspec.Meta(max_length=300)]  # "host:port"


class Contact(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """The addresses of a node, as the node itself reported them. The report with the highest `number` is the newest."""

    node_id: NodeId
    peer_address: Address = ""
    client_address: Address = ""
    number: Annotated[int, msgspec.Meta(ge=0, le=2**63 - 1)] = 0


class PeerHeader(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """The sender of the messages after this frame.

    `address` is the sender's peer address, or "" if it does not know its address. The receiver needs it to reply when
    its own configuration does not contain the sender yet. `version` is that of the sender's configuration.

    A greeting is a header without messages. A node sends it on each new connection, to find out which node is at the
    other end, and the other node answers with its own header. Only these headers include the trailing fields.
    """

    version: ProtocolVersion
    cluster_id: ClusterId
    sender: NodeId
    incarnation: Incarnation
    address: Address = ""
    bootstrap_id: BootstrapId = ""  # identifies the sender's cluster; "" before it has joined one
    version_max: ProtocolVersion = 1  # the newest version that the sender supports
    receiver: str = ""  # the node that the sender wants to reach; "" in an answer
    receiver_address: Address = ""  # the address at which the sender has reached it
    contacts: Annotated[tuple[Contact, ...], msgspec.Meta(max_length=CONTACTS_MAX)] = ()  # the sender and all others
    predecessors: tuple[BootstrapId, ...] = ()  # ids of the clusters that the sender's cluster was recovered from


class ClientHeader(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """The cluster of the requests or responses after this frame."""

    version: ProtocolVersion
    cluster_id: ClusterId


def batches[T](
    items: Sequence[T], size_of: Callable[[T], int], count_max: int, bytes_max: int
) -> Iterator[Sequence[T]]:
    """Split requests or responses into messages that are not too large. One item may be larger."""
    first, size_bytes = 0, 0
    for number, item in enumerate(items):
        item_bytes = size_of(item)
        if number > first and (size_bytes + item_bytes > bytes_max or number - first == count_max):
            yield items[first:number]
            first, size_bytes = number, 0
        size_bytes += item_bytes
    if first < len(items):
        yield items[first:] if first else items
