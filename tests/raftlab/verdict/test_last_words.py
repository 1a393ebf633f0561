"""What the logs alone show about the end of a run, and about restarts that the lab did not cause."""

import pytest
from msgspec.structs import replace

from raftlab.verdict.check import check_run
from raftlab.verdict.facts import FaultScenario, Restart
from tests.raftlab.verdict.logged import applies, event, follows, started
from tests.raftlab.verdict.used_cluster import UsedCluster


@pytest.fixture
def cluster():
    cluster = UsedCluster()
    cluster.wait()
    return cluster


def ending(run):
    verdict = check_run(run)
    return verdict.result, verdict.ending.summary


def test_killed_follower_is_named(cluster):
    cluster.kill("c")

    assert ending(cluster.collected()) == (
        "passed",
        "At 00:00:20, a led term 1, and b followed it; c does not respond.",
    )


def test_majority_that_was_killed_at_once_is_noticed_by_the_rest(cluster):
    for peer in "ab":
        cluster.logs("c", event("peer_lost", 1, peer=peer, address=""))
    cluster.logs("c", follows(1))

    assert ending(cluster.collected()) == ("inconclusive", "No leader since 00:00:20: a and b do not respond.")


def test_cluster_that_is_shut_down_while_it_works_passes(cluster):
    cluster.kill("c")
    cluster.stop("a")
    cluster.stop("b")

    assert ending(cluster.collected()) == (
        "passed",
        "The cluster without c had a leader until it was shut down at 00:00:20.",
    )


@pytest.mark.parametrize("trouble", [follows(1), event("disk_full", 1, free_bytes=0)])
def test_shutdown_does_not_hide_an_outage(cluster, trouble):
    cluster.all_log(trouble)
    cluster.wait()
    for node in "abc":
        cluster.stop(node)

    assert ending(cluster.collected()) == ("inconclusive", "No leader at 00:00:30: a, b and c are not running.")


@pytest.mark.parametrize(("end", "result"), [(UsedCluster.stop, "passed"), (UsedCluster.kill, "inconclusive")])
def test_only_the_last_majority_can_be_shut_down(cluster, end, result):
    cluster.stop("c")
    cluster.wait()
    end(cluster, "b")
    cluster.stop("a")

    assert check_run(cluster.collected()).result == result


def test_failed_start_after_a_shutdown_is_an_outage(cluster):
    for node in "abc":
        cluster.stop(node)
    run = cluster.collected()
    for log in run.logs[:2]:
        log.last_other_text = "raft-node: A record is corrupt."

    verdict = check_run(run)

    assert (verdict.result, verdict.ending.reasons) == ("inconclusive", ("a and b: A record is corrupt.",))


@pytest.mark.parametrize(("scenario", "told"), [(FaultScenario(), "Bad entry."), (None, "Bad entry. Keep a copy.")])
def test_failed_lab_omits_the_advice_for_operators(cluster, scenario, told):
    cluster.logs("c", event("committed_entry_conflict", 1, index=1, own_term=1, leader_term=2))
    cluster.logs("c", event("node_stopped", 1, reason="Bad entry. Keep a copy."))

    verdict = check_run(replace(cluster.collected(), fault_scenario=scenario))

    assert (verdict.result, verdict.ending.reasons[0]) == ("failed", f"c: {told}")


def test_logs_without_roles_do_not_pass(cluster):
    for lines in cluster.events.values():
        lines[:] = [line for line in lines if line["event"] == "applied"]

    verdict = check_run(cluster.collected())

    assert (verdict.ending.state, verdict.checks[-1].missing) == ("unknown", (verdict.ending.summary,))


def test_experiment_may_end_without_a_leader(cluster):
    cluster.all_log(follows(1))

    verdict = check_run(replace(cluster.collected(), manifest=None, zero_ts=cluster.collected().end_ts))

    assert (verdict.result, verdict.ending) == ("passed", None)


@pytest.mark.parametrize(
    ("notices", "scenario", "violations"),
    [(False, None, 2), (True, None, 0), (True, FaultScenario(restarts=[Restart("c", "disk", 0, 1)]), 2)],
    ids=["unnoticed", "repaired", "no disk was harmed"],
)
def test_stale_disk_fails_unless_the_node_discards_it(cluster, notices, scenario, violations):
    cluster.kill("c")
    cluster.logs("c", started(0, last_log_index=1))
    if notices:
        cluster.logs("c", event("synced_entries_lost", 1, last_log_index=1, acknowledged_index=4))
        cluster.logs("c", started(incarnation="new"))

    verdict = check_run(replace(cluster.collected(), fault_scenario=scenario))

    assert len(verdict.violations) == violations  # its term and its entries


def test_discarded_disk_does_not_excuse_a_running_node_whose_term_decreased(cluster):
    cluster.logs("c", follows(0))
    cluster.logs("c", event("synced_entries_lost", 1, last_log_index=1, acknowledged_index=4))

    assert [found.rule for found in check_run(cluster.collected()).violations] == ["Terms never decrease"]


def test_stale_disk_that_was_discarded_once_is_not_excused_when_it_returns(cluster):
    cluster.logs("c", started(1, last_log_index=1))
    cluster.logs("c", event("synced_entries_lost", 1, last_log_index=1, acknowledged_index=4))
    cluster.logs("c", started(incarnation="new"))
    cluster.logs("c", started(1, last_log_index=1))

    assert [found.rule for found in check_run(cluster.collected()).violations] == ["State survives restarts"]


@pytest.mark.parametrize("is_recovered", [False, True])
def test_only_a_recovery_excuses_a_log_without_runs(cluster, tmp_path, is_recovered):
    cluster.events["c"].clear()
    if is_recovered:
        cluster.logs("a", event("cluster_recovered", 1, index=4))
    run = cluster.collected_from_journals(tmp_path)
    assert not run.manifest.file_of("c").runs

    assert check_run(run).checks[0].missing == (() if is_recovered else ("c.log is empty.",))


@pytest.mark.parametrize(
    ("loaded", "meanwhile", "violations"),
    [
        (2, [], 0),
        (2, [follows(1, "a"), applies(1, 1), started(1, last_log_index=2)], 0),
        (2, [applies(1, 4)], 2),
        (2, [started(1, last_log_index=4)], 2),
        (2, [event("node_stopped", 1, reason="SIGTERM", last_log_index=4)], 2),
        (4, [], 1),
    ],
    ids=["crashed", "crashed twice", "applied more", "loaded more", "stored more", "lost only its term"],
)
def test_later_repair_excuses_only_the_loss_that_it_found(cluster, loaded, meanwhile, violations):
    repair = event("synced_entries_lost", 1, last_log_index=2, acknowledged_index=4)
    for line in (started(0, last_log_index=loaded), *meanwhile, started(1, last_log_index=2), repair):
        cluster.logs("c", line)

    assert len(check_run(cluster.collected()).violations) == violations
