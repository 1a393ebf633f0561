"""Retries are bounded: after an outage, a client's pending work does not grow with the length of the outage."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from random import Random

from raft_zmq.client.async_client import AsyncClient
from raft_zmq.client.client import RaftClient
from raftlab.simulation.core.simulation import TooSlowError
from raftlab.simulation.nodes.host import SimulatedHost
from raftlab.simulation.nodes.promises.costly import CostlyCluster
from raftlab.simulation.nodes.workloads import CLIENT_ERRORS

ATTEMPTS = 20
TIMEOUT_S = 0.05
SETTLE_S = 1.0  # for the retries that are left
ENTRIES_MAX = 12  # the new leader's, its clock's, and those of the attempts that were sent as the outage began


def check_retries_are_bounded(cluster: CostlyCluster, rng: Random) -> None:
    """Check that a client's failed attempts during an outage leave only a few writes for later.

    A program keeps trying a lock during an outage. Afterward, the log shows how much work its client had left.
    """
    host = cluster.client_host()
    attempted = host.new_latch()
    program = rng.choice((_try_locks_in_thread, _try_locks_in_task))

    end_outage = rng.choice((_fill_disks, _stop_followers))(cluster)
    host.start_thread("program", lambda: program(cluster, host, attempted.set))
    cluster.run_until(lambda: attempted.is_set, f"{ATTEMPTS} failed attempts")

    before = _last_index(cluster)
    end_outage()
    with cluster.client() as client:
        cluster.run_until(lambda: _can_write(client), "the outage to end")
    cluster.run_for(SETTLE_S)
    host.kill()

    if (entries := _last_index(cluster) - before) > ENTRIES_MAX:
        raise TooSlowError(f"{ATTEMPTS} attempts to lock failed during an outage, and left {entries} writes for later")


def _last_index(cluster: CostlyCluster) -> int:
    return max(status.last_log_index for status in cluster.statuses().values())


def _can_write(client: RaftClient) -> bool:
    with suppress(*CLIENT_ERRORS):
        client.put(b"after", b"")
        return True
    return False


def _fill_disks(cluster: CostlyCluster) -> Callable[[], None]:
    def inject(kind: str) -> None:
        with cluster.client() as client:
            for node in cluster:
                client.fault(node.address, kind)

    inject("full_disk")
    cluster.run_until(lambda: all(status.disk == "full" for status in cluster.statuses().values()), "full disks")
    return lambda: inject("clear")


def _stop_followers(cluster: CostlyCluster) -> Callable[[], None]:
    followers = cluster.followers()
    for name in followers:
        cluster[name].pause()
    cluster.run_until(lambda: not cluster.current_leader(), "the leader to step down")

    def resume() -> None:
        for name in followers:
            cluster[name].resume()

    return resume


def _try_locks_in_thread(cluster: CostlyCluster, host: SimulatedHost, report: Callable[[], None]) -> None:
    client = RaftClient(cluster.client_config(), timeout_s=TIMEOUT_S, host=host)
    for _ in range(ATTEMPTS):
        with suppress(*CLIENT_ERRORS), client.lock(b"job", wait_s=0):
            pass
    report()


def _try_locks_in_task(cluster: CostlyCluster, host: SimulatedHost, report: Callable[[], None]) -> None:
    async def try_locks() -> None:
        client = AsyncClient(cluster.client_config(), timeout_s=TIMEOUT_S, host=host)
        for _ in range(ATTEMPTS):
            with suppress(*CLIENT_ERRORS):
                async with client.lock(b"job", wait_s=0):
                    pass
        report()
        await asyncio.Event().wait()  # its retries need the loop

    host.new_loop().run(try_locks())
