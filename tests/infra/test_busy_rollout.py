"""On kind, a rolling update during an import with a slow `apply` keeps serving a bystander."""

import pytest

from raftlab.node_simulator.promises.bounds import APPLIES, APPLIES_PER_CONNECTION, WAIT_S
from raftlab.node_simulator.promises.ready import FAILOVER_S
from raftlab.remote.kubernetes.objects import is_rolled_out
from tests.infra.releases import CHART, empty_namespace, wait_for

pytestmark = [pytest.mark.kind, pytest.mark.slow, pytest.mark.timeout(900)]

APPLY_S = 0.01
VALUES = """
raft: {state_machine: /app/slow.py:Slow}
extraVolumes: [{name: machine, configMap: {name: machine}}]
extraVolumeMounts: [{name: machine, mountPath: /app}]
"""
MACHINE = f"""
import time
from raft_zmq import StructMachine

class Slow(StructMachine):
    def apply(self, operation):
        time.sleep({APPLY_S} if operation == b"import" else 0)
        return b""
"""
# The pauses let a restarted node catch up.
IMPORTER = """
import asyncio
from raft_zmq import AsyncClient

async def main():
    async with AsyncClient("/config/client.yaml", timeout_s=120) as raft:
        for writes in [1500] + [200] * 100:
            await asyncio.gather(*(raft.execute(b"import") for _ in range(writes)))
            await asyncio.sleep(5)

asyncio.run(main())
"""
BYSTANDER = """
import time
from raft_zmq import RaftClient

with RaftClient("/config/client.yaml", timeout_s=60) as raft, raft.lock(b"job") as lock:
    while lock.held:
        begun_s = time.monotonic()
        raft.execute(b"")
        print(time.monotonic() - begun_s, flush=True)
        time.sleep(0.2)
"""


@pytest.fixture
def home():
    yield from empty_namespace()


def test_rolling_update_during_an_import_stops_no_bystander(home, tmp_path):
    (tmp_path / "values.yaml").write_text(VALUES)
    home.kubectl("create", "configmap", "machine", f"--from-literal=slow.py={MACHINE}")
    # The nodes keep their default CPU requests, because a starved node would stall by itself.
    home.helm("install", "raft", CHART, f"--values={tmp_path}/values.yaml", "--set=client.enabled=false", "--wait")
    before = home.pods()

    for name, program in (("bystander", BYSTANDER), ("importer", IMPORTER)):
        home.start_client(name, "python", "-c", program)
    home.kubectl("wait", "pod/bystander", "pod/importer", "--for=condition=Ready", "--timeout=120s")
    wait_for(lambda: home.kubectl("logs", "bystander"), 60, "the bystander's first write")

    home.upgrade("raft", "--set=podAnnotations.upgraded=yes")
    wait_for(lambda: is_rolled_out(home.get("statefulset", "raft")), 600, "the end of the rollout")
    assert not set(home.pods().values()) & set(before.values())

    printed = home.kubectl("logs", "bystander")
    assert "Traceback" not in printed, printed[-3000:]
    slowest_s = max(map(float, printed.split()))
    print(f"The bystander's slowest write took {slowest_s:.2f} s.")
    assert [home.get("pod", name)["status"]["phase"] for name in ("bystander", "importer")] == ["Running"] * 2
    assert slowest_s < WAIT_S + (APPLIES + APPLIES_PER_CONNECTION) * APPLY_S + FAILOVER_S
