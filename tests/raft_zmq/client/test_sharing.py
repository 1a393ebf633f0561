"""One client in several threads and processes."""

import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from raft_zmq import RaftClient
from tests.raft_zmq.client.fake_nodes import Leader
from tests.support.waiting import TIMEOUT_S

# The parent process has written with the client before. A child that uses the same connections waits forever.
PARENT = """
import multiprocessing, sys
from raft_zmq.client.client import RaftClient
from raft_zmq.client.config import ClientConfig, Endpoint

def increment_and_close(client):
    with client:
        client.incr(b"n")

if __name__ == "__main__":
    start_method, address = sys.argv[1:]
    client = RaftClient(ClientConfig(cluster_id="raft", endpoints=(Endpoint("", address),), keys=None), timeout_s=60)
    client.incr(b"n")
    child = multiprocessing.get_context(start_method).Process(target=increment_and_close, args=(client,))
    child.start()
    child.join()
    increment_and_close(client)
    sys.exit(child.exitcode)
"""


def test_threads_share_a_client(real_node, connect):
    """With one session for all, the state machine rejects some writes as outdated."""
    Leader(real_node)
    client = connect(real_node)

    def write_and_read(number: int) -> bool:
        key = b"%d" % number
        client.put(key, key)
        return client.get(key) == key

    with ThreadPoolExecutor(8) as threads:
        assert list(threads.map(write_and_read, range(200))) == [True] * 200


@pytest.mark.parametrize("start_method", ["fork", "spawn"])
def test_child_process_uses_the_client(real_node, connect, tmp_path, start_method):
    Leader(real_node)
    program = tmp_path / "parent.py"
    program.write_text(PARENT)
    subprocess.run([sys.executable, str(program), start_method, real_node.address], timeout=TIMEOUT_S, check=True)
    assert connect(real_node).incr(b"n", 0) == 3


def test_only_the_owners_block_closes_the_client_if_blocks_overlap(monkeypatch):
    client = RaftClient({"endpoints": ["127.0.0.1:1"], "auth": "none"})
    closed_by = []
    monkeypatch.setattr(client, "close", lambda: closed_by.append(threading.get_ident()))

    with ThreadPoolExecutor(1) as worker:
        with client:
            worker.submit(client.__enter__).result()
        worker.submit(client.__exit__).result()
    assert closed_by == [threading.get_ident()]


FIRST_USE = """
import sys
import msgspec
from raft_zmq import RaftClient
from raft_zmq.wire.client_messages import LogEntry

sys.setprofile(lambda frame, event, _: event == "call" and print(frame.f_code.co_name))
RaftClient({"endpoints": ["localhost:1"], "auth": "none"})
msgspec.msgpack.decode(b"\\x90", type=list[LogEntry])
"""


def test_types_are_prepared_before_any_thread_uses_them():
    """msgspec reads a Struct's annotations on its first use. A second thread that uses it meanwhile can segfault."""
    called = subprocess.check_output([sys.executable, "-c", FIRST_USE], text=True).split()

    assert "as_config" in called
    assert "get_class_annotations" not in called
