"""Which node provides the backup before the lab deletes a cluster, and when there is none."""

from pathlib import Path

import pytest

from raft_zmq.errors import RaftLabError
from raftlab.last_backup import save

FILE = Path("last.backup")


class FakeNodes:
    """Three nodes. Each keyword is one that responds, with its role and the term and index of its last entry."""

    def __init__(self, failing=(), **responding):
        self.names = ["a", "b", "c"]
        self.problems = {name: "no such container" for name in self.names if name not in responding}
        self.saved = []
        self._responding = responding
        self._failing = failing

    def statuses(self):
        return [
            {"node_id": name, "role": role, "last_log_term": term, "last_log_index": index}
            for name, (role, term, index) in self._responding.items()
        ]

    def download(self, name, options, file):
        source = options[0] if options else "cluster"
        if source in self._failing:
            raise RaftLabError(f"{source} failed")
        self.saved.append(source)


def test_cluster_with_a_leader_provides_a_whole_backup():
    nodes = FakeNodes(a=("follower", 2, 9), b=("leader", 2, 9))

    assert save(nodes, FILE, 0) == "Saved a backup in last.backup."
    assert nodes.saved == ["cluster"]


def test_without_a_leader_the_last_term_counts_before_the_length_of_the_log():
    nodes = FakeNodes(a=("follower", 1, 9), b=("follower", 2, 5))

    assert "It has the data of b alone" in save(nodes, FILE, 0)
    assert nodes.saved == ["--node=b"]


def test_next_node_is_asked_if_a_backup_fails():
    nodes = FakeNodes(failing=["cluster", "--node=a"], a=("leader", 2, 9), b=("follower", 2, 8))

    assert "It has the data of b alone" in save(nodes, FILE, 0)


def test_cluster_that_was_never_started_needs_no_backup():
    nodes = FakeNodes(**dict.fromkeys("abc", ("follower", 0, 0)))

    assert save(nodes, FILE, 0) == "The nodes have no data, so they need no backup."
    assert nodes.saved == []


@pytest.mark.parametrize(
    ("nodes", "error"),
    [
        (FakeNodes(), "No node responded within 0 s.\nno such container$"),
        (FakeNodes(a=("follower", 0, 0), b=("follower", 0, 0)), "have no data, and the others may have some"),
        (FakeNodes(failing=["--node=a"], a=("follower", 2, 9)), "--node=a failed"),
    ],
)
def test_data_that_could_not_be_saved_is_an_error(nodes, error):
    with pytest.raises(RaftLabError, match=error):
        save(nodes, FILE, 0)
