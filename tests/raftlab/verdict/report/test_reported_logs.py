"""At a violation, the report shows the entries that real nodes reported, and claims nothing about the others."""

import re

import pytest
from msgspec.structs import replace

from raftlab.base.rules import LOG_MATCHING
from raftlab.verdict.check import check_run
from raftlab.verdict.facts import FaultScenario, Reached
from raftlab.verdict.reading.gather import gather
from raftlab.verdict.report.logs import UNKNOWN, LogCell
from raftlab.verdict.report.page import render
from raftlab.verdict.report.reported_logs import at_violation, before_and_after
from raftlab.verdict.verdict import Gap
from tests.raftlab.verdict.report.faulty_samples import ts
from tests.raftlab.verdict.report.pages import by_index
from tests.raftlab.verdict.verify_samples import Sample, digest


def cells_of(sample, folder):
    """By node and index."""
    run = gather(sample.write(folder))
    verdict = check_run(run)
    return by_index(at_violation(run, verdict, verdict.violations[0]))


def elected_without_entry_32():
    sample = Sample()
    sample.logs["raft-1"] = [line for line in sample.logs["raft-1"] if line.get("index") != 32]
    for event in ("became_pre_candidate", "became_candidate", "became_leader"):
        sample.change("raft-1", event, {}, last_log_index=31, commit_index=16)
    return sample


def diverged_at_entry_64():
    """raft-0 has restarted with entries up to 42, and has deleted the last two."""
    sample = Sample()
    sample.change("raft-2", "applied", {"index": 64}, digest="0123456789abcdef")
    return sample


@pytest.mark.parametrize(("status", "term"), [("pass", 1), ("fail", None), ("inconclusive", None)])
def test_terms_between_reported_entries_are_inferred_only_from_log_matching(tmp_path, status, term):
    run = gather(Sample().write(tmp_path))
    verdict = check_run(run)
    checks = [replace(check, status=status) if check.rule_id == LOG_MATCHING.id else check for check in verdict.checks]

    _, after = before_and_after(run, replace(verdict, checks=checks), ts(1.1), ts(4.2))
    assert by_index(after)["raft-2"][12].term == term


def test_terms_before_a_reported_entry_are_those_of_the_leader_that_created_it(tmp_path):
    """raft-1 was elected in term 2 with entries up to 40. raft-2 reports nothing between 32 and 64."""
    sample = Sample()
    sample.logs["raft-2"] = [line for line in sample.logs["raft-2"] if not 32 < line.get("index", 0) < 64]
    run = gather(sample.write(tmp_path))

    _, after = before_and_after(run, check_run(run), ts(4.2), ts(50))
    assert [by_index(after)["raft-2"][index].term for index in (40, 41, 63)] == [1, 2, 2]


def test_entry_is_absent_beyond_the_reported_end_of_the_log(tmp_path):
    cells = cells_of(elected_without_entry_32(), tmp_path)
    assert list(cells["raft-1"]) == [1, 2, 4, 8, 16, 31, 32], "later reports do not count"
    assert [cells["raft-1"][index] for index in (16, 31, 32)] == [
        LogCell(1, digest(16), True),
        LogCell(1, "", False),
        None,
    ]
    assert [cells["raft-0"][index] for index in (31, 32)] == [LogCell(1, "", True), LogCell(1, digest(32), True)]


def test_node_is_shown_at_its_evidence_if_that_came_later(tmp_path):
    sample = elected_without_entry_32()
    sample.logs["raft-2"] = [line for line in sample.logs["raft-2"] if line.get("index") != 32]
    sample.change("raft-0", "applied", {"index": 32}, ts="2026-05-04T12:00:05.860000Z")
    assert [row[32] for row in cells_of(sample, tmp_path).values()] == [LogCell(1, digest(32), True), None, UNKNOWN]
    run = gather(tmp_path)
    assert "term 1, 1.5 s later" in render(tmp_path, run, check_run(run))


def test_digests_differ_and_truncated_entry_is_unknown(tmp_path):
    cells = cells_of(diverged_at_entry_64(), tmp_path)
    assert [row[64] for row in cells.values()] == [
        *[LogCell(2, digest(64), True)] * 2,
        LogCell(2, "0123456789abcdef", True),
    ]
    assert [row[40] for row in cells.values()] == [UNKNOWN, LogCell(1, "", True), UNKNOWN]
    assert 42 not in cells["raft-0"]


@pytest.mark.parametrize(
    ("fields", "kept"),
    [
        ({"event": "slow_disk", "sync_s": 1, "limit_s": 0}, [16, 42]),
        ({"event": "log_lines_dropped", "lines": 1}, []),
        ({"event": "node_started", "last_log_index": 50}, [16]),
        ({"event": "node_started", "last_log_index": 50, "incarnation": "new"}, []),
        ({"event": "snapshot_installed", "term": 2, "index": 50, "entry_term": 2, "digest": digest(50)}, []),
    ],
)
def test_entries_that_a_node_may_have_lost_are_unknown(fields, kept, tmp_path):
    sample = diverged_at_entry_64()
    lines = sample.logs["raft-0"]
    restart = [line for line in lines if line["event"] == "node_started"][-1]
    lines[:] = [line for line in lines if line["ts"] <= restart["ts"]]
    lines.append(restart | {"ts": "2026-05-04T12:00:06.500000Z", **fields})
    row = cells_of(sample, tmp_path)["raft-0"]
    assert [index for index in (16, 42) if row.get(index, UNKNOWN) != UNKNOWN] == kept


def test_role_is_unknown_where_the_node_dropped_lines(tmp_path):
    sample = Sample()
    lines = sample.logs["raft-1"]
    lines.append(lines[-1] | {"ts": ts(40), "event": "log_lines_dropped", "lines": 9})
    run = gather(sample.write(tmp_path))

    before, after = before_and_after(run, check_run(run), ts(4.5), ts(39))
    assert (before.rows[1].state, after.rows[1].state) == ("leader, term 2", "unknown")
    assert set(after.rows[1].cells) == {UNKNOWN}


def test_gap_is_not_filled_from_a_proof_and_does_not_move_the_columns(tmp_path):
    sample = Sample()
    sample.logs["raft-2"] = [line for line in sample.logs["raft-2"] if line["ts"] < ts(2)]
    run = gather(sample.write(tmp_path))
    verdict = check_run(run)
    *others, short = verdict.coverage.nodes
    short = replace(short, gaps=(Gap(short.end, ts(50), "rotated"),))
    verdict = replace(verdict, coverage=replace(verdict.coverage, nodes=(*others, short)))
    proof = Reached("x", "raft-2 appended entries 60 to 70 without a majority", (), ts(4.5), ts(9))
    run.fault_scenario = FaultScenario(reached=[proof])

    _, after = before_and_after(run, verdict, proof.begin, proof.end)
    assert set(after.rows[2].cells) == {UNKNOWN}
    assert after.columns[0].start > 1


def test_page_marks_unknown_entries_and_skipped_indexes(tmp_path):
    run = gather(elected_without_entry_32().write(tmp_path))
    table = render(tmp_path, run, check_run(run)).partition('<figure class="logs">')[2].partition("</table>")[0]
    rows = [" ".join(re.sub("<[^>]+>", " ", row).split()) for row in table.split("<tr>")[1:]]
    assert rows[0] == "index 1 2 … 4 … 8 … 16 … 31 32"
    assert rows[2].startswith("raft-1 leader, term 2 ")
    assert rows[2].endswith(f"term 1 {digest(16)[:6]} term 1")
    assert rows[3].endswith(f"term 1 {digest(16)[:6]} term 1 term 1 {digest(32)[:6]}")

    run = gather(diverged_at_entry_64().write(tmp_path))
    assert '<td class="unknown">?</td>' in render(tmp_path, run, check_run(run))
