"""The table of metrics, from a scrape of a leader that exports all of them."""

import inspect
import re
from typing import Final
from unittest.mock import MagicMock

import msgspec
from prometheus_client import generate_latest
from prometheus_client.parser import text_string_to_metric_families

from raft_zmq.measures import Counters, Measures
from raft_zmq.observability.metrics import Metrics
from raft_zmq.requests.requests import Requests
from raft_zmq.transport.rejections import TransportCounters
from raft_zmq.wire.client_messages import LaggingFollower, NodeStatus
from tools.reference.markdown import table

_COMMENTED_FIELD: Final = re.compile(r"^    (\w+): [^#\n]+  # (.+)$", re.MULTILINE)


def reference() -> str:
    notes = _notes("raft_", Counters) | _notes("raft_transport_", TransportCounters)
    scrape = generate_latest(_metrics_of_a_leader()).decode()

    rows = []
    for family in text_string_to_metric_families(scrape):
        sample = family.samples[0]
        name = sample.name.removesuffix("_bucket")
        labels = ", ".join(f"`{label}`" for label in sample.labels if label != "le")
        rows.append((f"`{name}`", family.type, labels, family.documentation + notes.get(family.name, "")))
    return table(("metric", "type", "labels", "meaning"), sorted(rows))


def _notes(prefix: str, counters: type) -> dict[str, str]:
    """A counter's help text only repeats its name, so the page adds the comment on its field."""
    fields = _COMMENTED_FIELD.findall(inspect.getsource(counters))
    return {prefix + name: f": {comment}" for name, comment in fields}


def _metrics_of_a_leader() -> Metrics:
    """The values do not matter, but some metrics appear only with a peer, a backup or a rejected message."""
    status = MagicMock(NodeStatus, role="leader", node_id="n1", cluster_id="raft", version="1", incarnation="1")
    status.peers = [MagicMock(node_id="n2")]
    status.lagging = [LaggingFollower(peer="n2", backlog_entries=1, backlog_bytes=1, bottleneck="disk")]
    status.spare_voters.return_value = 0

    measures = Measures()
    measures.backup_at_s = 1.0

    transport = msgspec.structs.asdict(TransportCounters())
    for count in transport.values():
        if isinstance(count, dict):
            count["any reason"] = 1

    levels = Requests.levels(MagicMock())
    return Metrics(measures, lambda: status, lambda: transport, lambda: levels, data_dir=".")
