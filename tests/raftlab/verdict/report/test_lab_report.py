"""The report of a lab tells each situation as the raw logs and the history show it."""

import json
import re
from datetime import datetime

import pytest
from click.testing import CliRunner
from msgspec.structs import replace

from raftlab.base import rules
from raftlab.clusters.log_command.command import log
from raftlab.experiments.fault_scenario import situations
from raftlab.experiments.fault_scenario.phases import SYNC_S
from raftlab.verdict import printed_verdict
from raftlab.verdict.check import check_run
from raftlab.verdict.facts import Histories
from raftlab.verdict.report.page import render
from raftlab.verdict.report.reported_logs import before_and_after
from raftlab.verdict.safety_tests import SafetyTests
from raftlab.verdict.verdict import Violation, of
from raftlab.verdict.words import capitalized, utc
from tests.raftlab.experiments.fault_scenario.simulated_lab import SimulatedLab
from tests.raftlab.learning.rafts.mistakes import named
from tests.raftlab.verdict.report.pages import answers_of, by_index, count_sentences, stories_of, text_of

MS = 0.0011  # the page rounds to milliseconds


class Report:
    """The page of a simulated lab, and its files as plain JSON."""

    def __init__(self, folder, raft=None):
        lab = SimulatedLab(folder, 3, raft, log_level="debug")
        self.run, self.verdict = lab.verdict()
        self.folder = lab.evidence_folder
        self.page = render(self.folder, self.run, self.verdict)
        self.lines = sorted(self.read("*.log"), key=lambda line: line["ts"])
        self.zero_s = datetime.fromisoformat(self.run.fault_scenario.begin).timestamp()

    def read(self, pattern):
        lines = (line for path in self.folder.glob(pattern) for line in path.read_text().splitlines())
        return [json.loads(line) for line in lines if line.startswith("{")]

    def at(self, ts):
        return datetime.fromisoformat(ts).timestamp() - self.zero_s

    def logged(self, event):
        return [line for line in self.lines if line["event"] == event]

    def row(self, situation):
        [row] = [f"{label} {text}" for label, text in stories_of(self.page).items() if situation.title in label.lower()]
        return row


@pytest.fixture(scope="module")
def passed(tmp_path_factory):
    return Report(tmp_path_factory.mktemp("passed"))


@pytest.fixture(scope="module")
def failed(tmp_path_factory):
    return Report(tmp_path_factory.mktemp("failed"), named("commits alone").raft())


def numbers(pattern, text):
    return [float(number) for number in re.search(pattern, text).groups()]


def test_situations_come_before_the_collapsed_faults(passed):
    assert len(passed.run.fault_scenario.reached) == 10
    for situation in passed.run.fault_scenario.reached:
        row = passed.row(situation)
        assert row.startswith("✓")
        assert situation.action in row
        assert f"What Raft must do {situation.duty}" in row
        assert situation.lines
        for line in situation.lines:
            assert line in passed.lines
        period = [passed.at(situation.begin), passed.at(situation.end)]
        assert numbers(r"([\d.]+) s to ([\d.]+) s", row) == pytest.approx(period, abs=MS)

    assert re.search(r'class="stories".*id="faults">\s*<details><summary>', passed.page, re.DOTALL)


def test_each_situation_is_answered_in_two_sentences_with_evidence(passed):
    assert [count_sentences(answer) in (1, 2) for answer in answers_of(passed.page)] == [True] * 10
    assert passed.page.count('<ol class="quotes">') == 10


def test_survival_of_writes_needs_reads_after_the_power_failure(passed):
    restarted_ns = 1e9 * (passed.zero_s + passed.at(passed.run.faults[-1].end_ts))
    operations = [each for each in passed.run.histories.operations if each.is_write or each.call < restarted_ns]
    unread = replace(passed.run, histories=Histories(operations))

    assert "does not prove that" in answers_of(render(passed.folder, unread, passed.verdict))[-1]


def test_survival_of_writes_needs_the_check(passed):
    checks = [each for each in passed.verdict.checks if each.rule_id != rules.ACKNOWLEDGED_WRITES.id]
    unchecked = replace(passed.verdict, checks=checks)

    assert "does not prove that" in answers_of(render(passed.folder, passed.run, unchecked))[-1]


def test_election_is_told_with_its_logged_time(passed):
    [(node, term, at)] = re.findall(r"(n\d)[^.\d]* won term (\d+) at ([\d.]+) s", " ".join(answers_of(passed.page)))
    [logged] = [line for line in passed.logged("became_leader") if line["term"] == int(term)]

    assert node == logged["node"]
    assert float(at) == pytest.approx(passed.at(logged["ts"]), abs=MS)


def test_repair_shows_which_entries_were_lost_and_why_that_was_safe(passed):
    line = passed.logged("log_truncated")[0]
    node, first, last = line["node"], line["first_index"], line["last_index"]
    row = passed.row(situations.LOG_REPAIR)
    assert re.search(f"{node} deleted its entries {first} to {last} .* safe because they were never committed", row)
    [quoted_s] = numbers(rf"([\d.]+) s {node} deleted entries {first} to {last}", row)
    assert quoted_s == pytest.approx(passed.at(line["ts"]), abs=MS)

    [repair] = [each for each in passed.run.fault_scenario.reached if each.title == situations.LOG_REPAIR.title]
    before, after = map(by_index, before_and_after(passed.run, passed.verdict, repair.begin, repair.end))
    assert [index for index, cell in before[node].items() if cell and cell.is_deleted] == [*range(first, last + 1)]
    assert not before[node][first].is_committed
    assert before[node][first].term < after[node][first].term


def test_only_unhindered_elections_have_a_failover_time(passed):
    faults = text_of(passed.page, "faults")
    assert len(re.findall(r"s until \S+ won", faults)) == 2  # the isolated leader and the paused one
    assert set(re.findall("none, because (.*?);", faults)) == {
        "no majority was running",
        "the lab blocked vote requests",
        "the lab delayed the votes",
    }


def test_partition_from_one_node_names_that_node(passed):
    """The stale candidates must reach the voters."""
    assert len(re.findall(r"n\d could not reach n\d from", text_of(passed.page, "faults"))) == 2


def test_failure_leads_with_the_earliest_rule_and_marks_its_situation(failed):
    cause, consequences = text_of(failed.page, "violations"), text_of(failed.page, "other-violations")
    assert next(iter(stories_of(failed.page))) == f"✕ First violation: {rules.ACKNOWLEDGED_BY_A_MAJORITY.title}"
    assert f"What the lab did {situations.ISOLATED_LEADER_WRITES.action}" in cause
    assert "Usual causes" in cause
    assert re.search(r"Violated at (n\d): .* \1 leader, term \d+ stale leader, .*12 writes to \1 succeeded", cause)
    assert rules.LEADER_COMPLETENESS.title in consequences

    row = failed.row(situations.ISOLATED_LEADER_WRITES)
    assert f"Failed: {rules.ACKNOWLEDGED_BY_A_MAJORITY.title}" in row
    assert "acknowledged 12 writes" in row
    assert row.startswith("✕")
    assert not any(label.startswith("✓") for label in stories_of(failed.page))


def test_consequences_are_in_chronological_order(failed, capsys):
    cause = failed.verdict.violations[0]
    later = of(rules.LINEARIZABILITY, Violation(ts=utc(failed.zero_s + 9), what="later"))
    earlier = of(rules.ACKNOWLEDGED_WRITES, Violation(ts=utc(failed.zero_s + 8), what="earlier"))
    verdict = replace(failed.verdict, violations=(cause, later, earlier))

    printed_verdict.show(verdict)
    for text in (capsys.readouterr().out, text_of(render(failed.folder, failed.run, verdict), "other-violations")):
        consequences = text.partition("Probable consequences:")[2].lower()
        assert consequences.index(earlier.failure.lower()) < consequences.index(later.failure.lower())


def test_simulated_violation_follows_those_on_the_deployed_nodes(failed, capsys):
    found = Violation(what="n9 lacks <entry> 3.", simulated=True, repeat="raftlab safety --only X", function="f()")
    tests = SafetyTests(
        code="mine.py", passed=["Y"], violations=[of(rules.LEADER_COMPLETENESS, found)], not_tested=["Snapshots."]
    )
    run = replace(failed.run, safety_tests=tests)
    page = render(failed.folder, run, check_run(run))

    simulated = "on nodes n1, n2, … n9 lacks <entry> 3. Look at: f() Replay: raftlab safety --only X"
    assert simulated in text_of(page, "other-violations").partition("Also in the simulator:")[2]
    assert text_of(page, "violations").startswith(f"First violation: {rules.ACKNOWLEDGED_BY_A_MAJORITY.title}")
    assert f"Failed:</span> {rules.ACKNOWLEDGED_BY_A_MAJORITY.failure}" in page
    assert "mine.py passed 1 scenario and broke 1 rule" in text_of(page, "coverage")
    assert text_of(page, "coverage").endswith("Not tested Snapshots.")

    printed_verdict.show(check_run(run))
    cause, _, others = capsys.readouterr().out.partition("Probable consequences:")
    assert cause.startswith(f"FAILED  {capitalized(rules.ACKNOWLEDGED_BY_A_MAJORITY.failure)}")
    assert "raftlab safety --only X" in others.partition("Also in the simulator:")[2]


def test_log_and_report_agree_on_each_situation(passed):
    told = stories_of(passed.page)
    assert len(told) >= 10
    for label, story in told.items():
        number, title = re.fullmatch(r"✓ (\d+)\. (.*)", label).groups()
        [begin] = re.findall(r"^\D*([\d.]+ s) to", story.removeprefix(title))
        shown = CliRunner().invoke(log, [str(passed.folder), "--situation", number], env={"COLUMNS": "200"}).output
        assert shown.startswith(f"== Situation {number}: {title} (at {begin})")


def logs_of(report, situation):
    [found] = [each for each in report.run.fault_scenario.reached if each.title == situation.title]
    return found, *map(by_index, before_and_after(report.run, report.verdict, found.begin, found.end))


@pytest.mark.parametrize("result", ["passed", "failed"])
def test_isolated_leaders_entries_are_all_drawn(request, result):
    found, _, after = logs_of(request.getfixturevalue(result), situations.ISOLATED_LEADER_WRITES)
    first, last = map(int, numbers(r"entries (\d+) to (\d+)", found.proof))
    own = after[found.proof.split()[0]]

    assert own[first].term
    assert {own[index].term for index in range(first, last + 1)} == {own[first].term}


def test_lines_with_the_same_time_are_quoted_in_their_order(failed):
    assert re.search(r"synced entry (\d+) .* committed entry \1:", text_of(failed.page, "violations"))


def test_node_that_goes_down_has_a_known_log_before(passed):
    found, before, after = logs_of(passed, situations.FOLLOWER_DOWN)
    node = found.proof.split()[-1]
    assert before[node][max(after[node])] is None


def test_slow_syncs_quote_one_write_from_the_leaders_append_to_its_commit(passed):
    quoted = re.findall(r"([\d.]+) s \S+ (synced|committed) entry (\d+)", passed.row(situations.SLOW_SYNCS))
    assert len({index for _, _, index in quoted}) == 1
    [committed_s] = [float(at) for at, step, _ in quoted if step == "committed"]
    assert committed_s - float(quoted[0][0]) >= SYNC_S - MS


@pytest.mark.parametrize(
    ("situation", "told"),
    [
        (
            situations.ISOLATED_LEADER_WRITES,
            r"(\S+) was sent 12 writes, .* none.*12 writes to \1 got no response 1",
        ),
        (situations.DEPOSED_LEADER_READ, r"replaced (\S+) .* \1 .* served none.* read the key, no response"),
        (situations.CONFLICTING_CANDIDATE, r"vote for (\S+), whose log is longer, but .*: \1's log ends at"),
        (situations.SHORTER_CANDIDATE, r"vote for (\S+), whose log is shorter.*: \1's log ends at"),
        (situations.LOG_REPAIR, r"deleted its entries (\d+) .* applied up to \1 .*, an entry of term"),
        (situations.RIVAL_CANDIDATES, r"both asked (\S+) for its vote.* \1 refused \S+ a vote .* already voted"),
        (situations.POWER_FAILURE, r"Every acknowledged write survived.* later reads of every key"),
    ],
)
def test_story_has_what_proves_its_rule(passed, situation, told):
    assert re.search(told, passed.row(situation))
