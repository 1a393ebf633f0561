"""The start of `raft-node`. With invalid settings or folders, it exits with one line and exit code 2."""

import gc
import os
import signal
import socket
import weakref

import pytest

from raft_zmq.cli import node as command
from raft_zmq.cli.node import run as raft_node
from raft_zmq.node import Node
from raft_zmq.settings import Settings
from raft_zmq.storage.storage import Storage
from tests.raft_zmq.lone_node import lone_node


@pytest.fixture(autouse=True)
def own_process(monkeypatch):
    """Hide the user's settings from the command, and keep it from changing the process that runs the tests."""
    for name in [name for name in os.environ if name.startswith("RAFT_")]:
        monkeypatch.delenv(name)
    monkeypatch.setattr(signal, "signal", lambda *_: None)
    monkeypatch.setattr(gc, "set_threshold", lambda *_: None)
    monkeypatch.setattr(Node, "run", lambda _: pytest.fail("the node accepted the settings"))


@pytest.fixture
def reject(tmp_path, run_command):
    """Run the command with these flags, which replace valid ones. Its only line must contain `expected`."""

    def reject(expected: str, flags: dict[str, str]) -> None:
        valid = {f"--{name.replace('_', '-')}": str(value) for name, value in lone_node(tmp_path / "data").items()}
        code, output, error = run_command(raft_node, *(part for item in (valid | flags).items() for part in item))
        assert (code, output) == (2, ""), error
        (line,) = error.strip().splitlines()
        assert expected in line

    return reject


@pytest.mark.parametrize(
    ("flag", "value", "expected"),
    [
        ("--client-port", "six thousand", "'six thousand'"),
        ("--log-level", "loud", "'loud'"),
        ("--config", "none.yaml", "none.yaml"),
        ("--members", "n1=127.0.0.1", "id=host:peer_port:client_port"),
        ("--heartbeat-interval-s", "0.2", "election_timeout_s_min"),
        ("--data-dir", __file__, "RAFT_DATA_DIR"),
        ("--bind-host", "192.0.2.1", "RAFT_BIND_HOST"),
    ],
)
def test_invalid_flag_is_rejected(reject, flag, value, expected):
    reject(expected, {flag: value})


def test_unknown_variable_is_rejected(reject, monkeypatch):
    monkeypatch.setenv("RAFT_ELECTION_TIMEOUT", "1")
    reject("election_timeout", {})


@pytest.mark.parametrize("setting", ["hartbeat_interval_s: 0.1", "lease_reads: [1]"])
def test_invalid_setting_in_the_file_is_rejected(reject, tmp_path, setting):
    file = tmp_path / "raft.yaml"
    file.write_text(setting)
    reject(setting.partition(":")[0], {"--config": str(file)})


def test_keys_directory_without_keys_is_rejected(reject, tmp_path):
    reject("raftctl keys generate", {"--auth": "curve", "--keys-dir": str(tmp_path)})


@pytest.mark.parametrize("port", ["client-port", "peer-port", "http-port"])
def test_port_in_use_is_rejected(reject, port):
    with socket.create_server(("127.0.0.1", 0)) as taken:
        reject("RAFT_" + port.replace("-", "_").upper(), {f"--{port}": str(taken.getsockname()[1])})


def test_data_directory_of_another_node_is_rejected(reject, tmp_path):
    Storage(tmp_path / "data", cluster_id="raft", node_id="n2").close()
    reject("n2", {})


def test_recovery_frees_its_copy_of_the_data_before_the_node_loads_it(monkeypatch, tmp_path):
    """Two copies of a full store exceed the memory limit. The simulator does not run this part of the start."""
    copies, in_memory = [], []
    monkeypatch.setenv(command.RECOVER, "1")
    monkeypatch.setattr(command, "_RebuildingHost", lambda _: None)
    monkeypatch.setattr(command, "recover", lambda _, replica: copies.append(weakref.ref(replica)))
    monkeypatch.setattr(command, "Node", lambda *_, **__: in_memory.extend(copy() is not None for copy in copies))

    command._new_node(Settings(**lone_node(tmp_path)))

    assert in_memory == [False]


def test_help_names_every_setting(run_command):
    _, text, _ = run_command(raft_node, "--help")
    assert [name for name in Settings.__struct_fields__ if "--" + name.replace("_", "-") not in text] == []
