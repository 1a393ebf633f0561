"""Polling goes through `kubectl proxy`, and kubectl itself repeats each read that fails there."""

import os
import re
import sys
from pathlib import Path

import pytest

from raftlab.clusters.kubernetes.pod_logs import PodLog, read_log
from raftlab.clusters.kubernetes.pod_states import get_pods, named
from raftlab.clusters.kubernetes.release import Release
from tests.support.kubectl import Program
from tests.support.waiting import wait_until

PODS = "/api/v1/namespaces/shop/pods"
GONE = "unable to retrieve container logs for containerd://5d1f0c"
BODIES = {
    f"{PODS}/raft-0/log?container=raft": "from the proxy\r\n",
    f"{PODS}/torn/log?container=raft": "the first of two lines\n",
    f"{PODS}/gone/log?container=raft": GONE,
    f"{PODS}?fieldSelector=metadata.name%3Dclient": '{"items": ["by name"]}',
    f"{PODS}?labelSelector=app%3Draft": '{"items": ["by label"]}',
}
PROXY = f"""
import socketserver, sys

class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        path = self.rfile.readline().split()[1].decode()
        body = {BODIES!r}.get(path, "not found")
        status = 404 if body == "not found" else 200
        lines = [f"HTTP/1.1 {{status}}", "Transfer-Encoding: chunked", "", f"{{len(body):x}}", body]
        lines += [""] if "torn" in path else ["0", "", ""]
        self.wfile.write("\\r\\n".join(lines).encode())

socketserver.UnixStreamServer(sys.argv[1], Handler).serve_forever()
"""


@pytest.fixture
def release(kubectl, tmp_path):
    def start_proxy(call):
        script = f'echo $$ >{tmp_path}/started; exec "$@"'
        return Program(["sh", "-c", script, "sh", sys.executable, f"{tmp_path}/proxy.py", call.options["unix-socket"]])

    (tmp_path / "proxy.py").write_text(PROXY)
    kubectl.replies = {" proxy ": start_proxy, " logs ": "from kubectl\n"}
    return Release(namespace="shop")


def wait_for_proxy(release):
    wait_until(lambda: read_log(release, "raft-0", "raft") == PodLog("from the proxy\n"))


def test_only_complete_responses_replace_kubectl(release):
    with release.proxied():
        wait_for_proxy(release)

        assert get_pods(release, named("client")) == ["by name"]
        assert get_pods(release, "--selector=app=raft") == ["by label"]
        assert read_log(release, "gone", "raft") == PodLog("", GONE)
        for request in [("torn", "raft"), ("unknown", "raft"), ("raft-0", "raft", "--previous")]:
            assert read_log(release, *request) == PodLog("from kubectl\n"), request


def test_kubectl_reads_if_the_proxy_does_not_start(release, tmp_path):
    (tmp_path / "proxy.py").unlink()

    with release.proxied():
        assert read_log(release, "raft-0", "raft") == PodLog("from kubectl\n")


def test_proxy_is_private_and_ends_with_the_body(release, kubectl, tmp_path):
    with release.proxied():
        wait_for_proxy(release)
        (options,) = [call.options for call in kubectl.calls if call.words == ["proxy"]]
        assert Path(options["unix-socket"]).parent.stat().st_mode & 0o077 == 0

    paths = [PODS, f"{PODS}/raft-0/log", f"{PODS}/raft-0/exec", "/api/v1/namespaces/shop/secrets"]
    assert [path for path in paths if re.search(options["accept-paths"], path)] == paths[:2]
    with pytest.raises(ProcessLookupError):
        os.kill(int((tmp_path / "started").read_text()), 0)


def test_proxy_keeps_the_path_of_the_server(release, kubectl):
    with release.proxied():
        wait_for_proxy(release)

    assert any(call.options.get("append-server-path") == "true" for call in kubectl.calls)
