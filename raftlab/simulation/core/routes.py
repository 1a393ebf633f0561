"""The addresses of the simulated servers, and their connections.

Until an address fault is injected, every message reaches its recipient and the run needs no `Routes`. After that, each
server uses a real node's address book and connects to the addresses in it.
"""

from collections.abc import Iterable
from typing import Any

import msgspec

from raft_zmq.addresses.book import AddressBook
from raft_zmq.addresses.reach import Reach, Stage
from raft_zmq.core.membership import Member
from raft_zmq.wire.frames import Contact
from raftlab.simulation.core.cluster import CoreCluster

CHECK_S = 0.1  # interval at which a server checks its connections
PORT = 1


class Route(msgspec.Struct):
    """A connection from one server to another. `process` is the remote end, or None while disconnected."""

    address: str
    reach: Reach
    server: str = ""
    process: Any = None


class Routes:
    """The address books and connections of all servers."""

    def __init__(self, world: CoreCluster) -> None:
        self._world = world
        self._make_book, self._make_reach = world.inject(AddressBook), world.inject(Reach)
        self._moves = 0
        self._swapped: dict[str, str] = {}  # servers whose addresses point to a different server
        self._at: dict[str, str] = {}  # the server at each address
        self._settings: dict[str, dict[str, str]] = {}  # addresses in the settings of each server
        self._saved: dict[str, tuple[Contact, ...]] = {}  # by disk incarnation
        self._books: dict[str, tuple[Any, AddressBook]] = {}  # with the process
        self._links: dict[tuple[str, str], Route] = {}
        self._check()

    def move(self, node_ids: Iterable[str], informed: str) -> None:
        """Assign new addresses to stopped servers. They are listed only in the settings of `informed`."""
        for node_id in node_ids:
            self._moves += 1
            self._at = {address: name for address, name in self._at.items() if name != node_id}
            self._at[f"{node_id}-{self._moves}:{PORT}"] = node_id
        self._settings[informed] = {name: address for address, name in self._at.items()}

    def swap(self, one: str, other: str) -> None:
        """Swap the addresses of two servers until `end_swap`, and close all connections to both."""
        self._swapped = {one: other, other: one}
        for link in self._links.values():
            if link.server in self._swapped:
                link.process = None

    def end_swap(self) -> None:
        """Undo the swap. Open connections are not affected."""
        self._swapped = {}

    def leads_to(self, sender: str, to: str) -> bool:
        """Whether a message from `sender` reaches `to`. Any other recipient drops it."""
        link = self._links.get((sender, to))
        return link is not None and link.server == to and link.reach.stage is not Stage.MISLED

    def _check(self) -> None:
        """Do what `PeerTransport.check_connections` does, for each server."""
        self._world.at(CHECK_S, self._check)
        for node_id in self._world.servers:
            if not any(name == node_id for name in self._at.values()):
                self._at[f"{node_id}-0:{PORT}"] = node_id
        for node_id, server in self._world.servers.items():
            if server.up:
                book = self._book(node_id)
                book.tick(self._world.now_s)
                has_new_addresses, book.changed = book.changed, False
                for other in self._world.servers:
                    if other != node_id:
                        self._check_link(node_id, other, book, has_new_addresses)
                self._saved[server.disk.incarnation] = book.contacts

    def _book(self, node_id: str) -> AddressBook:
        """A running server's address book. After a restart, it is rebuilt from the settings and the disk."""
        server = self._world.servers[node_id]
        process, book = self._books.get(node_id, (None, None))
        if book is None or process is not server.core:
            settings = self._settings.get(node_id, {})
            own = Contact(node_id, settings.get(node_id, f"{node_id}-0:{PORT}"))
            members = [Member(name, address) for name, address in settings.items()]
            book = self._make_book(own, members, self._saved.get(server.disk.incarnation, ()))
            self._books[node_id] = server.core, book
            self._links = {ends: link for ends, link in self._links.items() if ends[0] != node_id}
        book.use_members(Member(name, f"{name}-0:{PORT}") for name in self._world.servers)
        return book

    def _check_link(self, node_id: str, to: str, book: AddressBook, has_new_addresses: bool) -> None:
        """Keep one link connected and its peer informed, and try the book's next address if this one has failed."""
        link = self._link_at(node_id, to, book.contact(to).peer_address)
        self._disconnect_if_process_ended(link)

        was_connected = bool(link.server)
        if not was_connected:
            self._connect(node_id, link)

        needs_greeting = has_new_addresses or not was_connected
        if link.server and needs_greeting:
            self._greet(node_id, to, link, book)

        now_s = self._world.now_s
        if link.reach.has_failed(now_s, book.try_s(to)):
            book.failed(to)
            self._links[node_id, to] = Route(book.contact(to).peer_address, self._make_reach(now_s))

    def _link_at(self, node_id: str, to: str, address: str) -> Route:
        """Return the link between two servers. It is a new one if the address has changed."""
        link = self._links.get((node_id, to))
        if link is None or link.address != address:
            link = self._links[node_id, to] = Route(address, self._make_reach(self._world.now_s))
        return link

    def _disconnect_if_process_ended(self, link: Route) -> None:
        peer = self._world.servers.get(link.server)
        is_same_process = peer is not None and peer.up and peer.core is link.process
        if link.server and not is_same_process:
            link.server, link.process = "", None
            link.reach.changed(self._world.now_s, connected=False)

    def _connect(self, node_id: str, link: Route) -> None:
        at_address = self._at.get(link.address, "")
        found = self._world.servers.get(self._swapped.get(at_address, at_address))
        if found is not None and found.up and not self._world.network.is_cut(node_id, found.node_id):
            link.server, link.process = found.node_id, found.core
            link.reach.changed(self._world.now_s, connected=True)

    def _greet(self, node_id: str, to: str, link: Route, book: AddressBook) -> None:
        """Exchange the known addresses, and learn which server is at the other end."""
        if self._world.network.is_cut(node_id, link.server):
            return
        if link.server == to:
            other = self._book(to)
            other.learn(book.contacts)
            other.reached_at(link.address, PORT, book.contacts)
            book.learn(other.contacts)
        link.reach.answered(self._world.now_s, by_right_node=link.server == to)
