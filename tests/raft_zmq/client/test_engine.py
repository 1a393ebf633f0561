"""How requests reach the leader, and what the client reports if they do not."""

import asyncio
import contextlib
import errno
import math
import re
import time
from unittest.mock import Mock

import msgspec
import pytest
import zmq

from raft_zmq import AsyncClient
from raft_zmq.client.calls import Call, CallState
from raft_zmq.client.config import ClientConfig, Endpoint
from raft_zmq.client.engine import SILENCE_S, Engine
from raft_zmq.client.leader import ClusterView
from raft_zmq.client.links import BROKEN_S
from raft_zmq.core.membership import Member
from raft_zmq.errors import NotDoneError, OperationError, OutcomeUnknownError, RejectedError, SettingsError
from raft_zmq.transport.dealer import ClientConnection
from raft_zmq.wire.client_messages import (
    Busy,
    ChangeMembers,
    Done,
    Read,
    Redirect,
    Rejected,
    Request,
    Status,
    TakeSnapshot,
    Unknown,
    Write,
)
from raft_zmq.wire.commands import KEY_BYTES_MAX, VALUE_BYTES_MAX, CompareAndSwap, Put
from tests.raft_zmq.client.fake_nodes import Follower, Leader, LoopbackFakeNode, config, status
from tests.raft_zmq.transport.transport_world import ClosingPort, slow_link
from tests.support.waiting import TIMEOUT_S


def no_response(request: Request) -> None:
    """The responder of a silent node."""


def disk_full(request: Request) -> Rejected:
    return Rejected(request.request_id, "disk_full", "no room")


def test_client_follows_the_leader_of_the_highest_term(nodes, connect):
    a, b, c = nodes
    stale = Leader(a, term=4)
    Leader(b, term=7, replica=stale.replica)  # both know the session, so it does not matter which one is found first
    Follower(c, term=5, leader=a)
    client = connect(*nodes)
    client.put(b"k", b"1")
    assert (client.get(b"k"), client.engine.view.leader.node_id) == (b"1", "b")


def test_redirect_is_followed(nodes, connect):
    a, b, _ = nodes
    leader = Leader(a)
    client = connect(a, b)
    client.put(b"k", b"1")
    Leader(b, term=2, replica=leader.replica), Follower(a, term=2, leader=b)
    client.put(b"k", b"2")
    assert client.get(b"k") == b"2"
    assert client.engine.view.leader.node_id == "b"


def test_circular_redirects_cause_no_busy_loop(nodes, connect):
    a, b, _ = nodes
    Leader(a)
    client = connect(a, b)
    client.get(b"k")
    Follower(a, term=2, leader=b), Follower(b, term=2, leader=a)
    with pytest.raises(NotDoneError):
        client.get(b"k", timeout_s=0.5)
    assert len(a.received(Read)) + len(b.received(Read)) < 100


def test_requests_of_one_turn_share_a_message(node):
    Leader(node)
    engine = Engine(config(node))
    done: list[Call] = []
    for _ in range(100):
        engine.read(b"\x93\xa3Get\xc4\x01k", TIMEOUT_S, done.append)
    while len(done) < 100:
        engine.turn()
    engine.close()
    assert [call.error for call in done] == [None] * 100
    assert [len(batch) for batch in node.batches if isinstance(batch[0], Read)] == [100]


@pytest.mark.parametrize(
    ("retry_after_s", "rejections", "takes_s"),
    [(0.15, 2, 0.3), *((invalid, 7, 0.15) for invalid in (0.01, 0.0, -1.0, float("nan")))],
)
def test_retries_to_an_overloaded_node_back_off(node, connect, host, retry_after_s, rejections, takes_s):
    """Without longer pauses, seven retries after 0.01 s take 0.07 s."""
    leader = Leader(node)
    leader.responders[Read] = lambda request: (
        Busy(request.request_id, retry_after_s) if len(node.received(Read)) <= rejections else leader.respond(request)
    )
    client = connect(node)
    assert client.get(b"k") is None
    assert host.now_s() >= takes_s
    assert len(node.received(Read)) == rejections + 1


def test_request_timeout_ends_a_long_pause(node, connect):
    Leader(node).responders[Read] = lambda request: Busy(request.request_id, float("inf"))
    with pytest.raises(NotDoneError):
        connect(node).get(b"k", timeout_s=0.3)


def test_unsent_write_is_reported_as_not_applied(nodes, connect):
    a, b, _ = nodes
    Follower(a), Follower(b)
    with pytest.raises(NotDoneError) as raised:
        connect(a, b).put(b"k", b"v", timeout_s=1.0)
    assert re.match(r"No response from a leader within (1|0\.\d+) s \(", str(raised.value))  # the time that was left
    assert "follower in term 1, leader unknown" in str(raised.value)
    assert raised.value.exit_code == 3


def test_redirected_write_is_reported_as_not_applied(node, connect):
    Leader(node).responders[Write] = lambda request: Redirect(request.request_id, "", "")
    with pytest.raises(NotDoneError):
        connect(node).put(b"k", b"v", timeout_s=1.0)
    assert node.received(Write)


def test_write_without_a_response_is_unknown(node, connect):
    leader = Leader(node)
    client = connect(node)
    client.put(b"k", b"v")
    leader.responders = {Write: no_response, Read: no_response}
    with pytest.raises(OutcomeUnknownError, match="may still take effect") as raised:
        client.put(b"k", b"w", timeout_s=0.5)
    assert raised.value.exit_code == 3
    with pytest.raises(NotDoneError):
        client.get(b"k", timeout_s=0.5)


def test_write_without_session_is_reported_as_not_applied(node, connect):
    Leader(node).responders[Write] = no_response
    client = connect(node)
    with pytest.raises(NotDoneError) as raised:
        client.put(b"k", b"v", timeout_s=0.5)
    assert "may still take effect" not in str(raised.value)
    with pytest.raises(NotDoneError, match="within 0 s"):
        client.put(b"k", b"v", timeout_s=-1.0)


def test_unknown_response_is_retried_with_the_same_bytes(node, connect):
    leader = Leader(node)

    def respond(request: Request):
        applied = leader.respond(request)
        return Unknown(request.request_id, "leadership was lost") if len(node.received(Write)) in (2, 3) else applied

    leader.responders[Write] = respond
    assert connect(node).incr(b"n") == 1
    _, *increments = node.received(Write)
    assert len(increments) == 3
    assert len({write.command for write in increments}) == 1


def test_rejection_after_an_unknown_attempt_is_unknown(node, connect):
    leader = Leader(node)
    client = connect(node)
    client.put(b"k", b"v")
    responses = iter([(Unknown, "leadership was lost"), (Rejected, "session_expired", "expected a live session")])

    def respond(request: Request):
        kind, *fields = next(responses)
        return kind(request.request_id, *fields)

    leader.responders[Write] = respond
    with pytest.raises(OutcomeUnknownError):
        client.put(b"k", b"w")


def test_expired_session_is_replaced_for_an_unsent_write(node, connect):
    Leader(node)
    client = connect(node)
    client.incr(b"n")
    Leader(node)  # a new state machine knows no session
    assert client.incr(b"n") == 1


def test_client_follows_leadership_away_from_a_full_disk(nodes, connect):
    """The old leader receives nothing from its peers, so it does not know the new one."""
    a, b, c = nodes
    stuck = Leader(a, term=1)
    client = connect(*nodes)
    client.put(b"k", b"v")
    stuck.responders[Read] = disk_full
    with pytest.raises(RejectedError, match="disk full: no room"):
        client.get(b"k")
    Leader(b, term=2, replica=stuck.replica), Follower(c, term=2, leader=b)
    while not b.received(Read):
        with contextlib.suppress(RejectedError):
            client.get(b"k")
    assert client.get(b"k") == b"v"


def test_client_keeps_a_leader_with_full_disk(node):
    """The leader still serves reads. The client does not resend them after each rejected write."""
    Leader(node).responders = {Read: no_response, Write: disk_full}
    engine = Engine(config(node))
    engine.read(b"query", TIMEOUT_S)
    for _ in range(20):
        write = engine.write(b"command", TIMEOUT_S)
        with pytest.raises(RejectedError):
            engine.wait_for(write)
    engine.close()
    assert (len(node.received(Write)), len(node.received(Read))) == (20, 1)


@pytest.mark.parametrize(
    ("operation", "name"),
    [
        (Put(bytes(KEY_BYTES_MAX + 1), b""), "key"),
        (Put(b"k", bytes(VALUE_BYTES_MAX + 1)), "value"),
        (Put(b"k", memoryview(bytes(VALUE_BYTES_MAX + 1))), "value"),
        (CompareAndSwap(b"k", bytes(VALUE_BYTES_MAX + 1), b""), "expected"),
        (CompareAndSwap(b"k", bytes(VALUE_BYTES_MAX), bytes(VALUE_BYTES_MAX)), "expected and value"),
    ],
    ids=["key", "value", "view", "expected", "both"],
)
def test_what_no_node_takes_is_not_sent(node, connect, operation, name):
    """A node closes the connection if a frame exceeds its limit. The result of the write would be unknown."""
    with pytest.raises(RejectedError, match=f"invalid: {name}: expected .*at most"):
        connect(node).write(operation)
    assert not node.requests


@pytest.mark.parametrize(
    ("method", "arguments", "problem"),
    [
        ("put", ("color", b"blue"), "key: expected bytes such as b'text', found str"),
        ("put", (b"color", None), "value: expected bytes such as b'text', found NoneType"),
        ("cas", (b"color", "blue", b"red"), "expected: expected bytes such as b'text', found str"),
        ("get", ("color",), "key: expected bytes such as b'text', found str"),
        ("scan", ("co",), "prefix: expected bytes such as b'text', found str"),
        ("incr", (b"visits", 1.5), "amount: expected a signed 64-bit integer, found 1.5"),
        ("incr", (b"visits", 2**70), f"amount: expected a signed 64-bit integer, found {2**70}"),
    ],
)
def test_argument_of_another_type_is_not_sent(node, connect, method, arguments, problem):
    with pytest.raises(OperationError, match=f"^{re.escape(problem)}$"):
        getattr(connect(node), method)(*arguments)
    assert not node.requests


def test_response_names_the_leader_after_its_connection_closed(node, connect):
    Leader(node)
    client = connect(node)
    take = client.engine._handle_responses

    def take_and_lose(link, responses):
        take(link, responses)
        if node.received(Read):
            client.engine.view.forget_leader()

    client.engine._handle_responses = take_and_lose
    assert client.find_leader() == node.address


@pytest.mark.parametrize("alone", [True, False], ids=["one node", "a follower beside it"])
def test_client_keeps_the_connection_during_a_large_request(nodes, connect, alone):
    """A new connection would lose the request or its response each time."""
    a, b, _ = nodes
    leader = Leader(a)
    Follower(b, leader=a)
    client = connect(a) if alone else connect(a, b)
    client.put(b"k", b"v")
    believed, link = client.engine.view.leader, client.engine._links._links[a.address]
    leader.responders[Read] = lambda request: a.host.sleep(2.5)
    call = client.engine.read(b"query", 3.0)
    with contextlib.suppress(NotDoneError):
        client.engine.wait_for(call)
    assert client.engine._links._links[a.address] is link
    assert client.engine.view.leader is believed


def test_client_replaces_a_connection_that_stays_silent(node, connect):
    """A proxy can keep a connection open that no longer leads to the leader."""
    leader, client = Leader(node), connect(node)
    client.put(b"k", b"v")
    links = client.engine._links._links
    silent = links[node.address]
    node.responder = lambda request: None if links.get(node.address) is silent else leader(request)
    # The interval between reconnections doubles, so the first one after SILENCE_S comes before twice that time.
    assert client.get(b"k", timeout_s=2 * SILENCE_S) == b"v"


def test_invalid_address_fails_only_its_own_requests(node, connect):
    Leader(node)
    engine = connect(node).engine
    lost = engine.ask(Status, 1.0, address="no address")
    kept = engine.ask(Status, TIMEOUT_S, address=node.address)
    engine.wait_for(kept)
    with pytest.raises(SettingsError, match="expected host:port, found 'no address'"):
        engine.wait_for(lost)


def test_interrupted_request_is_not_sent_by_a_later_call(nodes):
    """Ctrl-C while there is no leader."""
    a, b, _ = nodes
    Follower(a, leader=b)
    engine = Engine(config(a, b))
    call = engine.write(b"later", 60.0)
    engine._receive = Mock(side_effect=KeyboardInterrupt)
    with pytest.raises(KeyboardInterrupt):
        engine.wait_for(call)
    del engine._receive
    Leader(b, term=9)
    engine.wait_for(engine.read(b"\x93\xa3Get\xc4\x01k", TIMEOUT_S))
    engine.close()
    assert not b.received(Write)


def test_request_that_is_sent_once_ends_soon_after_its_node(node):
    """A snapshot may take an hour, but not on a node that has failed."""
    engine = Engine(config(node))
    call = engine.ask(TakeSnapshot, 3600.0, address=node.address, retry=False)
    assert not engine.has_ended(call, 5.0)
    node.stop()
    assert engine.has_ended(call, 1.1)
    assert isinstance(call.error, OutcomeUnknownError)
    engine.close()


def test_client_recovers_when_it_can_open_files_again(node, connect, host, monkeypatch):
    Leader(node)
    client = connect(node)
    client.put(b"k", b"1")
    with monkeypatch.context() as patch:
        patch.setattr(ClientConnection, "uses_wrong_address", lambda *_: True)  # so that it is replaced
        patch.setattr(host.sockets, "socket", Mock(side_effect=zmq.ZMQError(errno.EMFILE)))
        with pytest.raises(NotDoneError, match="cannot connect: Too many open files"):
            client.get(b"k", timeout_s=1.0)
    assert client.get(b"k") == b"1"


def test_async_call_times_out_if_no_socket_can_be_opened(monkeypatch):
    async def get():
        async with asyncio.timeout(TIMEOUT_S), AsyncClient(nobody, timeout_s=0.05) as raft:
            await raft.get(b"k")

    nobody = ClientConfig(cluster_id="raft", endpoints=(Endpoint("a", "127.0.0.1:9"),), keys=None)
    monkeypatch.setattr(zmq.Socket, "monitor", Mock(side_effect=zmq.ZMQError(errno.EMFILE)))
    with pytest.raises(NotDoneError, match="Too many open files"):
        asyncio.run(get())


def test_membership_change_is_never_sent_twice(node, connect):
    Leader(node).responders[ChangeMembers] = lambda request: Unknown(request.request_id, "lost")
    with pytest.raises(OutcomeUnknownError):
        connect(node).change_members(remove=["a"])
    assert len(node.received(ChangeMembers)) == 1


def test_membership_change_after_idle_leader_died(nodes, connect, host):
    """The client sends a change only once, so it must not choose a leader that is gone."""
    dead, b, c = nodes
    Leader(dead)
    client = connect(dead, b, c)
    client.get(b"k")
    dead.stop()
    host.sleep(1.0)  # the connection breaks while the client is idle
    Leader(b, term=2), Follower(c, term=2, leader=b)
    with pytest.raises(RejectedError, match="a fake leader cannot do that"):
        client.change_members(remove=["b"])
    assert len(b.received(ChangeMembers)) == 1


def test_membership_change_waits_for_a_reachable_leader(nodes, connect, network):
    """Followers name a dead leader until they elect another one."""
    node, dead, _ = nodes
    dead.stop()
    Follower(node, leader=dead)
    network.scheduler.at(0.5, Leader, node, 2)
    with pytest.raises(RejectedError, match="a fake leader cannot do that"):
        connect(node).change_members(remove=["a"])


def test_idle_client_sleeps(node, connect, host):
    Leader(node)
    client = connect(node)
    client.get(b"k")
    client.engine.turn(0.5)  # ends when the response would have been late
    before_s = host.now_s()
    client.engine.turn(0.5)
    assert host.now_s() - before_s == pytest.approx(0.5)


def test_late_response_after_a_timeout_is_ignored(node, connect):
    leader = Leader(node)
    late: list[Request] = []
    client = connect(node)
    client.get(b"k")
    leader.responders[Read] = late.append
    with pytest.raises(NotDoneError):
        client.get(b"k", timeout_s=1.0)
    leader.responders = {Status: lambda request: Done(late[0].request_id, b"")}
    assert client.get(b"k") is None


def test_rejecting_node_states_the_reason(node, connect):
    node.responder = lambda request: Rejected(0, "invalid", "cluster_id: expected 'prod', found 'raft'.")
    with pytest.raises(NotDoneError) as raised:
        connect(node).get(b"k", timeout_s=1.0)
    assert f"(a ({node.address}): cluster_id: expected 'prod', found 'raft'). Check" in str(raised.value)


def test_client_asks_members_named_by_removed_node(nodes, connect):
    a, _, c = nodes
    Leader(c)
    removed = msgspec.structs.replace(status("a"), client_addresses={"c": c.address})
    a.responder = lambda request: Done(request.request_id, msgspec.msgpack.encode(removed))
    client = connect(a)
    client.put(b"k", b"v")
    assert client.get(b"k") == b"v"


def test_client_accepts_members_of_a_recreated_cluster():
    view = ClusterView([Endpoint("", "service:6000")])
    view.update("service:6000", msgspec.structs.replace(status("a", term=9), client_addresses={"a": "old:6000"}))
    view.forget_terms()
    view.update("service:6000", msgspec.structs.replace(status("b", term=1), client_addresses={"b": "new:6000"}))
    assert view.addresses() == ["service:6000", "new:6000"]


def test_request_survives_failed_handshakes(monkeypatch):
    """The client sends it only when it is connected. Otherwise it would be lost until the client resends it."""
    monkeypatch.setattr("raft_zmq.client.calls.RESEND_S", math.inf)
    engine = Engine(ClientConfig(cluster_id="raft", endpoints=(), keys=None))
    with ClosingPort() as port:
        call = engine.ask(Status, TIMEOUT_S, address=port.address)
        until_s = time.monotonic() + 3 * BROKEN_S
        while time.monotonic() < until_s:
            engine.turn(0.01)
        assert call.state is CallState.WAITING
    node = LoopbackFakeNode("a", port.address)
    Leader(node)
    engine.wait_for(call)
    assert len(node.received(Status)) == 1
    engine.close()
    node.stop()


@pytest.mark.parametrize("name", ["127.0.0.1", "localhost"])
@pytest.mark.slow
def test_client_waits_for_slow_handshakes(real_node, name):
    """A node needs time for each of many new clients. New connections would only add to the work."""
    Leader(real_node)
    with slow_link(int(real_node.address.rpartition(":")[2]), delay_s=2.5) as link:
        address = link.address.replace("127.0.0.1", name)
        engine = Engine(ClientConfig(cluster_id="raft", endpoints=(Endpoint("a", address),), keys=None))
        engine.wait_for(engine.ask(Status, TIMEOUT_S))
        engine.close()
    assert link.connections == 1


def test_long_search_asks_less_often(nodes, connect):
    """Otherwise many clients that wait for an election overload the nodes."""
    for node in nodes:
        Follower(node)
    with pytest.raises(NotDoneError):
        connect(*nodes).get(b"k", timeout_s=3.0)
    assert sum(len(node.received(Status)) for node in nodes) < 150  # every 20 ms, there would be 450


def test_change_of_members_is_complete_without_its_response(node, connect, host):
    """The leader has no connection yet to the node that forwarded the request, so the response is lost."""
    leader = Leader(node)

    def change(request: ChangeMembers) -> None:
        after = msgspec.structs.replace(status("a", "leader", 1, node), learners=("d",), last_log_index=9)
        uncommitted = msgspec.structs.replace(after, commit_index=8)
        answers = iter([uncommitted])
        leader.responders[Status] = lambda asked: Done(
            asked.request_id, msgspec.msgpack.encode(next(answers, msgspec.structs.replace(after, commit_index=9)))
        )

    leader.responders[ChangeMembers] = change
    connect(node).change_members(add=[Member("d", "h:1", "h:2")], timeout_s=60)
    assert host.now_s() < 3
    assert len(node.received(ChangeMembers)) == 1
    assert len(node.received(Status)) >= 2
