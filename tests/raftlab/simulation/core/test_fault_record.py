"""A run's faults are recorded in the same way, whichever code injects them."""

import pytest

from raftlab.learning.lessons import run_page
from raftlab.learning.lessons.cluster import LessonCluster
from raftlab.simulation.core.network import bridge, one_way, split
from raftlab.simulation.core.trace import utc
from raftlab.verdict.check import check_run
from raftlab.verdict.explaining.fault_words import fault_label
from raftlab.verdict.reading.gather import gather
from raftlab.verdict.report.picture import FAULTS_MAX, draw
from raftlab.verdict.report.timeline import build_timeline
from raftlab.verdict.verdict import Violation
from tests.raftlab.verdict.report.pages import stories_of

NAMES = ["n1", "n2", "n3", "n4", "n5"]


def periods(cluster):
    return [(fault_label(fault), fault.ts, fault.end_ts) for fault in cluster.faults]


@pytest.mark.parametrize(
    ("links", "labels"),
    [
        ([], []),
        (split([["n1", "n2", "n3"], ["n5", "n4"]]), ["partition n4, n5"]),
        (split([["n1", "n2", "n3"], ["n4"], ["n5"]]), ["partition n4", "partition n5"]),
        (bridge(NAMES), ["partition n1, n2 from n4, n5"]),
        (one_way("n2", NAMES, deaf=True), ["partition n2 (incoming)"]),
        (one_way("n2", NAMES, deaf=False), ["partition n2 (outgoing)"]),
    ],
)
def test_partition_is_named_after_its_smaller_side(links, labels):
    cluster = LessonCluster(5)

    cluster.world.network.cut(links)

    assert [fault_label(fault) for fault in cluster.faults] == labels


def test_partition_lasts_until_another_replaces_it():
    cluster = LessonCluster(3)

    cluster.disconnect("n1")
    cluster.wait(1)
    cluster.unreliable()
    cluster.wait(1)
    cluster.world.partition([["n1", "n3"], ["n2"]])

    assert periods(cluster) == [
        ("partition n1", utc(0), utc(2)),
        ("drop n1, n2, n3", utc(1), ""),
        ("partition n2", utc(2), ""),
    ]


def test_partition_lasts_while_a_server_joins():
    cluster = LessonCluster(3)

    cluster.disconnect("n1")
    cluster.wait(1)
    cluster.add_server()

    assert periods(cluster) == [("partition n1", utc(0), "")]


def test_crashes_last_until_the_restart():
    cluster = LessonCluster(5)

    cluster.crash("n1", "n2", "n3")
    cluster.world.servers["n4"].crash("at stage sent")
    cluster.world.wipe("n3")
    cluster.wait(1)
    cluster.restart("n1", "n2", "n3")

    assert periods(cluster) == [
        ("kill n1, n2", utc(0), utc(1)),
        ("lose disk n3", utc(0), utc(1)),
        ("kill n4", utc(0), ""),
    ]


def reported_timeline(cluster, folder):
    run_page.write(folder, cluster.world, cluster.faults, Violation(what="The scenario failed."))
    run = gather(folder)
    return build_timeline(folder, run, check_run(run))


def test_report_shows_an_immediate_restart_and_the_election_that_follows(tmp_path):
    cluster = LessonCluster(3, seed=1)  # another server wins
    old = cluster.leader()
    cluster.wait(1)
    cluster.crash(old)
    cluster.restart(old)
    cluster.wait(3)
    new = cluster.leader()

    timeline = reported_timeline(cluster, tmp_path)

    assert new != old
    assert all(state.role != "unknown" for lane in timeline.nodes for state in lane.states)
    *_, story = stories_of((tmp_path / "report.html").read_text()).values()
    assert f"{new} heard from no leader, and won term 2" in story


def test_crowded_picture_of_a_violation_shows_the_latest_faults(tmp_path):
    cluster = LessonCluster(3)
    for name in [*["n1"] * FAULTS_MAX, "n2"]:
        cluster.crash(name)
        cluster.restart(name)
        cluster.wait(0.1)

    picture = draw(reported_timeline(cluster, tmp_path), (0, 1), [], violated=1)

    assert (picture.faults[-1].text, picture.more_faults) == ("kill n2", 1)
