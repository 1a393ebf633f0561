"""The workflows are valid, and the steps of a release work against the lab's registry."""

import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml

from raftlab.foreign.description.github_workflow import TEMPLATE
from tests.ansible.conftest import ROOT
from tests.ansible.wheelhouse import engine_architecture, prepare_wheelhouse
from tests.conftest import LAB_CONTEXT
from tests.infra.conftest import run

WORKFLOWS = ROOT / ".github" / "workflows"
JOBS = yaml.safe_load((WORKFLOWS / "release.yml").read_text())["jobs"]
STEPS = JOBS["images"]["steps"] + JOBS["publish"]["steps"]
ARCHITECTURES = {runner["architecture"] for runner in JOBS["images"]["strategy"]["matrix"]["include"]}
VERSION = yaml.safe_load((ROOT / "chart" / "Chart.yaml").read_text())["version"]
NAMESPACE = "raft-test-released"
INSIDE = "localhost:5001/released"  # the lab's registry has this port inside the cluster


def run_step(name, **variables):
    """Run it as GitHub does."""
    (script,) = (step["run"] for step in STEPS if step.get("name") == name)
    environment = os.environ | {"GITHUB_REF_NAME": f"v{VERSION}"} | variables
    return subprocess.run(["bash", "-e", "-c", script], cwd=ROOT, env=environment, capture_output=True, text=True)


def path_with_gh(folder, release_exists):
    """A stand-in for `gh` prints its arguments."""
    (folder / "gh").write_text(f'#!/bin/sh\n[ "$2" != view ] || exit {int(not release_exists)}\necho "$@"\n')
    (folder / "gh").chmod(0o755)
    return f"{folder}:{os.environ['PATH']}"


@pytest.mark.smoke
@pytest.mark.parametrize(("release_exists", "action"), [(False, "create"), (True, "upload")])
def test_release_gets_the_wheel_whether_it_exists_or_not(tmp_path, release_exists, action):
    done = run_step("Create the release", PATH=path_with_gh(tmp_path, release_exists), REGISTRY="registry.test")

    assert done.returncode == 0, done.stderr
    assert done.stdout.startswith(f"release {action} v{VERSION} build/release/")


@pytest.mark.actionlint
def test_workflows_are_valid():
    done = subprocess.run(["actionlint", *WORKFLOWS.iterdir(), TEMPLATE], capture_output=True, text=True)
    assert (done.returncode, done.stdout) == (0, "")


@pytest.mark.smoke
@pytest.mark.parametrize("workflow", sorted(WORKFLOWS.iterdir()), ids=lambda path: path.name)
def test_runners_are_pinned(workflow):
    without_comments = str(yaml.safe_load(workflow.read_text()))
    runners = set(re.findall(r"\b(?:ubuntu|macos|windows)-[\w.-]+", without_comments, re.IGNORECASE))

    assert runners <= {"ubuntu-24.04", "ubuntu-24.04-arm", "macos-26"}, "see the comment on glibc in make.yml"


def test_tag_must_be_the_version():
    assert run_step("Check that the tag is the chart's version").returncode == 0

    refused = run_step("Check that the tag is the chart's version", GITHUB_REF_NAME="v99.0.0")
    assert refused.returncode == 1
    assert f"Expected the tag v{VERSION}, found v99.0.0" in refused.stdout


@pytest.fixture
def registry():
    """Another path of the lab's registry. Everything that was installed or tagged from it is removed afterward."""
    port = run("docker", "port", f"{LAB_CONTEXT.removeprefix('kind-')}-registry", "5000").strip()
    registry = port.replace("127.0.0.1", "localhost") + "/released"
    yield registry

    run("kubectl", f"--context={LAB_CONTEXT}", "delete", "namespace", NAMESPACE, "--ignore-not-found")
    listing = run("docker", "image", "ls", f"--filter=reference={registry}/*", "--format={{.Repository}}:{{.Tag}}")
    for image in listing.split():
        run("docker", "image", "rm", image)


def push_empty_images(registry, architecture, folder):
    """Stand in for the runner of another architecture."""
    (folder / "Dockerfile").write_text("FROM scratch\nCOPY Dockerfile /\n")
    for target in ("server", "client"):
        image = f"{registry}/raft-zmq-{target}:{VERSION}-{architecture}"
        run("docker", "buildx", "build", "--load", f"--platform=linux/{architecture}", f"--tag={image}", str(folder))
        run("docker", "push", image)


@pytest.mark.kind
@pytest.mark.timeout(600)
def test_release_can_be_installed_from_its_registry(registry, tmp_path: Path):
    """The lab's registry has no login and no TLS, and a stand-in for `gh` records its arguments."""
    (tmp_path / "plain-http.sh").write_text('helm() { command helm "$@" --plain-http; }\n')
    variables = {"REGISTRY": registry, "PATH": path_with_gh(tmp_path, release_exists=False)}
    shutil.rmtree(ROOT / "build" / "release", ignore_errors=True)
    prepare_wheelhouse(ROOT)

    variables |= {"ARCHITECTURE": engine_architecture(), "GITHUB_SHA": "1234567"}
    (other_architecture,) = ARCHITECTURES - {variables["ARCHITECTURE"]}
    push_empty_images(registry, other_architecture, tmp_path)

    names = [step["name"] for step in STEPS if "run" in step and step["name"] != "Log in"]
    for name in names:
        done = run_step(name, BASH_ENV=str(tmp_path / "plain-http.sh"), **variables)
        assert done.returncode == 0, done.stdout + done.stderr
    assert f"release create v{VERSION} build/release/raft_zmq-{VERSION}-py3-none-any.whl" in done.stdout

    for target in ("server", "client"):
        index = run("docker", "buildx", "imagetools", "inspect", f"{registry}/raft-zmq-{target}:{VERSION}")
        assert {"linux/amd64", "linux/arm64"} <= set(index.split())

    install = done.stdout.splitlines()[-1].split()
    options = [f"--kube-context={LAB_CONTEXT}", f"--namespace={NAMESPACE}", "--create-namespace", "--plain-http"]
    if registry != INSIDE:  # the lab of a second checkout
        options.append(f"--set=image.registry={INSIDE}")
    assert "STATUS: deployed" in run(*install, *options, "--set=replicas=1", timeout_s=300)

    image = ("get", "pod", "client", "--output=jsonpath={.status.phase} {.spec.containers[0].image}")
    found = run("kubectl", f"--context={LAB_CONTEXT}", f"--namespace={NAMESPACE}", *image)
    assert found == f"Succeeded {INSIDE}/raft-zmq-client:{VERSION}"
