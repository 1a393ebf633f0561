"""Test web_service.py on a real node, which finds free ports by itself: pytest test_web_service.py"""

import json
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from http.client import HTTPConnection
from pathlib import Path

import pytest

from raft_zmq import RaftClient

TIMEOUT_S = 30


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Path]:
    """The directory of a cluster with one node."""
    try:
        local("up", tmp_path, "--nodes=1")
        yield tmp_path
    finally:
        local("down", tmp_path)


def test_two_instances_survive_an_outage(cluster: Path) -> None:
    with RaftClient(cluster / "client.yaml", timeout_s=TIMEOUT_S) as raft, instance(cluster) as (first, process):
        with instance(cluster) as (second, _):
            assert raft.get(b"web/leader") == first.encode()

            local("kill", cluster, "n1")
            wait_until(lambda: not page(first)["leader"])  # its lock has run out
            local("start", cluster, "n1")
            wait_until(lambda: page(first)["leader"] or page(second)["leader"])
            assert len(raft.get_prefix(b"web/instances/")) == 2

            raft.put(b"web/config/greeting", b"hola")
            process.terminate()
            wait_until(lambda: page(second) == {"greeting": "hola", "leader": True})

        wait_until(lambda: not raft.get_prefix(b"web/instances/"))


def local(verb: str, directory: Path, *arguments: str) -> None:
    subprocess.run(["raftctl", "local", verb, "--dir", directory, *arguments], check=True)


@contextmanager
def instance(cluster: Path) -> Iterator[tuple[str, subprocess.Popen[str]]]:
    """Run the service, and yield its address and its process."""
    command = [sys.executable, str(Path(__file__).with_name("web_service.py")), str(cluster / "client.yaml")]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        try:
            assert process.stdout is not None
            yield process.stdout.readline().strip(), process
        finally:
            process.terminate()


def page(address: str) -> dict[str, object]:
    connection = HTTPConnection(address, timeout=TIMEOUT_S)
    connection.request("GET", "/")
    with connection.getresponse() as response:
        return dict(json.load(response))


def wait_until(condition: Callable[[], object]) -> None:
    deadline_s = time.monotonic() + TIMEOUT_S
    while not condition():
        assert time.monotonic() < deadline_s, f"still not true after {TIMEOUT_S} s"
        time.sleep(0.1)
