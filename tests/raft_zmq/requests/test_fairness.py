"""The promised cells of the fairness table, of which a seed checks only one. RAFT_SEED chooses another seed."""

import asyncio
import os

import msgspec
import pytest

from raft_zmq.requests.waits import Watches
from raftlab.simulation.nodes.promises.costly import CostlyCluster
from raftlab.simulation.nodes.promises.fairness import PROMISED_CELLS, FairnessCell, check_cell
from raftlab.simulation.nodes.promises.loads import LOADS

RESPONSE_S = 50e-6
COUNTED_S = 0.3


@pytest.mark.slow
@pytest.mark.parametrize("cell", PROMISED_CELLS, ids=str)
def test_client_is_served_within_its_bound(cell):
    with CostlyCluster(int(os.environ.get("RAFT_SEED", 1)), cell.is_built_in) as cluster:
        check_cell(cluster, cell)


@pytest.mark.parametrize(("seed", "load"), [(5, "a slow apply"), (72440, "an import")])
def test_bound_covers_the_first_burst_of_a_load(seed, load):
    cell = FairnessCell("a transaction", load, "slow")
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


@pytest.fixture
def watched_cluster(monkeypatch):
    """A cluster whose leader takes RESPONSE_S for each response to a watcher, half of it to accept the request."""

    def slowed(method):
        def run_slowly(*arguments, **named):
            leader.host.sleep(RESPONSE_S / 2)
            return method(*arguments, **named)

        return run_slowly

    with CostlyCluster(1, is_built_in=True) as cluster:
        leader = cluster[cluster.leader()]
        for name in ("add", "_respond"):
            monkeypatch.setattr(Watches, name, slowed(getattr(Watches, name)))
        yield cluster


def count_entries(cluster):
    """Return how many entries the leader commits in COUNTED_S, once its saved time is used up."""
    leader = cluster[cluster.leader()]
    cluster.run_for(0.5)
    before = leader.status.commit_index
    cluster.run_for(COUNTED_S)
    return leader.status.commit_index - before


def test_a_writer_keeps_two_thirds_of_its_rate_beside_busy_watchers(watched_cluster):
    writer = msgspec.structs.replace(LOADS["no load"], connections=1)
    writer.start(watched_cluster)
    alone = count_entries(watched_cluster)

    msgspec.structs.replace(writer, tasks=0, watchers=200).start(watched_cluster)

    assert count_entries(watched_cluster) > 2 / 3 * alone


def test_watchers_get_most_of_the_time_of_a_leader_that_has_no_other_work(watched_cluster):
    async def change_and_watch(client):
        watches = [client.watch(b"key", after=0) for _ in range(400)]
        while True:
            await client.put(b"key", b"")
            await asyncio.gather(*map(anext, watches))

    watched_cluster.start_client(change_and_watch)

    assert count_entries(watched_cluster) * 400 * RESPONSE_S > COUNTED_S / 2
