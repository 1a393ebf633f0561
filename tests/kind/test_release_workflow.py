"""The steps of the release workflow publish a chart that installs from the lab's registry."""

import shutil
from pathlib import Path

import pytest

from tests import ROOT
from tests.ansible.wheelhouse import engine_architecture, prepare_wheelhouse
from tests.ansible.workflows import JOBS, STEPS, VERSION, path_with_gh, run_step
from tests.kind.release import CLUSTER
from tests.support.commands import run

pytestmark = [pytest.mark.nightly, pytest.mark.alone, pytest.mark.timeout(600)]

ARCHITECTURES = {runner["architecture"] for runner in JOBS["images"]["strategy"]["matrix"]["include"]}
INSIDE = "localhost:5001/released"  # the lab's registry has this port inside the cluster


@pytest.fixture
def registry():
    """Another path of the lab's registry. Everything that was tagged from it is removed afterward."""
    port = run("docker", "port", f"{CLUSTER}-registry", "5000").strip()
    registry = port.replace("127.0.0.1", "localhost") + "/released"
    yield registry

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


def test_release_can_be_installed_from_its_registry(registry, home, tmp_path: Path):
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

    program, *install = done.stdout.splitlines()[-1].split()
    assert program == "helm"
    options = ["--plain-http", "--set=replicas=1"]
    if registry != INSIDE:  # the lab of a second checkout
        options.append(f"--set=image.registry={INSIDE}")
    assert "STATUS: deployed" in home.helm(*install, *options)

    image = ("get", "pod", "client", "--output=jsonpath={.status.phase} {.spec.containers[0].image}")
    assert home.kubectl(*image) == f"Succeeded {INSIDE}/raft-zmq-client:{VERSION}"
