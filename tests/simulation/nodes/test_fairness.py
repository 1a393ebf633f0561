"""The promised cells of the fairness table, of which a seed checks only one. RAFT_SEED chooses another seed."""

import asyncio
import os

import msgspec
import pytest

from raftlab.node_simulator.promises.costly import CostlyCluster
from raftlab.node_simulator.promises.fairness import PROMISED_CELLS, Cell, check_cell
from raftlab.node_simulator.promises.loads import LOADS


@pytest.mark.slow
@pytest.mark.parametrize("cell", PROMISED_CELLS, ids=str)
def test_client_is_served_within_its_bound(cell):
    with CostlyCluster(int(os.environ.get("RAFT_SEED", 1)), cell.is_built_in) as cluster:
        check_cell(cluster, cell)


@pytest.mark.parametrize(("seed", "load"), [(5, "a slow apply"), (72440, "an import")])
def test_bound_covers_the_first_burst_of_a_load(seed, load):
    cell = Cell("a transaction", load, "slow")
    with CostlyCluster(seed, cell.is_built_in) as cluster:
        check_cell(cluster, cell)


@pytest.mark.parametrize(
    ("sync_s", "apply_s", "is_limited"),
    [(0.001, 0.0, False), (0.01, 0.0, False), (0.001, 0.002, False), (0.001, 0.01, True)],
    ids=["idle", "always syncing", "a fifth busy", "half busy"],
)
def test_only_a_busy_leader_limits_its_responses_to_watchers(sync_s, apply_s, is_limited):
    """One client writes with pauses of 8 ms. At the limit, the last 1,000 of 2,000 responses take a second."""
    took_s = []

    async def watch_changes(client):
        revision = (await client.get_many([b"watched"])).revision
        watches = [client.watch(b"watched", after=revision) for _ in range(500)]
        await asyncio.sleep(0.5)  # for the load to use up the leader's saved time
        begun_s = cluster.now_s
        for _ in range(4):
            await asyncio.gather(client.incr(b"watched"), *map(anext, watches))
        took_s.append(cluster.now_s - begun_s)

    with CostlyCluster(1, is_built_in=True) as cluster:
        cluster.apply_s = apply_s
        for node in cluster:
            node.disk.sync_s = (sync_s, sync_s)
        msgspec.structs.replace(LOADS["light writes"], tasks=1, pause_s=0.008).start(cluster)
        cluster.wait_for_client(cluster.start_client(watch_changes))

    assert (took_s[0] > 0.8) == is_limited
