"""How a release is prepared for an experiment, which may need more pods than Kubernetes gives to it."""

from pathlib import Path
from types import SimpleNamespace

import pytest

from raft_zmq.errors import RaftLabError
from raftlab.clusters.backups import online
from raftlab.clusters.backups.online import back_up
from raftlab.experiments.our_nodes import kubernetes, release_nodes
from raftlab.experiments.our_nodes.kubernetes import Kubernetes
from raftlab.experiments.plan import catalog
from tests.support.kubectl import FORBIDDEN, chart_nodes, made

NO_QUOTA = {"type": "Warning", "involvedObject": {"uid": "raft"}, "reason": "FailedCreate", "message": "exceeded quota"}


class Cluster:
    """Stands in for the Control of a release's nodes. A quota allows four pods, which join at once."""

    def __init__(self):
        self.replicas = 3
        self.backups = []
        self.voters = ["raft-0", "raft-1", "raft-2"]

    def scale(self, call):
        self.replicas = int(call.options["replicas"])
        self.voters = [f"raft-{number}" for number in range(min(self.replicas, 4))]
        return ""

    def statuses(self):
        return {"raft-0": SimpleNamespace(role="leader", term=1, outgoing=(), learners=(), voters=self.voters)}

    def remove_members(self, names, _limit_s):
        self.voters = [name for name in self.voters if name not in names]

    def fault(self, *_):
        return ""

    close = fault


@pytest.fixture
def cluster(kubectl, monkeypatch, tmp_path):
    cluster = Cluster()
    nodes = chart_nodes(containers=[{"name": "raft", "image": "raft-zmq-server:1@sha256:4bc4"}])
    kubectl.objects = [nodes, made("ConfigMap", "raft"), made("Event", "quota") | NO_QUOTA]
    kubectl.replies = {" scale ": cluster.scale, " exec ": ""}
    monkeypatch.setattr(release_nodes, "start_beside", lambda *_, **__: None)
    monkeypatch.setattr("raftlab.experiments.our_nodes.raft_nodes.connect", lambda *_, **__: cluster)
    monkeypatch.setattr(release_nodes, "RUNS", tmp_path)
    monkeypatch.setattr(online, "back_up", lambda _nodes, file, _wait_s: cluster.backups.append(file))
    monkeypatch.chdir(tmp_path)
    for name, value in {"PLACE_S": 0.0, "START_S": 0.01}.items():
        monkeypatch.setattr(kubernetes, name, value)
    return cluster


def test_release_gets_its_own_size_again(cluster, tmp_path):
    with pytest.raises(RaftLabError, match="exceeded quota"), Kubernetes() as platform:
        platform.prepare(catalog.read(catalog.find("no-majority")), 1, tmp_path)
    assert (cluster.replicas, len(cluster.voters)) == (3, 3)


def test_only_the_first_experiment_waits_for_a_machine(cluster, tmp_path, capsys):
    with Kubernetes() as platform:
        for name in ("no-majority", "figure-8"):
            with pytest.raises(RaftLabError, match="exceeded quota"):
                platform.prepare(catalog.read(catalog.find(name)), 1, tmp_path)
        platform.prepare(catalog.read(catalog.find("leader-killed")), 1, tmp_path)
    assert capsys.readouterr().out.count("Waiting up to") == 1
    assert cluster.replicas == 3


def test_data_is_saved_before_the_first_experiment(cluster, tmp_path):
    with Kubernetes() as platform:
        for name in ("power-failure", "lost-disk"):
            platform.prepare(catalog.read(catalog.find(name)), 1, tmp_path)
            assert len(cluster.backups) == 1

    assert cluster.backups[0].parent == Path("artifacts"), "people share the directory of a run"


def test_no_experiment_runs_without_a_backup(cluster, kubectl, monkeypatch, tmp_path):
    monkeypatch.setattr(online, "back_up", back_up)
    kubectl.replies[" status "] = FORBIDDEN

    with pytest.raises(RaftLabError, match="no backup could be saved"), Kubernetes() as platform:
        platform.prepare(catalog.read(catalog.find("lost-disk")), 1, tmp_path)


def test_client_pod_inherits_a_pinned_image(cluster, monkeypatch, tmp_path):
    """No other repository has an image with the nodes' digest."""
    started = []
    monkeypatch.setattr(release_nodes, "start_beside", lambda _, _nodes, container, **__: started.append(container))

    with Kubernetes() as platform:
        platform.prepare(catalog.read(catalog.find("leader-killed")), 1, tmp_path)

    (container,) = started
    assert "image" not in container
