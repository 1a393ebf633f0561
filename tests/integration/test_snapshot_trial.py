"""A node tries the `restore` of a custom state machine before a snapshot replaces its log."""

import pytest

from raft_zmq import RaftClient, RejectedError
from raft_zmq.local import cluster as local
from tests.waiting import TIMEOUT_S

MACHINE = """
class Last:
    value = b"0"
    def apply(self, operation):
        self.value = operation
        return b""
    def query(self, query):
        return self.value
    def snapshot(self):
        return iter([self.value])
    def restore(self, chunks):
        self.value = b"%d" % int(b"".join(chunks))
"""


def test_node_starts_again_after_a_snapshot_that_restore_rejects(tmp_path):
    (tmp_path / "last.py").write_text(MACHINE)
    folder = tmp_path / "cluster"
    local.up(folder, ["n1"], {"state_machine": f"{tmp_path / 'last.py'}:Last"})
    try:
        with RaftClient(folder / "client.yaml", timeout_s=TIMEOUT_S) as client:
            client.execute(b"7")
            assert client.snapshot(client.address_of("n1"))
            client.execute(b"seven")
            with pytest.raises(RejectedError, match=r"invalid literal.*The log is kept"):
                client.snapshot(client.address_of("n1"))
            local.kill(folder, "n1")
            local.start(folder, "n1")
            assert client.read() == b"seven"
    finally:
        local.down(folder)
