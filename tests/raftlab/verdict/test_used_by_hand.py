"""The verdict on a cluster that somebody has used after the test client finished."""

import pytest
from msgspec.structs import replace

from raftlab.base import rules
from raftlab.verdict import printed_verdict
from raftlab.verdict.check import check_run
from raftlab.verdict.facts import Fault
from raftlab.verdict.reading.gather import gather
from raftlab.verdict.report.page import headline
from raftlab.verdict.verdict import missing_evidence
from raftlab.verdict.words import utc
from tests.raftlab.verdict.used_cluster import UsedCluster
from tests.raftlab.verdict.verify_samples import Sample


@pytest.fixture
def cluster():
    return UsedCluster()


def writes(verdict):
    return next(check for check in verdict.checks if check.rule_id == rules.ACKNOWLEDGED_WRITES.id)


def kill_leader_before_it_logs_the_write(cluster):
    cluster.events["a"].pop()
    cluster.kill("a")
    cluster.elect("b")
    cluster.start("a")


def test_digests_prove_that_writes_survive_a_rollout(cluster):
    for successor in "bca":
        cluster.delete_leaders_pod(successor)

    verdict = check_run(cluster.collected())

    assert (verdict.result, verdict.not_tested) == ("passed", ())
    assert writes(verdict).detail.endswith("a still had all of them as the leader of term 4")


def test_digest_from_before_the_last_write_proves_nothing(cluster):
    kill_leader_before_it_logs_the_write(cluster)

    verdict = check_run(cluster.collected())

    assert verdict.ok
    assert "digests" not in writes(verdict).detail
    assert verdict.not_tested[0].startswith("Lost writes since b won term 2 at 00:00:10")


def test_leader_with_other_digests_proves_nothing(cluster):
    cluster.delete_leaders_pod("b")
    for fields in cluster.events["b"]:
        if fields.get("index", 0) > 1:
            fields["digest"] = "other"

    verdict = check_run(cluster.collected())

    assert verdict.result == "failed"
    assert "digests" not in writes(verdict).detail


def test_experiment_must_read_after_its_own_fault(cluster):
    kill = Fault(utc(cluster.now_s), "kill", nodes=("a",))
    kill_leader_before_it_logs_the_write(cluster)

    assert writes(check_run(replace(cluster.collected(), faults=[kill]))).status == "inconclusive"


def test_gap_is_one_finding_and_not_a_pass(cluster, capsys):
    cluster.delete_leaders_pod("b")
    cluster.lose_earlier_pods_log("a")

    verdict = check_run(cluster.collected())
    printed_verdict.show(verdict)

    printed = capsys.readouterr().out
    assert verdict.result == "inconclusive"
    assert (
        printed.splitlines()[0]
        == headline(verdict)
        == "The cluster works. The logs show no violation, but they are incomplete."
    )
    assert printed.count("Inconclusive") == printed.count("a has no log before 00:00:26") == 1
    assert "playbooks/check.yml" in printed
    assert "Election Safety" not in printed


@pytest.mark.parametrize(("lost_lines", "result"), [(0, "passed"), (3, "inconclusive")])
def test_election_that_a_crash_cut_from_the_journal_is_a_gap(cluster, tmp_path, lost_lines, result):
    cluster.transfer("b")
    cluster.kill("b")
    for _ in range(lost_lines):
        cluster.events["b"].pop()
    cluster.start("b")
    cluster.elect("a")

    assert check_run(cluster.collected_from_journals(tmp_path)).result == result


@pytest.mark.parametrize(("new_entries", "result"), [(0, "passed"), (500, "inconclusive")])
def test_process_that_kept_no_journal_is_a_gap(cluster, tmp_path, new_entries, result):
    cluster.wait()
    cluster.stop("c")
    cluster.append(new_entries)
    cluster.start("c")

    assert check_run(cluster.collected_from_journals(tmp_path)).result == result


def test_log_of_a_removed_follower_is_not_needed(cluster):
    cluster.add("d")
    cluster.scale_down("d")

    verdict = check_run(cluster.collected())

    assert verdict.ok
    assert "d was removed at 00:00:30" in verdict.not_tested[-1]


def test_log_of_a_removed_leader_is_needed(cluster):
    cluster.add("d")
    cluster.transfer("d")
    cluster.transfer("a")
    cluster.scale_down("d")

    assert check_run(cluster.collected()).result == "inconclusive"


@pytest.mark.parametrize(("is_collected", "result"), [(True, "passed"), (False, "inconclusive")])
def test_only_the_collector_knows_that_no_client_ran(tmp_path, is_collected, result):
    Sample().write(tmp_path)
    (tmp_path / "history.jsonl").unlink()
    (tmp_path / "client.log").unlink()
    if is_collected:
        (tmp_path / "cluster").mkdir()

    verdict = check_run(gather(tmp_path))

    assert verdict.result == result
    assert any("Linearizability" in sentence for sentence in verdict.not_tested) == is_collected


@pytest.mark.parametrize(("entries", "is_older"), [(0, False), (1, True)])
def test_other_disk_that_has_not_caught_up_is_older_unless_it_was_empty(cluster, entries, is_older):
    cluster.wait()
    cluster.stop("c")
    cluster.start("c", incarnation="other", last_log_index=entries, last_log_term=entries)
    cluster.events["c"].pop()  # it knows the leader, but has applied nothing yet

    missing = missing_evidence(check_run(cluster.collected()))

    assert any("older data directory" in text for _, text in missing) == is_older
