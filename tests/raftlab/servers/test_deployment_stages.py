"""The stages that test a user's deployment, with stand-ins for the cluster."""

import json
from functools import partial
from pathlib import Path
from unittest.mock import MagicMock

import pytest
import yaml
from click.testing import CliRunner

from raft_zmq.errors import RaftLabError
from raftlab.cli.experiment import run_named
from raftlab.clusters.kubernetes.diagnosis.finding import Finding
from raftlab.clusters.kubernetes.diagnosis.watching import DeploymentError, PodsError
from raftlab.clusters.kubernetes.release import Release
from raftlab.experiments.judging.recovery import Recovery, of_processes
from raftlab.experiments.judging.situations import Limits, Observations
from raftlab.experiments.our_nodes.simulator import Simulator
from raftlab.experiments.plan.experiment_format import schedule
from raftlab.experiments.platform import ServerFailedError
from raftlab.experiments.run import run as run_experiment
from raftlab.experiments.show import NOT_RUN, ResultRow
from raftlab.servers.own_deployment import run, starting, their_client
from raftlab.servers.own_deployment.pods import DeployedPods, about_volumes
from raftlab.servers.own_deployment.stages import ALL_DELETED, THROUGH_SERVICE, stages
from raftlab.servers.own_deployment.summary import write_summary
from raftlab.servers.platforms.server_platform import ServerPlatform
from raftlab.verdict.facts import Promises
from raftlab.verdict.findings import LostWrite, NotLinearizable, StaleRead
from raftlab.verdict.times import to_unix_s
from tests.raftlab.servers.pods import SERVER as DESCRIPTION
from tests.raftlab.servers.pods import pod
from tests.raftlab.verdict.histories import operation

LAB = "kind-lab"
SERVER = "manifests: [raft.yaml]\npods: app=raft\nport: 6000\nclient: client\n"
STAGES = ["through-service", "follower-deleted", "leader-deleted", "leader-isolated", "all-deleted", "rolling-update"]


@pytest.fixture
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    spec = {"replicas": 3, "template": {"metadata": {"labels": {"app": "raft"}}}}
    nodes = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "raft"}, "spec": spec}
    Path("raft.yaml").write_text(yaml.safe_dump(nodes), encoding="utf-8")
    Path("server.yaml").write_text(SERVER, encoding="utf-8")
    monkeypatch.setattr(run, "own_release", lambda *_: Release(LAB, "default"))
    monkeypatch.setattr("sys.platform", "linux")


@pytest.fixture
def staged(folder, monkeypatch):
    """A platform whose stages pass, unless `rows` has another result."""
    platform = MagicMock(all_s=60, rows={}, _recovery=Recovery("passed", ""))
    platform.__enter__.return_value = platform
    platform.why_no_rolling_update.return_value = ""
    platform.has_only_stale_reads = partial(DeployedPods.has_only_stale_reads, platform)
    platform.may_continue_after = partial(DeployedPods.may_continue_after, platform)

    def run_all(runner, experiments):
        (stage,) = experiments.values()
        row = platform.rows.get(stage.name, ResultRow(stage.name, "passed"))
        if row.status is KeyboardInterrupt:
            raise KeyboardInterrupt
        runner.rows.append(row)

    monkeypatch.setattr(run, "AppliedObjects", lambda *_: MagicMock(clients=[]))
    monkeypatch.setattr(run, "DeployedPods", lambda *_: platform)
    monkeypatch.setattr(run.Runner, "run_all", run_all)
    return platform


def deploy_and_test():
    done = CliRunner().invoke(run_named, ["all", "--server=server.yaml", f"--context={LAB}", "--json"])
    return done.exit_code, json.loads(done.stdout)


def platform_with(pods):
    platform = object.__new__(DeployedPods)
    release = MagicMock(kubectl=lambda *_: json.dumps({"items": pods}), capture=lambda *_: ("", ""))
    platform._applied = MagicMock(release=release)
    platform._server = MagicMock(pods="app=raft")
    return platform


@pytest.mark.parametrize(
    ("third", "statuses", "verdict"),
    [
        ("passed", ["passed"] * 4, "passed"),
        ("failed", ["failed", *[NOT_RUN] * 3], "failed"),
        ("inconclusive", ["inconclusive", *[NOT_RUN] * 3], "inconclusive"),
        (NOT_RUN, ["inconclusive", *[NOT_RUN] * 3], "inconclusive"),
        (KeyboardInterrupt, [], "inconclusive"),
    ],
)
def test_first_stage_that_does_not_pass_decides(staged, third, statuses, verdict):
    staged.rows[STAGES[2]] = ResultRow(STAGES[2], third)

    code, result = deploy_and_test()

    expected = list(zip(["nodes", *STAGES], ["passed"] * 3 + statuses, strict=False))
    assert [(row["name"], row["status"]) for row in result["experiments"]] == expected
    assert (result["result"], code == 0) == (verdict, verdict == "passed")


def test_summary_says_why_a_stage_failed(staged):
    staged.rows[STAGES[3]] = ResultRow(STAGES[3], "failed", "A write was acknowledged without a quorum.")
    staged.causes.return_value = ["A pod is not ready."]

    done = CliRunner().invoke(run_named, ["all", "--server=server.yaml", f"--context={LAB}"])

    summary = " ".join(done.stdout.split())
    assert "failed leader-isolated A write was acknowledged without a quorum. A pod is not ready." in summary


@pytest.mark.parametrize(
    ("volume", "mounts", "hint"),
    [
        ({"emptyDir": {}}, [{"name": "data", "mountPath": "/data"}], "Add volumeClaimTemplates"),
        ({"persistentVolumeClaim": {"claimName": "data-raft-0"}}, [], "Mount its claim"),
        ({"persistentVolumeClaim": {"claimName": "c"}}, [{"name": "data", "mountPath": "/d"}], "Only files in /d "),
    ],
)
def test_hint_says_where_data_would_survive(volume, mounts, hint):
    spec = {"volumes": [{"name": "data", **volume}], "containers": [{"volumeMounts": mounts}]}
    assert hint in about_volumes({"metadata": {"name": "raft-0"}, "spec": spec})


def test_page_escapes_the_users_text(tmp_path):
    text = "<img src=x> `<img src=x>`"
    write_summary(tmp_path, [ResultRow("nodes", "failed", text, evidence=text)], [text], text)

    html = (tmp_path / "report.html").read_text()
    assert "<img" not in html
    assert html.count("&lt;img") == 8


def test_client_with_the_labels_of_the_nodes_is_no_crashed_node():
    def exited(name, owner):
        status = {"name": "main", "restartCount": 0, "state": {"terminated": {"exitCode": 2}}}
        metadata = {"name": name, "uid": name, "ownerReferences": [{"kind": owner, "name": "raft"}]}
        return {"metadata": metadata, "status": {"containerStatuses": [status]}}

    platform = platform_with([exited("client", "Job"), exited("raft-0", "StatefulSet")])
    platform._restarts = {("client", "main"): 0, ("raft-0", "main"): 0}

    assert [*platform._exits()] == ["raft-0"]


def test_crash_is_shown_with_its_time_and_the_output_before_it(monkeypatch, tmp_path):
    """Kubernetes restarts the container, whose new output soon hides the reason."""
    end = {"exitCode": 1, "finishedAt": "2026-01-01T00:00:10Z"}
    status = {"name": "main", "restartCount": 1, "state": {"running": {}}, "lastState": {"terminated": end}}
    metadata = {"name": "raft-0", "uid": "1", "ownerReferences": [{"kind": "StatefulSet", "name": "raft"}]}
    pods = json.dumps({"items": [{"metadata": metadata, "status": {"containerStatuses": [status]}}]})
    (tmp_path / "raft-0.out").write_text("2026-01-01T00:00:12Z restarted\n" * 50)

    platform = platform_with([])
    platform._applied.release.kubectl = lambda *_: pods
    platform._applied.release.capture = lambda *words: ("entry 308 is missing" if "--previous" in words else "", "")
    vars(platform).update(_restarts={("1", "main"): 0}, _names=[], _ended_s=0.0, _asked_s=0.0, faults=[])
    vars(platform).update(folder=tmp_path, experiment=ALL_DELETED, _deployment=MagicMock(check_recovery=of_processes))
    vars(platform).update(_clients=MagicMock(answered=dict, acknowledged=dict), _processes=MagicMock(ended=dict))
    monkeypatch.setattr(ServerPlatform, "stop_clients", lambda _: None)
    platform.stop_clients()

    assert platform.remarks()[0].endswith("entry 308 is missing")
    assert platform._recovery.findings[0].at_ns // 10**9 == to_unix_s(end["finishedAt"])


def test_lab_pod_that_cannot_start_is_no_failure_of_the_server():
    finding = Finding(problem="An image cannot be pulled.", target="pod/raftlab-clients", field="", evidence="", fix="")
    platform = MagicMock(_cluster=None, nodes=3)
    platform._provide_cluster.side_effect = DeploymentError(Release(LAB), [finding])

    with pytest.raises(RaftLabError, match="The lab's own pods cannot start") as raised:
        DeployedPods._running_cluster(platform, THROUGH_SERVICE)
    assert not isinstance(raised.value, DeploymentError)


@pytest.mark.parametrize("crashes", [True, False])
def test_failed_smoke_test_is_a_failure_only_if_a_node_crashed(monkeypatch, tmp_path, crashes):
    status = {"name": "main", "restartCount": 0, "state": {"running": {}}}
    metadata = {"name": "raft-0", "uid": "1", "ownerReferences": [{"kind": "StatefulSet", "name": "raft"}]}

    def smoke_test(*_):
        if crashes:
            status.update(restartCount=1, lastState={"terminated": {"exitCode": 2}})
        raise RaftLabError("Reads return no value.")

    platform = platform_with([{"metadata": metadata, "status": {"containerStatuses": [status]}}])
    monkeypatch.setattr(ServerPlatform, "prepare", smoke_test)

    with pytest.raises(RaftLabError, match="Reads return no value") as raised:
        platform.prepare(THROUGH_SERVICE, 1, tmp_path)
    assert isinstance(raised.value, ServerFailedError) == crashes


@pytest.mark.parametrize("count", range(3, 10))
def test_deleted_follower_is_needed_for_the_write_that_proves_its_return(count):
    steps = stages(count, in_memory=False)[1].steps
    moments = [(moment.begins, moment.number) for moment in schedule(steps)]
    awaited = next(number for number, step in enumerate(steps) if step.until)
    begin = moments.index((True, awaited))

    active = {number for begins, number in moments[: begin + 1] if begins and (False, number) not in moments[:begin]}
    assert {steps[number].target for number in active} == {"other_follower"}
    assert count - len(active) == count // 2 + 1
    assert moments[begin + 1] == (False, awaited)


def test_isolation_lasts_until_another_leader_acknowledges_a_write(tmp_path):
    """Only then do the clients see two histories, if the old leader commits without a quorum."""
    stage = stages(3, in_memory=False)[STAGES.index("leader-isolated")]

    with Simulator() as simulator:
        results = run_experiment(stage, simulator, 1, tmp_path, print)

    passed = {result.expectation for result in results if result.status == "passed"}
    assert passed >= {"reach: failover", "lost_writes: 0", "linearizable: true"}


READ = operation("c1", 1, "get", 0, 1)


@pytest.mark.parametrize(
    ("findings", "recovery", "later"),
    [
        ([StaleRead(READ, ())], "passed", "passed"),
        ([StaleRead(READ, ()), NotLinearizable(READ, ())], "passed", "passed"),
        ([StaleRead(READ, ())], "inconclusive", NOT_RUN),
        ([StaleRead(READ, ()), LostWrite(READ, ())], "passed", NOT_RUN),
    ],
)
def test_stages_continue_after_a_stale_read_while_the_cluster_works(staged, findings, recovery, later):
    staged.rows[STAGES[0]] = ResultRow(STAGES[0], "failed", findings=findings)
    staged._recovery = Recovery(recovery, "")

    _, result = deploy_and_test()

    assert [row["status"] for row in result["experiments"]] == ["passed", "failed", *[later] * 5]
    assert result["result"] == "failed"


@pytest.mark.parametrize(("recovery", "verdict"), [("passed", "failed"), ("inconclusive", "inconclusive")])
def test_inconclusive_stage_hides_no_failure_while_the_cluster_works(staged, recovery, verdict):
    staged.rows[STAGES[1]] = ResultRow(STAGES[1], "inconclusive", folder="follower-deleted")
    staged.rows[STAGES[3]] = ResultRow(STAGES[3], "failed", findings=[LostWrite(READ, ())])
    staged._recovery = Recovery(recovery, "")

    assert deploy_and_test()[1]["result"] == verdict


@pytest.mark.parametrize(("image", "said"), [("{directory: .}", "kv is built and loaded."), ("{}", "kv is loaded.")])
def test_image_is_called_built_only_if_it_was(staged, monkeypatch, image, said):
    Path("Dockerfile").touch()
    Path("server.yaml").write_text(f"{SERVER}images: {{kv: {image}}}", encoding="utf-8")
    monkeypatch.setattr(run, "provide_image", lambda *_: True)

    assert deploy_and_test()[1]["experiments"][0]["why"] == said


def test_stale_read_does_not_hide_a_split_brain(tmp_path, monkeypatch):
    monkeypatch.setattr("raftlab.servers.platforms.server_platform.gather", MagicMock())
    monkeypatch.setattr("raftlab.servers.own_deployment.pods.pods_by_node", lambda *_: {})
    platform = MagicMock(
        folder=tmp_path, faults=[], _recovery=Recovery("passed", ""), _primaries=["a", "b"], _asked_s=1
    )
    platform._deployment.primary, platform.promises = None, Promises
    platform.has_only_stale_reads = partial(DeployedPods.has_only_stale_reads, platform)
    row = ResultRow(STAGES[2], "failed", findings=[StaleRead(READ, ())])

    DeployedPods.evidence(platform)

    assert not platform.has_only_stale_reads(row)
    assert DeployedPods.causes(platform, row) == [
        "Besides: a and b still acknowledged writes after the last fault (split brain)."
    ]


@pytest.mark.parametrize(
    ("why", "causes"), [("lab: too slow", ["Besides: no write for 83 s."]), ("works_again: no write for 83 s", [])]
)
def test_doubt_about_the_lab_does_not_hide_that_the_cluster_stopped_working(monkeypatch, why, causes):
    monkeypatch.setattr("raftlab.servers.own_deployment.pods.pods_by_node", lambda *_: {})
    platform = platform_with([])
    platform._recovery = Recovery("failed", "no write for 83 s")

    assert platform.causes(ResultRow(STAGES[1], "inconclusive", why, folder="follower-deleted")) == causes


def test_rolling_update_that_would_replace_no_pod_is_not_tested(staged):
    staged.why_no_rolling_update.return_value = "OnDelete"

    _, result = deploy_and_test()

    assert (result["result"], result["experiments"][-1]["name"]) == ("passed", "all-deleted")
    assert "rolling-update: OnDelete" in result["not_covered"]


@pytest.mark.parametrize(
    ("phase", "expected"),
    [("Running", "pod/shell had not finished after 0 s"), ("Failed", "pod/shell failed")],
)
def test_client_that_has_exited_with_0_is_not_blamed(kubectl, monkeypatch, phase, expected):
    phases = {"writer": "Succeeded", "shell": phase}
    pods = [{"kind": "Pod", "metadata": {"name": name}, "status": {"phase": phases[name]}} for name in phases]
    kubectl.objects = pods
    monkeypatch.setattr(their_client, "CLIENT_S", 0)

    result = their_client.run_client(MagicMock(clients=pods, release=Release()))

    text = result.why if isinstance(result, ResultRow) else result
    assert text.removeprefix("your client: ").startswith(expected)


@pytest.mark.parametrize(("pull_s", "restarts", "waited_s"), [(5, 0, 65), (130, 0, 190), (50, 3, 60)])
def test_start_timeout_counts_from_the_start_of_the_container(kubectl, monkeypatch, pull_s, restarts, waited_s):
    clock = MagicMock(now_s=0.0)
    clock.time = clock.monotonic = lambda: clock.now_s
    monkeypatch.setattr(starting, "time", clock)
    node = pod("kv-0", ready=False)
    node["status"]["startTime"] = "1970-01-01T00:00:00Z"
    kubectl.objects = [node]

    def wait(_selector, _count, timeout_s):
        clock.now_s += timeout_s
        if clock.now_s > pull_s:
            state = {"running": {"startedAt": f"1970-01-01T00:{pull_s // 60:02}:{pull_s % 60:02}Z"}}
            node["status"]["containerStatuses"] = [{"ready": False, "restartCount": restarts, "state": state}]
        raise PodsError("Log: no leader in term 812")

    applied = MagicMock(start_nodes=wait, wait_for_nodes=wait, release=Release())
    with pytest.raises(RaftLabError, match=r"(?s)not ready 60 s after.*start_timeout_s.*term 812"):
        starting.start_nodes(applied, DESCRIPTION, 3)
    assert clock.now_s == waited_s


@pytest.mark.parametrize(
    ("through_service", "writes", "blame"),
    [([], 30, "no write or read succ"), (["get"], 30, "no write succ"), ([], 3, ""), (["get", "put"], 30, "")],
)
def test_service_is_blamed_only_if_the_pods_work_without_it(monkeypatch, through_service, writes, blame):
    operations = [operation("c1", 1, op, 0, 1, node="kv-0") for op in ["get", *["put"] * writes]]
    operations += [operation("c2", 1, op, 0, 1, node="service/kv") for op in through_service]
    platform = platform_with([pod("kv-0")])
    platform.experiment, platform.limits = THROUGH_SERVICE, Limits(warm_up_writes=30)
    platform.seen, platform._recovery = lambda: Observations(operations, None), Recovery("passed", "")
    monkeypatch.setattr("raftlab.servers.own_deployment.pods.SERVICE_S", 0)
    monkeypatch.setattr(ServerPlatform, "stop_clients", lambda _: None)

    platform.stop_clients()

    assert platform._recovery.status == ("inconclusive" if blame else "passed")
    assert blame in platform._recovery.detail
