"""Messages between nodes, over real sockets on loopback."""

import contextlib
import math
import select
import socket
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import msgspec
import pytest
import zmq

from raft_zmq.core.membership import Member
from raft_zmq.core.messages import AppendEntries, Entry, EntryKind, TimeoutNow
from raft_zmq.keys import key_folder, pairs
from raft_zmq.transport import peer_link, sockets
from raft_zmq.wire import codec
from raft_zmq.wire.frames import FRAME_BYTES_MAX, NODE_PROTOCOL_VERSION, PeerHeader
from tests.raft_zmq.core.raft_server import append
from tests.raft_zmq.transport import zmtp
from tests.raft_zmq.transport.transport_world import Node, connect_all, reply, until
from tests.support.ports import free_port

NewNode = Callable[..., Node]


@pytest.fixture(scope="module")
def keys_dir(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("keys")
    key_folder.generate(folder, {"admin": pairs.ClientRole.ADMIN})
    return folder


@pytest.fixture
def new_node() -> Iterator[NewNode]:
    nodes: list[Node] = []

    def make(*args: object, **options: object) -> Node:
        nodes.append(Node(*args, **options))
        return nodes[-1]

    yield make
    for node in nodes:
        node.close()


def unknown_client(node: Node, **options: object) -> zmq.Socket[bytes]:
    """A raw DEALER at the peer port; `curve` is (own pair, server's public key)."""
    curve = options.pop("curve", None)
    dealer = sockets.new_socket(node.context, zmq.DEALER)
    if curve:
        sockets.use_curve(dealer, *curve)
    sockets.connect(dealer, node.member.peer_address)
    return dealer


def header(sender: str = "n2", cluster_id: str = "raft", version: int = 1) -> bytes:
    return codec.encode(PeerHeader(version, cluster_id, sender, "x"))


@pytest.mark.parametrize("auth", ["curve", "none"])
def test_messages_arrive_in_order_with_sender_and_incarnation(auth: str, keys_dir: Path, new_node: NewNode) -> None:
    n1, n2, n3 = (new_node(name, keys_dir if auth == "curve" else None) for name in ("n1", "n2", "n3"))
    connect_all(n1, n2, n3)
    n1.transport.send(["n2"], [reply(1), reply(2)])
    n1.transport.send(["n2"], [reply(3)])
    n3.transport.send(["n2"], [reply(4)])
    until(lambda: len(n2.received) == 4, n1, n2, n3)
    assert [d for d in n2.received if d[0] == "n1"] == [("n1", "incarnation-n1", reply(n)) for n in (1, 2, 3)]
    assert ("n3", "incarnation-n3", reply(4)) in n2.received
    assert n1.counters.peer_messages_sent == 3
    assert n2.counters.peer_messages_received == 4
    assert not n2.rejected


def test_large_message_arrives_at_several_peers(keys_dir: Path, new_node: NewNode) -> None:
    nodes = [new_node(name, keys_dir) for name in ("n1", "n2", "n3")]
    connect_all(*nodes)
    data = bytes(range(256)) * 2000
    large = append(1, entries=[Entry(1, 1, EntryKind.COMMAND, data)])
    nodes[0].transport.send(["n2", "n3"], [large, reply(1)])
    until(lambda: all(len(node.received) == 2 for node in nodes[1:]), *nodes)
    for node in nodes[1:]:
        heard, after = (message for _, _, message in node.received)
        assert isinstance(heard, AppendEntries)
        assert [(entry.index, bytes(entry.data)) for entry in heard.entries] == [(1, data)]
        assert after == reply(1)


def test_upgraded_cluster_rejects_older_nodes(new_node: NewNode) -> None:
    """They would not execute all of its commands."""
    n1, members = new_node("n1", None), [Member("n2", f"127.0.0.1:{free_port()}")]
    n1.transport.set_members(members)
    dealer = unknown_client(n1)
    dealer.send_multipart([header(), codec.encode(reply(1))])
    until(lambda: n1.received, n1)
    assert not n1.transport.supports("n2", NODE_PROTOCOL_VERSION)
    n1.transport.set_members(members, protocol_version=NODE_PROTOCOL_VERSION)
    dealer.send_multipart([header(), codec.encode(reply(2))])
    newer = PeerHeader(1, "raft", "n2", "x", version_max=NODE_PROTOCOL_VERSION)
    dealer.send_multipart([codec.encode(newer), codec.encode(reply(3))])
    until(lambda: len(n1.received) == 2, n1)
    dealer.close()
    assert n1.numbers() == [1, 3]
    assert n1.transport.supports("n2", NODE_PROTOCOL_VERSION)


@pytest.mark.parametrize(
    ("sender", "successor"),
    [
        (PeerHeader(1, "raft", "n2", "x", bootstrap_id="new", predecessors=("first", "own")), "new"),
        (PeerHeader(1, "raft", "n2", "x", bootstrap_id="new", predecessors=("another",)), ""),
        (PeerHeader(1, "other", "n2", "x", bootstrap_id="new", predecessors=("own",)), ""),
    ],
    ids=["recovered from this cluster", "recovered from another one", "with another name"],
)
def test_only_a_descendant_replaces_a_cluster(sender: PeerHeader, successor: str, new_node: NewNode) -> None:
    n1 = new_node("n1", None)
    n1.transport.set_members([n1.member], "own")
    dealer = unknown_client(n1)
    dealer.send(codec.encode(msgspec.structs.replace(sender, receiver="n1")))
    until(lambda: sockets.is_readable(dealer), n1)
    dealer.close()
    assert n1.transport.successor == successor


@pytest.mark.parametrize(
    ("leaving", "away_s", "is_kept"),
    [([], 3600.0, True), (["n2"], 59.0, True), (["n2"], 61.0, False)],
    ids=["member", "leaving, within a minute", "leaving, after a minute"],
)
def test_only_a_node_that_leaves_is_given_up(new_node: NewNode, leaving, away_s, is_kept) -> None:
    n1 = new_node("n1", None)
    absent = Member("n2", f"127.0.0.1:{free_port()}", f"127.0.0.1:{free_port()}")
    n1.transport.set_members([n1.member, absent], leaving=leaving)

    now_s = time.monotonic()
    n1.transport.check_connections(now_s)
    n1.transport.check_connections(now_s + away_s)

    assert ("n2" in n1.transport._links) == is_kept


def test_connected_node_that_leaves_is_not_given_up(new_node: NewNode) -> None:
    """It has yet to learn that its removal is committed."""
    n1, n2 = new_node("n1", None), new_node("n2", None)
    connect_all(n1, n2)
    n1.transport.set_members([n1.member, n2.member], leaving=["n2"])

    now_s = time.monotonic()
    n1.transport.check_connections(now_s)
    n1.transport.check_connections(now_s + 61.0)

    assert "n2" in n1.transport._links


@pytest.mark.parametrize("leaving", [["n2"], []], ids=["is being removed", "unknown member"])
def test_removed_node_is_not_searched_for_ever(new_node: NewNode, monkeypatch: pytest.MonkeyPatch, leaving) -> None:
    """Its host name may not exist any more, and each attempt to connect looks it up."""
    monkeypatch.setattr("raft_zmq.transport.peers._AWAY_S_MAX", 0.3)
    n1, n2 = new_node("n1", None), new_node("n2", None)
    connect_all(n1, n2)
    n1.transport.set_members([n1.member, n2.member] if leaving else [n1.member], leaving=leaving)
    until(lambda: n1.connected_to("n2"), n1, n2)
    n2.transport.close()
    until(lambda: "n2" not in n1.transport._links, n1)
    with socket.create_server((n2.settings.bind_host, n2.settings.peer_port)) as server:
        server.settimeout(0)

        def has_stopped() -> bool:  # libzmq closes the socket in the background, so one more attempt may arrive
            for _ in range(200):
                n1.turn()
            with contextlib.suppress(BlockingIOError):
                server.accept()[0].close()
                return False
            return True

        until(has_stopped, n1)
    n2 = new_node("n2", None, peer_port=n2.settings.peer_port)  # it does not know of its removal (§6)
    n2.transport.set_members([n1.member, n2.member])

    def returned() -> bool:
        n2.transport.send(["n1"], [reply(1)])
        return n1.connected_to("n2")

    until(returned, n1, n2)


def test_absent_peer_never_blocks_send(new_node: NewNode) -> None:
    n1 = new_node("n1", None)
    n1.transport.set_members([Member("n2", f"127.0.0.1:{free_port()}")])
    for _ in range(2_000):
        n1.transport.send(["n2"], [reply(1)])
        n1.transport.send(["n9"], [reply(1)])
    assert n1.counters.peer_messages_dropped == 4_000
    assert n1.counters.peer_messages_sent == 0


def test_peer_that_does_not_read_never_blocks_send(new_node: NewNode, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("raft_zmq.transport.peers._QUEUED_MAX", sockets.QUEUED_MESSAGES_MAX)
    monkeypatch.setitem(peer_link._OPTIONS, zmq.SNDHWM, sockets.QUEUED_MESSAGES_MAX)
    n1, n2 = new_node("n1", None), new_node("n2", None)
    connect_all(n1, n2)
    large = append(1, entries=[Entry(1, 1, EntryKind.COMMAND, bytes(50_000))])
    for _ in range(4 * sockets.QUEUED_MESSAGES_MAX):
        n1.transport.send(["n2"], [large])
    assert n1.counters.peer_messages_dropped > 0
    # Greetings also take places in the queue, until the thread of libzmq has made some free.
    until(lambda: n1.transport.send(["n2"], [large]) or n1.counters.peer_messages_sent >= sockets.QUEUED_MESSAGES_MAX)
    sent = n1.counters.peer_messages_sent
    until(lambda: len(n2.received) == sent, n2)


@pytest.mark.parametrize("auth", ["curve", "none"])
def test_node_reconnects_to_a_restarted_peer(auth: str, keys_dir: Path, new_node: NewNode) -> None:
    folder = keys_dir if auth == "curve" else None
    n1, n2 = new_node("n1", folder), new_node("n2", folder)
    connect_all(n1, n2)
    n2.close()
    until(lambda: not n1.connected_to("n2"), n1)
    until(lambda: n1.transport.send(["n2"], [reply(0)]) or n1.counters.peer_messages_dropped, n1)
    again = new_node("n2", folder, peer_port=n2.settings.peer_port)
    until(lambda: n1.connected_to("n2"), n1, again)
    n1.transport.send(["n2"], [reply(7)])
    until(lambda: again.received, n1, again)
    assert again.numbers() == [7], "messages from before the restart are not delivered late"
    assert n1.connections == [("n2", True), ("n2", False), ("n2", True)]


def test_moved_member_is_reached_at_its_new_address(new_node: NewNode) -> None:
    n1, n2 = new_node("n1", None), new_node("n2", None)
    connect_all(n1, n2)
    n2.close()
    moved = new_node("n2", None)
    moved.transport.set_members([n1.member, moved.member])
    until(lambda: n1.transport.send(["n2"], [reply(5)]) or moved.received, n1, moved)
    assert n1.transport.addresses.contact("n2").client_address == moved.member.client_address


@pytest.mark.parametrize(
    ("frame", "reason"),
    [
        (header(cluster_id="other"), "cluster_id"),
        (header(version=NODE_PROTOCOL_VERSION + 1), "protocol_version"),
        (header(sender="n1"), "own_node_id"),
    ],
)
def test_message_for_another_cluster_is_reported_once(frame: bytes, reason: str, new_node: NewNode) -> None:
    n1 = new_node("n1", None)
    dealer = unknown_client(n1)
    for _ in range(3):
        dealer.send_multipart([frame, codec.encode(reply(1))])
    dealer.send_multipart([header(), codec.encode(reply(2))])
    until(lambda: n1.received, n1)
    dealer.close()
    assert n1.numbers() == [2]
    assert n1.counters.peer_messages_rejected == {reason: 3}
    assert [why for _, why in n1.rejected] == [reason]


def test_invalid_message_does_not_affect_valid_ones(new_node: NewNode) -> None:
    n1 = new_node("n1", None)
    dealer = unknown_client(n1)
    deep = b"\x92\xaaTimeoutNow" + b"\x91" * 100_000
    unknown = b"\x92\xa8Surprise\x01"
    for frames in ([b""], [b"\xff" * 50], [deep], [header()], [header(), b"", deep, unknown, b"\xc1"]):
        dealer.send_multipart(frames)
    dealer.send_multipart(
        [header(), unknown, codec.encode(reply(1)), codec.encode(TimeoutNow(term=3)), b"\xdd\xff\xff\xff\xff"]
    )
    until(lambda: len(n1.received) == 2, n1)
    dealer.close()
    assert [message for _, _, message in n1.received] == [reply(1), TimeoutNow(term=3)]
    assert n1.counters.peer_messages_rejected == {"bad_header": 3, "bad_message": 6}


@pytest.mark.slow
def test_unknown_senders_cause_a_limited_number_of_connections(new_node: NewNode) -> None:
    """Each connection needs file descriptors. Without CURVE, anyone can invent senders."""
    n1 = new_node("n1", None)
    dealer = unknown_client(n1)
    for number in range(300):
        sender = PeerHeader(1, "raft", f"x{number}", "x", address=f"127.0.0.1:{n1.settings.client_port}")
        dealer.send_multipart([codec.encode(sender), codec.encode(reply(number))])
        until(lambda number=number: len(n1.received) > number, n1)
    dealer.close()
    assert len(n1.transport._links) == 100


def test_user_id_with_invalid_text_is_harmless(new_node: NewNode) -> None:
    """only without CURVE, which says itself whose key it is"""
    n1 = new_node("n1", None)
    with zmtp.connect(n1.member.peer_address, user_id=b"\xff\xfe") as connection:
        message = codec.encode(reply(1))
        connection.sendall(zmtp.frame(header(), more=True) + zmtp.frame(message))
        until(lambda: n1.received, n1)
    assert n1.numbers() == [1]


def test_message_with_many_frames_is_skipped(new_node: NewNode) -> None:
    n1 = new_node("n1", None)
    dealer = unknown_client(n1)
    dealer.send(header(), zmq.SNDMORE)
    frame = codec.encode(reply(1))
    for _ in range(50_000):
        dealer.send(frame, zmq.SNDMORE)
    dealer.send(frame)
    dealer.send_multipart([header(), codec.encode(reply(2))])
    turns = 0
    while not n1.received:
        n1.turn()
        turns += 1
        assert turns < 1_000_000
    dealer.close()
    assert n1.numbers() == [2], "nothing of the long message counts"
    assert n1.counters.peer_messages_rejected == {"too_many_frames": 1}
    assert turns > 5, "one turn of the loop does not read it all"


def test_too_large_frame_ends_only_its_connection(new_node: NewNode) -> None:
    n1 = new_node("n1", None)
    good, bad = unknown_client(n1), unknown_client(n1)
    bad.send_multipart([header("n3"), bytes(FRAME_BYTES_MAX + 1)])
    good.send_multipart([header(), codec.encode(reply(1))])
    until(lambda: n1.received, n1)
    assert n1.numbers() == [1]
    good.close()
    bad.close()


# Keys


def test_unknown_key_is_rejected_with_a_reason(keys_dir: Path, new_node: NewNode, tmp_path: Path) -> None:
    key_folder.generate(tmp_path, {})
    n1, intruder = new_node("n1", keys_dir), new_node("n2", tmp_path)
    known, strange = n1.ring.current, intruder.ring.current
    intruder.ring.current = pairs.NodeKeys(strange.own, known.nodes, {})  # it knows n1's public key
    intruder.transport.set_members([n1.member])
    until(lambda: intruder.rejected, n1, intruder)
    assert intruder.rejected == [("n1", "rejected_by_peer")]
    intruder.transport.send(["n1"], [reply(1)])
    assert intruder.counters.peer_messages_dropped == 1
    assert n1.counters.keys_rejected == {"unknown_key": 1}
    assert n1.counters.keys_admitted == 0


def test_messages_with_a_revoked_key_are_dropped(keys_dir: Path, new_node: NewNode, tmp_path: Path) -> None:
    n1, n2 = new_node("n1", keys_dir), new_node("n2", keys_dir)
    connect_all(n1, n2)
    n2.transport.send(["n1"], [reply(0)])
    until(lambda: n1.received, n1)  # in a turn, n2 could send a greeting, which would be rejected too
    key_folder.generate(tmp_path, {})
    n1.ring.current = key_folder.load_node_keys(tmp_path)
    n2.transport.send(["n1"], [reply(1)])
    until(lambda: n1.rejected, n1)
    assert n1.numbers() == [0]
    assert n1.counters.peer_messages_rejected == {"revoked_key": 1}


def test_client_key_is_rejected_at_the_peer_port(keys_dir: Path, new_node: NewNode) -> None:
    n1 = new_node("n1", keys_dir)
    admin = key_folder.load_client_keys(keys_dir, "admin").own
    dealer = unknown_client(n1, curve=(admin, n1.ring.current.own.public))
    dealer.send_multipart([header(), codec.encode(reply(1))])
    until(lambda: n1.counters.keys_rejected, n1)
    dealer.close()
    assert n1.counters.keys_rejected == {"unknown_key": 1}
    assert not n1.received


def test_node_with_wrong_server_key_gets_no_messages(keys_dir: Path, new_node: NewNode, tmp_path: Path) -> None:
    """A program at n1's address that lacks the cluster secret learns nothing."""
    key_folder.generate(tmp_path, {})
    impostor, n2 = new_node("n1", tmp_path), new_node("n2", keys_dir)
    n2.transport.set_members([impostor.member])
    retried_at_s = time.monotonic() + 0.5
    until(lambda: time.monotonic() > retried_at_s, impostor, n2)
    n2.transport.send(["n1"], [reply(1)])
    assert n2.counters.peer_messages_dropped == 1
    assert not n2.connections
    assert impostor.counters.keys_admitted == 0


@pytest.mark.parametrize("address", ["nowhere", "host:0", "host:x"])
def test_member_with_an_invalid_address_is_reported(address: str, new_node: NewNode) -> None:
    n1, n2 = new_node("n1", None), new_node("n2", None)
    n1.transport.set_members([Member("n9", address), n2.member])
    until(lambda: n1.connected_to("n2"), n1, n2)
    assert [(peer, reason.split(":")[0]) for peer, reason in n1.rejected] == [("n9", "bad_address")]


@pytest.mark.parametrize(("first", "second"), [("curve", "none"), ("none", "curve"), ("curve", "other")])
@pytest.mark.slow
def test_peers_with_other_keys_are_named(
    first: str, second: str, keys_dir: Path, new_node: NewNode, tmp_path: Path
) -> None:
    key_folder.generate(tmp_path / "keys", {"admin": pairs.ClientRole.ADMIN})
    folders = {"curve": keys_dir, "other": tmp_path / "keys", "none": None}
    n1, n2 = new_node("n1", folders[first]), new_node("n2", folders[second])
    for node in (n1, n2):
        node.transport.set_members([n1.member, n2.member])
    until(lambda: n1.transport.with_other_keys() == ("n2",) and n2.transport.with_other_keys() == ("n1",), n1, n2)
    port = n2.settings.peer_port
    n2.close()
    n2 = new_node("n2", folders[first], peer_port=port)
    until(lambda: n1.connected_to("n2"), n1, n2)
    assert n1.transport.with_other_keys() == ()


def test_failed_handshakes_count_across_renewed_connections(keys_dir: Path, new_node: NewNode) -> None:
    """If the greeting of a peer without encryption arrives whole, libzmq gives up, so each socket fails only once."""
    greeting = (b"\xff" + bytes(8) + b"\x7f\x03\x01NULL").ljust(64, b"\0")  # ZMTP 3.1
    now_s = 0.0
    n1 = new_node("n1", keys_dir, clock=lambda: now_s)

    with socket.create_server(("127.0.0.1", 0)) as peer:
        n1.transport.set_members([Member("n2", f"127.0.0.1:{peer.getsockname()[1]}")])
        for _ in range(3):
            assert n1.transport.with_other_keys() == ()
            until(lambda: select.select([peer], [], [], 0)[0], n1)
            with peer.accept()[0] as connection:
                connection.sendall(greeting)
                until(lambda: n1.transport._links["n2"].monitor.given_up_at < math.inf, n1)
            now_s += 1

    assert n1.transport.with_other_keys() == ("n2",)


def test_a_stopped_node_has_no_other_keys(keys_dir: Path, new_node: NewNode, monkeypatch: pytest.MonkeyPatch) -> None:
    """While it stops, it can accept connections and close them."""
    monkeypatch.setattr("raft_zmq.transport.peers._BROKEN_S_MAX", 0.5)
    n1, n2 = new_node("n1", keys_dir), new_node("n2", None)
    n1.transport.set_members([n1.member, n2.member])
    until(lambda: n1.transport.with_other_keys() == ("n2",), n1, n2)
    n2.close()
    until(lambda: n1.transport.with_other_keys() == (), n1)
