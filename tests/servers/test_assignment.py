"""The lab deploys examples/assignment in its kind cluster. It passes, and each mistake fails with its cause."""

import re

import pytest

from tests.conftest import LAB_CONTEXT
from tests.infra.conftest import run
from tests.servers.assignment import MISTAKES, copy_example
from tests.servers.foreign import raftlab

pytestmark = [pytest.mark.kind, pytest.mark.go, pytest.mark.timeout(900)]

KUBECTL = ("kubectl", f"--context={LAB_CONTEXT}", "--namespace=default")
# Any change of leader can lose such a write, also an election that no fault has caused. The symptom depends on what a
# client does next.
UNREPLICATED_WRITE = "without a quorum|is lost|missed the newer write"


@pytest.fixture
def deploy_and_test(tmp_path):
    def deploy_and_test(mistake="", settings=""):
        file = copy_example(tmp_path, mistake)
        file.write_text(file.read_text() + settings)
        return raftlab(tmp_path, "experiment", "run", "all", "--server=server.yaml")

    yield deploy_and_test
    run(*KUBECTL, "delete", f"--filename={tmp_path / 'raft.yaml'}", "--now", "--ignore-not-found")
    run(*KUBECTL, "delete", "persistentvolumeclaims", "--selector=app=raft")


def test_example_passes_and_keeps_running(deploy_and_test, tmp_path):
    code, output = deploy_and_test()

    assert (code, output.endswith("VERDICT: passed")) == (0, True), output
    assert "Longest outage" in output
    assert "pod/client exited with code 0" in output
    (folder,) = tmp_path.glob("artifacts/experiments/*-deployment")
    assert sorted(log.stem for log in folder.glob("logs/*")) == ["client", "raft-0", "raft-1", "raft-2"]
    assert len(list(folder.glob("*/report.html"))) == 6
    phases = run(*KUBECTL, "get", "pods", "--selector=app=raft", "--output=jsonpath={.items[*].status.phase}")
    assert phases.split() == ["Running"] * 3


def test_example_without_a_volume_passes_if_it_is_declared_in_memory(deploy_and_test):
    code, output = deploy_and_test("no_volume", "in_memory: true\n")

    assert (code, output.endswith("VERDICT: passed")) == (0, True), output
    assert "so it starts empty" in output


@pytest.mark.parametrize(
    ("mistake", "evidence"),
    [
        ("wrong_selector", ["failed nodes", "service/raft-service Field spec.selector", "app=rafts"]),
        ("no_volume", ["failed all-deleted", "The nodes mount no persistent volume"]),
        ("broken_rule", [f"failed (follower-deleted|leader-deleted|leader-isolated) .*({UNREPLICATED_WRITE})"]),
    ],
    ids=MISTAKES,
)
def test_mistake_fails_with_its_cause(deploy_and_test, mistake, evidence):
    code, output = deploy_and_test(mistake)

    assert (code, output.endswith("VERDICT: failed")) == (1, True), output
    summary = output.rpartition("passed images")[2]
    assert [text for text in evidence if not re.search(text, summary)] == [], output
