"""No client starves: a table of each kind of client (clients.py) beside each load (loads.py), on each disk.

Two rules give the bounds of all cells (bounds.py).
"""

from itertools import product
from typing import NamedTuple

from raftlab.simulation.core.simulation import Steps, TooSlowError
from raftlab.simulation.nodes.promises.bounds import Bounds
from raftlab.simulation.nodes.promises.clients import CLIENTS
from raftlab.simulation.nodes.promises.costly import CostlyCluster
from raftlab.simulation.nodes.promises.loads import LOADS

SYNCS_S = {"fast": (0.0005, 0.002), "slow": (0.009, 0.01)}  # minimum and maximum, by disk
UNREADY_S = 0.4  # followers learn of the leader's backlog with its next heartbeat


class FairnessCell(NamedTuple):
    """One cell of the fairness table. Its fields are keys of CLIENTS, LOADS and SYNCS_S."""

    client: str
    load: str
    disk: str

    def __str__(self) -> str:
        return f"{self.client} beside {self.load} on a {self.disk} disk"

    @property
    def is_built_in(self) -> bool:
        return LOADS[self.load].is_built_in

    @property
    def is_promised(self) -> bool:
        """Whether the bounds apply to this cell. They do not for concurrent writes beside costly ones.

        The leader does not measure whose writes are costly, so it shares the calls of `apply`, not their time.
        """
        return not (self.client == "concurrent writes" and LOADS[self.load].costly_s)


TABLE = tuple(map(FairnessCell._make, product(CLIENTS, LOADS, SYNCS_S)))
PROMISED_CELLS = tuple(cell for cell in TABLE if cell.is_promised)


def check_cell(cluster: CostlyCluster, cell: FairnessCell) -> None:
    """Run the cell's client beside its load, and raise TooSlowError if the client waits longer than its bound.

    The load keeps running, so each cell needs a new cluster.
    """
    for node in cluster:
        node.disk.sync_s = SYNCS_S[cell.disk]
    cluster.apply_s = LOADS[cell.load].apply_s  # a property of the state machine, also before the load starts
    cluster.scheduler.play(_check_nodes_stay_ready(cluster))

    bounds = Bounds(cluster, LOADS[cell.load], max(SYNCS_S[cell.disk]))
    try:
        CLIENTS[cell.client](cluster, bounds)
    except TooSlowError as error:
        raise TooSlowError(f"{cell}: {error}") from error


def _check_nodes_stay_ready(cluster: CostlyCluster) -> Steps:
    """Keep watching the nodes, and raise TooSlowError if no majority is ready for longer than UNREADY_S.

    No load may take a healthy majority out of its Service, which a client needs in order to connect.
    """
    ready_s = cluster.now_s
    while cluster.now_s - ready_s <= UNREADY_S:
        if sum(node.status.ready for node in cluster) > len(cluster.nodes) // 2:
            ready_s = cluster.now_s
        yield UNREADY_S / 4
    raise TooSlowError(f"the load has made a healthy majority unready for over {UNREADY_S:g} s")
