"""Ports of local nodes."""

import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import pytest

from raft_zmq.local import folder, ports


@pytest.fixture
def own_cursor(monkeypatch, tmp_path):
    """A cursor that other tests do not move, on a machine where no program listens."""
    monkeypatch.setattr(ports, "CURSOR", tmp_path / "cursor")
    monkeypatch.setattr(ports, "is_free", lambda _: True)
    return ports.CURSOR


def test_new_node_leaves_the_ports_of_stopped_ones(monkeypatch, own_cursor):
    monkeypatch.setattr(ports, "PORTS", ports.PORTS[:6])
    (first,) = folder.new_nodes(["n1"])
    ports.free_ports(3)  # the ports of n1 are next again

    (second,) = folder.new_nodes(["n2"], [first])

    chosen = {port for node in (first, second) for port in (node.client_port, node.peer_port, node.http_port)}
    assert chosen == set(ports.PORTS)


def test_ports_stay_free_after_their_command_has_exited(tmp_path):
    """As after `raftctl local up` and `raftctl local kill`. Two random choices of 500 would share about 11."""
    code = "from raft_zmq.local import ports; print(*ports.free_ports(500))"
    output = subprocess.check_output([sys.executable, "-c", code], env=os.environ | {"TMPDIR": str(tmp_path)})

    assert len({*map(int, output.split()), *ports.free_ports(500)}) == 1000


def test_concurrent_callers_get_every_port_once(own_cursor):
    with ThreadPoolExecutor(16) as pool:
        shares = pool.map(ports.free_ports, [len(ports.PORTS) // 16] * 16)

    assert sorted(port for share in shares for port in share) == list(ports.PORTS)


@pytest.mark.parametrize("offset", [1, 2, 10, 100, 1_000, 10_000])
def test_server_can_derive_a_second_port(own_cursor, offset):
    chosen = set(ports.free_ports(100))

    assert chosen.isdisjoint(port + offset for port in chosen)


def test_link_in_place_of_the_cursor_is_not_followed(own_cursor, tmp_path):
    target = tmp_path / "notes"
    target.write_text("mine")
    own_cursor.symlink_to(target)

    assert len(set(ports.free_ports(9))) == 9
    assert target.read_text() == "mine"
