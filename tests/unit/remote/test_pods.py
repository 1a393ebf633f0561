"""Waiting for pods: what Kubernetes reports decides whether it goes on."""

import json

import pytest

from raft_zmq.errors import RaftLabError
from raftlab.remote import pod_states
from tests.waiting import TIMEOUT_S

NO_CPU = "0/3 nodes are available: 3 Insufficient cpu."
PENDING = {"conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": NO_CPU}]}
READY = {"conditions": [{"type": "Ready", "status": "True"}]}
NO_IMAGE = {"containerStatuses": [{"name": "kv", "state": {"waiting": {"reason": "ErrImagePull", "message": "gone"}}}]}
QUOTA = "exceeded quota"


class Cluster:
    """Stands in for a Release. Each question about the pods gets the next state of the only pod; None is no pod."""

    def __init__(self, *states):
        self._states = [*states]

    def kubectl(self, *arguments, accept=0):
        if arguments[0] == "logs":
            return ""
        if arguments[1] == "events":
            return json.dumps({"items": [{"message": QUOTA}]})
        state = self._states.pop(0) if len(self._states) > 1 else self._states[0]
        return json.dumps({"items": [{"metadata": {"name": "kv-0"}, "status": state}] if state else []})


@pytest.fixture(autouse=True)
def short(monkeypatch):
    monkeypatch.setattr(pod_states, "PLACE_S", -1.0)
    monkeypatch.setattr(pod_states, "START_S", 0.2)
    monkeypatch.setattr(pod_states, "POLL_S", 0.01)


def test_a_machine_that_starts_on_demand_is_waited_for(capsys, monkeypatch):
    monkeypatch.setattr(pod_states, "START_S", TIMEOUT_S)
    (pod,) = pod_states.wait_until_ready(Cluster(PENDING, PENDING, READY), "")
    assert pod["metadata"]["name"] == "kv-0"
    assert capsys.readouterr().out.count(NO_CPU) == 1


@pytest.mark.parametrize(("state", "reason"), [(PENDING, NO_CPU), (NO_IMAGE, "ErrImagePull: gone"), (None, QUOTA)])
def test_the_reason_of_kubernetes_ends_the_wait(state, reason):
    with pytest.raises(RaftLabError, match=reason):
        pod_states.wait_until_ready(Cluster(state), "")
    assert reason in pod_states.why_not_ready(Cluster(state), "", 1)
