"""The verdict on a release that somebody has used, compared with what the simulator knows about it.

`python -m tests.raftlab.verdict.test_true_verdicts FIRST_SEED SEEDS` runs other seeds, and counts the promises.
"""

import sys
import tempfile
from collections import Counter
from pathlib import Path

import pytest

from raftlab.verdict.verdict import missing_evidence
from tests.raftlab.verdict.used_release import UsedRelease
from tests.support.sampling import nightly

SIZES = (3, 3, 3, 3, 3, 1, 2, 5)

HEALTHY = "a healthy cluster with all its lines passes"
INNOCENT = "without a broken rule or a harmed disk, nothing fails"
DOWN = "a cluster that takes no write never passes"
LOST = "a cluster that lost committed entries never passes"
FORGETFUL = "a node that lost entries without noticing never passes"
INCOMPLETE = "visibly missing lines never turn a verdict into a pass"


def judge(seed, folder):
    """Return each promise that applies, with whether it was kept, and a description of the run.

    The logs are collected as Kubernetes has them, then as local nodes have them, and again after a clean shutdown.
    """
    release = UsedRelease(seed, SIZES[seed % len(SIZES)])
    replicas = release.replicas.values()
    with release.cluster:
        release.use()
        collected = release.verdict(folder / "collected")
        lost_lines = set().union(*(set(each.printed) - release.readable_lines(each) for each in replicas))
        is_provable = not any(map(has_open_end, replicas))
        with_gaps = [replica.name for replica in replicas if is_named(release, replica) and shows_gap(release, replica)]

        release.keeps_all_lines = True
        whole = release.verdict(folder / "whole")
        has_stopped_node = any("SIGTERM" in line for replica in replicas for line in replica.printed[-1:])
        has_running_node = any(replica.is_running for replica in replicas)
        keys = release.surviving_keys()

        release.terminate(*replicas)
        stopped = release.verdict(folder / "stopped")

    kept = [found for found in promises(release, keys, collected, lost_lines) if is_provable or found[0] != HEALTHY]
    if has_running_node or not has_stopped_node:  # otherwise it was shut down as a whole
        kept += promises(release, keys, whole, set())
    if keys or not has_stopped_node:  # otherwise the shutdown may have begun while it worked
        kept += promises(release, keys, stopped, set())
    if any(not is_excluded(collected, node) for node in with_gaps):
        kept.append((INCOMPLETE, whole.ok or not collected.ok))
    return kept, "\n  ".join([f"seed {seed}", *release.steps, *map(describe, (collected, whole, stopped))])


def promises(release, keys, verdict, lost_lines):
    is_whole = not lost_lines
    takes_writes = keys is not None
    lost_writes = [lines for key, lines in release.acknowledged.items() if takes_writes and key not in keys]

    if takes_writes and is_whole and not (release.has_broken_rule or release.stale_disks or lost_writes):
        yield HEALTHY, verdict.ok
    if not release.has_broken_rule and not release.has_harmed_disk:
        yield INNOCENT, verdict.result != "failed"
    if not takes_writes:
        yield DOWN, not verdict.ok
    if any(is_whole or lines - lost_lines for lines in lost_writes):  # otherwise, no trace of the writes is left
        yield LOST, not verdict.ok
    if release.forgetful_disks and is_whole:
        yield FORGETFUL, not verdict.ok


def has_open_end(replica):
    """Whether only the journal has the end of a node that was killed. Nothing then shows that no line is missing."""
    if replica.is_running or not replica.journal or "node_stopped" in replica.journal[-1]:
        return False
    return not replica.containers or replica.journal[-1] not in replica.containers[-1]


def is_named(release, replica):
    """Whether the chart, a pod or a readable line names the node. A rollback of the disks can erase an added one."""
    is_initial = replica.node.member in replica.node.settings["members"].split(",")
    lines = (line for each in release.replicas.values() for line in release.readable_lines(each))
    return is_initial or replica.containers is not None or any(replica.name in line for line in lines)


def shows_gap(release, replica):
    """Whether a node has no lines, begins with data, or has a process that lacks lines before its last one."""
    readable = release.readable_lines(replica)
    first = next((line for line in replica.printed if line in readable), "")
    if replica.printed and '"last_log_index":0,' not in first:
        return True
    return any(lines[-1] in readable and not readable.issuperset(lines) for lines in filter(None, replica.processes))


def is_excluded(verdict, node):
    """Whether the verdict expressly leaves out the node's lines from before the client, or those of a removed node."""
    return any(text.startswith((f"{node} has no log", f"{node} was removed")) for text in verdict.not_tested)


def describe(verdict):
    found = [violation.what for violation in verdict.violations] + [text for _, text in missing_evidence(verdict)]
    unchecked = [check.name for check in verdict.checks if not check.checked]
    return f"{verdict.result}: {found[:3] or unchecked}"


def check_seeds(seeds, folder):
    """Return how many seeds reached each promise, how many broke it, and the descriptions of those."""
    reached, broken, descriptions = Counter(), Counter(), []
    for seed in seeds:
        kept, description = judge(seed, folder / str(seed))
        reached.update({promise for promise, _ in kept})
        if wrong := {promise for promise, is_kept in kept if not is_kept}:
            broken.update(wrong)
            descriptions.append(f"{sorted(wrong)}: {description}")
    return reached, broken, descriptions


@pytest.mark.parametrize("seeds", [range(5, 10), nightly(range(100, 160))], ids=str)
def test_verdict_agrees_with_the_truth(tmp_path, seeds):
    reached, _, descriptions = check_seeds(seeds, tmp_path)

    assert not descriptions, "\n".join(descriptions)
    assert set(reached) == {HEALTHY, INNOCENT, DOWN, LOST, FORGETFUL, INCOMPLETE}


@pytest.fixture
def release():
    release = UsedRelease(seed=1)
    with release.cluster:
        release.run_client()
        yield release


@pytest.mark.parametrize(
    ("step", "count", "ending"),
    [
        ("delete_pods", 1, "raft-2 is not running."),
        ("drain", 1, "raft-2 is not running."),
        ("start_slowly", 1, "both other nodes followed it."),
        ("start_slowly", 2, "both other nodes followed it."),
    ],
)
def test_absent_and_starting_pods_pass(release, tmp_path, step, count, ending):
    getattr(release, step)(*release.with_pods()[-count:])

    verdict = release.verdict(tmp_path)

    assert verdict.ok, describe(verdict)
    assert verdict.ending.summary.endswith(ending)


def test_disks_from_before_a_restore_do_not_pass(release, tmp_path):
    release.restore()
    release.run_for(12)
    release.write()
    release.keeps_all_lines = True
    assert release.verdict(tmp_path / "restored").ok

    release.roll_back_disk(*release.with_pods())
    release.run_for(4)
    verdict = release.verdict(tmp_path / "rolled back")

    assert not verdict.ok
    assert any("restarted on an older data directory" in text for _, text in missing_evidence(verdict))


def test_stalled_node_is_not_part_of_a_shutdown(release, tmp_path):
    first, *others = release.with_pods()
    release.pause(first)
    release.run_for(3)
    release.delete_pods(*others)
    release.keeps_all_lines = True

    assert release.verdict(tmp_path).ending.state == "down"


def test_empty_newcomers_are_not_the_majority_of_a_cluster_whose_pods_are_absent(release, tmp_path):
    release.is_on_kind = False
    release.delete_pods(*release.with_pods())
    release.add_replica(release.cluster.add_node("raft-3"))
    release.run_for(2)

    assert release.verdict(tmp_path).result == "inconclusive"


def main(first_seed, count):
    with tempfile.TemporaryDirectory() as folder:
        reached, broken, descriptions = check_seeds(range(first_seed, first_seed + count), Path(folder))

    print(*descriptions, sep="\n")
    for promise, seeds in reached.items():
        print(f"{seeds:4} seeds, {broken[promise]:3} wrong: {promise}")
    return bool(broken)


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:])))
