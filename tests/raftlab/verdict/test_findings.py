"""Findings follow from recorded evidence alone, have a stable ID, and are the same in text and JSON."""

import json
import re
from typing import get_args

import msgspec
import pytest
from click.testing import CliRunner

from raftlab.verdict import findings
from raftlab.verdict.check import check_run
from raftlab.verdict.command import verify
from raftlab.verdict.explaining.finding_text import KINDS, headline
from raftlab.verdict.facts import Expectation, Histories, Primary, Run
from raftlab.verdict.parsers.lines import write_lines
from raftlab.verdict.report.command import report
from raftlab.verdict.verdict import Verdict
from raftlab.verdict.words import utc
from tests.raftlab.verdict.finding_samples import BEGIN_S, NODES, fault, get, operation, put
from tests.raftlab.verdict.histories import recorded


def lost(write, at):
    """The reads of all nodes that do not show the write."""
    return [get(node, write.key, at + 0.1 * number, None) for number, node in enumerate(NODES)]


def append(node, at, value):
    return operation("append", node, "k", at, 0.01, "ok", value=value)


def incr(node, at, result="ok"):
    return operation("incr", node, "k", at, 0.01, result, value=1, output=None if result == "unknown" else at)


def everywhere(at, output):
    return [get(node, "k", at + 0.1 * number, output) for number, node in enumerate(NODES)]


def ids(operations, **promises):
    verdict = check_run(Run(histories=Histories(sorted(operations, key=lambda operation: operation.call)), **promises))
    return {violation.finding.id for violation in verdict.violations}


A, B = put("n1", "k", 1, value="a"), put("n1", "k", 3, value="b")
SLOW_B = put("n1", "k", 3, took=9, value="b")
APPENDS = [append("n1", 1, "a;"), append("n1", 2, "b;")]
LOST = {"lost-write", "not-linearizable"}
HISTORIES = {
    "correct": ([A, *everywhere(2, "a")], set()),
    "no node has the write": ([A, *everywhere(2, None)], LOST),
    "no node has the second write": ([A, B, *everywhere(5, "a")], LOST),
    "a loss after a stale read": ([A, get("n2", "k", 2, None), B, *everywhere(5, "a")], LOST),
    "one node is behind": ([A, get("n3", "k", 2, None), *everywhere(4, "a")], {"stale-read"}),
    "one node stays behind": ([A, *everywhere(2, "a"), get("n3", "k", 4, None)], {"stale-read"}),
    "a read goes back": ([A, SLOW_B, get("n2", "k", 4, "b"), get("n3", "k", 5, "a")], {"stale-read"}),
    "nodes disagree on the order": (
        [A, put("n2", "k", 1.001, value="b"), get("n1", "k", 2, "a"), get("n2", "k", 3, "b")],
        {"not-linearizable"},
    ),
    "the value of another key": ([A, put("n1", "x", 1, value="y"), *everywhere(2, "y")], {"misrouted-response"}),
    "the response to a write": (
        [msgspec.structs.replace(A, answer="status 200: stored"), *everywhere(2, "stored")],
        {"misrouted-response"},
    ),
    "garbage": ([A, *everywhere(2, "?")], {"unwritten-value"}),
    "garbage among appends": ([*APPENDS, get("n3", "k", 3, "a;?"), *everywhere(4, "a;b;")], {"unwritten-value"}),
    "appends in reverse": ([*APPENDS, get("n3", "k", 3, "b;a;"), *everywhere(4, "a;b;")], {"unwritten-value"}),
    "a future append": ([*APPENDS, get("n3", "k", 1.5, "a;b;"), *everywhere(4, "a;b;")], {"unwritten-value"}),
    "a future value": ([get("n3", "k", 0, "a"), A, *everywhere(2, "a")], {"unwritten-value"}),
    "two puts joined": ([A, B, get("n3", "k", 4, "ab"), *everywhere(5, "b")], {"unwritten-value"}),
    "garbage in a counter": ([incr("n1", 1), get("n3", "k", 2, "?"), *everywhere(4, "1")], {"unwritten-value"}),
    "a negative counter": ([incr("n1", 1), get("n3", "k", 2, "-7"), *everywhere(4, "1")], {"counter-out-of-range"}),
    "a failed write": ([put("n1", "k", 1, result="fail", value="a"), get("n2", "k", 2, "a")], {"aborted-read"}),
    "a cas that did not swap": (
        [A, operation("cas", "n1", "k", 2, 0.01, "ok", value="c", expected="b", output=False), *everywhere(3, "c")],
        {"aborted-read"},
    ),
    "an append twice": ([*APPENDS, *everywhere(4, "a;a;b;")], {"duplicate-write"}),
    "a failed append": (
        [*APPENDS, operation("append", "n1", "k", 3, 0.01, "fail", value="c;"), *everywhere(4, "a;b;c;")],
        {"aborted-read"},
    ),
    "a failed append that other appends spell": (
        [
            *APPENDS,
            append("n1", 3, "c;"),
            operation("append", "n1", "k", 3, 0.01, "fail", value=";b"),
            *everywhere(4, "a;b;"),
        ],
        LOST,
    ),
    "an append that other appends spell": (
        [*APPENDS, append("n1", 3, "a;b;"), get("n3", "k", 4, "a;"), *everywhere(5, "a;b;a;b;")],
        {"stale-read"},
    ),
    "an append that takes effect after its timeout": (
        [
            msgspec.structs.replace(APPENDS[0], result="unknown"),
            APPENDS[1],
            get("n3", "k", 3, None),
            *everywhere(4, "b;a;"),
        ],
        {"stale-read"},
    ),
    "a failed append that begins like another": (
        [*APPENDS, operation("append", "n1", "k", 3, 0.01, "fail", value="b;c"), *everywhere(4, "a;b;b;c")],
        {"aborted-read"},
    ),
    "an append is lost": ([*APPENDS, *everywhere(4, "a;")], LOST),
    "an append is late": ([*APPENDS, get("n3", "k", 3, "a;"), *everywhere(4, "a;b;")], {"stale-read"}),
    "an increment twice": ([incr("n1", 1), incr("n1", 2, "unknown"), *everywhere(4, "3")], {"counter-out-of-range"}),
    "an increment is lost": ([incr("n1", 1), incr("n1", 2), *everywhere(4, "1")], LOST),
    "an increment is late": (
        [incr("n1", 1), incr("n1", 2), get("n3", "k", 3, "1"), *everywhere(4, "2")],
        {"stale-read"},
    ),
}


@pytest.mark.parametrize("name", HISTORIES)
def test_history_gives_its_findings(name):
    operations, expected = HISTORIES[name]
    assert ids(operations) == expected


@pytest.mark.parametrize("name", HISTORIES)
def test_weaker_promise_does_not_excuse_a_wrong_value(name):
    operations, expected = HISTORIES[name]
    wrong = expected - {"stale-read", *LOST}
    assert ids(operations, primary=Primary(asynchronous=True)) == wrong
    assert ids(operations, allows_stale_reads=True) == wrong | (expected & {"lost-write"})


@pytest.mark.parametrize(
    "writes", ["put cas delete", "append", "incr", "put append delete", "put cas append incr delete"]
)
def test_any_earlier_value_is_only_stale_and_any_corrupted_one_is_wrong(writes):
    def with_output(history, read, output):
        changed = [msgspec.structs.replace(read, output=output) if made is read else made for made in history]
        return ids(changed, primary=Primary(asynchronous=True))

    for seed in range(25):
        history = recorded(seed, operations=60, clients=3, keys=1, unknown=0.05, ops=f"get get {writes}")
        *earlier, last = sorted(
            (read for read in history if read.op == "get" and read.output), key=lambda read: read.end
        )
        assert with_output(history, last, earlier[seed % len(earlier)].output) == set(), seed
        assert with_output(history, last, f"?{last.output}") == {"unwritten-value"}, seed


def test_first_wrong_value_is_reported():
    histories = Histories([A, get("n1", "k", 2, "first"), get("n1", "k", 3, "second"), *everywhere(4, "a")])
    (violation,) = check_run(Run(histories=histories, allows_stale_reads=True)).violations
    assert violation.finding.read.output == "first"


def test_times_count_from_the_first_step_of_the_experiment(tmp_path):
    first_step_s = 1.5  # after BEGIN_S, which is 17:46:40 UTC
    write = put("n1", "k", first_step_s - 0.5, took=0.01, value="a")
    reads = everywhere(first_step_s + 0.5, None)
    write_lines(tmp_path / "history.jsonl", [write, *reads])
    write_lines(tmp_path / "experiment.json", [{"zero_ts": utc(BEGIN_S + first_step_s)}])

    output = CliRunner().invoke(verify, [str(tmp_path)]).output

    assert "0.500 s (17:46:42.000 UTC)" in output, "the first read"
    assert "(-0.500 s to -0.490 s)" in output, "the write"


def test_increments_need_no_output():
    increments = [msgspec.structs.replace(incr("n1", at), output=msgspec.UNSET) for at in (1, 2)]
    assert ids([*increments, *everywhere(4, "2")]) == set()
    assert ids([*increments, *everywhere(4, "3")]) == {"counter-out-of-range"}


@pytest.mark.parametrize(("final", "exit_code"), [("a", 0), (None, 1)])
def test_server_that_allows_stale_reads_must_still_keep_its_writes(tmp_path, final, exit_code):
    write_lines(tmp_path / "history.jsonl", [A, get("n3", "k", 2, None), *everywhere(4, final)])
    write_lines(tmp_path / "promises.json", [{"stale_reads": True}])
    assert CliRunner().invoke(verify, [str(tmp_path)]).exit_code == exit_code


@pytest.mark.parametrize(
    ("later", "result"),
    [([], "failed"), ([incr("n1", 3)], "inconclusive"), ([incr("n1", 3), get("n2", "k", 4, "2")], "passed")],
)
def test_only_a_final_read_of_a_stale_counter_proves_a_loss(later, result):
    histories = Histories([incr("n1", 1), get("n2", "k", 2, "0"), *later], model="counter")
    assert check_run(Run(histories=histories, allows_stale_reads=True)).result == result


def test_value_that_several_keys_got_does_not_prove_a_misrouted_response():
    assert ids([put("n1", "x", 1, value="1"), put("n1", "y", 1, value="1"), get("n1", "k", 2, "1")]) == {
        "unwritten-value"
    }


def test_ids_are_stable_and_each_has_its_texts():
    assert {*KINDS} == {*get_args(findings.Finding)}
    assert " ".join(sorted(kind.__struct_config__.tag for kind in KINDS)) == (
        "aborted-read counter-out-of-range diverged-replicas duplicate-write lost-write misrouted-response "
        "node-crashed node-unresponsive not-linearizable split-brain stale-read unwritten-value write-without-quorum "
        "writes-unavailable"
    )


@pytest.mark.parametrize(
    ("finding", "sentence"),
    [
        (findings.WriteWithoutQuorum(("n1",), 5, A), "n1 acknowledged 5 writes without a quorum."),
        (findings.SplitBrain(("n1", "n2")), "n1 and n2 each act as the primary after the last fault (split brain)."),
        (findings.NodeCrashed("n1", -11, ("boom",)), "n1 crashed with signal SIGSEGV."),
        (findings.NodeCrashed("n1", 2), "n1 crashed with exit code 2."),
        (findings.NodeUnresponsive(("n2",), 12.3), "n2 kept running, but gave no valid response for 12 s."),
        (findings.WritesUnavailable(20.0), "No write was acknowledged for 20 s at the end of the run."),
    ],
)
def test_recorded_finding_of_an_experiment_is_the_same_in_text_and_json(tmp_path, finding, sentence):
    write_lines(tmp_path / "history.jsonl", [A, *everywhere(2, "a")])
    write_lines(tmp_path / "expectations.jsonl", [Expectation("works_again", "failed", "", (finding,))])
    output = " ".join(CliRunner().invoke(verify, [str(tmp_path)]).output.split())
    text = (tmp_path / "verdict.json").read_bytes()
    (violation,) = msgspec.json.decode(text, type=Verdict).violations
    assert violation.finding == finding
    assert json.loads(text)["violations"][0]["finding"]["id"] == finding.id
    assert violation.what == headline(finding) == sentence
    assert all(part in output for part in (finding.id, sentence, *violation.usual_causes))


@pytest.mark.parametrize("model", ["register", "counter"])
def test_counter_that_is_too_high_shows_the_increment_that_was_reported_as_failed(model):
    refused = [operation("incr", "n2", "k", at, 0.001, "fail", value=1) for at in (2, 3, 4, 7, 8, 9)]
    timed_out = operation("incr", "n1", "k", 5, 1, "fail", value=1, answer="status 503: timeout")
    too_late = operation("incr", "n1", "k", 11, 2, "fail", value=1)
    operations = [incr("n1", 1), *refused[:3], timed_out, *refused[3:], get("n1", "k", 10, "2"), too_late]
    (violation,) = check_run(Run(histories=Histories(operations, model=model))).violations
    assert violation.finding.failed[0] == timed_out
    assert "which failed at n1, response `status 503: timeout`" in " ".join(violation.why)
    assert "A timeout is reported as a definite failure." in violation.usual_causes


@pytest.mark.parametrize(
    ("lost_at", "later", "is_stale"),
    [(3, [], False), (3, [get("n1", "k", 6, "b")], True), (6, [], True)],
    ids=["may be lost too", "is read later", "before any loss"],
)
def test_write_that_vanishes_in_a_data_loss_is_not_called_a_stale_read(lost_at, later, is_stale):
    other = put("n1", "x", lost_at)
    overwritten = [A, B, get("n2", "k", 5, "a"), *later, put("n1", "k", 7, value="c"), *everywhere(9, "c")]
    assert ids([*overwritten, other, *lost(other, 9)]) == LOST | ({"stale-read"} if is_stale else set())


@pytest.fixture
def power_failure_page(tmp_path):
    """The lab starts to cut the power at 1 s, and n1 still acknowledges a write at 1.04 s."""
    write = put("n1", "k", 1.0302)
    acted = utc(BEGIN_S + 1.5), utc(BEGIN_S + 1.9)
    write_lines(tmp_path / "history.jsonl", [write, get("n2", "x", 1.9502, None), *lost(write, 5)])
    write_lines(tmp_path / "faults.jsonl", [msgspec.structs.replace(fault("power_failure", NODES, 1, 2), acted=acted)])
    write_lines(tmp_path / "experiment.json", [{"zero_ts": utc(BEGIN_S)}])
    for node in NODES:
        (tmp_path / f"{node}.out").write_text(f"{utc(BEGIN_S)} started\n")
    CliRunner().invoke(report, [str(tmp_path)], catch_exceptions=False)
    return (tmp_path / "report.html").read_text(encoding="utf-8")


def test_report_shows_no_response_from_a_node_without_power(power_failure_page):
    assert {*re.findall(r"without power from (.{7}) to (.{7})", power_failure_page)} == {("1.040 s", "1.960 s")}


def test_report_of_another_server_does_not_cite_the_raft_paper(power_failure_page):
    assert re.findall(".{20}§.{20}", power_failure_page) == []
