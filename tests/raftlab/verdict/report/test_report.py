"""The report page: it is self-contained, shows the whole verdict, and escapes text from files."""

import html
import json
import re
from itertools import groupby
from pathlib import Path
from typing import Any

import msgspec
import pytest
from click.testing import CliRunner

from raftlab.base import rules
from raftlab.base.rules import ACKNOWLEDGED_BY_A_MAJORITY, EXPECTATION, FAULT_SCENARIO, SIMULATOR
from raftlab.verdict.check import CHECKS, check_run
from raftlab.verdict.facts import RecentLog, Run, Simulated
from raftlab.verdict.report.command import report
from raftlab.verdict.report.latency import duration, percentile
from raftlab.verdict.report.logs import LogCell, side_by_side
from raftlab.verdict.times import seconds, with_run_times
from raftlab.verdict.verdict import Violation
from tests.raftlab.verdict.report.pages import text_of
from tests.raftlab.verdict.verify_samples import Sample

OF_OTHER_RUNS = (
    rules.AS_REQUESTED,
    rules.COLLECTED_FILES,
    rules.WORKS_AT_THE_END,
    rules.TRUNCATES_ONLY_A_CONFLICT,
    SIMULATOR,
    EXPECTATION,
    FAULT_SCENARIO,
    ACKNOWLEDGED_BY_A_MAJORITY,
)
OF_OTHER_RUNS += (rules.MAJORITY_COMMITS,)


def page_of(folder: Path) -> str:
    result = CliRunner().invoke(report, [str(folder)])
    assert result.exit_code == 0, result.output
    return (folder / "report.html").read_text()


def data_of(page: str) -> dict[str, Any]:
    """The data that the scripts of the page draw."""
    found = re.search(r'<script type="application/json" id="run">(.*?)</script>', page, re.DOTALL)
    assert found
    data: dict[str, Any] = json.loads(found[1])
    return data


def test_page_of_a_complete_run(tmp_path: Path) -> None:
    page = page_of(Sample().write(tmp_path))
    assert "All 13 checks passed." in page
    for rule in CHECKS:
        assert (f"<strong>{rule.title}</strong>" in page) == (rule not in OF_OTHER_RUNS)
    assert "Step 2: write ten keys" in page
    data = data_of(page)
    texts = [event[4] for event in data["events"]]
    assert any("voted for raft-0 in term 1" in text for text in texts)
    assert len(data["operations"]) == len(Sample().operations)


def test_page_draws_a_part_of_a_long_history(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The operations that explain a violation are always among them."""
    monkeypatch.setattr("raftlab.verdict.report.selection.DRAWN_MAX", 100)
    monkeypatch.setattr("raftlab.verdict.report.selection.NEAR", 2)
    sample = Sample()
    old, late = sample.operations[sample.read(5)], sample.read(-40)
    sample.operations[late] = msgspec.structs.replace(sample.operations[late], key=old.key, output=old.output)
    page = page_of(sample.write(tmp_path))
    assert "The timeline shows one in 3 operations" in page
    assert "The checks covered all 300 operations." in page
    operations = data_of(page)["operations"]
    assert sum(counts for *_, counts in operations) == 100
    assert 100 < len(operations) < 130
    violation = next(violation for violation in data_of(page)["violations"] if violation["rule"] == "Linearizability")
    calls = {round(call, 3) for call, *_ in operations}
    assert round(violation["at"], 3) in calls


def test_page_needs_no_network(tmp_path: Path) -> None:
    page = page_of(Sample().write(tmp_path))
    assert not re.search(r"(?:src|href)\s*=|@import|url\(|<link", page)


def test_violation_is_explained_and_placed(tmp_path: Path) -> None:
    sample = Sample()
    sample.logs["raft-1"][8].update(digest="0123456789abcdef")
    page = page_of(sample.write(tmp_path))
    assert "1 other check failed too." in page
    assert "raft-1 applied different entries up to entry" in page
    assert "raft-1 applied up to" in text_of(page, "violations"), "its evidence is quoted"
    assert data_of(page)["violations"][0]["at"] > 0


def test_rule_that_only_the_simulator_checks_has_a_row() -> None:
    broken = Violation(rule="Linearizable reads", section="§8", claim="A read is fresh.", what="n1 served a read.")
    checks = {check.name: check for check in check_run(Run(simulated=Simulated(5, broken))).checks}
    assert "Simulator" not in checks
    found = checks["Linearizable reads"]
    assert (found.status, found.section, found.claim, found.checked) == ("fail", "§8", "A read is fresh.", 5)


def test_page_names_violations_that_it_leaves_out(tmp_path: Path) -> None:
    sample = Sample()
    last = sample.logs["raft-2"][-1]
    for term in 25 * (9, 8):
        sample.logs["raft-2"].append({**last, "event": "fault_cleared", "term": term})
    page = page_of(sample.write(tmp_path))
    assert "other-violations" not in page
    assert "<summary>24 more cases (19 listed here)</summary>" in page
    assert page.count("data-violation=") == 19


def test_explanation_and_events_have_equal_times(tmp_path: Path) -> None:
    sample = Sample()
    vote = next(line for line in sample.logs["raft-2"] if line["event"] == "vote_granted")
    later = vote["ts"].replace(".010000Z", ".012999Z")
    sample.logs["raft-2"].insert(sample.logs["raft-2"].index(vote) + 1, vote | {"ts": later, "candidate_id": "raft-1"})
    fault = {"ts": vote["ts"], "action": "kill", "nodes": ["raft-1"], "end_ts": sample.logs["raft-2"][-1]["ts"]}
    (sample.write(tmp_path) / "faults.jsonl").write_text(json.dumps(fault))
    page = page_of(tmp_path)
    found = next(violation for violation in data_of(page)["violations"] if violation["rule"] == "One vote per term")
    assert found["why"] == [
        "raft-2 voted for raft-0 at 1.010 s. raft-2 voted for raft-1 at 1.013 s.",
        "raft-2 did not restart between the votes.",
        "raft-0 counted this vote and became leader at 1.002 s.",
        "raft-1 was killed at 1.010 s.",
    ]
    assert "1.013 s raft-2 voted for raft-1" in text_of(page, "violations")
    proofs = [(seconds(event[0]), event[2]) for event in data_of(page)["events"] if event[6]]
    assert ("1.010 s", "vote_granted") in proofs
    assert ("1.013 s", "vote_granted") in proofs


def test_page_says_what_was_tried_in_the_time_of_the_terminal(tmp_path: Path) -> None:
    sample = Sample()
    killed = next(line for line in sample.logs["raft-2"] if line["event"] == "vote_granted")["ts"]
    (sample.write(tmp_path) / "faults.jsonl").write_text(
        json.dumps({"ts": killed, "action": "kill", "nodes": ["raft-1"]})
    )
    assert "raft-1 was killed at 1.010 s." in page_of(tmp_path)
    tried = {"name": "mine", "lesson": "<b>", "zero_ts": killed, "reached": {"a failover": True, "a restart": False}}
    (tmp_path / "experiment.json").write_text(json.dumps(tried))
    page = page_of(tmp_path)
    for text in ("<strong>mine</strong>: &lt;b&gt;", "✓ a failover", "not reached: a restart"):
        assert text in page
    assert "raft-1 was killed at 0.000 s." in page_of(tmp_path)


def test_logs_are_shown_around_a_conflict_or_the_commit_index() -> None:
    def log(node: str, first_index: int, commit_index: int, terms: list[int]) -> RecentLog:
        entries = tuple((index, term, "put") for index, term in enumerate(terms, first_index))
        return RecentLog(node, "follower", 2, commit_index, first_index, entries)

    table = side_by_side([log("n1", 1, 29, [1] * 60), log("n2", 20, 30, [1] * 10 + [2])], {})
    first, second = (row.cells for row in table.rows)
    assert [column.start for column in table.columns[4:9]] == [28, 29, 30, 31, 32]
    assert first[5:8] == [LogCell(1, "put", True), LogCell(1, "put", False), LogCell(1, "put", False)]
    assert second[5:8] == [LogCell(1, "put", True), LogCell(2, "put", True), None]
    lagging = side_by_side([log("n1", 200, 219, [1] * 40), log("n2", 1, 9, [1] * 9)], {})
    assert range(219, 220) in lagging.columns
    assert side_by_side([log("n1", 1, 0, [])], {}) is None


def test_run_time_over_midnight() -> None:
    text = with_run_times("It lasted from 23:59:59.900 to 00:00:00.100.", "2031-05-05T00:00:00.000000Z", 7.0)
    assert text == "It lasted from 6.900 s to 7.100 s."


def test_empty_run_lists_missing_files(tmp_path: Path) -> None:
    page = page_of(tmp_path)
    assert page.count('class="inconclusive"><strong>') == len(CHECKS) - len(OF_OTHER_RUNS) - 2  # no client, no restart
    assert "history.jsonl is missing. Run the client with --history." in page


@pytest.mark.parametrize("file", ["raft-1.log", "client.log", "history.jsonl"])
@pytest.mark.parametrize("content", [None, "", "{]\n"])
def test_page_of_partial_input(tmp_path: Path, file: str, content: str | None) -> None:
    path = Sample().write(tmp_path) / file
    path.unlink() if content is None else path.write_text(content)
    assert re.search(r"(Passed|Failed|Inconclusive):</span> \S", page_of(tmp_path))


def test_messages_of_an_incomplete_run(tmp_path: Path) -> None:
    """The log of raft-9 is missing, and the last line is cut off."""
    message = {"sent": 1.0, "received": 1.1, "from": "raft-0", "to": "raft-1", "kind": "VoteRequest", "text": "?"}
    lines = [json.dumps(message), json.dumps(message | {"to": "raft-9"}), json.dumps(message)[:20]]
    (Sample().write(tmp_path) / "messages.jsonl").write_text("\n".join(lines))
    assert len(data_of(page_of(tmp_path))["messages"]) == 1


def test_text_from_files_is_escaped(tmp_path: Path) -> None:
    evil = "<script>alert('x')</script>\"&"
    sample = Sample()
    sample.client_log += evil + "\n"
    for line in sample.logs["raft-2"]:
        if line["event"] == "fault_injected":
            line["kind"] = evil
    for line in sample.logs["raft-1"]:
        if line["event"] == "node_started":
            line["version"] = evil
    page = page_of(sample.write(tmp_path))
    assert page.count("<script") == 2  # the data and the code
    assert html.escape(evil, quote=False).partition("(")[0] in page


def test_roles_follow_the_log(tmp_path: Path) -> None:
    nodes = data_of(page_of(Sample().write(tmp_path)))["nodes"]
    roles = {node["name"]: [role for role, _ in groupby(state[1] for state in node["states"])] for node in nodes}
    assert roles["raft-0"] == ["follower", "pre_candidate", "candidate", "leader", "down", "follower", "stopped"]
    assert "leader" not in roles["raft-2"]


def test_kill_without_a_log_line_is_found(tmp_path: Path) -> None:
    """The other nodes lose the connection to the killed one, which then starts again."""
    sample = Sample()
    sample.change("raft-0", "log_truncated", {}, first_index=40)
    data = data_of(page_of(sample.write(tmp_path)))
    assert [fault["nodes"] for fault in data["faults"]] == [["raft-2"], ["raft-0"]]
    assert data["violations"][0]["why"][-1] == "raft-0 was killed at 4.300 s and restarted at 6.000 s."


@pytest.mark.parametrize(("events", "role"), [(["peer_lost"], "down"), (["peer_lost", "peer_connected"], "follower")])
def test_process_without_its_end_is_down_if_unreachable(tmp_path: Path, events: list[str], role: str) -> None:
    sample = Sample()
    sample.logs["raft-2"].pop()
    last = sample.logs["raft-1"][-1]
    sample.logs["raft-1"] += [{**last, "event": event, "peer": "raft-2", "address": ""} for event in events]
    nodes = data_of(page_of(sample.write(tmp_path)))["nodes"]
    assert nodes[2]["states"][-1][1] == role


def test_logged_kill_ends_with_the_next_process(tmp_path: Path) -> None:
    sample = Sample()
    log = sample.logs["raft-0"]
    restart = next(number for number, line in enumerate(log) if line["event"] == "storage_repaired")
    injected = {**log[restart - 1], "event": "fault_injected", "kind": "kill", "peers": []}
    log.insert(restart, injected)
    faults = data_of(page_of(sample.write(tmp_path)))["faults"]
    assert [round(fault["end"]) for fault in faults if fault["action"] == "kill"] == [6]


@pytest.mark.parametrize(("share", "value"), [(0.5, 2), (0.99, 4), (0.25, 1), (1.0, 4)])
def test_percentile_is_the_nearest_rank(share: float, value: int) -> None:
    assert percentile([1, 2, 3, 4], share) == value
    assert percentile([], share) == 0


def test_duration_has_a_unit_that_fits() -> None:
    assert [duration(seconds) for seconds in (0.0008, 0.0123, 4.25)] == ["0.8 ms", "12.3 ms", "4.2 s"]
