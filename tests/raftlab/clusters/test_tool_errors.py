"""A tool's error is shown whole, because its last line is often only a hint."""

import pytest

from raft_zmq.errors import RaftLabError
from raftlab.clusters.evidence.probe_pod import read_report
from raftlab.clusters.kubernetes.release import Release
from raftlab.servers.pods import portable_python
from raftlab.servers.pods.image import run_tool
from tests.support.kubectl import Exit

NO_KIND = """\
error: resource mapping not found for name: "kv" namespace: "" from "STDIN": no matches for kind "PodDisruptionBudget" \
in version "policy/v1beta1"
ensure CRDs are installed first"""
ATTEMPT = """\
E0504 12:00:00.120334   41872 memcache.go:265] "Unhandled Error" err="couldn't get current server API group list: \
Get \\"https://127.0.0.1:6443/api?timeout=32s\\": dial tcp 127.0.0.1:6443: connect: connection refused"
"""
REFUSED = "The connection to the server 127.0.0.1:6443 was refused - did you specify the right host or port?"


def error_of(function, *arguments):
    with pytest.raises(RaftLabError) as raised:
        function(*arguments)
    return str(raised.value)


@pytest.mark.parametrize(
    ("stderr", "shown"), [(NO_KIND, NO_KIND), (5 * ATTEMPT + REFUSED, REFUSED)], ids=["kind", "down"]
)
def test_error_of_kubectl_is_shown_whole_and_once(kubectl, stderr, shown):
    kubectl.replies["apply"] = Exit(f"{stderr}\n")

    assert error_of(Release().kubectl, "apply") == shown


def test_build_log_says_if_it_is_shortened():
    assert error_of(run_tool, ["sh", "-c", "seq 40; exit 1"]).splitlines()[1:3] == ["1", "2"]
    assert error_of(run_tool, ["sh", "-c", "seq 50; exit 1"]).splitlines()[1:3] == ["(the last 40 of 50 lines)", "11"]


def test_output_of_a_failed_probe_is_shown_whole():
    output = "Error: Cannot read /etc/raft/client.yaml.\nCheck its permissions."

    assert error_of(read_report, f"{output}\n") == output


def test_error_of_the_copied_python_is_shown_whole(tmp_path, monkeypatch):
    monkeypatch.setattr(portable_python, "command", lambda _: ["sh", "-c", "echo cause >&2; echo hint >&2; exit 1"])

    assert "cause\nhint" in error_of(portable_python.check, tmp_path)
