"""Collecting and validating the logs of a release on a cluster that is not the lab's."""

import json
import re
from collections import defaultdict

import pytest

from roles.validate.filter_plugins.validate_filters import next_steps
from tests import ROOT
from tests.ansible.conftest import fake_docker
from tests.support.kubectl import Exit

MINIKUBE = {"name": "minikube", "context": {"cluster": "minikube", "user": "minikube"}}


@pytest.fixture
def refusal(play, kubectl, tmp_path):
    """Run a playbook on a machine without a lab. It must fail without a request to any cluster."""

    (tmp_path / "kubectl").symlink_to(kubectl.path)

    def refusal(playbook, context, docker="true", **settings):
        kubectl.replies["config view"] = json.dumps(context) if context else Exit("")
        fake_docker(tmp_path, docker)

        settings |= dict.fromkeys(("lab_tools_dir", "lab_build_dir", "lab_artifacts_dir"), str(tmp_path))
        environment = {"ANSIBLE_STDOUT_CALLBACK": "lab", "ANSIBLE_CONFIG": f"{ROOT}/ansible.cfg", "COLUMNS": "80"}
        done = play(f"{ROOT}/{playbook}", checkout=tmp_path, environment=environment, lab_platform="auto", **settings)

        assert done.returncode == 2, done.output
        assert all(call.words == ["config", "view"] for call in kubectl.calls)
        return done.output

    return refusal


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("playbook", "docker"),
    [
        pytest.param("check", "false", id="check without Docker"),
        pytest.param("restore", "true", id="restore"),  # like upgrade.yml, it would look for the images next
        pytest.param("scale", "true", id="scale"),  # it has no default for lab_nodes
    ],
)
def test_command_for_the_current_context_is_on_one_line(refusal, playbook, docker):
    """One task prints it for all playbooks that act on a release."""
    said = refusal(f"playbooks/{playbook}.yml", MINIKUBE, docker, lab_nodes="5")

    options = "-e kube_context=minikube -e lab_namespace=default -e lab_release=raft"
    assert re.search(f"ansible-playbook .*/{playbook}.yml.* .*lab_nodes.* {options}\n", said), said


@pytest.mark.nightly
@pytest.mark.parametrize("context", [None, {**MINIKUBE, "name": "kind-raft-lab"}], ids=["none", "of a deleted lab"])
def test_unusable_context_is_not_suggested(refusal, context):
    assert "-e kube_context=…" in refusal("playbooks/collect_logs.yml", context)


def test_empty_context_does_not_select_the_current_one(refusal):
    assert "kube_context: expected a name" in refusal("playbooks/check.yml", MINIKUBE, kube_context="")


@pytest.mark.nightly
@pytest.mark.parametrize(("settings", "namespace"), [({}, "team"), ({"lab_namespace": "raft"}, "raft")])
def test_namespace_is_the_contexts_unless_the_user_has_set_one(refusal, settings, namespace):
    context = {"name": "prod", "context": {"namespace": "team"}}

    assert f" -e lab_namespace={namespace} " in refusal("playbooks/check.yml", context, **settings)


@pytest.mark.smoke
@pytest.mark.parametrize(
    ("collected_from", "labs_context", "is_offered"),
    [("", "", True), ("kind-lab", "kind-lab", True), ("prod", "", False), ("prod", "kind-lab", False)],
)
def test_removal_is_offered_only_for_the_labs_logs(tmp_path, collected_from, labs_context, is_offered):
    (tmp_path / "evidence.json").write_text(json.dumps({"context": collected_from}))
    lab = defaultdict(str, logs_dir=tmp_path, local_dir=tmp_path, context=labs_context, destroy_command="make destroy")

    assert ("make destroy" in next_steps(lab)[-1]) == is_offered


@pytest.mark.smoke
@pytest.mark.parametrize(("reasons", "pod"), [([], "raft-0"), (["raft-0 has no pod."], "raft-2")])
def test_suggested_pod_works(tmp_path, reasons, pod):
    (tmp_path / "verdict.json").write_text(json.dumps({"ending": {"leader": "raft-2", "reasons": reasons}}))

    lab = defaultdict(str, logs_dir=tmp_path, local_dir=tmp_path, context="kind-lab", release="raft")

    assert f"kubectl exec {pod} " in " ".join(next_steps(lab))
