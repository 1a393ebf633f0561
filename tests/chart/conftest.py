"""Render the chart with Helm, without a cluster."""

import functools
import json
import os
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import kubernetes_validate.utils
import pytest
import yaml

from tests import ROOT
from tests.chart.api_server import READING, serving

CHART = ROOT / "chart"
NAMESPACE = "lab"
SHORT_GO_PROCESS = {"GOGC": "off", "GOMAXPROCS": "1"}  # saves a quarter of Helm's CPU time
VALUE_SETS = yaml.safe_load((Path(__file__).parent / "value_sets.yaml").read_text())

# For each manifest, it would parse the definitions of all kinds again.
kubernetes_validate.utils.schema_contents = functools.cache(kubernetes_validate.utils.schema_contents)

Manifest = dict[str, Any]
Manifests = dict[tuple[str, str], Manifest]  # by kind and name


@pytest.fixture(scope="session")
def helm() -> str:
    """Path of the helm program: the project's own, else the one on PATH."""
    found = shutil.which("helm", path=f"{Path(sys.executable).parent}{os.pathsep}{os.environ.get('PATH', '')}")
    if found:
        return found
    pytest.skip("needs Helm: put helm, micromamba or conda on PATH, and run `make helm`")


def template(
    helm: str, *options: str, values: str = "{}", release: str = "raft", chart: Path = CHART
) -> subprocess.CompletedProcess[str]:
    """Run `helm template` with `values` as JSON."""
    command = [helm, "template", release, str(chart), f"--namespace={NAMESPACE}", "--values=-", *options]
    no_cluster = {**os.environ, **SHORT_GO_PROCESS, "KUBECONFIG": os.devnull}
    return subprocess.run(command, input=values, env=no_cluster, capture_output=True, text=True, timeout=180)


template_once = functools.cache(template)


def read_manifests(done: subprocess.CompletedProcess[str]) -> Manifests:
    assert done.returncode == 0, done.stderr
    manifests = [manifest for manifest in yaml.load_all(done.stdout, yaml.CSafeLoader) if manifest]
    by_name = {(manifest["kind"], manifest["metadata"]["name"]): manifest for manifest in manifests}
    assert len(by_name) == len(manifests), "two resources of one kind have the same name"
    return by_name


@pytest.fixture(scope="session")
def empty_cluster() -> Iterator[tuple[str, ...]]:
    """Options with which Helm renders as in a first `helm install`."""
    with serving([]) as server:
        yield *READING[1:], f"--kube-apiserver={server}"


@pytest.fixture
def render(helm: str, empty_cluster: tuple[str, ...]) -> Callable[..., Manifests]:
    """Return all resources of a new release, including hooks and tests. The caller may change them."""

    def render(values: Manifest | None = None, release: str = "raft") -> Manifests:
        return read_manifests(template_once(helm, *empty_cluster, values=json.dumps(values or {}), release=release))

    return render


@pytest.fixture(params=VALUE_SETS.values(), ids=VALUE_SETS)
def values(request: pytest.FixtureRequest) -> Manifest:
    """Run the test with each set of values; together they reach every branch of the templates."""
    return request.param


def pod_template(manifest: Manifest) -> Manifest | None:
    """Return the pod that a manifest is or creates, if any."""
    if manifest["kind"] == "CronJob":
        return manifest["spec"]["jobTemplate"]["spec"]["template"]
    return manifest if manifest["kind"] == "Pod" else manifest.get("spec", {}).get("template")


def pod_spec(manifest: Manifest) -> Manifest | None:
    return (pod_template(manifest) or {}).get("spec")
