"""Nodes and raftctl report a host name that does not resolve."""

import io
import json
import socket
import time

import msgspec
import pytest

from raft_zmq.addresses.book import AddressBook, Contact
from raft_zmq.cli.ctl import raftctl
from raft_zmq.core.membership import Member
from raft_zmq.node.faults import Faults
from raft_zmq.node.network import NodeNetwork
from raft_zmq.observability.log import EventLog
from raft_zmq.settings import Settings
from raft_zmq.transport import families
from raft_zmq.transport.unresolved import UnresolvedNames
from tests.raft_zmq.client.fake_nodes import Leader
from tests.raft_zmq.lone_node import lone_node
from tests.raft_zmq.transport.transport_world import Node, until
from tests.support.waiting import TIMEOUT_S

HOST = "a" * 64 + ".invalid"  # the resolver rejects a label of this length, so no query leaves this machine
PROBLEM = f"the name {HOST} does not resolve"


@pytest.fixture(autouse=True)
def no_earlier_lookups(monkeypatch):
    monkeypatch.setattr(families, "_lookup_errors", {})


def fail_lookup(address: str, monkeypatch: pytest.MonkeyPatch) -> None:
    def not_found(*_: object) -> None:
        raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")

    with monkeypatch.context() as patch:
        patch.setattr(socket, "getaddrinfo", not_found)
        families.search(address).thread.join()


def test_name_is_reported_every_30_s_until_it_resolves(monkeypatch):
    names, address = UnresolvedNames(), "localhost:1"
    problem = "the name localhost does not resolve (Name or service not known)"
    assert names.due(address, 0) == ""

    fail_lookup(address, monkeypatch)
    assert [names.due(address, now_s) for now_s in (1, 2, 30.9, 31)] == [problem, "", "", problem]

    monkeypatch.setattr(
        socket, "getaddrinfo", lambda *_: [(socket.AF_INET, socket.SOCK_STREAM, 0, "", ("127.0.0.1", 0))]
    )
    families.search(address).thread.join()
    assert names.due(address, 100) == ""


def test_connected_peer_is_neither_looked_up_nor_reported(monkeypatch):
    n1, n2 = Node("n1", None), Node("n2", None)
    address = f"localhost:{n2.settings.peer_port}"
    n1.transport.set_members([n1.member, Member("n2", peer_address=address)])
    until(lambda: n1.connected_to("n2"), n1, n2)
    fail_lookup(address, monkeypatch)  # a slow lookup that started before the connection
    monkeypatch.setattr(families, "search", lambda _: pytest.fail("looked up a connected peer"))

    n1.transport.check_connections(time.monotonic() + 1)

    assert n1.transport.unconnected() == {}
    assert families.lookup_problem(address) == ""
    for node in (n1, n2):
        node.close()


def test_node_logs_the_name_of_a_peer(tmp_path):
    stream = io.BytesIO()
    log = EventLog("n1", "warning", stream)
    mailbox = socket.socket()
    settings = Settings(**lone_node(tmp_path))
    network = NodeNetwork(settings, "i1", AddressBook(Contact("n1")), log, print, Faults(print), mailbox)
    network.peers.set_members([Member("n2", peer_address=f"{HOST}:6001")])

    deadline_s = time.monotonic() + TIMEOUT_S
    while not stream.getvalue() and time.monotonic() < deadline_s:
        network.wait(10)
        network.check_connections(time.monotonic())
    network.check_connections(time.monotonic() + 1)
    network.close()
    mailbox.close()
    log.flush()

    (line,) = map(json.loads, stream.getvalue().splitlines())
    assert (line["event"], line["peer"], line["address"]) == ("peer_unresolved", "n2", f"{HOST}:6001")
    assert line["reason"].startswith(PROBLEM)


@pytest.mark.slow
@pytest.mark.parametrize("command", [["status"], ["init", "--yes"], ["get", "k"]], ids=lambda words: words[0])
def test_raftctl_names_the_host(command, run_command, tmp_path):
    config = tmp_path / "client.yaml"
    config.write_text(f"cluster_id: raft\nauth: none\nendpoints: ['n1={HOST}:6000']\n", encoding="utf-8")

    code, _, errors = run_command(raftctl, "--config", config, "--timeout-s", "2", *command)

    assert code == 3
    assert PROBLEM in errors
    assert errors.count(f"Warning: {PROBLEM}") == (command[0] != "get")


@pytest.mark.parametrize("command", [["status"], ["init", "--yes"]], ids=lambda words: words[0])
def test_raftctl_does_not_warn_of_internal_names_behind_a_forwarded_port(
    command, node, client_yaml, run_command, monkeypatch
):
    leader, internal = Leader(node), f"{HOST}:6000"
    elected = msgspec.structs.replace(leader.status(), commit_index=1, client_addresses={"b": internal})
    candidate = msgspec.structs.replace(elected, role="candidate")
    elected_s = node.host.now_s() + 1  # `init` warns only while it waits
    leader.status = lambda: elected if node.host.now_s() > elected_s else candidate
    fail_lookup(internal, monkeypatch)

    code, _, errors = run_command(raftctl, "--config", client_yaml, *command)

    assert (code, errors) == (0, "")
