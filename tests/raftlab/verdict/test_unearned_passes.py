"""A check passes only if something could have failed it, and the verdict says why evidence is missing."""

import json
from pathlib import Path

import pytest

from raftlab.base import rules
from raftlab.base.history import Operation
from raftlab.base.rules import Rule
from raftlab.verdict.check import check_run
from raftlab.verdict.parsers.evidence_file import Manifest, write_manifest
from raftlab.verdict.reading.gather import gather
from raftlab.verdict.times import to_unix_s
from raftlab.verdict.verdict import Check, Verdict
from tests.raftlab.verdict.verify_samples import MEMBERS, Sample, Writer

ZERO_S = to_unix_s("2026-05-04T12:00:00Z")


class Cluster:
    """Three nodes that hold one election. A client writes a key at 2 s, and reads it at 3 s."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.nodes = {node: Writer(node) for node in MEMBERS}
        for writer in self.nodes.values():
            writer.started(0)
            writer.at(1.0).line("vote_granted", 1, candidate_id="raft-0")
        self.nodes["raft-0"].line("became_leader", 1, last_log_index=0, last_log_term=0, commit_index=0, votes=MEMBERS)
        for writer in self.nodes.values():
            writer.at(2.0).applied(1, 1, 4)

        self.operations: list[Operation] = []
        self._operation(2.0, op="put", value="v")
        self.read(3.0)

    def _operation(self, at_s: float, **fields) -> None:
        call = round((ZERO_S + at_s) * 1e9)
        times = {"call": call, "return_": call + 1000}
        self.operations.append(Operation(id=len(self.operations), client="c", key="k", result="ok", **times, **fields))

    def read(self, at_s: float, output: str | None = "v") -> None:
        self._operation(at_s, op="get", output=output)

    def wipe(self, at_s: float, *nodes: str) -> None:
        for node in nodes:
            self.nodes[node].at(at_s).started(0)
            self.nodes[node].lines[-1]["incarnation"] = f"new-disk-of-{node}"

    def verdict(self, **texts: bytes) -> Verdict:
        """`texts` replaces the logs of some nodes."""
        sample = Sample()
        sample.logs = {node: writer.lines for node, writer in self.nodes.items()}
        sample.operations = self.operations
        sample.write(self.folder)
        for node, text in texts.items():
            (self.folder / f"{node}.log").write_bytes(text)
        return check_run(gather(self.folder))


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    return Cluster(tmp_path)


def row(verdict: Verdict, rule: Rule) -> Check:
    return next(check for check in verdict.checks if check.rule_id == rule.id)


def test_writes_are_lost_if_all_nodes_restart_empty(cluster):
    cluster.wipe(5.0, *MEMBERS)

    verdict = cluster.verdict()

    (lost,) = verdict.violations
    assert lost.rule_id == rules.ACKNOWLEDGED_WRITES.id
    assert lost.what == "raft-0, raft-1 and raft-2 restarted with empty logs after 1 acknowledged write."
    assert "volume" in lost.usual_causes[0]
    assert row(verdict, rules.COMMITTED_ENTRIES_STAY).status == "inconclusive"


def test_loss_is_found_without_the_logs_of_the_deleted_pods(cluster):
    for writer in cluster.nodes.values():
        writer.lines.clear()
    cluster.wipe(20.0, *MEMBERS)
    write_manifest(cluster.folder, Manifest(context="c", namespace="n", release="r", collected="", files=()))

    verdict = cluster.verdict()

    assert row(verdict, rules.ACKNOWLEDGED_WRITES).status == "fail"
    assert row(verdict, rules.TERM_NEVER_GOES_BACK).status == "inconclusive"


def test_writes_are_lost_if_a_majority_restarts_empty_and_the_rest_lags(cluster):
    cluster.nodes["raft-2"].lines.pop()
    cluster.wipe(5.0, "raft-0", "raft-1")

    assert row(cluster.verdict(), rules.ACKNOWLEDGED_WRITES).status == "fail"


def test_node_that_kept_the_entries_leaves_the_loss_open_until_a_read(cluster):
    cluster.wipe(5.0, "raft-0", "raft-1")
    writes = row(cluster.verdict(), rules.ACKNOWLEDGED_WRITES)
    assert writes.status == "inconclusive"
    assert "volume" in writes.missing[0]

    cluster.read(6.0)
    assert cluster.verdict().ok


def test_read_that_shows_the_loss_names_the_volume(cluster):
    cluster.wipe(5.0, *MEMBERS)
    cluster.read(6.0, output=None)

    lost = [found for found in cluster.verdict().violations if found.rule_id == rules.ACKNOWLEDGED_WRITES.id]

    assert [(found.finding.id, "volume" in found.usual_causes[0]) for found in lost] == [("lost-write", True)]


def test_nodes_may_lose_their_disks_one_after_another(cluster):
    for number, node in enumerate(MEMBERS):
        cluster.wipe(5.0 + number, node)
        cluster.nodes[node].applied(1, 1, 4)

    assert cluster.verdict().ok


def test_first_election_does_not_test_leader_completeness(cluster):
    verdict = cluster.verdict()

    assert verdict.ok
    assert rules.LEADER_COMPLETENESS.id not in [check.rule_id for check in verdict.checks]
    assert verdict.not_tested == ("Leader Completeness: the logs show no election after an entry was committed.",)


def test_cluster_that_never_formed_passes_no_rule(cluster):
    for writer in cluster.nodes.values():
        del writer.lines[1:]
        writer.line("applied", 0, index=0, entry_term=0, digest="")
        writer.line("became_follower", 0, leader_id="")
    cluster.operations.clear()

    passed = [check.rule_id for check in cluster.verdict().checks if check.status == "pass"]

    assert passed == [rules.NODE_LOGS.id, rules.CLIENT_SCENARIO.id]


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        (b"Permission denied.\n", 'raft-1.log has 1 line, but no events. It ends with "Permission denied."'),
        (b"Traceback\n\x1b[2J<b>\xff\n", r'raft-1.log has 2 lines, but no events. It ends with "\x1b[2J<b>\udcff"'),
    ],
)
def test_log_without_events_is_quoted(cluster, text, problem):
    assert row(cluster.verdict(**{"raft-1": text}), rules.NODE_LOGS).missing == (problem,)


@pytest.mark.parametrize(("level", "reason"), [("warning", "log_level"), ("info", "older lines are missing")])
def test_log_with_only_warnings_is_not_called_rotated(cluster, level, reason):
    line = {**cluster.nodes["raft-1"].lines[0], "event": "message", "level": level, "text": "something"}

    (problem,) = row(cluster.verdict(**{"raft-1": json.dumps(line).encode()}), rules.NODE_LOGS).missing

    assert reason in problem
