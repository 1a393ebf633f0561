"""Messages between nodes: one ROUTER socket receives from all, and one DEALER socket sends to each other member.

Delivery is unreliable: if the peer is disconnected or its queue is full, the message is dropped and Raft retransmits
it. A message is accepted only if the connection uses the node key and the message is addressed to this node.
"""

import contextlib
import time
from collections.abc import Callable, Iterable, Sequence

import msgspec
import zmq

from raft_zmq.addresses.book import AddressBook
from raft_zmq.addresses.duplicates import Duplicates
from raft_zmq.core.membership import Member
from raft_zmq.errors import PeerError, RaftLabError, SettingsError
from raft_zmq.keys.key_folder import KeyRing
from raft_zmq.keys.pairs import ClientKeys
from raft_zmq.settings import Settings
from raft_zmq.transport import sockets
from raft_zmq.transport.monitor import ConnectionChange, ConnectionMonitor
from raft_zmq.transport.peer_link import PeerLink
from raft_zmq.transport.reader import Frame, MessageReader, user_key
from raft_zmq.transport.rejections import PEERS, Rejections, TransportCounters
from raft_zmq.transport.sockets import Context, Socket
from raft_zmq.wire import codec
from raft_zmq.wire.frames import NODE_PROTOCOL_VERSION, PEER_MESSAGES_MAX, PeerHeader, batches
from raft_zmq.wire.node_messages import NodeMessage

Delivery = tuple[PeerHeader, NodeMessage]

# Queued messages per connection: about two hours of Raft heartbeats. Raft's flow control bounds the bytes.
_QUEUED_MAX = 100_000
_BATCH_BYTES_MAX = 256 << 10  # a peer receives no frame of a ZeroMQ message before the last one has arrived
_LINKS_MAX = 100  # above this number, do not connect to senders that are not members
_BROKEN_HANDSHAKES = 3  # consecutive failures; a few can also fail when a node stops
_BROKEN_S_MAX = 5.0  # maximum gap between those failures; a node retries at least once per second
_RENEW_AFTER_S = 1.0  # replace a lost connection after this time, because libzmq may not reconnect
_AWAY_S_MAX = 60.0  # give up on a non-member after this long; each attempt looks up a name that may not exist


class PeerTransport:
    """Sends messages to the other nodes, and receives theirs.

    Poll `.socket` and call receive() when it is readable; call check_connections() several times per second.
    `on_connection(peer, connected)` reports each change of the connection to a peer.
    """

    def __init__(
        self,
        context: Context,
        settings: Settings,
        incarnation: str,
        keys: KeyRing | None,
        counters: TransportCounters,
        rejections: Rejections,
        addresses: AddressBook,
        *,
        on_connection: Callable[[str, bool], None],
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        """Bind the peer port; without `keys` the sender of a message is not verified.

        Raises SettingsError if the port cannot be bound. With keys, create the ZapHandler first.
        """
        self._context = context
        self._clock = clock
        self._settings = settings
        self._keys = keys
        self._counters = counters
        self._rejections = rejections
        self._on_connection = on_connection
        self.addresses = addresses
        self.duplicates = Duplicates()
        self._members: set[str] = set()  # excludes this node, includes members being removed
        self._leaving: set[str] = set()  # members being removed
        self._away_since_s: dict[str, float] = {}  # lost nodes that are not members of the cluster
        self._links: dict[str, PeerLink] = {}
        self.seen_at_s: dict[str, float] = {}  # when each peer last sent a greeting, an answer or a new header
        self._other_keys: dict[str, float] = {}  # when the last handshake with each peer failed
        self._incarnation = incarnation
        self._version = 1  # protocol version in use
        self._newest_versions: dict[str, int] = {}  # highest version that each peer supports
        self._usual_headers: dict[bytes, PeerHeader] = {}  # cache of validated headers
        self._bootstrap_id = ""
        self._predecessors: tuple[str, ...] = ()
        self.successor = ""  # id of a cluster that was recovered from this one
        self.socket: Socket = sockets.new_socket(context, zmq.ROUTER)
        self.socket.set(zmq.RCVHWM, _QUEUED_MAX)
        if keys is not None:
            sockets.serve_curve(self.socket, keys.current.own, PEERS)
        sockets.bind(self.socket, settings.listening_host(), settings.peer_port, "peer_port")
        self.reader = MessageReader(self.socket, frames_max=1 + PEER_MESSAGES_MAX, clock=clock)

    def set_members(
        self,
        members: Iterable[Member],
        bootstrap_id: str = "",
        protocol_version: int = 1,
        predecessors: tuple[str, ...] = (),
        leaving: Iterable[str] = (),
    ) -> None:
        """Connect to new members, and disconnect from former ones. `leaving` lists the members being removed.

        The address book uses the addresses of the members if it does not know newer ones.
        """
        members = list(members)
        self.addresses.use_members(members)
        self._members = {member.node_id for member in members} - {self._settings.node_id}
        self._leaving = {*leaving}
        self._away_since_s.clear()
        self._version, self._bootstrap_id, self._predecessors = protocol_version, bootstrap_id, predecessors
        self._usual_headers.clear()
        for node_id in sorted(self._links.keys() - self._members):
            self._disconnect(node_id)
        self._follow_addresses()

    def send(self, peers: Sequence[str], messages: Sequence[NodeMessage]) -> None:
        """Send all peers the same messages in order, encoded once. Never blocks; may drop messages."""
        frames = list(map(codec.encode, messages))
        for batch in batches(frames, len, PEER_MESSAGES_MAX, _BATCH_BYTES_MAX) if len(frames) > 1 else (frames,):
            for peer in peers if batch else ():
                self._send_frames(peer, batch)

    def _send_frames(self, to: str, frames: Sequence[bytes]) -> None:
        link = self._links.get(to)
        if link is not None and link.send_frames((link.header, *frames)):
            self._counters.peer_messages_sent += len(frames)
            self._counters.peer_bytes_sent += (size_bytes := sum(map(len, frames)))
            link.largest_bytes = max(link.largest_bytes, size_bytes)
        else:
            self._counters.peer_messages_dropped += len(frames)

    def confirm(self, peers: Iterable[str]) -> None:
        """Record that these peers reply to messages, although a greeting may still be queued behind others."""
        for peer in peers:
            if link := self._links.get(peer):
                link.confirm()

    def reaches(self, peer: str) -> bool:
        """Whether this node is connected to the peer."""
        link = self._links.get(peer)
        return link is not None and link.reaches_node

    def not_connected_both_ways(self) -> set[str]:
        """Return the peers that this node does not reach, or that have never connected to it."""
        return {peer for peer in self._links if not self.reaches(peer) or peer not in self._newest_versions}

    def unconnected(self) -> dict[str, str]:
        """Return the addresses of the peers that have not accepted a connection, by node ID."""
        return {peer: link.address for peer, link in self._links.items() if not link.monitor.accepted}

    def supports(self, node_id: str, protocol_version: int) -> bool:
        """Whether the node's last message announced support for this version."""
        return self._newest_versions.get(node_id, 0) >= protocol_version

    def with_other_keys(self) -> tuple[str, ...]:
        """Return the peers that are running with different keys or without encryption."""
        since_s = self._clock() - _BROKEN_S_MAX
        return tuple(sorted(peer for peer, at_s in self._other_keys.items() if at_s >= since_s and peer in self._links))

    def receive(self) -> list[Delivery]:
        """Return received messages up to a limit, preserving each sender's order."""
        received: list[Delivery] = []
        for routing_id, frames in self.reader.read():
            self._accept(routing_id, frames, received)
        self._counters.peer_messages_received += len(received)
        return received

    def reconnect(self) -> None:
        """Recreate all connections with the current keys."""
        for node_id in list(self._links):
            self._reconnect(node_id)

    def check_connections(self, now_s: float) -> None:
        """Report connection changes, replace connections that do not reach their nodes, and propagate new addresses."""
        self.addresses.tick(now_s)
        for node_id, link in list(self._links.items()):
            self._handle_changes(node_id, link)
            for answer in link.answers():
                self._handle_answer(node_id, link, answer)
            is_lost = now_s >= link.monitor.given_up_at + _RENEW_AFTER_S
            if self._is_gone(node_id, link, now_s):
                self._members.discard(node_id)
                self._away_since_s.pop(node_id)
                self._disconnect(node_id)
            elif is_lost or link.has_failed(now_s, self.addresses.try_s(node_id)):
                self._renew(node_id, link.monitor, now_s)
            elif link.uses_wrong_address(now_s):
                self._reconnect(node_id)
            elif link.reaches_node and not link.is_reported:
                link.is_reported = True
                self._on_connection(node_id, True)
            elif link.is_due_for_greeting(now_s):
                self._greet(node_id)
        if self.addresses.changed:
            self._follow_addresses()

    def _renew(self, node_id: str, failed: ConnectionMonitor, now_s: float) -> None:
        """Replace a failed connection. Its broken handshakes still count, because libzmq may give up after one."""
        self.addresses.failed(node_id)
        self._reconnect(node_id)

        link = self._links.get(node_id)
        if link and now_s <= failed.broken_at + _BROKEN_S_MAX:
            link.monitor.broken_handshakes = failed.broken_handshakes
            link.monitor.broken_at = failed.broken_at

    def _is_gone(self, node_id: str, link: PeerLink, now_s: float) -> bool:
        """Whether a non-member has been unreachable for a long time. If it returns, it will connect to this node."""
        if link.connected or node_id in self._members - self._leaving:
            self._away_since_s.pop(node_id, None)
            return False
        return now_s >= self._away_since_s.setdefault(node_id, now_s) + _AWAY_S_MAX

    def _handle_changes(self, node_id: str, link: PeerLink) -> None:
        for change in link.changes():
            if change is ConnectionChange.REJECTED:
                self._reject(node_id, "rejected_by_peer")
            elif change is ConnectionChange.CONNECTED:
                self._greet(node_id)
            elif link.is_reported:
                link.is_reported = False
                self._on_connection(node_id, False)
        if link.connected:
            self._other_keys.pop(node_id, None)
        elif link.monitor.broken_handshakes >= _BROKEN_HANDSHAKES:
            self._other_keys[node_id] = link.monitor.broken_at

    def _handle_answer(self, node_id: str, link: PeerLink, answer: PeerHeader) -> None:
        """Check which node is at the other end, and learn the addresses that it knows."""
        is_right = (answer.sender, answer.cluster_id) == (node_id, self._settings.cluster_id)
        link.answered(by_right_node=is_right)
        if is_right:
            self.seen_at_s[node_id] = self._clock()
            self._learn(answer)
        else:
            self._reject(node_id, "other_node", f"{answer.sender} of cluster {answer.cluster_id} is at {link.address}")

    def close(self) -> None:
        """Close all connections immediately and drop unsent messages."""
        for link in self._links.values():
            link.close()
        self._links.clear()
        self.socket.close(linger=0)

    def _header(self) -> PeerHeader:
        settings = self._settings
        return PeerHeader(
            self._version,
            settings.cluster_id,
            settings.node_id,
            self._incarnation,
            self.addresses.own.peer_address,
            self._bootstrap_id,
            NODE_PROTOCOL_VERSION,
        )

    def _full_header(self) -> PeerHeader:
        """The header for greetings and their replies, including all known contacts."""
        return msgspec.structs.replace(
            self._header(), contacts=self.addresses.contacts, predecessors=self._predecessors
        )

    def _learn(self, header: PeerHeader) -> None:
        """Learn node addresses from a greeting or reply, and detect whether this cluster was recovered elsewhere."""
        self.addresses.learn(header.contacts)
        if header.sender in self._members:
            self.duplicates.heard(header.sender, header.address, self._clock())
        if self._bootstrap_id and self._bootstrap_id in header.predecessors:
            self.successor = header.bootstrap_id

    def _follow_addresses(self) -> None:
        """Connect to the members at their current addresses, and send them the changes."""
        self.addresses.changed = False
        for node_id in sorted(self._members):
            link = self._links.get(node_id)
            if link is not None and link.address != self.addresses.contact(node_id).peer_address:
                self._disconnect(node_id)
            if node_id not in self._links:
                self._connect(node_id)
        header = self._header()
        for node_id, link in self._links.items():
            link.header = codec.encode(msgspec.structs.replace(header, receiver=node_id))
            self._greet(node_id)

    def _greet(self, node_id: str) -> None:
        """Send the known addresses, and ask which node is at the other end."""
        link = self._links[node_id]
        greeting = msgspec.structs.replace(self._full_header(), receiver=node_id, receiver_address=link.address)
        link.greet(codec.encode(greeting))

    def _connect(self, node_id: str) -> None:
        """Connect to the current address, or to the next one if it is invalid."""
        keys = ClientKeys(self._keys.current.own, self._keys.current.nodes) if self._keys else None
        for _ in range(len(self.addresses.choices(node_id))):
            try:
                link = PeerLink(self._context, self.addresses.contact(node_id).peer_address, keys, self._clock)
            except SettingsError as error:
                self._reject(node_id, "bad_address", error)  # it must not stop the node
                self.addresses.failed(node_id)
            else:
                link.header = codec.encode(msgspec.structs.replace(self._header(), receiver=node_id))
                self._links[node_id] = link
                return

    def _reconnect(self, node_id: str) -> None:
        self._disconnect(node_id)
        self._connect(node_id)

    def _disconnect(self, node_id: str) -> None:
        link = self._links.pop(node_id)
        if link.is_reported:
            self._on_connection(node_id, False)
        link.close()

    def _accept(self, routing_id: bytes, frames: list[Frame], received: list[Delivery]) -> None:
        """Append the messages of a ZeroMQ message to `received` if its header is valid.

        A node sends the same header repeatedly, so each distinct header is validated only once.
        """
        if self._keys and not self._keys.is_node(user_key(frames[0])):
            self._reject("", "revoked_key")
            return
        content = frames[0].bytes
        header = self._usual_headers.get(content) if 1 < len(frames) <= 1 + PEER_MESSAGES_MAX else None
        if header is None or header.sender not in self._links:
            header = self._check_header(routing_id, frames)
            if header is None:
                return
            if len(self._usual_headers) >= _LINKS_MAX:
                self._usual_headers.clear()
            self._usual_headers[content] = header
        for frame in frames[1:]:
            try:
                received.append((header, codec.decode_peer(frame.buffer)))
            except PeerError as error:
                self._reject(header.sender, "bad_message", error)

    def _check_header(self, routing_id: bytes, frames: list[Frame]) -> PeerHeader | None:
        """Return the header of a message, or None if it is rejected."""
        try:
            header = codec.decode_peer_header(frames[0].buffer)
        except PeerError as error:
            self._reject("", "bad_header", error)
            return None
        reason = self._reject_reason(header, len(frames))
        if header.receiver and (len(frames) == 1 or reason == "receiver"):
            self._answer(routing_id, header, reason)
        if reason:
            self._reject(header.sender, reason)
            return None
        if header.address and header.sender not in self._links and len(self._links) < _LINKS_MAX:
            # The sender may be the leader of a configuration that this node does not know yet. It needs our replies.
            self.addresses.add(header.sender, header.address)
            self._connect(header.sender)
        if header.sender in self._links:
            self._newest_versions[header.sender] = header.version_max
            self.seen_at_s[header.sender] = self._clock()
        return header

    def _answer(self, routing_id: bytes, greeting: PeerHeader, reason: str) -> None:
        """Reply to a greeting with this node's identity, on the same connection."""
        if not reason:
            self._learn(greeting)
            self.addresses.reached_at(greeting.receiver_address, self._settings.client_port, greeting.contacts)
        with contextlib.suppress(zmq.ZMQError):  # the sender is gone
            self.socket.send_multipart([routing_id, codec.encode(self._full_header())], zmq.DONTWAIT)

    def _reject_reason(self, header: PeerHeader, frames: int) -> str:
        """Return the reason to reject a message with this header and number of frames, "" if it is valid."""
        if header.version > NODE_PROTOCOL_VERSION or header.version_max < self._version:
            return "protocol_version"
        if header.cluster_id != self._settings.cluster_id:
            return "cluster_id"
        if header.sender == self._settings.node_id:
            return "own_node_id"
        if header.receiver not in ("", self._settings.node_id):
            return "receiver"
        return "too_many_frames" if frames > 1 + PEER_MESSAGES_MAX else ""

    def _reject(self, peer: str, reason: str, detail: RaftLabError | str = "") -> None:
        self._counters.peer_messages_rejected[reason] += 1
        self._rejections.note(PEERS, peer, reason, detail=str(detail))
