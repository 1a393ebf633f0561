"""What playbooks/check.yml concludes from its client's report and from the diagnosis."""

from unittest.mock import Mock

import pytest

from raft_zmq.errors import RaftLabError
from raftlab.clusters.evidence import __main__ as evidence
from raftlab.clusters.evidence import probe_pod
from raftlab.clusters.evidence.probe import Probe
from raftlab.clusters.kubernetes.diagnosis.finding import CERTAIN, Finding
from raftlab.clusters.kubernetes.diagnosis.volumes import NO_VOLUME
from raftlab.clusters.kubernetes.diagnosis.watching import PodsError
from raftlab.clusters.kubernetes.release import Release
from raftlab.verdict.parsers.evidence_file import Observation, Period

VOLUME = Finding(problem=NO_VOLUME, target="statefulset/raft", field="spec.volumeClaimTemplates", timeout_s=CERTAIN)
UDP = Finding(problem="It forwards UDP.", target="service/service-raft", field="spec.ports[].protocol")
SEEN = Observation(ts="", node="raft-0", term=1, leader="raft-0", applied=1, digest="a")


@pytest.mark.parametrize(
    ("members", "problems", "causes"),
    [(("raft-0",), (), []), (("raft-0",), ("No response.",), [UDP]), (("raft-0", "raft-1"), (), [UDP])],
    ids=["serves", "client had a problem", "member is silent"],
)
def test_finding_is_a_warning_unless_it_may_explain_a_problem(monkeypatch, capsys, members, problems, causes):
    monkeypatch.setattr(evidence, "find_nodes", Mock())
    monkeypatch.setattr(evidence, "diagnose_nodes", lambda *_: [VOLUME, UDP])

    cause = evidence._explain(Release(), Period(begin="", members=members, observations=(SEEN,), problems=problems))

    assert (cause.findings if cause else []) == causes
    assert f"Warning: {NO_VOLUME}" in capsys.readouterr().out


def test_stuck_rollout_stops_the_check_only_if_no_node_runs(monkeypatch):
    pods = [
        {"status": {"containerStatuses": [{"name": "raft", "state": {state: {}}}]}} for state in ("waiting", "running")
    ]
    monkeypatch.setattr(probe_pod, "wait_for_nodes", Mock(side_effect=PodsError("No image.")))
    monkeypatch.setattr(probe_pod, "node_pods", lambda _: pods)
    probe_pod._wait_for_rollout(Release(), {}, print)

    pods.pop()
    with pytest.raises(PodsError):
        probe_pod._wait_for_rollout(Release(), {}, print)


def test_service_that_does_not_respond_is_a_problem():
    probe = Probe(Mock(status=Mock(side_effect=RaftLabError("timeout"))), "")

    probe._ask_through("service-raft:6000")

    assert probe.period["problems"] == ["No node responded through the Service service-raft:6000: timeout"]
