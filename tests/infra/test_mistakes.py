"""The lab's deployment names the cause of a mistake in the chart or its values, on a real cluster.

tests/unit/remote/test_diagnosis.py has many more mistakes. These show that Kubernetes behaves like its stand-in there.
"""

import json
import secrets
import shlex
import shutil

import pytest

from tests.ansible.conftest import ROOT
from tests.conftest import LAB_CONTEXT
from tests.infra.conftest import Lab, run
from tests.infra.releases import play

pytestmark = [pytest.mark.kind, pytest.mark.slow]

SMALL = {"resources": {"requests": {"cpu": "10m"}}}
HEADLESS = 'serviceName: {{ include "raft.headless" . | quote }}'
MOUNT = "{name: data, mountPath: /var/lib/raft}"

EDITS = {  # the template, its text, the replacement, and what the last screen must show
    "serviceName": ("statefulset.yaml", HEADLESS, "serviceName: raft", "spec.serviceName"),
    "addresses": ("service-headless.yaml", "  publishNotReadyAddresses: true\n", "", "spec.publishNotReadyAddresses"),
    "targetPort": ("service.yaml", "targetPort: client", "targetPort: 6060", "refuses connections"),
    "mount path": ("_node.tpl", MOUNT, "{name: data, mountPath: /data}", "no persistent volume"),
}
VALUES = {
    # Without an account of its own, the chart does not check the images before it creates the pods.
    "image": ({"image": {"tag": "missing"}, "serviceAccount": {"create": False}}, "server:missing Message not found"),
    "memory": ({"resources": {"requests": {"memory": "16Mi"}, "limits": {"memory": "16Mi"}}}, "OOMKilled"),
    "setting": ({"extraEnv": [{"name": "RAFT_LOG_LEVEL", "value": "$(POD_NAME)"}]}, "log_level"),
    "Secret": ({"auth": {"existingSecret": "late"}}, 'secret "late" not found'),
}
# The lab shows the evidence, names no field, and waits until its timeout.
MAY_HEAL = ("setting", "Secret")


@pytest.fixture
def lab():
    lab = Lab(LAB_CONTEXT, f"mistake-{secrets.token_hex(3)}")
    yield lab
    lab.kubectl("delete", "namespace", lab.namespace, "--ignore-not-found")


def last_screen(done):
    """The failure's text, after checking that it is short and that its command works."""
    lines = done.stdout[done.stdout.rindex("✗") :].splitlines()
    (command,) = [line.split("Look with")[1] for line in lines if "Look with" in line]
    run(*shlex.split(command))

    assert done.returncode != 0
    return lines, " ".join(" ".join(lines).split())


@pytest.mark.parametrize("name", [*EDITS, *VALUES])
def test_deployment_ends_with_the_cause(lab, name, tmp_path):
    chart = shutil.copytree(ROOT / "chart", tmp_path / "chart")
    values, expected = VALUES.get(name, ({}, ""))
    if name in EDITS:
        template, old, new, expected = EDITS[name]
        file = chart / "templates" / template
        assert old in file.read_text()
        file.write_text(file.read_text().replace(old, new))

    settings = {"raft_release_ready_timeout_s": 60} if name in MAY_HEAL else {}
    done = play(lab, "deploy", tmp_path, raft_release_chart=str(chart), lab_chart_values=SMALL | values, **settings)

    lines, text = last_screen(done)
    assert expected in text
    assert len(lines) <= 25
    assert name not in MAY_HEAL or ("Waiting up to 60 s" in done.stdout and "Field" not in text)
    assert list(tmp_path.glob("runs/*/cluster/describe.txt"))


def test_check_names_a_service_without_endpoints_and_a_full_quota(lab, tmp_path):
    assert play(lab, "deploy", tmp_path, lab_chart_values=SMALL, lab_nodes=1).returncode == 0

    lab.kubectl("create", "quota", "full", "--hard=pods=1")
    assert "quota does not allow" in last_screen(play(lab, "check", tmp_path))[1]

    lab.kubectl("delete", "quota", "full")
    lab.kubectl("patch", "service", "service-raft", '--patch={"spec": {"selector": {"app": "raft"}}}')
    assert "no endpoints" in last_screen(play(lab, "check", tmp_path))[1]


def test_check_passes_without_a_volume_but_not_with_a_service_for_udp(lab, tmp_path):
    chart = shutil.copytree(ROOT / "chart", tmp_path / "chart")
    nodes = chart / "templates" / "statefulset.yaml"
    nodes.write_text(nodes.read_text().partition("  volumeClaimTemplates:")[0])
    values = '--set-json=extraVolumes=[{"name": "data", "emptyDir": {}}]'
    helm = ["helm", f"--kube-context={lab.context}", f"--namespace={lab.namespace}"]
    run(*helm, "install", "raft", str(chart), "--create-namespace", "--set=replicas=1,client.enabled=false", values)

    done = play(lab, "check", tmp_path)
    assert done.returncode == 0
    assert "Warning: The nodes have no persistent volume" in done.stdout

    udp = [{"op": "replace", "path": "/spec/ports/0/protocol", "value": "UDP"}]
    lab.kubectl("patch", "service", "service-raft", "--type=json", f"--patch={json.dumps(udp)}")
    assert "forwards UDP" in last_screen(play(lab, "check", tmp_path))[1]
