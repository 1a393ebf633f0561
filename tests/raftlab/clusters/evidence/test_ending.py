"""What the verdict says about a release's last state, and about its files."""

import itertools
import json

import pytest

from raft_zmq.core.followers import Follower
from raftlab.clusters.kubernetes.diagnosis.finding import CERTAIN, Finding
from raftlab.verdict import printed_verdict
from raftlab.verdict.check import check_run
from raftlab.verdict.reading.gather import gather
from raftlab.verdict.report.page import render
from raftlab.verdict.times import to_unix_s
from raftlab.verdict.verdict import missing_evidence
from tests.raftlab.clusters.fake_release import FakeRelease, use_clock
from tests.raftlab.verdict.verify_samples import MEMBERS, Writer

COLLECTED_S = to_unix_s("2026-05-04T12:01:00Z")
KUBECTL = "kubectl --context=prod --namespace=shop"
CRASH_LOOP = {"waiting": {"reason": "CrashLoopBackOff"}}
SILENT = "command terminated with exit code 1"
LEADERLESS = {"leader_id": ""}
LED = "At 12:01:00, raft-0 led term 2"
STUCK = f"{LED}, but could not commit a write"


@pytest.fixture
def release(tmp_path, kubectl, monkeypatch):
    release = FakeRelease(tmp_path, kubectl)
    use_clock(monkeypatch, lambda: COLLECTED_S, lambda _: None, itertools.count().__next__)
    return release


def inactive(*nodes):
    return {"peers": tuple(Follower(node, "probe", 0, 1, active=False) for node in nodes)}


@pytest.mark.parametrize(
    ("statuses", "summary"),
    [
        ([], f"{LED}, and both other nodes followed it."),
        ([{}, SILENT], f"{LED}, and raft-2 followed it; raft-1 does not respond."),
        ([{}, {}, {"term": 1}], f"{LED}, and raft-1 followed it; raft-2 has no contact with it."),
        ([{}, {"disk": "full"}], f"{LED}, and both other nodes followed it; raft-1 has a full disk."),
    ],
)
def test_working_majority_passes_and_the_rest_is_named(release, statuses, summary):
    release.statuses = dict(zip(MEMBERS, statuses, strict=False))

    verdict = release.verdict()

    assert (verdict.result, verdict.ending.state, verdict.ending.summary) == ("passed", "working", summary)


@pytest.mark.parametrize(
    ("statuses", "summary"),
    [
        ([SILENT] * 3, "No leader at 12:01:00: raft-0, raft-1 and raft-2 do not respond."),
        ([LEADERLESS] * 3, "No leader since 12:00:09: all nodes run, but none gets the votes of a majority."),
        ([LEADERLESS, *[LEADERLESS | {"voters": ()}] * 2], "No leader since 12:00:09: raft-1 and raft-2 have no data."),
        (
            [{}, {"leader_id": "raft-1", "voters": ("raft-1",)}],
            "At 12:01:00, the cluster was split: raft-0 and raft-1 each led a part that accepts writes.",
        ),
        ([{"memory": "full"}], f"{STUCK}: raft-0 has no free memory."),
        ([{}, *[{"disk": "deleted"}] * 2], f"{STUCK}: raft-1 and raft-2 each have a deleted data directory."),
        ([inactive("raft-1", "raft-2")], f"{STUCK}: raft-1 and raft-2 have no contact with it."),
        ([{"outgoing": ("raft-0", "raft-1")}, SILENT], f"{STUCK}: raft-1 does not respond."),
    ],
)
def test_cluster_that_cannot_commit_is_inconclusive(release, statuses, summary):
    release.statuses = dict(zip(MEMBERS, statuses, strict=False))

    verdict = release.verdict()

    assert (verdict.result, verdict.ending.state, verdict.ending.summary) == ("inconclusive", "down", summary)


def test_collection_waits_for_an_election(release, monkeypatch):
    release.statuses = dict.fromkeys(MEMBERS, LEADERLESS)
    use_clock(monkeypatch, lambda: COLLECTED_S, lambda _: release.statuses.clear(), itertools.count().__next__)

    assert release.verdict().ok


def test_missing_permission_says_nothing_against_a_node(release):
    release.statuses = {"raft-2": 'Error from server (Forbidden): cannot create resource "pods/exec"'}
    release.set_node("raft-2", release.sample.logs["raft-2"][:-1])
    release.statuses |= {node: {"leader_id": "raft-1"} for node in MEMBERS[:2]}

    assert release.verdict().ending.summary.endswith("both other nodes followed it.")


def test_outage_comes_first_with_its_reasons_and_commands(release, capsys):
    release.statuses["raft-0"] = LEADERLESS
    release.set_node("raft-1", release.sample.logs["raft-1"], state=CRASH_LOOP)
    release.logs["raft-1", "raft"] += "raft-node: <wal> is corrupt.\x1b[2J\n"
    del release.pods["raft-2"]

    verdict = release.verdict()
    printed_verdict.show(verdict, is_brief=True)
    page = render(release.folder, gather(release.folder), verdict).partition("</main>")[0]

    printed = capsys.readouterr().out.splitlines()
    assert printed[:7] == [
        "No leader at 12:01:00: raft-1 and raft-2 are not running.",  # without raft-2's log, the beginning is unknown
        r"  raft-1: <wal> is corrupt.\x1b[2J",
        "  raft-2: The StatefulSet raft is scaled to 2.",
        "Look at raft-1:",
        f"  {KUBECTL} describe pod/raft-1",
        "Start the missing pods:",
        f"  {KUBECTL} scale statefulset/raft --replicas=3",
    ]
    assert printed[-1] == "VERDICT: inconclusive, because the cluster does not work"
    assert f"Inconclusive:</span> {printed[0]}" in page
    assert '<label for="choice-1"><b class="inconclusive">?</b> The cluster does not work' in page
    assert "✓" not in page
    assert "<wal>" not in page


@pytest.mark.parametrize(
    ("targets", "reason"),
    [((), "Kubernetes reports ErrImagePull."), (("pod/raft-1", "pod/raft-2"), "No image. raft:typo.")],
)
def test_nodes_share_their_reason_from_the_diagnosis(release, monkeypatch, targets, reason):
    findings = [Finding(problem="No image.", target=target, evidence="raft:typo") for target in targets]
    monkeypatch.setattr("raftlab.clusters.evidence.collect.diagnose_nodes", lambda *_: findings)
    for node in MEMBERS[1:]:
        release.set_node(node, [], state={"waiting": {"reason": "ErrImagePull"}})

    assert release.verdict().ending.reasons == (f"raft-1 and raft-2: {reason}",)


@pytest.mark.parametrize(("target", "result"), [("pod/raft-2", "passed"), ("service/service-raft", "inconclusive")])
def test_known_cause_of_a_minority_being_down_does_not_prevent_a_pass(release, monkeypatch, target, result):
    finding = Finding(problem="It is broken.", target=target, evidence="A typo", timeout_s=CERTAIN)
    monkeypatch.setattr("raftlab.clusters.evidence.collect.diagnose_nodes", lambda *_: [finding])
    release.set_node("raft-2", release.sample.logs["raft-2"], state=CRASH_LOOP)

    verdict = release.verdict()

    assert verdict.result == result
    assert verdict.ending.summary.endswith("; raft-2 is not running.")


def test_advice_starts_all_members_even_if_the_chart_has_fewer(release):
    release.statuses = dict.fromkeys(MEMBERS, LEADERLESS | {"voters": (*MEMBERS, "raft-3", "raft-4")})

    assert release.verdict().remedies[0].command.endswith("--replicas=5")


def test_active_fault_has_no_end_and_can_be_cleared(release):
    later = Writer("raft-1").at(30)
    later.line("fault_injected", 2, kind="partition", peers=[], share=1.0, seconds=0.0, duration_s=600.0)
    release.set_node("raft-1", release.sample.logs["raft-1"][:-1] + later.lines)
    release.statuses = dict.fromkeys(MEMBERS, LEADERLESS)

    verdict = release.verdict()

    assert verdict.ending.reasons == ("raft-1 could not reach the other nodes from 12:00:30 on.",)
    assert verdict.remedies[0].command == f"{KUBECTL} exec raft-1 -- raftctl fault raft-1 clear"


@pytest.mark.parametrize(("last_event", "reasons"), [("message", 1), ("peer_connected", 0)])
def test_outage_quotes_why_running_nodes_cannot_connect(release, last_event, reasons):
    later = Writer("raft-1").at(30)
    later.line("peer_unresolved", 2, peer="raft-2", address="", reason="its name does not resolve")
    later.line(last_event, 2, peer="raft-2", address="", text="")
    release.set_node("raft-1", release.sample.logs["raft-1"][:-1] + later.lines)
    release.statuses = dict.fromkeys(MEMBERS, LEADERLESS)

    assert (
        release.verdict().ending.reasons == ("raft-1 cannot connect to raft-2: its name does not resolve.",) * reasons
    )


def test_injected_fault_precedes_the_symptoms_and_no_event_is_quoted(release, monkeypatch):
    later = Writer("raft-1").at(30)
    later.line("fault_injected", 2, kind="partition", peers=[], share=1.0, seconds=0.0, duration_s=600.0)
    release.set_node("raft-1", release.sample.logs["raft-1"][:-1] + later.lines)
    release.statuses = dict.fromkeys(MEMBERS, SILENT)
    log = ('{"ts":"2026-05-04T12:00:01Z","event":"peer_connected"}',)
    findings = [Finding(problem="Not ready.", target=f"pod/{node}", log=log) for node in MEMBERS]
    monkeypatch.setattr("raftlab.clusters.evidence.collect.diagnose_nodes", lambda *_: findings)

    assert release.verdict().ending.reasons == (
        "raft-1 could not reach the other nodes from 12:00:30 on.",
        "raft-0, raft-1 and raft-2: Not ready.",
    )


def test_election_after_the_statuses_does_not_date_the_outage(release):
    *lines, stop = release.sample.logs["raft-1"]
    elected = stop | {"ts": "2026-05-04T12:01:02.000000Z", "event": "leader_elected", "leader_id": "raft-1"}
    release.set_node("raft-1", [*lines, elected])
    release.statuses = dict.fromkeys(MEMBERS, LEADERLESS) | {"raft-1": SILENT}

    assert release.verdict().ending.summary.startswith("No leader at 12:01:00:")


def test_saved_beginning_of_a_deleted_pod_is_not_its_whole_log(release):
    release.save_removed("raft-2", release.sample.logs["raft-2"][:9])
    del release.pods["raft-2"]

    verdict = release.verdict()

    assert missing_evidence(verdict) == [("Node logs", "raft-2 has no log after 12:00:02.001 (its pod is gone).")]
    assert verdict.ending.summary.endswith("raft-2 is not running.")


def test_new_cluster_does_not_stand_in_for_the_one_that_served_the_client(release):
    for node, lines in release.sample.logs.items():
        release.set_node(node, [line | {"ts": line["ts"].replace("12:00:0", "12:00:3")} for line in lines])

    assert missing_evidence(release.verdict())[0][1].startswith("raft-0 has no log before 12:00:30")


def test_some_log_must_reach_the_clients_writes(release):
    for node, lines in release.sample.logs.items():
        release.set_node(node, [line for line in lines if line.get("index", 0) < 10])

    assert "it ends at entry 8, but the clients saw" in missing_evidence(release.verdict())[0][1]


@pytest.mark.parametrize("name", ["client.log", "history.jsonl", "raft-2.log"])
@pytest.mark.parametrize("problem", ["is missing", "has only"])
def test_each_listed_file_must_be_there_with_its_lines(release, name, problem):
    assert release.verdict().ok
    path = release.folder / name
    path.write_text("".join(path.read_text().splitlines(keepends=True)[:-1]))
    if problem == "is missing":
        path.unlink()

    verdict = check_run(gather(release.folder))

    assert verdict.result == "inconclusive"
    assert dict(missing_evidence(verdict))["Collected files"].startswith(f"{name} {problem}")


@pytest.mark.parametrize(("recovered", "place"), [("12:00:01", "."), ("12:00:30", "cluster")])
def test_client_and_faults_from_before_a_recovery_are_set_aside(release, recovered, place):
    scenario = release.removed / "set/faults"
    scenario.mkdir(parents=True)
    (scenario / "situations.json").write_text(json.dumps({"begin": "2026-05-04T12:00:02.000000Z"}))
    start = release.sample.logs["raft-0"][0] | {"ts": f"2026-05-04T{recovered}.000000Z"}
    release.set_node("raft-0", [start, start | {"event": "cluster_recovered", "index": 9}])

    release.verdict()

    for name in ("situations.json", "client.log", "history.jsonl"):
        assert list(release.folder.rglob(name)) == [release.folder / place / name]
        assert name in (release.folder / "evidence.json").read_text()
