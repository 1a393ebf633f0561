"""Requests and responses between clients and a node, over real sockets on loopback."""

import resource
import time
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest
import zmq

from raft_zmq.keys import key_folder, pairs
from raft_zmq.keys.pairs import ClientRole
from raft_zmq.transport import sockets
from raft_zmq.transport.dealer import ClientConnection
from raft_zmq.transport.monitor import ConnectionChange
from raft_zmq.wire import codec
from raft_zmq.wire.client_messages import (
    BreakLock,
    ChangeMembers,
    Done,
    Forward,
    InjectFault,
    ListLocks,
    LogRange,
    Read,
    ReadSnapshot,
    RecoverCluster,
    Redirect,
    Rejected,
    RestoreCluster,
    Status,
    TakeSnapshot,
    Transfer,
    Write,
)
from raft_zmq.wire.frames import CLIENT_BATCH_MAX, ClientHeader
from tests.raft_zmq.transport.transport_world import Node, client_of, until
from tests.support.ports import free_port

CLIENTS = {"root": ClientRole.ADMIN, "app": ClientRole.READ_WRITE, "viewer": ClientRole.READ_ONLY}


@pytest.fixture(scope="module")
def keys_dir(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("keys")
    key_folder.generate(folder, CLIENTS)
    return folder


@pytest.fixture
def secure(keys_dir: Path) -> Iterator[Node]:
    node = Node("n1", keys_dir)
    yield node
    node.close()


@pytest.fixture
def plain() -> Iterator[Node]:
    node = Node("n1", None)
    yield node
    node.close()


@pytest.fixture
def unknown_client(plain: Node) -> Iterator[zmq.Socket[bytes]]:
    """A raw DEALER at the plain node's client port."""
    dealer = sockets.new_socket(plain.context, zmq.DEALER)
    sockets.connect(dealer, plain.member.client_address)
    yield dealer
    dealer.close()


HEADER = codec.encode(ClientHeader(1, "raft"))


def raw_responses(node: Node, dealer: zmq.Socket[bytes], number: int) -> list[object]:
    """Turn the node until the raw DEALER has that many responses."""
    responses: list[object] = []

    def there() -> bool:
        if dealer.poll(0):
            header, body = dealer.recv_multipart()
            assert header == HEADER
            responses.extend(codec.decode_responses(body))
        return len(responses) >= number

    until(there, node)
    return responses


def responses_of(node: Node, connection: ClientConnection, number: int) -> list[object]:
    responses: list[object] = []

    def there() -> bool:
        responses.extend(connection.receive())
        return len(responses) >= number

    until(there, node)
    return responses


@pytest.mark.parametrize("name", CLIENTS)
def test_a_client_is_known_by_its_key(name: str, secure: Node, keys_dir: Path) -> None:
    with client_of(secure, key_folder.load_client_keys(keys_dir, name)) as connection:
        assert connection.send([Read(1, b"q"), Status(2)])
        until(lambda: secure.batches, secure)
        routing_id, user, requests = secure.batches[0]
        assert user == name
        assert requests == [Read(1, b"q"), Status(2)]
        secure.port.send(routing_id, [Done(2, b"two"), Redirect(1, "n2", "host:1")])
        assert responses_of(secure, connection, 2) == [Done(2, b"two"), Redirect(1, "n2", "host:1")]
        assert connection.monitor.changes() == [ConnectionChange.CONNECTED]
    assert secure.counters.requests_received == 2
    assert secure.counters.responses_sent == 2
    assert secure.counters.keys_admitted == 1


def test_client_with_an_old_key_is_named_until_it_has_been_silent(tmp_path: Path) -> None:
    key_folder.generate(tmp_path, CLIENTS)
    keys = [key_folder.load_client_keys(tmp_path, "app")]
    with (tmp_path / "cluster.secret").open("a") as file:
        file.write(f"next {'n' * 32}\n")
    keys.append(key_folder.load_client_keys(tmp_path, "viewer"))
    now_s = 0.0

    with closing(Node("n1", tmp_path, clock=lambda: now_s)) as node:
        for own in keys:
            node.batches.clear()
            with client_of(node, own) as connection:
                connection.send([Status(1)])
                until(lambda: node.batches, node)
        assert node.port.clients_with_old_keys() == ("app",)

        now_s += pairs.OLD_KEY_SHOWN_S
        assert node.port.clients_with_old_keys() == ()


def test_revoked_client_cannot_hold_up_a_rotation(tmp_path: Path) -> None:
    """The log revokes it, but this node's list still accepts its key."""
    key_folder.generate(tmp_path, CLIENTS)
    old_keys = key_folder.load_client_keys(tmp_path, "app")
    with (tmp_path / "cluster.secret").open("a") as file:
        file.write(f"next {'n' * 32}\n")

    with closing(Node("n1", tmp_path)) as node, client_of(node, old_keys) as connection:
        connection.send([Status(1)])
        until(lambda: node.batches, node)
        node.ring.revoked = frozenset({"app"})
        connection.send([Status(2)])
        until(lambda: node.counters.requests_rejected["revoked_key"], node)
        assert node.port.clients_with_old_keys() == ()


def test_many_responses_are_split_into_batches(plain: Node) -> None:
    responses = [Done(number, b"") for number in range(CLIENT_BATCH_MAX + 10)]
    with client_of(plain, None) as connection:
        connection.send([Status(1)])
        until(lambda: plain.batches, plain)
        plain.port.send(plain.batches[0][0], responses)
        assert responses_of(plain, connection, len(responses)) == responses


def test_large_responses_go_in_several_messages(plain: Node) -> None:
    """Together they would be beyond the frame that the client takes, and end its connection."""
    responses = [Done(number, bytes(900_000)) for number in range(30)]
    with client_of(plain, None) as connection:
        connection.send([Status(1)])
        until(lambda: plain.batches, plain)
        plain.port.send(plain.batches[0][0], responses)
        assert responses_of(plain, connection, 30) == responses
        assert connection.monitor.changes() == [ConnectionChange.CONNECTED]


def test_client_that_does_not_read_never_blocks_nodes(plain: Node) -> None:
    with client_of(plain, None) as connection:
        connection.send([Status(1)])
        until(lambda: plain.batches, plain)
        response = [Done(1, bytes(50_000))]
        while not plain.counters.responses_dropped:
            plain.port.send(plain.batches[0][0], response)
        assert plain.counters.responses_sent > 10


def test_connection_carries_large_requests_after_many_small_ones(plain: Node) -> None:
    with client_of(plain, None) as connection:
        for count, request in enumerate([*[Status(1)] * 200, *[Read(2, bytes(100_000))] * 20], start=1):
            connection.send([request])
            until(lambda count=count: len(plain.batches) == count, plain)


def test_node_reserves_open_files_for_itself(secure: Node, keys_dir: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    keys = key_folder.load_client_keys(keys_dir, "app")
    with monkeypatch.context() as patched:
        patched.setattr(resource, "getrlimit", lambda _: (20, 20))
        with client_of(secure, keys):
            until(lambda: secure.counters.keys_rejected["too_many_connections"], secure)
    with client_of(secure, keys) as connection:
        until(lambda: ConnectionChange.CONNECTED in connection.changes(), secure)


# Roles

READS = [Read(1, b""), Status(2), LogRange(3, 1), Forward(9, "n2", Read(9, b""))]
ADMINISTRATION = [
    Forward(10, "n2", Transfer(10)),
    Transfer(5),
    InjectFault(6, "drop"),
    ChangeMembers(7, remove=("n1",)),
    TakeSnapshot(8),
    ReadSnapshot(11, 1, 0),
    RestoreCluster(12, 0, b""),
    RecoverCluster(13),
    ListLocks(14),
    BreakLock(15, b"job", 1),
]


@pytest.mark.parametrize(
    ("name", "allowed", "rejected"),
    [
        ("viewer", READS, [Write(4, b""), *ADMINISTRATION]),
        ("app", [*READS, Write(4, b"")], ADMINISTRATION),
        ("root", [*READS, Write(4, b""), *ADMINISTRATION], []),
    ],
)
def test_a_role_allows_what_it_says(name, allowed, rejected, secure, keys_dir):
    with client_of(secure, key_folder.load_client_keys(keys_dir, name)) as connection:
        connection.send([*rejected, *allowed])
        until(lambda: secure.batches, secure)
        assert secure.batches[0][2] == allowed
        responses = responses_of(secure, connection, len(rejected))
    assert [(response.request_id, response.kind) for response in responses] == [
        (r.request_id, "not_allowed") for r in rejected
    ]
    assert secure.counters.requests_rejected == ({"not_allowed": len(rejected)} if rejected else {})


# Keys


def test_unknown_key_is_rejected_with_a_reason(secure: Node, keys_dir: Path) -> None:
    known = key_folder.load_client_keys(keys_dir, "app")
    public, secret = zmq.curve_keypair()
    changes: list[ConnectionChange] = []
    with client_of(secure, pairs.ClientKeys(pairs.KeyPair(public, secret), known.servers)) as connection:
        connection.send([Status(1)])
        until(lambda: changes.extend(connection.monitor.changes()) or changes, secure)
        assert changes == [ConnectionChange.REJECTED]
        assert connection.monitor.given_up_at <= time.monotonic()
    assert not secure.batches
    assert secure.counters.keys_rejected == {"unknown_key": 1}


def test_the_nodes_own_key_makes_an_admin(secure: Node, keys_dir: Path) -> None:
    with client_of(secure, key_folder.load_admin_keys(keys_dir)) as connection:
        connection.send([Transfer(1)])
        until(lambda: secure.batches, secure)
    assert secure.batches[0][1] == pairs.NODE.name


def test_client_with_wrong_server_key_sends_nothing(secure: Node, keys_dir: Path) -> None:
    other, _ = zmq.curve_keypair()
    with client_of(secure, pairs.ClientKeys(key_folder.load_client_keys(keys_dir, "app").own, (other,))) as connection:
        connection.send([Status(1)])
        waited_at_s = time.monotonic() + 0.3
        until(lambda: time.monotonic() > waited_at_s, secure)
        assert not connection.monitor.connected
    assert not secure.batches
    assert secure.counters.keys_admitted == 0


# Bad bytes


@pytest.mark.parametrize(
    ("header", "reason"),
    [(ClientHeader(1, "other"), "cluster_id"), (ClientHeader(2, "raft"), "protocol_version")],
)
def test_client_of_another_cluster_gets_a_reason(header, reason, plain, unknown_client):
    unknown_client.send_multipart([codec.encode(header), codec.encode([Status(1)])])
    (response,) = raw_responses(plain, unknown_client, 1)
    assert isinstance(response, Rejected)
    assert (response.request_id, response.kind) == (0, "invalid")
    assert "expected" in response.message
    assert "found" in response.message
    assert plain.counters.requests_rejected == {reason: 1}
    assert not plain.batches


REQUEST = codec.encode([Status(1)])
GARBAGE = [b"", b"\xc1", b"\xdd\xff\xff\xff\xff", b"\x91" * 50_000, b"\xff" * 1000, b"\x80"]


@pytest.mark.parametrize("frames", [[], [REQUEST, b""], *([body] for body in GARBAGE)])
def test_invalid_message_gets_a_response(frames: list[bytes], plain: Node, unknown_client: zmq.Socket[bytes]) -> None:
    unknown_client.send_multipart([HEADER, *frames])
    (response,) = raw_responses(plain, unknown_client, 1)
    assert (response.request_id, response.kind) == (0, "invalid")
    assert not plain.batches
    assert plain.counters.requests_rejected == {"bad_request" if len(frames) == 1 else "frames": 1}


def test_invalid_request_does_not_affect_its_batch(plain: Node, unknown_client: zmq.Socket[bytes]) -> None:
    good = [codec.encode([request])[1:] for request in (Read(1, b"q"), Status(5))]
    unknown = b"\x92\xa8Surprise\x07"
    wrong_type = b"\x93\xa4Read\x08\xa1q"  # a string where bytes belong
    no_id = b"\x92\xa6Status\xa1x"
    unknown_client.send_multipart([HEADER, b"\x95" + good[0] + unknown + wrong_type + no_id + good[1]])
    responses = raw_responses(plain, unknown_client, 3)
    assert [(response.request_id, response.kind) for response in responses] == [
        (7, "invalid"),
        (8, "invalid"),
        (0, "invalid"),
    ]
    assert "Surprise" in responses[0].message
    assert plain.batches[0][2] == [Read(1, b"q"), Status(5)]
    assert plain.counters.requests_rejected == {"bad_request": 3}


def test_invalid_header_is_dropped_and_counted(plain: Node, unknown_client: zmq.Socket[bytes]) -> None:
    for frames in ([b""], [b"\xc1", b""], [bytes(5000)], [b"x"] * 7):
        unknown_client.send_multipart(frames)
    unknown_client.send_multipart([HEADER, codec.encode([Status(1)])])
    until(lambda: plain.batches, plain)
    assert plain.counters.requests_rejected == {"bad_header": 4}
    assert not unknown_client.poll(0)


def test_message_with_many_frames_does_not_block_others(plain: Node, unknown_client: zmq.Socket[bytes]) -> None:
    unknown_client.send(HEADER, zmq.SNDMORE)
    for _ in range(50_000):
        unknown_client.send(b"", zmq.SNDMORE)
    unknown_client.send(b"")
    with client_of(plain, None) as other:
        other.send([Status(1)])
        until(lambda: plain.batches, plain)
    assert raw_responses(plain, unknown_client, 1)
    assert plain.counters.requests_rejected == {"frames": 1}


def test_client_skips_an_unreadable_response(plain: Node) -> None:
    with client_of(plain, None) as connection:
        connection.send([Status(1)])
        until(lambda: plain.batches, plain)
        routing_id = plain.batches[0][0]
        plain.port.socket.send_multipart([routing_id, HEADER, b"\x91\x92\xa8Surprise\x07"])
        plain.port.send(routing_id, [Done(1, b"")])
        assert responses_of(plain, connection, 1) == [Done(1, b"")]


def test_requests_to_an_absent_node_never_block() -> None:
    context = zmq.Context()
    connection = ClientConnection(f"127.0.0.1:{free_port()}", None, "raft", context=context)
    sent = 0
    while connection.send([Status(1)]):
        sent += 1
        assert sent <= sockets.QUEUED_MESSAGES_MAX
    assert connection.receive() == []
    connection.close()
    context.term()
