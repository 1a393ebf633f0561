"""A server that already runs on Kubernetes: its file, its pods, and the words for a primary with replicas."""

import json
import subprocess
from itertools import islice
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from raft_zmq.errors import SettingsError
from raftlab.cli.experiment_selection import select
from raftlab.cli.platforms import choose
from raftlab.clusters.kubernetes.pod_logs import stream_command
from raftlab.clusters.kubernetes.release import Release
from raftlab.experiments.judging.recovery import NodeResponses, of_pods
from raftlab.experiments.plan import targets
from raftlab.experiments.plan.experiment_format import Step
from raftlab.servers.platforms import running_pods
from raftlab.servers.platforms.running_pods import RunningDatabase, find_impossible, renaming
from raftlab.servers.platforms.server_platform import RunningPods, ServerPlatform
from raftlab.servers.pods.running_server import containers_of, database_of, owners_of
from raftlab.servers.server_yaml.reading import describes_pods, read_running
from raftlab.verdict.check import check_run
from raftlab.verdict.checks.clients import acknowledged_writes
from raftlab.verdict.facts import Fault, Histories, Primary, Run
from raftlab.verdict.reading.gather import gather
from raftlab.verdict.report.foreign import moments_of, output_of, states_of
from tests.raftlab.verdict.finding_samples import BEGIN_S, fault, put
from tests.raftlab.verdict.histories import operation
from tests.support.kubectl import Exit, made

S = 1_000_000_000


def write(folder: Path, text: str) -> Path:
    (folder / "db.yaml").write_text(text)
    return folder / "db.yaml"


@pytest.mark.parametrize(
    ("text", "error"),
    [
        (
            "pods: postgres\nclient: postgres",
            ":1: pods: expected a pod label selector, such as app=postgres, found postgres.",
        ),
        (
            "pods: a=b\nport: 1\nsecret: s\n"
            "client: {put: {url: 'http://{node}/{key}/{value}'}, get: {url: 'http://{node}/{key}'}}",
            ":3: secret: HTTP requests do not send a password.",
        ),
        ("pods: app=db", ":1: Object missing required field `client`"),
        ("pods: app=db\nclient: redis\nnode: x", ":3: unknown field node. Allowed: client, "),
        (
            "pods: app=db\nclient: redis\nport: 0",
            ":3: port: expected a port from 1 to 65535, or a mapping of node names to ports, found 0.",
        ),
        (
            "pods: app=db\nclient: {put: {url: 'http://{node}/{key}/{value}'}, get: {url: 'http://{node}/{key}'}}",
            ":2: client: no port. Add the port that the pods listen on, such as port: 2379",
        ),
    ],
)
def test_mistake_in_the_file_is_explained(tmp_path, text, error):
    path = write(tmp_path, text)
    assert describes_pods(path)
    with pytest.raises(SettingsError) as raised:
        read_running(path)
    assert f"{path}{error}" in str(raised.value)


def test_file_with_pods_selects_the_platform(tmp_path):
    path = write(tmp_path, "pods: app=db\nclient: valkey\n")
    assert choose(None, ["server"], describes_pods(path)) == ("kubernetes", RunningPods)
    database = database_of(read_running(path))
    assert database is not None
    assert database.port == 6379
    assert not describes_pods(write(tmp_path, "node: ./db {peers}\nclient: ./client\n"))


@pytest.mark.parametrize(
    ("owner", "impossible"),
    [
        ("StatefulSet", set()),
        ("Cluster", {"lose_disk"}),  # of an operator, which gives a new volume a new name
        ("ReplicaSet", {"lose_disk", "restart"}),
        (None, {"lose_disk", "restart"}),
    ],
)
def test_pods_that_would_change_their_names_are_not_deleted(owner, impossible):
    pod = {"metadata": {"ownerReferences": [{"kind": owner}]} if owner else {}}
    assert renaming(owners_of([pod])) == impossible


@pytest.mark.parametrize(
    ("policies", "protected", "labels", "spec", "action", "reason"),
    [
        ([{"app": "web"}], "", {"app": "db", "pod": "db-0"}, {}, "partition", None),
        ([{"app": "db"}], "", {"app": "db", "pod": "db-0"}, {}, "partition", "that the policy theirs allows"),
        ([{}], "", {"pod": "db-0"}, {}, "partition", "that the policy theirs allows"),
        ([], "", {"app": "db"}, {}, "partition", "no label contains the pod's name"),
        ([], "", {"pod": "db-0"}, {"hostNetwork": True}, "partition", "use hostNetwork"),
        ([], "networkpolicies", {"pod": "db-0"}, {}, "partition", "you lack permission to create"),
        ([], "pods", {}, {}, "restart", "you lack permission to delete pods"),
        ([], "persistentvolumeclaims", {}, {}, "lose_disk", "you lack permission to delete volumes"),
        ([], "", {}, {}, "pause", "rejects a privileged pod: forbidden"),
    ],
)
def test_impossible_faults_are_known_before_the_run(kubectl, policies, protected, labels, spec, action, reason):
    kubectl.objects = [made("NetworkPolicy", "theirs", podSelector={"matchLabels": each}) for each in policies]
    kubectl.replies[f"can-i delete {protected}$"] = Exit("", stdout="no")
    pod = {
        "metadata": {"name": "db-0", "labels": labels, "ownerReferences": [{"kind": "StatefulSet", "name": "db"}]},
        "spec": spec,
    }
    found = find_impossible(Release(), [pod], no_privileges="forbidden")
    assert reason in found[action] if reason else action not in found


def failover(asynchronous: bool) -> Run:
    """a-0 acknowledges 1 and 2. Then a-1 is the primary, and has only 1. A read of 3 returns the older 1."""
    operations = [
        operation("c1", 1, "put", 0 * S, 1 * S, key="k1", value="1", node="a-0"),
        operation("c1", 2, "put", 2 * S, 3 * S, key="k2", value="2", node="a-0"),
        operation("c1", 3, "put", 4 * S, 5 * S, key="k1", value="3", node="a-1"),
        operation("c1", 4, "get", 7 * S, 8 * S, key="k1", output="1", node="a-0"),
        operation("c1", 5, "get", 9 * S, 10 * S, key="k1", output="3", node="a-1"),
        operation("c1", 6, "get", 11 * S, 12 * S, key="k2", output=None, node="a-1"),
    ]
    histories = Histories(operations, has_primary=True)
    return Run(histories=histories, outputs={"a-0": Path(), "a-1": Path()}, primary=Primary(asynchronous))


def test_loss_of_a_primary_is_counted_and_explained_without_votes():
    verdict = check_run(failover(asynchronous=False))
    assert verdict.result == "failed"
    lost = next(check for check in verdict.checks if check.rule_id == "acknowledged_writes")
    assert lost.detail == "1 of 3 acknowledged writes lost, reads up to 2.0 s stale"
    loss = next(violation for violation in verdict.violations if violation.rule_id == "acknowledged_writes")
    assert (loss.finding.id, loss.finding.writes[0].node, loss.finding.read.node) == ("lost-write", "a-0", "a-1")
    texts = " ".join((violation.cause + violation.section + "".join(violation.why)) for violation in verdict.violations)
    assert not any(word in texts for word in ("§", "term", "vote", "majority"))


def test_gap_of_a_service_and_the_node_behind_it_are_found():
    run = failover(asynchronous=False)
    through_service = [
        operation("c9", 1, "put", 0 * S, 1 * S, key="k3", value="4", node="service/a"),
        operation("c9", 2, "put", 2 * S, 3 * S, key="k4", value="5", node="service/a"),
        operation("c9", 3, "get", 13 * S, 14 * S, key="k4", output=None, node="service/a"),
        operation("c9", 4, "put", 9 * S, 10 * S, key="k3", value="6", node="service/a"),
    ]
    run.histories = Histories([*run.histories.operations, *through_service], has_primary=True)
    verdict = check_run(run)
    assert verdict.checks[0].detail.endswith("no write through service/a for 7.0 s")
    losses = [violation for violation in verdict.violations if violation.rule_id == "acknowledged_writes"]
    assert len(losses) == 2


def test_pods_are_not_named_as_services():
    run = failover(asynchronous=False)
    run.outputs = {}  # as for the expectations of an experiment
    assert "through" not in acknowledged_writes(run).detail


def test_report_has_the_output_of_a_whole_failover(tmp_path):
    (tmp_path / "a-1.out").write_text("2026-01-01T00:00:20.000000Z promoted\n")
    run = Run(outputs={"a-1": tmp_path / "a-1.out"}, primary=Primary(asynchronous=False))
    fault = Fault("2026-01-01T00:00:00.000000Z", "partition", end_ts="2026-01-01T00:00:30.000000Z")
    assert [line["text"] for line in output_of(run, moments_of(fault))] == ["promoted"]


@pytest.fixture
def platform(tmp_path, monkeypatch):
    """Two pods of a StatefulSet, in a namespace where the user may do everything."""
    owned = {"ownerReferences": [{"kind": "StatefulSet", "name": "db"}]}
    pods = [{"metadata": {"name": name, **owned}, "spec": {}, "status": {"podIP": "x"}} for name in ("a-0", "a-1")]
    release = Mock(context="prod", namespace="db", kubectl=lambda *_: json.dumps({"items": pods}))
    monkeypatch.setattr(running_pods, "Guests", lambda *_: Mock(find_place_for_faults=lambda _: ""))
    return ServerPlatform(RunningDatabase(write(tmp_path, "pods: app=a\nclient: redis\n"), release, is_agreed=True))


@pytest.mark.parametrize(
    ("has_written", "silent", "status", "found"),
    [(True, [], "passed", []), (True, ["a-0"], "inconclusive", []), (False, ["a-0"], "failed", ["writes-unavailable"])],
)
def test_slow_replica_is_no_failure(has_written, silent, status, found):
    result = of_pods(NodeResponses(70.0, 0.0, 0.0, has_written, silent))
    assert (result.status, [finding.id for finding in result.findings]) == (status, found)


def test_no_fault_follows_one_that_did_not_end(platform):
    """After an error of kubectl, two faults together could stop a correct server."""
    platform.active = [targets.TargetedFault(Step(action="partition"), ("a-0",))]
    assert "may still be active" in platform.forbids(Step(action="restart"))


def test_faults_are_announced_within_80_columns(platform, capsys):
    platform.agree([*select("all", "kubernetes", platform).chosen.values()])
    shown = capsys.readouterr().out
    assert "DELETE THEM WITH THEIR VOLUMES" in " ".join(shown.split())
    assert max(map(len, shown.splitlines())) <= 80


def test_volumes_are_deleted_last(platform):
    chosen, impossible, _ = select("all", "kubernetes", platform)
    assert "minority-partition" in impossible
    deletes = [any(step.action == "lose_disk" for step in experiment.steps) for experiment in chosen.values()]
    assert deletes[-1]
    assert deletes == sorted(deletes)


def test_no_fault_follows_while_a_pod_has_not_rejoined(platform):
    """It may respond only during the final reads."""
    waiting = NodeResponses(70.0, 0.0, 0.0, True, ["a-0"], without_data=["a-0"], not_rejoined=["a-0"])
    assert "a-0 did not rejoin" in platform._deployment.check_recovery(waiting).detail
    assert "a-0 did not rejoin" in platform.forbids(Step(action="restart"))
    platform._deployment.check_recovery(waiting._replace(silent=[], not_rejoined=[]))
    assert not platform.forbids(Step(action="restart"))


def test_asynchronous_database_may_lose_its_last_writes():
    verdict = check_run(failover(asynchronous=True))
    assert verdict.result == "passed"
    assert "1 of 3 acknowledged writes lost" in verdict.checks[0].detail


def test_run_folder_says_that_there_is_a_primary(tmp_path):
    (tmp_path / "primary.json").write_text('{"asynchronous":true}')
    assert gather(tmp_path).primary == Primary(asynchronous=True)


def test_deleted_primary_is_down_after_its_last_write():
    """It still acknowledges writes while it ends."""
    writes = [put("n1", f"k{at}", at) for at in (1.0, 1.8, 2.5)]
    run = Run(outputs={"n1": Path()}, faults=[fault("restart", ("n1",), 2, 9)], histories=Histories(writes))
    states = [(round(state.at, 1), state.role) for state in states_of(run, "n1", BEGIN_S)]
    assert states == [(0.0, "running"), (1.0, "leader"), (2.0, "down"), (9.0, "running")]


def test_logs_of_all_containers_are_followed():
    spec = {
        "containers": [{"name": "valkey"}, {"name": "sentinel"}],
        "initContainers": [{"name": "setup"}, {"name": "proxy", "restartPolicy": "Always"}],
    }
    kubectl = SimpleNamespace(command=["sh", "-c", 'echo "2030-01-01T00:00:00Z $2"'])
    command = stream_command(kubectl, "pod", containers_of({"spec": spec}), only_new=True)
    with subprocess.Popen(command, stdout=subprocess.PIPE) as log:
        lines = set(islice(log.stdout, 3))
        log.kill()
    assert lines == {b"--container=valkey\n", b"[sentinel] --container=sentinel\n", b"[proxy] --container=proxy\n"}
