"""The page at port 8080. Nodes send each other reports while somebody views it."""

import io
import json
import re
from collections.abc import Mapping

import msgspec

from raft_zmq.events import Applied, NodeStopped
from raft_zmq.node.reports import REQUEST_INTERVAL_S, Reports
from raft_zmq.observability import http
from raft_zmq.observability.log import EventLog
from raft_zmq.wire.client_messages import NodeStatus
from raft_zmq.wire.node_messages import LoggedEvent, NodeMessage, Report, ReportRequest
from tests.raft_zmq.node_status import STATUS

NODES = ("n1", "n2", "n3")


class Network:
    """Delivers reports between nodes at once, except to silent ones."""

    def __init__(self) -> None:
        self.now_s = 0.0
        self.silent: set[str] = set()
        self.disconnected: set[str] = set()
        self.nodes = {name: self._node(name) for name in NODES}

    def _node(self, name: str) -> Reports:
        role = "leader" if name == "n1" else "follower"
        status = msgspec.structs.replace(STATUS, node_id=name, role=role, peers=())
        report = Report(status, (LoggedEvent("2026-01-02T03:04:05.678901Z", "info", f"{name} started"),))

        def to_peer(peer: str, message: NodeMessage) -> bool:
            if peer == name or peer in self.disconnected:
                return False
            if peer not in self.silent:
                self.nodes[peer].receive(name, message)
            return True

        return Reports(lambda: report, lambda: NODES, to_peer, lambda: self.now_s)

    def view(self, now_s: float) -> Mapping[str, object]:
        """The data that the page of n1 gets."""
        self.now_s, reports = now_s, self.nodes["n1"]
        reports.collect(now_s)
        return json.loads(http.cluster_data(reports.latest(now_s)))


def test_first_request_shows_all_nodes() -> None:
    shown = Network().view(0.0)
    assert shown["responding"] == ["n1", "n2", "n3"]
    assert shown["health"] == ["3 of 3 voters responding. The cluster tolerates 1 failure."]
    assert [member["events"][0][2] for member in shown["members"]] == [f"{name} started" for name in NODES]


def test_title_names_the_leader_of_the_latest_term() -> None:
    terms = {"n1": 2, "n2": 3, "n3": 4}
    statuses = [msgspec.structs.replace(STATUS, node_id=name, role="leader", term=terms[name]) for name in NODES]
    members = [http.MemberReport(each.node_id, each, (), each.node_id != "n3", 0.0) for each in statuses]
    shown = json.loads(http.cluster_data(members))
    assert shown["leader"] == "n2"
    assert shown["title"] == f"n2 is the leader of Raft cluster {STATUS.cluster_id} in term 3"


def test_node_that_fell_silent_since_the_last_request_does_not_count() -> None:
    network = Network()
    network.view(0.0)
    network.silent = {"n3"}

    shown = network.view(60.0)
    assert shown["responding"] == ["n1", "n2"]
    assert shown["members"][2]["status"]["node_id"] == "n3", "the page still shows its last state"
    assert shown["members"][2]["silent_s"] == 60.0

    network.silent = set()
    assert network.view(61.0)["responding"] == ["n1", "n2", "n3"]


def test_request_waits_only_for_connected_members() -> None:
    network = Network()
    network.silent, network.disconnected = {"n2"}, {"n3"}
    reports = network.nodes["n1"]
    assert not reports.collect(0.0)

    network.nodes["n2"].receive("n1", ReportRequest())
    assert reports.collect(0.0)


def test_viewer_waits_for_its_turn_right_after_another() -> None:
    network = Network()
    network.view(0.0)
    since_s = network.now_s = REQUEST_INTERVAL_S / 2
    assert not network.nodes["n1"].collect(since_s)

    network.now_s = REQUEST_INTERVAL_S
    assert network.nodes["n1"].collect(since_s)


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
