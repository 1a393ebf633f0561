"""The metrics of a node in Prometheus's format."""

import time

import msgspec
import pytest
from prometheus_client.parser import text_string_to_metric_families

from raft_zmq.measures import Measures
from raft_zmq.observability.metrics import Metrics
from tests.raft_zmq.node_status import STATUS

TRANSPORT = {"peer_messages_sent": 12, "keys_rejected": {"unknown": 2, "revoked": 1}, "requests_rejected": {}}


def samples(metrics: Metrics) -> dict[tuple[str, tuple[str, ...]], float]:
    families = text_string_to_metric_families(metrics.render().decode())
    return {
        (sample.name, tuple(sample.labels.values())): sample.value for family in families for sample in family.samples
    }


def test_gauges_come_from_the_status():
    found = samples(Metrics(Measures(), lambda: STATUS, dict))
    for name, want in {
        "raft_term": 4,
        "raft_commit_index": 21,
        "raft_last_applied_index": 20,
        "raft_last_log_index": 22,
        "raft_snapshot_index": 10,
        "raft_ready": 1,
        "raft_wal_bytes": 16 << 20,
        "raft_sessions": 3,
        "raft_keys": 7,
        "raft_uptime_seconds": 1.5,
    }.items():
        assert found[name, ()] == want
    assert found["raft_peer_match_index", ("n3",)] == 5
    assert (found["raft_peer_active", ("n2",)], found["raft_peer_active", ("n3",)]) == (1, 0)


@pytest.mark.parametrize(
    ("metric", "want"),
    [
        ("raft_role", {"follower": 0, "pre_candidate": 0, "candidate": 0, "leader": 1}),
        ("raft_disk", {"usable": 0, "full": 1, "deleted": 0}),
        ("raft_memory", {"good": 0, "full": 1}),
        ("raft_memory_bytes", {"": 80}),
        ("raft_memory_limit_bytes", {"": 100}),
    ],
)
def test_current_state_has_the_value_1(metric, want):
    full = msgspec.structs.replace(STATUS, disk="full", memory="full", memory_bytes=80, memory_limit_bytes=100)
    found = samples(Metrics(Measures(), lambda: full, lambda: {}))
    assert {"".join(labels): value for (name, labels), value in found.items() if name == metric} == want


def test_leader_counts_silent_voters():
    found = samples(Metrics(Measures(), lambda: STATUS, dict))
    names = ("raft_voters", "raft_voters_silent", "raft_failures_tolerated")
    assert [found[name, ()] for name in names] == [3, 1, 0]
    follower = samples(
        Metrics(Measures(), lambda: msgspec.structs.replace(STATUS, role="follower", peers=()), lambda: {})
    )
    assert not any((name, ()) in follower for name in names), "a follower does not know which nodes run"


@pytest.mark.parametrize(
    ("can_lead", "duplicates", "tolerated"), [(True, {}, 1), (False, {}, 0), (True, {"n3": ("a:1", "b:1")}, 0)]
)
def test_only_reliable_voters_add_to_the_tolerated_failures(can_lead, duplicates, tolerated):
    peers = (STATUS.peers[0], msgspec.structs.replace(STATUS.peers[1], active=True, can_lead=can_lead))
    status = msgspec.structs.replace(STATUS, peers=peers, duplicates=duplicates, data_format=3)
    assert samples(Metrics(Measures(), lambda: status, dict))["raft_failures_tolerated", ()] == tolerated


def test_counters_show_the_events_of_the_loop():
    measures = Measures()
    metrics = Metrics(measures, lambda: STATUS, lambda: TRANSPORT)
    measures.counters.proposals += 5
    measures.counters.elections += 1
    found = samples(metrics)
    names = ("raft_proposals_total", "raft_elections_total", "raft_reads_total")
    assert [found[name, ()] for name in names] == [5, 1, 0]
    assert found["raft_transport_peer_messages_sent_total", ()] == 12
    assert found["raft_transport_keys_rejected_total", ("unknown",)] == 2
    assert found["raft_transport_keys_rejected_total", ("revoked",)] == 1


def test_histogram_has_buckets_count_and_sum():
    measures = Measures()
    for seconds in (0.0001, 0.0003, 7.0):
        measures.sync_s.observe(seconds)
    found = samples(Metrics(measures, lambda: STATUS, lambda: {}))
    buckets = [found["raft_sync_seconds_bucket", (bound,)] for bound in ("0.0001", "0.0005", "5.0", "+Inf")]
    assert buckets == [1, 2, 2, 3]
    assert found["raft_sync_seconds_count", ()] == 3
    assert found["raft_sync_seconds_sum", ()] == pytest.approx(7.0004)


def test_metrics_include_the_process():
    found = samples(Metrics(Measures(), lambda: STATUS, dict))
    assert found["process_resident_memory_bytes", ()] > 1 << 20
    assert found["process_start_time_seconds", ()] < time.time()


def test_disk_space_is_shown(tmp_path):
    found = samples(Metrics(Measures(), lambda: STATUS, dict, data_dir=str(tmp_path)))
    assert 0 < found["raft_disk_free_bytes", ()] <= found["raft_disk_bytes", ()]
