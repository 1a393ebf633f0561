"""The lines that Kubernetes no longer has come from the nodes' journals, or from the lab's earlier readings."""

import json
from contextlib import closing
from itertools import chain, islice

import pytest

from raftlab.clusters.evidence.node_logs import NodeLogs
from raftlab.clusters.kubernetes.release import Release
from raftlab.clusters.log_command import sources
from raftlab.verdict.parsers.evidence_file import read_manifest
from raftlab.verdict.parsers.lines import read_lines
from tests.raftlab.clusters.fake_release import FakeRelease, restarted, text_of
from tests.raftlab.verdict.verify_samples import Sample, Writer

NODE = "raft-2"
PROCESSES = [Sample().logs[NODE], *(restarted(NODE, at_s) for at_s in (30, 40, 50))]
FIRST, SECOND, THIRD, FOURTH = json.loads(json.dumps(PROCESSES))
CRASH_LOOP = {"waiting": {"reason": "CrashLoopBackOff"}}


@pytest.fixture
def release(tmp_path, kubectl):
    return FakeRelease(tmp_path, kubectl)


@pytest.fixture
def lab(release):
    (release.removed / "set").mkdir(parents=True)
    return NodeLogs(Release("prod", "shop"), release.removed / "set")


def written(*processes):
    return text_of(chain(*processes), stamps=False)


def lines_in(path):
    return [json.loads(text) for _, text in read_lines(path)]


def collected(release, node=NODE):
    """The collected lines, split wherever some may be missing."""
    release.verdict()
    lines = iter(lines_in(release.folder / f"{node}.log"))
    stretches = []
    for run in read_manifest(release.folder).file_of(node).runs:
        before = stretches.pop() if run.continues and stretches else []
        stretches.append([*before, *islice(lines, run.lines)])
    return stretches


@pytest.mark.parametrize(
    ("previous", "current"),
    [(None, FOURTH), (None, FOURTH[1:]), (THIRD, FOURTH), (THIRD[1:], FOURTH[1:]), (None, THIRD + FOURTH)],
    ids=["deleted", "rotated", "restarted", "both rotated", "restarted in its container"],
)
def test_journal_has_what_kubernetes_lacks(release, previous, current):
    release.journals[NODE] = written(FIRST, SECOND, THIRD, FOURTH)
    release.set_node(NODE, current, previous, restartCount=2 if previous else 0)

    assert collected(release) == [FIRST + SECOND + THIRD + FOURTH]
    assert release.verdict().ok


def test_last_line_that_only_the_journal_has_stays_with_its_process(release):
    release.journals[NODE] = written(FIRST, SECOND)
    release.set_node(NODE, SECOND, FIRST[:-1], restartCount=1)

    assert release.verdict().ok


def test_journal_that_begins_after_the_previous_container_follows_it(release):
    release.journals[NODE] = written(SECOND[3:])
    release.set_node(NODE, SECOND[7:], FIRST, restartCount=1)

    assert collected(release) == [FIRST, SECOND[3:]]


def test_journal_may_be_in_the_middle_of_a_line(release):
    release.journals[NODE] = written(FIRST, SECOND)[:-9]
    release.set_node(NODE, SECOND)

    assert collected(release) == [FIRST + SECOND]


def test_journal_that_started_over_leaves_a_gap(release):
    release.journals[NODE] = written(FIRST[-1:], SECOND)
    release.set_node(NODE, SECOND)

    assert release.verdict().result == "inconclusive"


def test_journal_that_is_shorter_than_the_log_changes_nothing(release):
    release.journals[NODE] = written(FIRST[5:])

    assert collected(release) == [FIRST]


@pytest.mark.parametrize("torn", ['{"ts": "2026', "\0\0\0", "\0\0\n"])
def test_torn_line_leaves_a_gap(release, torn):
    release.journals[NODE] = written(FIRST[:-1]) + torn + written(SECOND, THIRD)
    release.set_node(NODE, THIRD)

    assert collected(release) == [FIRST[:-1], SECOND + THIRD]
    assert release.verdict().result == "inconclusive"


def test_election_that_a_crash_has_cost_leaves_a_gap(release):
    release.journals[NODE] = written([line for line in FIRST if line["term"] < 2], SECOND, THIRD)
    release.set_node(NODE, THIRD)

    assert len(collected(release)) == 2
    assert release.verdict().result == "inconclusive"


def test_lines_from_before_a_reinstall_are_left_out(release):
    release.installed = "2026-05-04T12:00:20Z"
    release.journals[NODE] = written(FIRST, SECOND, THIRD)
    release.set_node(NODE, THIRD)

    assert collected(release) == [SECOND + THIRD]


def test_lines_from_before_a_recovery_are_set_aside_on_all_nodes(release):
    recovered = [*SECOND, {**SECOND[-1], "event": "cluster_recovered"}]
    emptied = Writer("raft-1").at(20)
    emptied.started(0)
    release.set_node(NODE, FIRST + recovered)
    release.journals["raft-1"] = written(release.sample.logs["raft-1"], emptied.lines)
    release.set_node("raft-1", emptied.lines)

    assert collected(release) == [recovered]
    assert written(*collected(release, "raft-1")) == written(emptied.lines)
    assert lines_in(release.folder / "cluster/raft-2.whole.log") == FIRST + recovered


def test_lines_that_the_lab_has_read_survive_a_crash_loop(release, lab):
    lab.recent(NODE)
    release.set_node(NODE, SECOND, previous=FIRST)
    lab.recent(NODE)
    release.set_node(NODE, SECOND, restartCount=1, state=CRASH_LOOP)

    assert collected(release) == [FIRST + SECOND]


@pytest.mark.parametrize(("stop", "gaps"), [({}, 0), ({"last_log_index": 599}, 1), ({"reason": "SIGTERM"}, 1)])
def test_failed_restarts_that_changed_nothing_are_no_gap(release, stop, gaps):
    failure = FIRST[-1] | {"reason": "a conflict", "last_log_index": 600} | stop
    release.save_removed(NODE, [*FIRST[:-1], failure])
    release.set_node(NODE, SECOND, restartCount=3, state=CRASH_LOOP)

    assert len(release.verdict().coverage.nodes[-1].gaps) == gaps


def test_journal_continues_what_the_lab_has_read(release, lab):
    release.set_node(NODE, FIRST[:9])
    lab.recent(NODE)
    release.journals[NODE] = written(FIRST[5:], SECOND, THIRD)
    release.set_node(NODE, THIRD)

    assert collected(release) == [FIRST + SECOND + THIRD]
    assert lab.recent(NODE) == [written(FIRST, SECOND, THIRD)]


@pytest.mark.parametrize(
    ("earlier", "current", "needs_journal"),
    [
        (FIRST[:9], FIRST + SECOND, False),
        (FIRST[:9], SECOND, True),
        (FIRST[:9], [], True),
        (FIRST[5:], FIRST[5:], True),
    ],
    ids=["same container", "new container", "no line yet", "rotated"],
)
def test_lab_reads_the_journal_only_if_lines_may_be_missing(release, lab, kubectl, earlier, current, needs_journal):
    release.set_node(NODE, earlier)
    lab.read([NODE])
    release.journals[NODE] = written(FIRST, SECOND)
    release.set_node(NODE, current)
    kubectl.calls.clear()

    lab.read([NODE])

    assert lab.texts() == {NODE: written(FIRST, SECOND)}
    assert any("exec" in call.words for call in kubectl.calls) == needs_journal


def test_lab_remembers_where_lines_are_missing(release, lab):
    for lines in (FIRST, SECOND[1:], THIRD):
        release.set_node(NODE, lines)
        lab.recent(NODE)

    assert collected(release) == [FIRST, SECOND[1:], THIRD]


def test_output_of_a_custom_raft_keeps_its_place(release, lab):
    printed = written(FIRST[:3]) + "tick\ntick\n" + written(FIRST[3:]) + "Traceback\n"
    release.logs[NODE, "raft"] = printed
    lab.recent(NODE)
    lab.recent(NODE)
    release.journals[NODE] = written(FIRST, SECOND)
    release.set_node(NODE, SECOND)

    assert lab.recent(NODE) == [printed + written(SECOND)]


def test_log_command_shows_earlier_pods(release, tmp_path):
    release.journals[NODE] = written(FIRST, SECOND)
    release.set_node(NODE, SECOND)

    sources.save_pod_logs(Release("prod", "shop"), tmp_path)

    assert lines_in(tmp_path / f"{NODE}.log") == FIRST + SECOND


def test_following_begins_with_earlier_pods_and_repeats_nothing():
    applied = [process[-1] for process in (SECOND, THIRD, FOURTH)]
    earlier = written(applied[:2]).splitlines()

    with closing(sources.follow({NODE: ["printf", "%s", written(applied[1:])]}, {NODE: earlier})) as batches:
        assert list(islice(chain.from_iterable(batches), 3)) == applied
