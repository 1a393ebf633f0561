"""`raftlab verify` on a correct run and on manipulated runs."""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import msgspec
import pytest
from click.testing import CliRunner, Result

from raftlab.base import rules
from raftlab.base.rules import LEADER_COMMITS_ITS_OWN_TERM, RULES
from raftlab.verdict import printed_verdict
from raftlab.verdict.check import CHECKS_OF_EVENTS
from raftlab.verdict.command import check_folder, verify
from raftlab.verdict.verdict import Violation, of
from tests.raftlab.verdict.histories import operation
from tests.raftlab.verdict.verify_samples import Sample
from tests.released import extract

NEED_THE_LOGS = {rule.title for rule in (*CHECKS_OF_EVENTS, rules.STATE_SURVIVES_RESTARTS)}


def run(folder: Path) -> Result:
    return CliRunner().invoke(verify, [str(folder)])


def unwrapped(output: str) -> str:
    return " ".join(output.split())


def checks_of(folder: Path) -> dict[str, dict[str, Any]]:
    return {check["name"]: check for check in json.loads((folder / "verdict.json").read_text())["checks"]}


def not_passed(folder: Path) -> dict[str, str]:
    return {name: check["status"] for name, check in checks_of(folder).items() if check["status"] != "pass"}


@pytest.mark.parametrize("kubectl_stamps", [False, True])
def test_sound_run_passes(tmp_path: Path, kubectl_stamps: bool) -> None:
    sample = Sample()
    sample.kubectl_stamps = kubectl_stamps
    result = run(sample.write(tmp_path))
    assert result.exit_code == 0, result.output
    assert "VERDICT: passed, 13 of 13 checks passed" in result.output
    verdict = json.loads((tmp_path / "verdict.json").read_text())
    assert verdict["ok"] is True
    assert verdict["checks"][0]["detail"].startswith("3 nodes, 4 process runs, ")
    assert all(check["checked"] for check in verdict["checks"])


@pytest.mark.parametrize(
    ("version", "checks"),
    [
        ("0.1.0-1", 12),
        ("0.1.0-2", 13),
        ("0.2.0-1", 13),
        ("0.3.0-2", 13),
        ("0.4.0", 15),
        ("0.5.0", 16),
        ("0.7.0", 16),
        ("0.8.0", 16),
        ("0.9.0", 16),
        ("0.10.0", 16),
        ("0.12.0", 16),
    ],
)
def test_run_of_a_released_version_passes(tmp_path: Path, version: str, checks: int) -> None:
    result = run(extract(f"{version}-run", tmp_path))
    assert f"VERDICT: passed, {checks} of {checks} checks passed" in result.output
    assert result.exit_code == 0


def test_narrow_terminal_cuts_no_text(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    _, verdict = check_folder(Sample().write(tmp_path))
    monkeypatch.setenv("COLUMNS", "50")
    monkeypatch.setattr("sys.stdout.isatty", lambda: True)
    printed_verdict.show(verdict)
    shown = capsys.readouterr().out
    assert "evidence" in shown
    assert "…" not in shown


def test_failure_says_what_happened_and_its_command_survives_wrapping(capsys: pytest.CaptureFixture[str]) -> None:
    command = "raftlab experiment run leader-killed --server ../examples/my-server/server.yaml --seed 12345"
    printed_verdict.show_violation(
        of(LEADER_COMMITS_ITS_OWN_TERM, Violation(what="", repeat=command)), "", printed_verdict.new_console()
    )
    shown = capsys.readouterr().out
    assert shown.startswith("FAILED  A leader committed an entry from an earlier term (§5.4.2, Figure 8)\n")
    assert max(map(len, shown.splitlines())) <= 80
    assert shown.partition("Repeat")[2].replace("\\\n", "").split() == command.split()
    assert all(rule.failure for rule in RULES)


def test_log_with_dropped_lines_is_inconclusive(tmp_path: Path) -> None:
    sample = Sample()
    lines = sample.logs["raft-1"]
    lines.insert(-2, {**lines[-3], "event": "log_lines_dropped", "lines": 12})
    assert "dropped 12 lines" in unwrapped(run(sample.write(tmp_path)).output)
    assert not_passed(tmp_path) == dict.fromkeys(NEED_THE_LOGS, "inconclusive")


def cut_leader_log(sample: Sample) -> None:
    cut = {"event": "log_truncated", "term": 2, "first_index": 598, "last_index": 600, "commit_index": 40}
    lines = sample.logs["raft-1"]
    lines.insert(-2, {**lines[-3], **cut})


def swap_applied_events(sample: Sample) -> None:
    lines = sample.logs["raft-2"]
    first, second = (
        number for number, line in enumerate(lines) if line["event"] == "applied" and line["index"] in (4, 8)
    )
    lines[first], lines[second] = lines[second], lines[first]


def vote_again_after_the_restart(sample: Sample) -> None:
    lines = sample.logs["raft-0"]
    restart = max(number for number, line in enumerate(lines) if line["event"] == "node_started")
    lines.insert(restart + 1, {**lines[restart], "event": "vote_granted", "candidate_id": "raft-2"})


def add_lost_operation(sample: Sample, op: str, values: tuple[Any, ...], outputs: tuple[Any, ...], read: Any) -> None:
    """Add acknowledged writes of a new key, and a later read that returns `read`."""
    end = 10**12
    for number, (value, output) in enumerate(zip(values, outputs, strict=True), start=1):
        call = end + 2 * number
        sample.operations.append(operation("z", number, op, call, call + 1, key="own", value=value, output=output))
    sample.operations.append(operation("y", 3, "get", 2 * end, 2 * end + 1, key="own", output=read))


def return_old_value(sample: Sample) -> None:
    first, late = sample.operations[sample.read(5)], sample.read(-5)
    sample.operations[late] = msgspec.structs.replace(sample.operations[late], key=first.key, output=first.output)


def fail_scenario(sample: Sample) -> None:
    sample.client_log = sample.client_log.replace("passed, 2 of 2", "failed, 1 of 2")


LOST = {"No acknowledged write lost", "Linearizability"}
MANIPULATED: dict[str, tuple[Callable[[Sample], None], set[str], str]] = {
    "two leaders in a term": (
        lambda sample: sample.change("raft-2", "leader_elected", {"term": 2}, leader_id="raft-0"),
        {"Election Safety"},
        "raft-1 and raft-0 are both leaders of term 2.",
    ),
    "two votes in a term": (
        lambda sample: sample.change("raft-2", "vote_granted", {"term": 2}, term=1, candidate_id="raft-1"),
        {"One vote per term"},
        "raft-2 voted for raft-0 and raft-1 in term 1.",
    ),
    "vote forgotten in a restart": (
        vote_again_after_the_restart,
        {"One vote per term"},
        "raft-0 restarted between the votes",
    ),
    "vote for another candidate": (
        lambda sample: sample.change("raft-2", "vote_granted", {"term": 2}, candidate_id="raft-0"),
        {"One vote per term"},
        "raft-1 became leader of term 2 with a vote from raft-2, which voted for raft-0.",
    ),
    "lower term": (
        lambda sample: sample.change("raft-0", "log_truncated", {}, term=1),
        {"Terms never decrease"},
        "raft-0 went back from term 2 to term 1.",
    ),
    "lower term after a restart": (
        lambda sample: sample.change("raft-0", "node_started", {"term": 1}, term=0),
        {"Terms never decrease"},
        "raft-0 went back from term 1 to term 0.",
    ),
    "different digest": (
        lambda sample: sample.change("raft-1", "applied", {"index": 32}, digest="0123456789abcdef"),
        {"State Machine Safety", "Log Matching"},
        "raft-0 and raft-1 applied different entries up to entry 32.",
    ),
    "leader deletes entries": (
        cut_leader_log,
        {"Leader Append-Only"},
        "raft-1 deleted entries 598 to 600 from its log while it was the leader",
    ),
    "shorter log of a leader": (
        lambda sample: sample.change("raft-1", "stepped_down", {}, last_log_index=39),
        {"Leader Append-Only"},
        "shrank from 40 to 39 entries",
    ),
    "leader without a committed entry": (
        lambda sample: sample.change("raft-1", "became_leader", {}, last_log_index=31, commit_index=31),
        {"Leader Completeness"},
        "raft-1 became the leader of term 2 without entry 32 (term 1)",
    ),
    "lower applied index": (
        swap_applied_events,
        {"Committed entries stay"},
        "raft-2 has applied entries only up to 4",
    ),
    "deleted committed entries": (
        lambda sample: sample.change("raft-0", "log_truncated", {}, first_index=40),
        {"Committed entries stay"},
        "raft-0 deleted entries 40 to 42 from its log, although the entries up to 40 are committed.",
    ),
    "lost put": (
        lambda sample: add_lost_operation(sample, "put", ("first", "second"), (None, None), "first"),
        LOST,
        "The acknowledged write z#2 of key own is lost.",
    ),
    "lost append": (
        lambda sample: add_lost_operation(sample, "append", ("+a", "+b", "+c"), (2, 4, 6), "+a+c"),
        LOST,
        "The acknowledged write z#2 of key own is lost.",
    ),
    "lost increment": (
        lambda sample: add_lost_operation(sample, "incr", (5,), (5,), None),
        LOST,
        "The acknowledged write z#1 of key own is lost.",
    ),
    "old value": (return_old_value, {"Linearizability"}, "[stale-read]"),
    "failed scenario": (fail_scenario, {"Client scenario"}, "failed, 1 of 2 steps passed"),
}


@pytest.mark.parametrize(("manipulate", "broken", "message"), MANIPULATED.values(), ids=MANIPULATED.keys())
def test_manipulated_run_fails_the_right_check(tmp_path, manipulate, broken, message):
    sample = Sample()
    manipulate(sample)
    result = run(sample.write(tmp_path))
    assert result.exit_code == 1
    assert not_passed(tmp_path) == dict.fromkeys(broken, "fail"), result.output
    assert message in unwrapped(result.output)
    assert "VERDICT: failed" in result.output
    assert max(map(len, result.output.splitlines())) <= 80


@pytest.mark.parametrize(
    ("file", "check"),
    [("raft-1.log", "Node logs"), ("client.log", "Client scenario"), ("history.jsonl", "Linearizability")],
)
def test_empty_file_is_named(tmp_path: Path, file: str, check: str) -> None:
    (Sample().write(tmp_path) / file).write_text("")
    result = run(tmp_path)
    assert result.exit_code == 1
    assert any(file in missing and "empty" in missing for missing in checks_of(tmp_path)[check]["missing"])
    assert f"{file} is empty" in unwrapped(result.output)


def assert_inconclusive(folder: Path, checks: set[str], told: str) -> None:
    result = run(folder)
    assert result.exit_code == 1
    assert not_passed(folder) == dict.fromkeys(checks, "inconclusive"), result.output
    assert told in unwrapped(result.output)
    assert "VERDICT: inconclusive" in result.output
    assert "FAILED" not in result.output
    assert json.loads((folder / "verdict.json").read_text())["result"] == "inconclusive"


def test_no_input_is_inconclusive(tmp_path: Path) -> None:
    result = run(tmp_path)
    assert result.exit_code == 1
    assert "VERDICT: inconclusive" in result.output
    assert set(not_passed(tmp_path).values()) == {"inconclusive"}
    assert len(not_passed(tmp_path)) == 11


def test_history_without_its_start_is_inconclusive(tmp_path: Path) -> None:
    """Kubernetes keeps only the end of a long log. Reads then return values of writes that the history lacks."""
    sample = Sample()
    sample.operations = sample.operations[100:]
    broken = {"No acknowledged write lost", "Linearizability"}
    assert_inconclusive(sample.write(tmp_path), broken, "older lines are missing")


def test_run_without_a_history_is_inconclusive(tmp_path: Path) -> None:
    (Sample().write(tmp_path) / "history.jsonl").unlink()
    assert_inconclusive(tmp_path, {"No acknowledged write lost", "Linearizability"}, "history.jsonl is missing")


@pytest.mark.parametrize(
    "client_log", [None, "operation  ok  fail  unknown\n300 operations in /history/history.jsonl."]
)
def test_run_without_the_scenario_can_pass(tmp_path: Path, client_log: str | None) -> None:
    file = Sample().write(tmp_path) / "client.log"
    file.write_text(client_log) if client_log else file.unlink()
    assert run(tmp_path).exit_code == 0
    assert "Client scenario" not in checks_of(tmp_path)


@pytest.mark.parametrize(
    ("manipulate", "checks", "message"),
    [  # Kubernetes keeps only the end of a long log
        (
            lambda sample: sample.logs["raft-1"].pop(0),
            NEED_THE_LOGS,
            "raft-1.log does not begin with a node_started event",
        ),
        (lambda sample: sample.logs.pop("raft-2"), NEED_THE_LOGS, "raft-2.log is missing"),
        (lambda sample: sample.logs.update({"raft-2": sample.logs["raft-1"]}), NEED_THE_LOGS, "raft-2.log is missing"),
        (lambda sample: sample.change("raft-2", "became_follower", {}, leader_id=5), NEED_THE_LOGS, "`$.leader_id`"),
        (lambda sample: setattr(sample, "client_log", "Step 1"), {"Client scenario"}, "the scenario had not finished"),
    ],
)
def test_unusable_log_is_inconclusive(tmp_path, manipulate, checks, message):
    sample = Sample()
    manipulate(sample)
    assert_inconclusive(sample.write(tmp_path), checks, message)


def test_lines_without_events_are_counted(tmp_path: Path) -> None:
    log = Sample().write(tmp_path) / "raft-1.log"
    log.write_text("Traceback (most recent call last):\n" + log.read_text() + "[]\n")
    result = run(tmp_path)
    assert result.exit_code == 0, result.output
    assert "2 lines are not events, the first at raft-1.log:1" in unwrapped(result.output)


NESTED = "[" * 100_000
EVENT = {"ts": "2026-05-04T12:00:09Z", "node": "raft-0", "term": 2}
PUT = {"client": "z", "id": 1, "key": "own", "op": "put", "value": "1", "call": 1, "return": 2, "result": "ok"}


def put_and_read(**read: Any) -> str:
    return f"{json.dumps(PUT)}\n{json.dumps({**PUT, 'id': 2, 'op': 'get', 'call': 10**12, 'return': 10**13, **read})}"


@pytest.mark.parametrize(
    ("file", "line", "message"),
    [
        ("raft-0.log", json.dumps({**EVENT, "event": {"a": 1}}), "Expected `str`"),
        ("raft-0.log", '{"event":' + NESTED, "1 line is not an event"),
        ("client.log", '{"a":' * 100_000, "VERDICT"),
        ("client.log", f"RESULT: passed, {'9' * 5000} of 1 steps passed", "VERDICT"),
        ("history.jsonl", "{" + NESTED, "history.jsonl:301: not a valid operation"),
        ("history.jsonl", put_and_read(output="²"), "unwritten-value"),
        ("history.jsonl", put_and_read(output="9" * 5000), "unwritten-value"),
        (
            "history.jsonl",
            json.dumps({**PUT, "op": "incr", "value": "9" * 4000, "output": 1}),
            "expected a 64-bit integer value, found '999",
        ),
        ("history.jsonl", put_and_read(output="1", call=10**400), "`$.call`"),
    ],
    ids=range(9),
)
def test_hostile_line_is_reported(tmp_path: Path, file: str, line: str, message: str) -> None:
    path = Sample().write(tmp_path) / file
    path.write_text(f"{path.read_text()}{line}\n")
    result = run(tmp_path)
    assert isinstance(result.exception, SystemExit | None), result.exception
    assert message in unwrapped(result.output)


def test_new_data_directory_starts_with_a_new_term(tmp_path: Path) -> None:
    sample = Sample()
    repair = next(place for place, line in enumerate(sample.logs["raft-0"]) if line["event"] == "storage_repaired")
    del sample.logs["raft-0"][repair]
    sample.logs["raft-0"][repair].update(incarnation="another-disk", term=0, last_log_index=0, last_log_term=0)
    assert run(sample.write(tmp_path)).exit_code == 0


def test_log_of_another_container_is_no_node(tmp_path: Path) -> None:
    (Sample().write(tmp_path) / "raft-0.init.log").write_text("made keys\n")
    assert run(tmp_path).exit_code == 0
    assert checks_of(tmp_path)["Node logs"]["detail"].startswith("3 nodes, ")
