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


def output_of(code, **environment):
    command = [sys.executable, "-c", f"from raft_zmq.local import ports; {code}"]
    return subprocess.check_output(command, env=os.environ | environment, text=True).split()


def test_ports_stay_free_after_their_command_has_exited(own_cursor):
    """As after `raftctl local up` and `raftctl local kill`."""
    half = len(ports.PORTS) // 2
    same_machine = f"ports.CURSOR = {str(own_cursor)!r}; ports.is_free = lambda _: True"

    theirs = output_of(f"{same_machine}; print(*ports.free_ports({half}))")

    assert {*map(int, theirs), *ports.free_ports(half)} == set(ports.PORTS)


def test_another_temporary_directory_has_the_same_cursor(tmp_path):
    assert output_of("print(ports.CURSOR)", TMPDIR=str(tmp_path)) == [str(ports.CURSOR)]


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


def test_other_users_can_move_the_cursor(own_cursor):
    ports.free_ports(1)

    assert own_cursor.stat().st_mode & 0o777 == 0o666
