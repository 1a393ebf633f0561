"""The lab's deployment names the cause of a mistake in the chart or its values, and waits for what is only slow.

tests/raftlab/clusters/test_diagnosis.py has many more mistakes. These show that Kubernetes behaves like its stand-in
there, with one case for each source of evidence: DNS, a connection, a container's status, and an event.
"""

import shlex
import shutil

import pytest

from tests.kind.release import CHART, LAST_BUILD
from tests.support.commands import run

pytestmark = [pytest.mark.nightly, pytest.mark.timeout(600)]

SMALL = {"resources": {"requests": {"cpu": "10m"}}}
LINES_MAX = 25  # one screen


def deploy(home, values=None, **settings):
    """Install the images that were built last."""
    return home.play("playbooks/deploy.yml", lab_chart_values=SMALL | LAST_BUILD | (values or {}), **settings)


def failure(done):
    """Return the text from the failed step on, after checking that its command works."""
    assert done.returncode != 0
    lines = done.output[done.output.rindex("✗") :].splitlines()

    (command,) = [line.split("Look with")[1] for line in lines if "Look with" in line]
    run(*shlex.split(command))
    return " ".join(" ".join(lines).split())


def last_screen(done):
    """The same for a deployment, which prints no verdict afterward."""
    assert len(done.output.rpartition("✗")[2].splitlines()) <= LINES_MAX
    return failure(done)


@pytest.mark.parametrize(
    ("template", "correct", "wrong", "cause"),
    [
        ("service-headless.yaml", "  publishNotReadyAddresses: true\n", "", "spec.publishNotReadyAddresses"),
        ("service.yaml", "targetPort: client", "targetPort: 6060", "refuses connections"),
    ],
    ids=["addresses", "targetPort"],
)
def test_mistake_in_a_template_is_named(new_home, tmp_path, template, correct, wrong, cause):
    chart = shutil.copytree(CHART, tmp_path / "chart")
    file = chart / "templates" / template
    assert correct in file.read_text()
    file.write_text(file.read_text().replace(correct, wrong))

    assert cause in last_screen(deploy(new_home, lab_chart_dir=str(chart)))
    assert list(new_home.artifacts.glob("*/cluster/describe.txt"))


def test_low_memory_limit_is_named(new_home):
    values = {"resources": {"requests": {"memory": "16Mi"}, "limits": {"memory": "16Mi"}}}

    assert "OOMKilled" in last_screen(deploy(new_home, values))


def test_missing_secret_is_shown_and_awaited(new_home):
    """It may still arrive, so the lab blames no field."""
    done = deploy(new_home, {"auth": {"existingSecret": "late"}}, raft_release_ready_timeout_s=60)

    text = last_screen(done)
    assert 'secret "late" not found' in text
    assert "Field" not in text
    assert "Waiting up to 60 s" in done.output


def test_check_names_a_service_without_endpoints_and_a_full_quota(new_home):
    assert deploy(new_home, lab_nodes=1).returncode == 0

    new_home.kubectl("create", "quota", "full", "--hard=pods=1")
    assert "quota does not allow" in failure(new_home.play("playbooks/check.yml"))

    new_home.kubectl("delete", "quota", "full")
    new_home.kubectl("patch", "service", "service-raft", '--patch={"spec": {"selector": {"app": "raft"}}}')
    assert "no endpoints" in failure(new_home.play("playbooks/check.yml"))


def test_lab_waits_for_an_init_container_and_ignores_other_objects(lab, new_home):
    assert deploy(new_home, lab_nodes=1).returncode == 0
    new_home.create(*leftovers())
    script = "echo run >>/data/runs; echo database is starting up; [ $(wc -l </data/runs) -gt 4 ]"
    mounts = [{"name": "data", "mountPath": "/data"}]
    retries = {"name": "first", "image": lab.image(), "command": ["sh", "-c", script], "volumeMounts": mounts}

    done = deploy(new_home, {"extraInitContainers": [retries]}, lab_nodes=1, lab_converge=True)

    assert done.returncode == 0
    assert "database is starting up" in done.output


def leftovers():
    """Return a Job that cannot start and a Service without pods, both with the release's labels."""
    names = {"name": "raft", "instance": "raft", "component": "init"}
    labels = {f"app.kubernetes.io/{name}": value for name, value in names.items()}
    pod = {"restartPolicy": "Never", "containers": [{"name": "init", "image": "localhost:5001/raft-zmq-server:typo"}]}
    job = {"template": {"metadata": {"labels": labels}, "spec": pod}}
    service = {"selector": {"app": "later"}, "ports": [{"port": 80}]}

    return [
        {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "old", "labels": labels}, "spec": job},
        {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "later", "labels": labels}, "spec": service},
    ]
