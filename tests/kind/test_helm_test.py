"""`helm test` on kind, and what remains of it after the documented uninstallation."""

import json
import re

import pytest

from tests import ROOT
from tests.kind.release import SMALL, WITHOUT_CLIENT

pytestmark = [pytest.mark.nightly, pytest.mark.timeout(900)]

COUNTER = """
raft: {state_machine: /app/counter.py:Counter}
extraVolumes: [{name: machine, configMap: {name: machine}}]
extraVolumeMounts: [{name: machine, mountPath: /app}]
"""


def test_custom_state_machine_passes_only_with_a_leader(home, tmp_path):
    (tmp_path / "values.yaml").write_text(COUNTER)
    home.kubectl("create", "configmap", "machine", f"--from-file={ROOT}/examples/counter.py")
    home.install(f"--values={tmp_path}/values.yaml", SMALL, WITHOUT_CLIENT, "--set=replicas=1", "--wait")
    assert "custom state machine" in home.in_pod("raftctl", "put", "color", "blue").stderr
    assert "The cluster has a leader." in home.helm("test", "raft", "--logs")

    home.kubectl("scale", "statefulset/raft", "--replicas=0")
    home.kubectl("wait", "pod/raft-0", "--for=delete", "--timeout=120s")
    with pytest.raises(AssertionError, match="pod raft-test failed"):
        home.helm("test", "raft")

    page = (ROOT / "docs" / "operate" / "kubernetes.md").read_text().partition("## Uninstall\n")[2]
    home.helm("uninstall", "raft", "--wait")
    home.kubectl(*re.search(r"kubectl (delete pod .+ --ignore-not-found)", page)[1].replace("-n raft", "").split())
    assert "raft-test" not in home.kubectl("get", "pods")


def test_broken_service_for_clients_fails_the_test(home):
    home.install(SMALL, WITHOUT_CLIENT, "--set=replicas=1", "--wait")
    assert "through the Service service-raft" in home.helm("test", "raft", "--logs")

    correct = {field: home.get("service", "service-raft")["spec"][field] for field in ("selector", "ports")}
    no_endpoints = {"selector": {"app.kubernetes.io/component": "other"}}
    wrong_port = {"ports": [{"port": 6000, "targetPort": "peer"}]}
    for mistake in (no_endpoints, wrong_port):
        home.kubectl(
            "patch", "service/service-raft", "--type=merge", f"--patch={json.dumps({'spec': correct | mistake})}"
        )
        with pytest.raises(AssertionError, match="pod raft-test failed"):
            home.helm("test", "raft")
        assert "Service service-raft: expected a node at port 6000" in home.kubectl("logs", "raft-test")
