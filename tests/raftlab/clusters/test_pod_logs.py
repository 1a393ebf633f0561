"""One module reads pod logs, so that no caller mistakes the kubelet's error for a log."""

import re
from itertools import islice
from pathlib import Path

import pytest

import raftlab
from raft_zmq.errors import RaftLabError
from raftlab.clusters.kubernetes import pod_logs
from raftlab.clusters.kubernetes.pod_logs import PodLog, log_text, read_runs
from raftlab.clusters.kubernetes.release import Release
from tests.support.kubectl import Exit

GONE = "unable to retrieve container logs for containerd://5d1f0c"  # on standard output, with exit code 0
NO_PREVIOUS = 'Error from server (BadRequest): previous terminated container "raft" in pod "raft-0" not found'


def test_error_of_the_kubelet_is_not_a_log(kubectl):
    kubectl.logs["raft-0", ""] = GONE

    with pytest.raises(RaftLabError, match=f"Cannot read the log of raft-0: {GONE}"):
        log_text(Release(), "raft-0")


@pytest.mark.parametrize(
    ("previous", "runs"),
    [
        ("old\n", [PodLog("old\n"), PodLog("new\n")]),
        ("new\n", [PodLog("new\n")]),
        ("new\nlast\n", [PodLog("new\nlast\n")]),
        (GONE, [PodLog("", GONE), PodLog("new\n")]),
        (Exit(NO_PREVIOUS), [PodLog("", NO_PREVIOUS), PodLog("new\n")]),
    ],
    ids=["restarted", "waits for its restart", "exited between the calls", "deleted", "never restarted"],
)
def test_each_run_of_a_container_is_read_once(kubectl, previous, runs):
    kubectl.logs["raft-0", "raft"] = "new\n"
    kubectl.replies["--previous"] = previous

    assert read_runs(Release(), "raft-0", "raft") == runs


def test_stream_has_each_line_once_and_no_error_of_the_kubelet(kubectl, monkeypatch):
    monkeypatch.setattr(pod_logs, "RETRY_S", 0)
    kubectl.replies["logs"] = lambda _: (
        "2030-01-01T00:00:01.000000000Z same\n"
        "2030-01-01T00:00:02.000000000Z same\n"
        f"2030-01-01T00:00:03.000000000Z {len(kubectl.calls)}\n"
        "failed to create fsnotify watcher: too many open files"
    )

    assert [*islice(pod_logs.follow(["kubectl", "logs"]), 4)] == [b"same\n", b"same\n", b"1\n", b"2\n"]


def test_no_other_module_calls_kubectl_logs():
    call = re.compile(r'(kubectl\(|capture\(|command, )"logs"')
    callers = [path.name for path in Path(raftlab.__file__).parent.rglob("*.py") if call.search(path.read_text())]

    assert callers == ["pod_logs.py"]
