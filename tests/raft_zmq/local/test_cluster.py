"""The parts of `raftctl local` that need no running node."""

import socket
import threading

import pytest

from raft_zmq.errors import SettingsError
from raft_zmq.local import cluster as local
from raft_zmq.local.folder import LocalNode
from raft_zmq.local.ports import HOST
from raft_zmq.local.readiness import get_status
from tests.support.waiting import TIMEOUT_S


@pytest.mark.parametrize("name", ["client.yaml", "n2.yaml"])
def test_files_of_the_user_stay(tmp_path, name):
    (tmp_path / name).write_text("mine")
    with pytest.raises(SettingsError, match=f"would overwrite .*{name}. Choose another directory"):
        local.up(tmp_path)
    assert [path.read_text() for path in tmp_path.iterdir()] == ["mine"]


def test_node_that_ends_while_responding_has_no_status():
    def respond() -> None:
        with listener.accept()[0] as connection:
            connection.recv(1 << 16)
            connection.sendall(b"HTTP/1.0 200 OK\r\nContent-Length: 2\r\n\r\n")

    with socket.create_server((HOST, 0)) as listener:
        threading.Thread(target=respond, daemon=True).start()
        assert get_status(LocalNode("n1", 0, 0, listener.getsockname()[1]), TIMEOUT_S) is None
