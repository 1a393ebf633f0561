"""A backup from running nodes gets its name only if it has arrived intact."""

import json

import pytest

from raft_zmq.errors import RaftLabError
from raftlab.clusters.backups.conversion import convert
from raftlab.clusters.backups.online import OnlineNodes, back_up
from raftlab.clusters.backups.volumes import new_archive
from tests.raftlab.clusters.backups.node_data import write_node

RAFTCTL = 'cd "$0"; echo "$*" >>calls; cat "$2"'  # prints the file that is named after the command
DEAD_POD = ["sh", "-c", "echo container not found >&2; exit 1"]


@pytest.fixture
def pod(tmp_path):
    """The folder with the responses of a stand-in for raftctl. One node is down, and the other is the leader."""
    folder = tmp_path / "pod"
    folder.mkdir()
    (folder / "status").write_text(json.dumps([{"status": None}, {"status": {"role": "leader"}}]))

    write_node(folder, "a")
    with new_archive(folder / "copy") as archive:
        archive.add(folder / "a", "a")
    convert(folder / "copy", folder / "backup")
    return folder


@pytest.fixture
def nodes(pod):
    return OnlineNodes([DEAD_POD, ["sh", "-c", RAFTCTL, str(pod)], DEAD_POD], timeout_s=60)


def test_backup_comes_through_the_first_pod_that_responds(pod, nodes, tmp_path):
    back_up(nodes, tmp_path / "saved")

    assert (tmp_path / "saved").read_bytes() == (pod / "backup").read_bytes()
    assert (tmp_path / "saved").stat().st_mode & 0o077 == 0
    assert (pod / "calls").read_text().splitlines() == ["--timeout-s=2 status --json", "--timeout-s=60 backup -"]


@pytest.mark.parametrize("end", [0, -1], ids=["empty", "without its last byte"])
def test_truncated_backup_is_rejected_although_the_command_succeeded(pod, nodes, tmp_path, end):
    (pod / "backup").write_bytes((pod / "backup").read_bytes()[:end])

    with pytest.raises(RaftLabError):
        back_up(nodes, tmp_path / "saved")
    assert list(tmp_path.iterdir()) == [pod]


def test_failed_download_shows_its_error_and_leaves_no_file(pod, nodes, tmp_path):
    (pod / "backup").unlink()

    with pytest.raises(RaftLabError, match=r"^cat: backup"):
        back_up(nodes, tmp_path / "saved")
    assert list(tmp_path.iterdir()) == [pod]


@pytest.mark.parametrize(("pods", "problem"), [([], "The release has no pods"), ([DEAD_POD], "container not found")])
def test_silent_cluster_gives_no_backup(pods, problem, tmp_path):
    with pytest.raises(RaftLabError, match=f"No node responded: {problem}"):
        back_up(OnlineNodes(pods, timeout_s=60), tmp_path / "saved")
