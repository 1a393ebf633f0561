"""Which servers get network namespaces, and which keep the proxy."""

from unittest.mock import Mock

import pytest

from raft_zmq.errors import SettingsError
from raftlab.clusters.linux import namespaces
from raftlab.experiments.plan.experiment_format import Step
from raftlab.experiments.platform import ServerFailedError
from raftlab.servers.cluster import ProcessCluster
from raftlab.servers.network.choice import NetworkChoice
from raftlab.servers.platforms.described_server import ServerProcesses
from raftlab.servers.server_yaml import node_commands
from raftlab.servers.server_yaml.reading import read_server
from raftlab.servers.smoke_test import first_operations
from raftlab.verdict.findings import NodeCrashed

FIXED = 'cat {host} {client} {others}\npeer: "{host}:2380"\nport: 2379'


@pytest.fixture
def describe(tmp_path, monkeypatch):
    monkeypatch.setattr(namespaces, "problem", str)
    (tmp_path / "bind.conf").write_text("port 1\nbind localhost\n")
    (tmp_path / "comment.sh").write_text("  # such as 127.0.0.1:80\n")

    def write(node):
        (tmp_path / "server.yaml").write_text(f"client: cat\nnode: {node}\n")
        return tmp_path / "server.yaml"

    return write


def choose(file):
    return NetworkChoice(read_server(file), file.parent)


@pytest.mark.parametrize(
    ("node", "why_proxy"),
    [
        ("cat {peers}", ""),
        ("cat {host} {port} {peers}", ""),
        ("sh comment.sh {peers}", ""),
        ("cat {port} {peers}", "server.yaml uses {port} without {host}"),
        ('cat {peers}\npeer: "{peer_port}"', "server.yaml uses {peer_port} without {host}"),
        ("STORE=http://127.0.0.1:9000 cat {peers}", "server.yaml contains 127.0.0.1"),
        ("cat --config={folder}/bind.conf {peers}", "bind.conf contains localhost"),
        ("cat {peers}\nready: sh -c 'cat bind.conf'", "bind.conf contains localhost"),
        ("cat {peers}\nnetwork: proxy", "server.yaml selects it"),
        ("cat bind.conf {port} {peers}\nnetwork: namespaces", ""),
        ("cat bind.conf\nport: 80", ""),
    ],
)
def test_server_that_relies_on_loopback_keeps_the_proxy(describe, node, why_proxy):
    assert choose(describe(node)).why_proxy == why_proxy


def test_restricted_system_names_its_setting(describe, tmp_path, monkeypatch):
    (tmp_path / "kernel").mkdir()
    (tmp_path / "kernel/apparmor_restrict_unprivileged_userns").write_text("1\n")
    monkeypatch.setattr(namespaces, "SETTINGS", tmp_path)
    monkeypatch.setattr(namespaces, "problem", namespaces._fix)
    setting = "kernel.apparmor_restrict_unprivileged_userns=0"
    assert setting in choose(describe("cat {peers}")).why_proxy
    with pytest.raises(SettingsError, match=setting):
        choose(describe(FIXED))


def test_crash_is_shown_before_falling_back_to_the_proxy(describe, tmp_path, monkeypatch, capsys):
    file = describe("cat {peers}")
    cluster = Mock(ProcessCluster, behavior=read_server(file), network=choose(file))
    crash = ServerFailedError(NodeCrashed("n2", 2, ("panic: concurrent map writes",)))
    monkeypatch.setattr(first_operations, "_begin", Mock(side_effect=[crash, "second attempt"]))
    assert first_operations.begin(cluster, tmp_path) == "second attempt"
    assert "panic: concurrent map writes" in capsys.readouterr().out


def test_nodes_can_share_their_ports(describe, tmp_path):
    nodes, links = node_commands.plan(read_server(describe(FIXED)), tmp_path, tmp_path, 3, node_commands.own_hosts(3))
    assert nodes[1].command[1:] == ("10.77.0.2", "10.77.0.2:2379", "10.77.0.1:2380", "10.77.0.3:2380")
    assert (nodes[1].serves, links) == ("10.77.0.2:2379", [])


@pytest.mark.parametrize(
    ("node", "runs_here", "error"),
    [
        (f"{FIXED}\nnetwork: proxy", True, "port: fixed ports need"),
        (FIXED, False, "port: fixed ports need"),
        ('cat {peers}\npeer: "{host}:1"', True, "needs the port for clients"),
        ("cat {peers}\nleader: cat\nlacks: [leader]", True, "leader: contradicts"),
    ],
)
def test_contradictions_are_rejected(describe, node, runs_here, error):
    with pytest.raises(SettingsError, match=error):
        read_server(describe(node), runs_here)


@pytest.mark.parametrize(
    "address", ["{advertise}", "{advertise} {clients}", "{advertise_port}", "{others}", "{cluster}", "{clients}"]
)
def test_network_faults_are_refused_only_if_the_proxy_has_no_links(describe, tmp_path, address):
    file = describe(f"cat {{listen}} {address}\nnetwork: proxy")
    _, links = node_commands.plan(read_server(file), tmp_path, tmp_path, 3)
    is_refused = bool(ServerProcesses(file).forbids(Step(action="partition")))
    assert is_refused == (not links) == (address == "{clients}")
