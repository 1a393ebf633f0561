"""A node's Prometheus metrics, built from measures.py on each scrape.

Names begin with `raft_` and end with their unit. Gauges come from the same NodeStatus as GET /status.
"""

import shutil
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Final

import msgspec
from prometheus_client import CollectorRegistry, ProcessCollector, generate_latest
from prometheus_client.core import (
    CounterMetricFamily,
    GaugeMetricFamily,
    HistogramMetricFamily,
    InfoMetricFamily,
    Metric,
    StateSetMetricFamily,
)
from prometheus_client.registry import Collector

from raft_zmq.measures import Measures
from raft_zmq.wire.client_messages import NodeStatus

# Counts by name; some counts are broken down by reason.
TransportCounts = Mapping[str, int | Mapping[str, int]]

_GAUGES: Final = {
    "term": ("raft_term", "Current term (Figure 2)"),
    "commit_index": ("raft_commit_index", "Last entry known to be committed (Figure 2)"),
    "last_applied": ("raft_last_applied_index", "Last entry that the state machine has applied (Figure 2)"),
    "first_log_index": ("raft_first_log_index", "Index of the first log entry"),
    "last_log_index": ("raft_last_log_index", "Index of the last log entry"),
    "snapshot_index": ("raft_snapshot_index", "Last entry in the newest snapshot"),
    "ready": ("raft_ready", "1 if the node knows a leader, and has reconnected and caught up"),
    "wal_bytes": ("raft_wal_bytes", "Size of the write-ahead log on disk"),
    "sessions": ("raft_sessions", "Open client sessions (thesis 6.3)"),
    "keys": ("raft_keys", "Keys in the state machine"),
    "memory_bytes": ("raft_memory_bytes", "Memory usage that counts toward the limit; 0 if there is no limit"),
    "memory_limit_bytes": ("raft_memory_limit_bytes", "Memory limit of the node's cgroup; 0 if there is none"),
    "uptime_s": ("raft_uptime_seconds", "Time since the node started"),
}

_STATES: Final = {
    "role": ("Role (§5.1)", ("follower", "pre_candidate", "candidate", "leader")),
    "disk": ("Whether the disk has space for the log", ("usable", "full", "deleted")),
    "memory": ("Whether memory is full, in which case a leader rejects writes", ("good", "full")),
}


class Metrics(Collector):
    """Renders GET /metrics. Any thread may call `render`.

    `status` is as in HttpServer. `transport` returns the transport counters, and `levels` the current numbers of
    pending requests. Any thread may call both. `data_dir` selects the disk whose space is reported.
    """

    def __init__(
        self,
        measures: Measures,
        status: Callable[[], NodeStatus],
        transport: Callable[[], TransportCounts],
        levels: Callable[[], Mapping[str, int]] = dict,
        data_dir: str = "",
    ) -> None:
        self._measures = measures
        self._status = status
        self._transport = transport
        self._levels = levels
        self._data_dir = data_dir
        self._registry = CollectorRegistry()
        self._registry.register(self)
        ProcessCollector(registry=self._registry)

    def render(self) -> bytes:
        """Return the page in the Prometheus text format. Raises TimeoutError if `status` does."""
        return generate_latest(self._registry)

    def collect(self) -> Iterator[Metric]:
        """Create the metric families; the registry calls this on each scrape."""
        yield from _of_status(self._status())
        yield from _of_counts("raft_", msgspec.structs.asdict(self._measures.counters))
        yield from _of_counts("raft_transport_", self._transport())
        for name, level in self._levels().items():
            yield GaugeMetricFamily(f"raft_{name}", f"Current number of {name.replace('_', ' ')}", value=level)
        if self._data_dir and Path(self._data_dir).exists():  # it may have been deleted
            disk = shutil.disk_usage(self._data_dir)
            yield GaugeMetricFamily(
                "raft_disk_bytes", "Size of the disk that holds the data directory", value=disk.total
            )
            yield GaugeMetricFamily(
                "raft_disk_free_bytes", "Free space on the disk that holds the data directory", value=disk.free
            )
        if saved_s := self._measures.backup_at_s:  # omitted otherwise: backups may come from another node
            text = "Unix time when a client last saved a backup from this node"
            yield GaugeMetricFamily("raft_backup_timestamp_seconds", text, value=saved_s)
        for name, histogram, text in (
            ("raft_sync_seconds", self._measures.sync_s, "Duration of log syncs"),
            ("raft_commit_seconds", self._measures.commit_s, "Time from a write's arrival to its commit"),
            ("raft_turn_seconds", self._measures.turn_s, "Duration of event loop iterations"),
        ):
            yield HistogramMetricFamily(name, text, buckets=histogram.buckets(), sum_value=histogram.sum_s)


def _of_status(status: NodeStatus) -> Iterator[Metric]:
    info = {"version": status.version, "cluster_id": status.cluster_id, "incarnation": status.incarnation}
    yield InfoMetricFamily("raft_node", "Version and IDs of the node", value={"node_id": status.node_id, **info})
    for field, (text, states) in _STATES.items():
        value = {state: state == getattr(status, field) for state in states}
        yield StateSetMetricFamily(f"raft_{field}", text, value=value)
    for field, (name, text) in _GAUGES.items():
        yield GaugeMetricFamily(name, text, value=float(getattr(status, field)))
    yield GaugeMetricFamily("raft_damaged_files", "Files that await a repair", value=len(status.damaged_files))
    snapshot_failed = GaugeMetricFamily(
        "raft_snapshot_failed", "1 if the last snapshot has failed, so that the log keeps growing", labels=["field"]
    )
    snapshot_failed.add_metric([status.unrestorable_field], float(status.snapshot_failed))
    yield snapshot_failed
    match_index = GaugeMetricFamily("raft_peer_match_index", "The leader's matchIndex (Figure 2)", labels=["peer"])
    active = GaugeMetricFamily("raft_peer_active", "1 if the peer is responding to the leader", labels=["peer"])
    for peer in status.peers:
        match_index.add_metric([peer.node_id], peer.match_index)
        active.add_metric([peer.node_id], float(peer.active))
    yield match_index
    yield active
    backlog = GaugeMetricFamily(
        "raft_peer_backlog_bytes", "Estimated backlog of a follower that lags", labels=["peer", "bottleneck"]
    )
    for lag in status.lagging:
        backlog.add_metric([lag.peer, lag.bottleneck], lag.backlog_bytes)
    yield backlog
    if status.role == "leader":
        running = {status.node_id, *(peer.node_id for peer in status.peers if peer.active)}
        voters = status.every_voter()
        silent = sum(name not in running for name in voters)
        reliable = running.difference(status.stuck_voters(), status.unrecorded_voters(), status.duplicates)
        yield GaugeMetricFamily("raft_voters", "Voters in the configuration (on the leader)", value=len(voters))
        yield GaugeMetricFamily("raft_voters_silent", "Voters that are not responding to the leader", value=silent)
        yield GaugeMetricFamily(
            "raft_failures_tolerated",
            "Number of additional voters that can fail without an outage (on the leader)",
            value=max(0, status.spare_voters(reliable)),
        )


def _of_counts(prefix: str, counts: TransportCounts) -> Iterator[Metric]:
    for name, count in counts.items():
        text = f"{name.replace('_', ' ').capitalize()} since the node started"
        if isinstance(count, int):
            yield CounterMetricFamily(prefix + name, text, value=count)
            continue
        family = CounterMetricFamily(prefix + name, f"{text}, by reason", labels=["reason"])
        for reason, number in dict(count).items():  # a copy, because the loop may add a reason
            family.add_metric([reason], number)
        yield family
