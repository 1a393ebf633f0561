"""Three pods run examples/one_job.py. Only one works at a time, while holders and leaders are killed and paused."""

import re
import secrets
from collections.abc import Iterator
from itertools import groupby
from typing import NamedTuple

import pytest

from tests.conftest import LAB_CONTEXT
from tests.infra.named_tests import ROOT
from tests.infra.releases import CHART, Releases, wait_for

pytestmark = [pytest.mark.kind, pytest.mark.slow, pytest.mark.timeout(600)]

JOB = (ROOT / "examples" / "one_job.py").read_text()
# Works without asking whether it still has the lock.
CARELESS_JOB = JOB.replace("await asyncio.sleep(0.25)", "await asyncio.to_thread(careless, job, lock.token)").replace(
    "async def one_job",
    "import time\ndef careless(job, token):\n    while True:\n        time.sleep(0.25)\n        job(token)\n"
    "async def one_job",
)
RESTART_FOREVER = 'while true; do python -c "$0" /config/client.yaml & echo $! >/tmp/pid; wait; done'
SHOW_LEADER = """
from raft_zmq import RaftClient
status = RaftClient("/config/client.yaml", timeout_s=60).status()
print(status.node_id, status.term)
"""
FAULTS = [("KILL", ""), ("STOP", ""), ("", "kill"), ("", "pause"), ("KILL", "kill"), ("STOP", "pause")]
PODS = ("job-0", "job-1", "job-2")
FAILOVER_S_MAX = 60
LINES_AFTER_A_FAULT = 8  # 2 s of work, in which a resumed process would continue with its old token


class Work(NamedTuple):
    """One run of the job. All pods of kind share one clock."""

    time: str
    pod: str
    token: int


def work(release: Releases) -> list[Work]:
    lines = release.kubectl("logs", "--selector=app=job", "--prefix", "--timestamps", "--tail=-1")
    found = re.findall(r"(?m)^\[pod/([^/]+)/\S+ (\S+) working with token (\d+)$", lines)
    return sorted(Work(time, pod, int(token)) for pod, time, token in found)


def holders(release: Releases) -> list[tuple[int, str]]:
    """Tokens and their pods, in the order in which they worked."""
    return [holder for holder, _ in groupby(work(release), lambda run: (run.token, run.pod))]


def overlap(holders: list[tuple[int, str]]) -> bool:
    tokens = [token for token, _ in holders]
    return tokens != sorted(set(tokens))


@pytest.fixture(scope="module")
def release() -> Iterator[Releases]:
    release = Releases(LAB_CONTEXT, f"lock-{secrets.token_hex(3)}")
    values = "--set=client.enabled=false,raft.fault_injection=true"
    try:
        release.helm("install", "raft", CHART, "--create-namespace", values, "--wait", "--timeout=200s")
        yield release
    finally:
        release.kubectl("delete", "namespace", release.namespace)


def start_jobs(release: Releases, program: str) -> None:
    release.kubectl("delete", "pods", "--selector=app=job")
    for pod in PODS:
        release.start_client(pod, "sh", "-c", RESTART_FOREVER, program, app="job")
    release.kubectl("wait", "pods", "--selector=app=job", "--for=condition=Ready", "--timeout=120s")
    wait_for(lambda: bool(work(release)), FAILOVER_S_MAX, "a holder")


def signal_job(release: Releases, pod: str, signal: str) -> None:
    release.kubectl("exec", pod, "--", "sh", "-c", f"kill -{signal} $(cat /tmp/pid)")


def find_leader(release: Releases) -> tuple[str, int]:
    """Wait for a leader, and return its name and term."""
    name, term = release.kubectl("exec", PODS[0], "--", "python", "-c", SHOW_LEADER).split()
    return name, int(term)


def inject(release: Releases, *, holder: str = "", leader: str = "") -> None:
    """Send a signal to the holder, inject a fault into the leader, and wait until both are replaced."""
    node, term = find_leader(release)
    before = work(release)[-1]
    if holder:
        signal_job(release, before.pod, holder)
    if leader:
        release.kubectl("exec", node, "--", "raftctl", "--timeout-s=30", "fault", node, leader, "--for=5")
        wait_for(lambda: find_leader(release)[1] > term, FAILOVER_S_MAX, "a new term")
    if holder:
        wait_for(lambda: work(release)[-1].token > before.token, FAILOVER_S_MAX, "another holder")
    if holder == "STOP":
        signal_job(release, before.pod, "CONT")
    enough = len(work(release)) + LINES_AFTER_A_FAULT
    wait_for(lambda: len(work(release)) >= enough, FAILOVER_S_MAX, "the job to continue")


def test_tokens_never_overlap(release):
    start_jobs(release, JOB)
    for holder, leader in FAULTS:
        inject(release, holder=holder, leader=leader)
    found = holders(release)
    print(f"{len(work(release))} runs of the job, by {found}")
    assert len(found) >= 5
    assert not overlap(found)


def test_job_that_ignores_the_loss_of_its_lock_overlaps(release):
    start_jobs(release, CARELESS_JOB)
    inject(release, holder="STOP")
    assert overlap(holders(release))
