"""A client may hold only its share of a node's connections. Real sockets, with a chosen number of free files."""

import resource
import socket
from contextlib import ExitStack, closing

import pytest

from raft_zmq.keys import key_folder
from raft_zmq.keys.pairs import ClientRole
from raft_zmq.transport import connections, sockets
from raft_zmq.transport.monitor import ConnectionChange
from raft_zmq.wire.client_messages import Status
from tests.raft_zmq.transport.transport_world import Node, client_of, until

SHARE = 3  # while one file is free
CLIENTS = {"root": ClientRole.ADMIN, "leaky": ClientRole.READ_WRITE, "shop": ClientRole.READ_WRITE}


class World:
    def __init__(self, keys_dir, stack):
        self.keys_dir, self.stack = keys_dir, stack
        self.node = stack.enter_context(closing(Node("n1", keys_dir, clock=lambda: 0.0)))
        self.free_files = 1
        self.used_files = []  # as counted at each handshake

    def files_for_clients(self, used, *, from_reserve):
        self.used_files.append(used)
        return self.free_files + 100 * from_reserve

    def connect(self, name, *, speaks=True):
        """Return a function that closes the new connection, or None if the node refuses it."""
        node, opened = self.node, self.stack.enter_context(ExitStack())
        link = opened.enter_context(client_of(node, key_folder.load_client_keys(self.keys_dir, name)))
        changes = []
        until(lambda: changes.extend(link.changes()) or changes, node)
        if changes == [ConnectionChange.OVER_LIMIT]:
            opened.close()
            return None

        assert changes == [ConnectionChange.CONNECTED]
        if speaks:
            node.batches.clear()
            link.send([Status(1)])
            until(lambda: node.batches, node)
        return opened.close

    def fill(self, name, *, speaks=True):
        """Connect until the node refuses, and return the functions that close the connections."""
        closers = []
        while close := self.connect(name, speaks=speaks):
            closers.append(close)
            assert len(closers) < 20, "the node refuses nothing"
        return closers


@pytest.fixture
def world(tmp_path, monkeypatch):
    key_folder.generate(tmp_path, CLIENTS)
    with ExitStack() as stack:
        world = World(tmp_path, stack)
        monkeypatch.setattr(connections, "HELD_PER_FREE_MAX", SHARE)
        monkeypatch.setattr(sockets, "files_for_clients", world.files_for_clients)
        yield world


@pytest.mark.parametrize("speaks", [True, False])
def test_client_with_its_share_does_not_block_another(world, speaks):
    assert len(world.fill("leaky", speaks=speaks)) == SHARE
    assert len(world.fill("shop")) == SHARE


@pytest.mark.parametrize("speaks", [True, False])
def test_closed_connections_do_not_count(world, speaks):
    close, *_ = world.fill("leaky", speaks=speaks)
    close()
    world.connect("shop")  # by the end of this, the node has seen the other connection close
    world.node.port.check_connections()

    assert len(world.fill("leaky")) == 1


@pytest.mark.parametrize(("leak_speaks", "shop_speaks"), [(True, True), (True, False), (False, True), (False, False)])
def test_short_connections_are_not_mixed_up_with_a_leak(world, leak_speaks, shop_speaks):
    world.fill("leaky", speaks=leak_speaks)

    for _ in range(2 * SHARE):
        close = world.connect("shop", speaks=shop_speaks)
        assert close
        close()

    assert not world.connect("leaky")


def test_each_admitted_connection_counts_but_no_handshake(world):
    world.connect("leaky")
    with socket.create_connection(("127.0.0.1", world.node.settings.client_port)):
        world.connect("leaky", speaks=False)
    world.connect("shop")  # after the close has left a gap among the file descriptors

    first = world.used_files[0]
    assert first > 0
    assert world.used_files == [first, first + 1, first + 2]


def test_only_an_admin_connects_when_no_file_is_left(world):
    world.free_files = 0

    assert not world.connect("shop")
    assert len(world.fill("root")) == connections.ADMIN_CONNECTIONS


def test_connections_end_with_the_key_of_the_port(world):
    closers = world.fill("leaky")
    sockets.replace_key(world.node.port.socket, world.node.ring.current.own)
    for close in closers:
        close()  # the client would reconnect

    assert world.connect("leaky")


def test_node_keeps_files_that_even_an_admin_cannot_have(monkeypatch):
    monkeypatch.setattr(resource, "getrlimit", lambda _: (10_000, 10_000))

    free, with_reserve = (sockets.files_for_clients(50, from_reserve=lends) for lends in (False, True))

    assert (free, with_reserve) == (9750, 9850)
