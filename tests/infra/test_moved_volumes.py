"""The steps of docs/reference/kubernetes.md continue a cluster from its volumes, in another namespace and release."""

import re
import secrets
import subprocess

import pytest

from tests.conftest import LAB_CONTEXT
from tests.infra.conftest import run
from tests.infra.named_tests import ROOT
from tests.infra.releases import CHART, Releases, wait_for

pytestmark = [pytest.mark.kind, pytest.mark.timeout(600)]

STEPS = re.compile(r"^## Move the volumes to another release\n(?:[^#\n].*\n|\n)*?\n((?:    .*\n)+)", re.MULTILINE)
IN_THE_LAB = f"""
kubectl() {{ command kubectl --context={LAB_CONTEXT} "$@"; }}
helm() {{ command helm --kube-context={LAB_CONTEXT} "$@"; }}
"""


def test_cluster_continues_from_moved_volumes(tmp_path):
    old, new = (Releases(LAB_CONTEXT, f"{name}-{secrets.token_hex(3)}") for name in ("old-home", "new-home"))
    found = STEPS.search((ROOT / "docs" / "reference" / "kubernetes.md").read_text())
    assert found
    steps = found[1].replace("-n raft", f"-n {old.namespace}").replace("new-home", new.namespace)
    (tmp_path / "chart").symlink_to(CHART)
    try:
        options = ("--create-namespace", "--set=client.enabled=false", "--wait", "--timeout=180s")
        old.helm("install", "raft", CHART, *options)
        assert old.in_pod("raftctl", "put", "color", "blue").returncode == 0
        (tmp_path / "my-values.yaml").write_text(old.helm("get", "values", "raft", "--output=yaml"))
        subprocess.run(["bash", "-euc", IN_THE_LAB + steps], cwd=tmp_path, check=True, timeout=300)
        new.wait_until_ready()
        wait_for(lambda: new.voters() == ["raft-0", "raft-1", "raft-2"], 60, "three voters")
        assert new.in_pod("raftctl", "get", "color").stdout.strip() == "blue"
        assert f"raft-0.raft-headless.{new.namespace}.svc" in new.in_pod("raftctl", "members", "list").stdout
    finally:
        for home in (old, new):
            run("kubectl", f"--context={LAB_CONTEXT}", "delete", "namespace", home.namespace, "--ignore-not-found")
        moved = f'{{.items[?(@.spec.claimRef.namespace=="{new.namespace}")].metadata.name}}'
        if volumes := new.kubectl("get", "pv", f"--output=jsonpath={moved}").split():
            new.kubectl("delete", "pv", *volumes)
