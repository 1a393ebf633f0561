"""Collect and judge the logs of a release after restarts, deletions and log rotation."""

import msgspec
import pytest

from raft_zmq.errors import SettingsError
from raftlab.clusters.evidence.probe import Probe
from raftlab.verdict import printed_verdict
from raftlab.verdict.check import check_run
from raftlab.verdict.parsers.evidence_file import Observation, Period, read_manifest
from raftlab.verdict.reading.gather import gather
from raftlab.verdict.verdict import UNKNOWN_IN_GAPS
from tests.raftlab.clusters.fake_release import FakeRelease, restarted
from tests.raftlab.verdict.verify_samples import MEMBERS, Sample, Writer

CHECK = "ansible-playbook playbooks/check.yml -e kube_context=prod -e lab_namespace=shop -e lab_release=demo"
CRASH_LOOP = {"waiting": {"reason": "CrashLoopBackOff"}}
LATER = "2026-05-04T12:00:40.000000Z"


@pytest.fixture
def release(tmp_path, kubectl):
    return FakeRelease(tmp_path, kubectl)


def missing(verdict):
    assert verdict.result == "inconclusive"
    return [text for check in verdict.checks for text in check.missing if text != UNKNOWN_IN_GAPS]


def test_release_with_any_name_passes(release):
    verdict = release.verdict()
    assert (verdict.result, len(verdict.checks), verdict.remedies) == ("passed", 13, ())
    assert [(node.node, node.gaps) for node in verdict.coverage.nodes] == [(node, ()) for node in MEMBERS]


@pytest.mark.parametrize("state", [CRASH_LOOP, {"running": {}}], ids=["waiting", "exits during collection"])
def test_crashed_container_is_saved_once(release, state):
    lines = release.sample.logs["raft-1"]
    release.set_node("raft-1", lines, previous=lines, restartCount=3, state=state)
    assert not release.verdict().violations
    (run,) = read_manifest(release.folder).file_of("raft-1").runs
    assert (run.restart, run.lines, run.begin) == (3, len(lines), lines[0]["ts"])


def test_other_pods_and_init_containers_are_saved_but_not_judged(release):
    release.add_pod("shop", "", shop="open\n")
    release.add_pod("vault-0", "server", vault="sealed\n")
    release.pods["shop"]["spec"]["initContainers"] = [{"name": "config"}]
    release.pods["vault-0"]["status"] = {"phase": "Pending"}
    release.logs["shop", "config"] = "no such key\n"
    assert release.verdict().ok
    assert (release.folder / "cluster/shop.log").read_text() == "open\n"
    assert (release.folder / "cluster/shop.config.log").read_text() == "no such key\n"


def test_unreadable_pod_does_not_stop_the_collection(release):
    del release.logs["raft-0", "raft"]
    verdict = release.verdict()
    assert "raft-0 has no log (kubectl: Error from server: no route to host)." in missing(verdict)
    assert [bool(node.begin) for node in verdict.coverage.nodes] == [False, True, True]


def test_logs_that_begin_after_the_client_are_inconclusive(release, capsys):
    release.set_node("raft-2", restarted("raft-2", 30))
    verdict = release.verdict()
    gap = "raft-2 has no log before 12:00:30.000 (the log of an earlier pod, container or installation is missing)."
    assert missing(verdict) == [gap]
    printed_verdict.show(verdict)
    assert CHECK in capsys.readouterr().out.replace("\\\n  ", "")

    (release.folder / "evidence.json").unlink()
    assert missing(check_run(gather(release.folder))) == [gap]


def test_pod_that_also_lost_its_volume_leaves_a_gap(release):
    empty = Writer("raft-2").at(30)
    empty.started(0)
    release.set_node("raft-2", empty.lines)
    assert "raft-2 has no log before 12:00:30.000" in missing(release.verdict())[0]


def test_pod_between_a_saved_one_and_the_current_one_leaves_a_gap(release):
    release.save_removed("raft-0", release.sample.logs["raft-0"])
    later = Writer("raft-0").at(30)
    later.started(7, last_log_index=700, last_log_term=7)
    release.set_node("raft-0", later.lines)
    assert "raft-0 has no log from" in missing(release.verdict())[0]


@pytest.mark.parametrize(("created", "counts"), [("2026-05-04T11:00:00Z", False), ("2026-05-04T12:00:01Z", True)])
def test_client_counts_only_for_its_own_installation(release, created, counts):
    metadata = release.pods["demo-raft-client"]["metadata"]
    metadata.update(creationTimestamp=created, annotations={"helm.sh/hook": "post-install"})
    assert ("Linearizability" in [check.name for check in release.verdict().checks]) == counts


def test_pods_that_the_lab_deleted_leave_no_gap(release):
    for node, lines in release.sample.logs.items():
        release.save_removed(node, lines[:9])
        release.save_removed(node, lines)
    release.set_node("raft-0", restarted("raft-0", 30))  # the other two were not deleted after all

    assert release.verdict().ok
    saved = sum(len((release.folder / f"{node}.log").read_text().splitlines()) for node in MEMBERS)
    assert saved == sum(map(len, release.sample.logs.values())) + len(restarted("raft-0", 30))


def test_saved_log_does_not_hide_a_later_deletion(release):
    release.save_removed("raft-2", release.sample.logs["raft-2"][:9])
    release.set_node("raft-2", restarted("raft-2", 30))
    assert "raft-2 has no log from 12:00:02.001 to 12:00:30.000" in missing(release.verdict())[0]


def test_rotated_log_does_not_continue_the_previous_process(release):
    """Otherwise, replaying the log would look like a decreasing applied index."""
    release.set_node("raft-2", restarted("raft-2", 30)[1:], previous=release.sample.logs["raft-2"], restartCount=1)
    assert missing(release.verdict()) == ["raft-2 has no log from 12:00:09.000 to 12:00:30.001 (the log was rotated)."]


def test_folder_of_an_earlier_collector_passes(tmp_path):
    sample = Sample()
    sample.logs["raft-1"] *= 2
    sample.write(tmp_path)
    (tmp_path / "client.log").rename(tmp_path / "demo-raft-client.log")
    verdict = check_run(gather(tmp_path))
    assert (verdict.result, len(verdict.checks)) == ("passed", 13)


def test_damaged_manifest_is_rejected(tmp_path):
    (tmp_path / "evidence.json").write_text("{}")
    with pytest.raises(SettingsError, match="Collect the logs again"):
        gather(tmp_path)


def period(**of_last_node):
    seen = [Observation(ts=LATER, node=node, term=2, leader="raft-1", applied=700, digest="a") for node in MEMBERS]
    seen[-1] = msgspec.structs.replace(seen[-1], **of_last_node)
    return Period(begin=LATER, members=MEMBERS, written_index=700, observations=tuple(seen))


def test_period_passes_after_any_history_but_claims_no_election(release):
    release.set_node("raft-0", restarted("raft-0", 30))
    release.set_node("raft-1", restarted("raft-1", 30)[1:])
    release.sample.change("raft-2", "node_started", {}, members=[*MEMBERS, "raft-3"])
    release.set_node("raft-2", release.sample.logs["raft-2"])

    verdict = release.verdict(period())
    assert verdict.ok
    assert "Leader Completeness" not in [check.name for check in verdict.checks]
    assert "Leader Completeness" in verdict.not_tested[0]


@pytest.mark.parametrize(
    ("reported", "rule"), [({"digest": "b"}, "State Machine Safety"), ({"leader": "raft-2"}, "Election Safety")]
)
def test_period_fails_if_statuses_contradict(release, reported, rule):
    assert [violation.rule for violation in release.verdict(period(**reported)).violations] == [rule]


def test_period_needs_every_members_digest(release):
    release.set_node("raft-2", release.sample.logs["raft-2"], state=CRASH_LOOP)
    verdict = release.verdict(period(applied=600))
    assert missing(verdict)[0].startswith("raft-2 reported no digest")
    describe = "kubectl --context=prod --namespace=shop describe pod raft-2"
    assert [remedy.command for remedy in verdict.remedies] == [describe, CHECK]


def test_period_needs_logs_from_its_beginning(release):
    release.set_node("raft-2", restarted("raft-2", 41))
    assert "raft-2 has no log before 12:00:41.000" in missing(release.verdict(period()))[0]


def test_saved_log_is_whole_although_the_clock_stepped_back_before_the_next_pod(release):
    release.save_removed("raft-0", release.sample.logs["raft-0"])
    release.set_node("raft-0", restarted("raft-0", 1.2345))

    release.verdict()

    saved, _ = read_manifest(release.folder).file_of("raft-0").runs
    assert saved.lines == len(release.sample.logs["raft-0"])


@pytest.mark.parametrize(
    ("applied", "are_comparable"),
    [
        pytest.param({"n1": [1], "n2": [1], "n3": [2], "n4": [2]}, False, id="two pairs without a common index"),
        pytest.param({"n1": [1], "n2": [1, 2], "n3": [2], "n4": [2]}, True, id="n2 connects the pairs"),
        pytest.param({"n1": [1]}, True, id="a single member needs no comparison"),
    ],
)
def test_probe_waits_until_comparisons_connect_all_members(applied, are_comparable):
    """`applied` has the indexes at which each node reported a digest. Only digests of one index can be compared."""
    probe = Probe(None, "")
    probe.period |= {"members": list(applied), "written_index": 1}
    probe._seen = {(node, index): {"node": node, "applied": index} for node in applied for index in applied[node]}

    assert probe._all_are_comparable() == are_comparable
