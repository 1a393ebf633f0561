"""The options of a simulated cluster."""

from raft_zmq.core.config import Config
from raftlab.simulation.core.network import NORMAL, Conditions


class Options(Config, frozen=True, kw_only=True):
    """Cluster options, plus the core settings shared by all servers. Times are in seconds, sizes in bytes."""

    node_id: str = ""  # each server sets this field and the next one
    incarnation: str = ""
    servers: int = 3  # number of initial members
    grow_to: int = 0  # number of voters to reach by adding servers; 0: add none
    established: bool = True  # False: the cluster is created during the run
    overlap: bool = False  # whether a server processes inputs during a sync
    sync_s: tuple[float, float] = (0.0, 0.0)  # minimum and maximum duration of a sync
    conditions: Conditions = NORMAL
    drift_max: float = 0.0  # maximum clock drift, as a fraction
    snapshot_entries: int = 0  # number of applied entries between two snapshots; 0: no snapshots
    snapshot_s: float = 0.02  # time to write a snapshot
    keep_snapshots_open: bool = True  # whether a snapshot can still be sent after a newer one was written
    chunk_bytes: int = 200
    clients: int = 0
    keys: int = 3
    think_s: float = 0.05  # average time between two operations of a client
    session_ttl_ms: int = 60_000
    clock_interval_s: float = 0.0  # interval at which a leader advances cluster time; 0: never
    snapshot_log_bytes: int = 300  # so small that the leader sometimes compacts entries that a follower still needs
