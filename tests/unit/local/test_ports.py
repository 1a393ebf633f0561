"""Ports of local nodes."""

import subprocess
import sys
from functools import cache

from raft_zmq.local import folder, ports
from tests.ports import free_port


def test_new_node_leaves_the_ports_of_stopped_ones(monkeypatch):
    monkeypatch.setattr(ports, "PORTS", [free_port() for _ in range(6)])
    (first,) = folder.new_nodes(["n1"])
    (second,) = folder.new_nodes(["n2"], [first])
    chosen = {port for node in (first, second) for port in (node.client_port, node.peer_port, node.http_port)}
    assert chosen == set(ports.PORTS)


def test_commands_at_the_same_time_choose_different_ports(monkeypatch, tmp_path):
    """The nodes of the other one do not listen yet."""
    monkeypatch.setattr(ports, "PORTS", [free_port() for _ in range(6)])
    monkeypatch.setenv("TMPDIR", str(tmp_path))  # for reservations without those of `free_port`
    monkeypatch.setattr("tempfile.tempdir", None)
    monkeypatch.setattr(ports, "_reservations", cache(ports._reservations.__wrapped__))
    code = f"from raft_zmq.local import ports; ports.PORTS = {ports.PORTS}; print(*ports.free_ports(3), flush=True)"
    command = [sys.executable, "-c", f"{code}; input()"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as other:
        theirs = {*map(int, other.stdout.readline().split())}
        assert {*ports.free_ports(6)} == {*ports.PORTS} - theirs
        other.communicate("\n")
    assert {*ports.free_ports(6)} == {*ports.PORTS}
