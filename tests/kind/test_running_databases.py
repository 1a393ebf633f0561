"""The examples of docs/build-on-it/running-database.md on kind, with this machine's PostgreSQL and Redis."""

import json
import re
import shutil
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests import ROOT
from tests.conftest import LAB_CONTEXT
from tests.kind.release import CLUSTER, Release
from tests.raftlab.servers.running import raftlab
from tests.support.commands import run
from tests.support.waiting import wait_until

pytestmark = [pytest.mark.nightly, pytest.mark.databases, pytest.mark.timeout(1200)]

EXAMPLES = ROOT / "examples" / "databases"
IMAGE = "raft-test-databases:1"
DOCKERFILE = """
FROM python:3.14-slim
COPY root /
RUN ldconfig && useradd --uid 10001 postgres && ln -s /usr/lib/postgresql/*/bin /usr/lib/postgresql/bin
ENV PYTHONPATH=/patroni PATH=/patroni/bin:$PATH
USER 10001:10001
"""
OF_THE_IMAGE = re.compile(r"lib(c|m|dl|rt|pthread|resolv|ssl|crypto)\.so")  # its own programs need their versions
START_S = 500.0  # on a busy machine
LOST = re.compile(r"([\d,]+) of [\d,]+ acknowledged writes lost")
OF_RAFT = re.compile(r"\b(term|votes?|majority)\b|§|without a quorum")


def copy_programs(root: Path) -> None:
    """Copy PostgreSQL and Redis with their libraries."""
    postgres = sorted(Path("/usr/lib/postgresql").glob("*/bin"))[-1].parent
    for folder in (postgres, Path("/usr/share/postgresql") / postgres.name, Path("/usr/share/zoneinfo")):
        ignored = shutil.ignore_patterns("bitcode", "llvmjit*", "man", "localtime")
        shutil.copytree(folder, root / folder.relative_to("/"), ignore=ignored, symlinks=True)
    redis = [str(shutil.which(name)) for name in ("redis-server", "redis-cli")]
    libraries = re.findall(r"=> (/\S+)", run("ldd", *redis, *map(str, (postgres / "bin").iterdir())))
    for folder, files in (
        ("bin", redis),
        ("lib", {library for library in libraries if not OF_THE_IMAGE.search(library)}),
    ):
        (root / "usr/local" / folder).mkdir(parents=True)
        for file in files:
            shutil.copy(file, root / "usr/local" / folder)


@pytest.fixture(scope="module")
def image(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Build it without a network, which the Dockerfile of the examples needs."""
    folder = tmp_path_factory.mktemp("image")
    copy_programs(folder / "root")
    patroni = folder / "root" / "patroni"
    wheels = ("--only-binary=:all:", "--python-version=3.14", "--no-compile", "patroni[kubernetes,psycopg3]")
    run(sys.executable, "-m", "pip", "install", f"--target={patroni}", *wheels, timeout_s=START_S)
    for script in (patroni / "bin").iterdir():
        script.write_text("#!/usr/bin/env python\n" + script.read_text().partition("\n")[2])
    (folder / "Dockerfile").write_text(DOCKERFILE)
    run("docker", "build", f"--tag={IMAGE}", str(folder), timeout_s=START_S)
    run("kind", "load", "docker-image", IMAGE, f"--name={CLUSTER}", timeout_s=START_S)
    yield
    run("docker", "image", "rm", IMAGE)


@contextmanager
def running(name: str) -> Iterator[Release]:
    """Start an example in a namespace of its own. etcd gets the image that Kubernetes itself runs."""
    lab = Release(LAB_CONTEXT, f"raft-test-{name}")
    pods = json.loads(
        Release(LAB_CONTEXT, "kube-system").kubectl("get", "pods", "--selector=component=etcd", "-o=json")
    )
    manifest = (EXAMPLES / f"{name}.yaml").read_text().replace("databases:1", IMAGE)
    manifest = re.sub(r"\S+/etcd:\S+", pods["items"][0]["spec"]["containers"][0]["image"], manifest)
    lab.create_namespace()
    try:
        lab.kubectl("apply", "--filename=-", text=manifest)
        run(*lab.kubectl_command(), "rollout", "status", f"statefulset/{name}", timeout_s=START_S)
        yield lab
    finally:
        lab.kubectl("delete", "namespace", lab.namespace)


@pytest.fixture
def judge(tmp_path: Path, image: None) -> Callable[[Release, str], tuple[int, str]]:
    """Run an experiment with the file of an example."""

    def run_experiment(lab: Release, experiment: str) -> tuple[int, str]:
        text = (EXAMPLES / f"{lab.namespace.removeprefix('raft-test-')}-db.yaml").read_text()
        (tmp_path / "db.yaml").write_text(text.replace("busybox:stable", IMAGE))
        place = ("--server=db.yaml", f"--context={LAB_CONTEXT}", f"--namespace={lab.namespace}", "--yes")
        return raftlab(tmp_path, "experiment", "run", experiment, *place)

    return run_experiment


def assert_loses(code: int, output: str) -> None:
    assert code == 1, output
    assert LOST.findall(output)[:1] not in ([], ["0"]), output
    assert "lost-write" in output
    assert "bug-report" not in output
    assert not OF_RAFT.search(output.partition("Node output")[0]), output


def test_redis_loses_writes(judge):
    with running("redis") as lab:
        wait_until(lambda: lab.kubectl("logs", "deployment/sentinel").count("+sentinel ") >= 2, timeout_s=START_S)
        assert_loses(*judge(lab, "leader-isolated"))
        for pod in ("redis-0", "redis-1"):
            wait_until(lambda pod=pod: lab.kubectl("exec", pod, "--", "redis-cli", "dbsize").strip() == "0")


def test_postgres_loses_writes_until_it_is_synchronous(judge):
    with running("postgres") as lab:
        assert_loses(*judge(lab, "leader-isolated"))
        patroni = ("exec", "postgres-0", "--", "patronictl", "--config-file=/config/patroni.yaml")
        lab.kubectl(*patroni, "edit-config", "--force", "--set=synchronous_mode=true")
        wait_until(lambda: "Sync Standby" in lab.kubectl(*patroni, "list"), timeout_s=START_S)
        for experiment in ("leader-isolated", "leader-restarted"):
            code, output = judge(lab, experiment)
            assert code == 0, output
            assert "through service/postgres" in output


def test_etcd_loses_nothing(judge):
    with running("etcd") as lab:
        for experiment in ("leader-isolated", "leader-restarted"):
            code, output = judge(lab, experiment)
            assert code == 0, output
