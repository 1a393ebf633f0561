"""The page at port 8080. Nodes send each other reports while somebody views it."""

import io
import json
import re
from collections.abc import Mapping

import msgspec

from raft_zmq.events import Applied, NodeStopped
from raft_zmq.node.reports import Reports
from raft_zmq.observability import http
from raft_zmq.observability.log import EventLog
from raft_zmq.wire.client_messages import NodeStatus
from raft_zmq.wire.node_messages import LoggedEvent, NodeMessage, Report
from tests.unit.node_status import STATUS

NODES = ("n1", "n2", "n3")


class Network:
    """Delivers reports between nodes at once, except to silent ones."""

    def __init__(self) -> None:
        self.silent: set[str] = set()
        self.nodes = {name: self._node(name) for name in NODES}

    def _node(self, name: str) -> Reports:
        role = "leader" if name == "n1" else "follower"
        status = msgspec.structs.replace(STATUS, node_id=name, role=role, peers=())
        report = Report(status, (LoggedEvent("2026-01-02T03:04:05.678901Z", "info", f"{name} started"),))

        def to_peer(peer: str, message: NodeMessage) -> bool:
            if peer not in self.silent:
                self.nodes[peer].receive(name, message)
            return peer not in self.silent

        return Reports(lambda: report, to_peer)

    def view(self, now_s: float) -> Mapping[str, object]:
        """The data that the page of n1 gets."""
        return json.loads(http.cluster_data(self.nodes["n1"].refresh(now_s, NODES)))


def test_page_shows_all_nodes_after_first_refresh() -> None:
    network = Network()
    network.view(0.0)
    shown = network.view(0.2)
    assert shown["responding"] == ["n1", "n2", "n3"]
    assert shown["health"] == ["3 of 3 voters responding. The cluster tolerates 1 failure."]
    assert [member["events"][0][2] for member in shown["members"]] == [f"{name} started" for name in NODES]


def test_page_keeps_last_state_of_silent_node() -> None:
    network = Network()
    network.view(0.0)
    network.silent = {"n3"}
    network.view(60.0)  # the page was in the background for a minute
    assert network.view(61.0)["responding"] == ["n1", "n2", "n3"]
    shown = network.view(62.0)
    assert shown["responding"] == ["n1", "n2"]
    assert shown["members"][2]["status"]["node_id"] == "n3"
    assert shown["members"][2]["silent_s"] == 2.0
    network.silent = set()
    network.view(63.0)
    assert network.view(64.0)["responding"] == ["n1", "n2", "n3"]


def test_recent_events_omit_applied_entries() -> None:
    log = EventLog("n1", stream=io.BytesIO())
    log.emit(Applied(index=8, entry_term=1, digest="0" * 16), term=1)
    log.emit(NodeStopped(reason="SIGTERM"))
    assert [event.text for event in log.recent()] == ["stopped: SIGTERM"]


def test_page_uses_existing_fields() -> None:
    page = http.CLUSTER_PAGE.read_text()
    used = set(re.findall(r"\bstatus\??\.(\w+)", page))
    assert used
    assert used <= {field.name for field in msgspec.structs.fields(NodeStatus)}
    assert "://" not in page, "no external resources"
