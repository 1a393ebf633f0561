"""Which node provides the backup of a cluster whose volumes cannot be copied, and when there is none."""

from pathlib import Path

import pytest

from raft_zmq.errors import RaftLabError
from raftlab.clusters.backups.online import are_empty, back_up_any_node

FILE = Path("last.backup")


class FakeNodes:
    """Three nodes. Each keyword is one that responds, with its role and the term and index of its last entry."""

    def __init__(self, failing=(), **responding):
        self.timeout_s = 0
        self.saved = []
        self._responding = responding
        self._failing = failing

    def statuses(self):
        return [
            {"node_id": name, "role": role, "last_log_term": term, "last_log_index": index}
            for name, (role, term, index) in self._responding.items()
        ]

    def download(self, file, *options):
        assert file == FILE
        source = options[0] if options else "cluster"
        if source in self._failing:
            raise RaftLabError(f"{source} failed")
        self.saved.append(source)


def test_cluster_with_a_leader_provides_a_whole_backup():
    nodes = FakeNodes(a=("follower", 2, 9), b=("leader", 2, 9))

    assert back_up_any_node(nodes, FILE) == "Saved a backup."
    assert nodes.saved == ["cluster"]


def test_election_is_awaited(monkeypatch):
    monkeypatch.setattr("raftlab.clusters.backups.online.PAUSE_S", 0)
    nodes = FakeNodes()
    nodes.timeout_s = 60
    roles = iter(["candidate", "leader"])
    nodes.statuses = lambda: [{"role": next(roles)}]

    back_up_any_node(nodes, FILE)

    assert nodes.saved == ["cluster"]


def test_without_a_leader_the_last_term_counts_before_the_length_of_the_log():
    nodes = FakeNodes(a=("follower", 1, 9), b=("follower", 2, 5))

    assert "backup of b alone" in back_up_any_node(nodes, FILE)
    assert nodes.saved == ["--node=b"]


def test_next_node_is_asked_if_a_backup_fails():
    nodes = FakeNodes(failing=["cluster", "--node=a"], a=("leader", 2, 9), b=("follower", 2, 8))

    assert "backup of b alone" in back_up_any_node(nodes, FILE)


def test_cluster_that_was_never_started_needs_no_backup():
    nodes = FakeNodes(**dict.fromkeys("abc", ("follower", 0, 0)))

    assert are_empty(nodes, 3)
    assert not are_empty(nodes, 4), "the fourth volume may have data"


@pytest.mark.parametrize(
    ("nodes", "error"),
    [
        (FakeNodes(a=("follower", 0, 0), b=("follower", 0, 0)), "has no leader"),
        (FakeNodes(failing=["--node=a"], a=("follower", 2, 9)), "--node=a failed"),
    ],
)
def test_data_that_could_not_be_saved_is_an_error(nodes, error):
    with pytest.raises(RaftLabError, match=error):
        back_up_any_node(nodes, FILE)
