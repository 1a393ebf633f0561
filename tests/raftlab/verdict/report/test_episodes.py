"""Without a scripted situation, the stories tell what the logs show."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from raftlab.verdict.check import check_run
from raftlab.verdict.facts import FaultScenario, Reached
from raftlab.verdict.report.experiment import Tried
from raftlab.verdict.report.page import render
from raftlab.verdict.report.situations import stories_of
from raftlab.verdict.report.timeline import build_timeline
from raftlab.verdict.words import utc
from tests.raftlab.verdict.logged import event, follows, logs, started, truncates
from tests.raftlab.verdict.used_cluster import UsedCluster

NO_FOLDER = Path("no-such-run")


@pytest.fixture
def cluster():
    return UsedCluster()


def told(run):
    verdict = check_run(run)
    return {story.title: story for story in stories_of(run, verdict, build_timeline(NO_FOLDER, run, verdict), Tried())}


def test_deleted_pod_is_one_story_after_the_election_and_the_writes(cluster):
    cluster.delete_leaders_pod("b")

    stories = told(cluster.collected())

    assert list(stories) == ["The first election", "The client's writes", "a restarts"]
    assert stories["a restarts"].outcome == (
        "a handed over to b, which won term 2 at 00:00:20. a stopped at 00:00:20. "
        "a returned after 6 s with all its 5 entries."
    )
    assert [quote.text.split()[0] for quote in stories["a restarts"].quotes] == ["is", "became", "stopped:", "started"]


@pytest.mark.parametrize(
    ("loaded", "words"),
    [
        ({"last_log_index": 3}, "with 3 entries, although its log had reached entry 4."),
        ({"last_log_index": 0, "incarnation": "new"}, "with a new data directory and an empty log."),
        ({"version": "2"}, "with all its 4 entries, and now runs version 2."),
    ],
)
def test_story_says_what_a_node_returned_with(cluster, loaded, words):
    cluster.wait()
    cluster.stop("c")
    cluster.start("c", **loaded)

    assert told(cluster.collected())["c restarts"].outcome.endswith(words)


def test_election_belongs_to_the_crash_before_it(cluster):
    cluster.wait()
    cluster.kill("a")
    cluster.elect("b")
    assert "a has logged nothing since. b heard from no leader" in told(cluster.collected())["a disappears"].outcome

    cluster.start("a")
    assert "crashed or was killed. b heard from no leader" in told(cluster.collected())["a restarts"].outcome


def test_election_ends_the_story_of_a_leader_without_a_majority(cluster):
    cluster.wait()
    cluster.logs("a", event("stepped_down", 1, reason="no_quorum", last_log_index=4))
    assert list(told(cluster.collected()))[-1:] == ["a loses its majority"]

    cluster.wait()
    cluster.elect("b")
    assert told(cluster.collected())["b becomes the leader"].outcome.startswith("a could not reach a majority")


def test_nothing_is_inferred_across_a_gap(cluster):
    cluster.delete_leaders_pod("b")
    cluster.lose_earlier_pods_log("a")

    stories = told(cluster.collected())

    assert "b recognized a as the leader of term 1" in stories["a leads term 1"].outcome
    assert stories["a restarts"].outcome.endswith("20. a started at 00:00:26 with 5 entries from before these logs.")


def test_nodes_that_are_down_together_share_a_story(cluster):
    cluster.wait()
    for step in (cluster.stop, cluster.start):
        for node in "abc":
            step(node)
    cluster.elect("c")

    assert list(told(cluster.collected()))[2:] == ["All nodes restart"]


def test_scaling_and_a_transfer_are_not_told_as_crashes_or_writes(cluster):
    cluster.add("d")
    cluster.transfer("b")
    cluster.wait()
    cluster.configure("abc")
    cluster.kill("d")  # its peers disconnect

    stories = told(cluster.collected())

    assert list(stories)[2:] == ["From 3 to 4 voters", "Handover to b", "From 4 to 3 voters"]
    assert "d joined as a learner (entry 5). At 00:00:20, d became a voter" in stories["From 3 to 4 voters"].outcome


def test_majority_is_that_of_the_voters_at_the_time(cluster):
    for node in "de":
        cluster.add(node)
    for step in (cluster.stop, cluster.start):
        cluster.wait()
        for node in "abc":
            step(node)
    for node in "de":
        cluster.scale_down(node)

    assert "For 10 s, no majority was running" in told(cluster.collected())["a, b and c restart"].outcome


@pytest.mark.parametrize(("voters", "is_lost"), [("abc", True), ("abd", False)])
def test_node_that_never_returns_is_missing_from_the_majority_until_it_is_replaced(cluster, voters, is_lost):
    cluster.wait()
    cluster.stop("c")
    cluster.add("d")
    cluster.configure(voters)

    for step in (cluster.stop, cluster.start):
        cluster.wait()
        step("b")

    assert ("For 10 s, no majority was running" in told(cluster.collected())["b restarts"].outcome) == is_lost


def test_voters_that_join_while_a_node_is_down_count_toward_the_majority(cluster):
    cluster.wait()
    cluster.stop("c")
    for node in "de":
        cluster.logs(node, started())
        cluster.running.append(node)
    cluster.configure("abcde")

    cluster.wait()
    cluster.stop("b")
    for node in "bc":
        cluster.start(node)

    assert "no majority" not in told(cluster.collected())["b and c restart"].outcome


def test_configuration_that_was_rolled_back_changes_no_member(cluster):
    cluster.wait()
    cluster.logs("a", event("membership_changed", 1, index=5, voters=[*"abc"], outgoing=[], learners=["d"]))
    assert "Change of members" in told(cluster.collected())

    cluster.logs("a", truncates(2, 5, 5, 4))
    assert "Change of members" not in told(cluster.collected())


def test_write_by_hand_is_named_if_the_nodes_logged_it(cluster):
    cluster.wait()
    cluster.all_log(event("write_committed", 1, index=5, entry_term=1, command="put color=blue"))
    cluster.append()

    assert told(cluster.collected())["Writes"].outcome == "At 00:00:20, a committed entry 5: put color=blue."


def test_what_follows_the_lab_is_told_after_its_situations(cluster):
    cluster.delete_leaders_pod("b")
    scenario = FaultScenario(utc(15), utc(29), [Reached("pod deleted", "proof", (), utc(15), utc(29), "Deleted it.")])
    cluster.delete_leaders_pod("c")

    assert list(told(replace(cluster.collected(), fault_scenario=scenario))) == ["Pod deleted", "b restarts"]


@pytest.mark.parametrize("nodes", ["a", "abc"])
def test_end_of_a_local_run_is_not_a_story(nodes):
    run = logs(
        **{node: [started(), follows(1, "a"), event("node_stopped", 1, reason="SIGTERM", at_s=9)] for node in nodes}
    )
    scenario = FaultScenario(utc(2), utc(3), [Reached("slow syncs", "proof", (), utc(2), utc(3))])

    assert list(told(replace(run, fault_scenario=scenario, repeat="make lab"))) == ["Slow syncs"]


def test_report_keeps_the_latest_stories_and_says_what_it_leaves_out(cluster):
    for node in "ba" * 21:
        cluster.transfer(node)
    run = cluster.collected()

    page = render(NO_FOLDER, run, check_run(run))

    assert "44. Handover to a" in page
    assert "Situations 21 to 24 are left out" in page
