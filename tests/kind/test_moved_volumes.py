"""The steps of docs/reference/kubernetes.md continue a cluster from its volumes, in another namespace and release."""

import re

import pytest

from tests import ROOT
from tests.kind.release import NODES, WITHOUT_CLIENT, temporary, wait_for
from tests.kind.terminal import Terminal

pytestmark = [pytest.mark.nightly, pytest.mark.timeout(600)]

STEPS = re.compile(r"^## Move the volumes to another release\n(?:[^#\n].*\n|\n)*?\n((?:    .*\n)+)", re.MULTILINE)


@pytest.fixture
def destination(tmp_path):
    with temporary(tmp_path) as release:
        yield release

    moved = f'{{.items[?(@.spec.claimRef.namespace=="{release.namespace}")].metadata.name}}'
    if volumes := release.kubectl("get", "pv", f"--output=jsonpath={moved}").split():
        release.kubectl("delete", "pv", *volumes)  # the steps have retained them


@pytest.mark.usefixtures("current_context")
def test_cluster_continues_from_moved_volumes(home, destination, tmp_path):
    home.install(WITHOUT_CLIENT, "--wait")
    home.raftctl("put", "color", "blue")
    (tmp_path / "my-values.yaml").write_text(home.helm("get", "values", "raft", "--output=yaml"))
    steps = STEPS.search((ROOT / "docs" / "reference" / "kubernetes.md").read_text())[1]

    Terminal(tmp_path).enter(
        steps.replace("-n raft", f"-n {home.namespace}").replace("new-home", destination.namespace)
    )

    destination.wait_until_ready()
    wait_for(lambda: destination.voters() == [*NODES], 60, "three voters")
    assert destination.raftctl("get", "color") == "blue\n"
    assert f"raft-0.raft-headless.{destination.namespace}.svc" in destination.raftctl("members", "list")
