"""The parts of the checker: log lines, process runs and terms."""

import json
from pathlib import Path

import pytest

from raft_zmq.events import Event
from raftlab.verdict.checks.clients import scenario
from raftlab.verdict.checks.elections import terms_never_decrease
from raftlab.verdict.facts import Run
from raftlab.verdict.parsers.lines import read_lines
from raftlab.verdict.parsers.node_events import decode_line
from raftlab.verdict.reading.gather import gather, read_node_log
from tests.raftlab.verdict.verify_samples import Sample, node_logs

HEAD = '{"ts":"2026-05-04T12:00:00.000000Z","level":"info","node":"raft-0"'
STARTED = json.dumps(node_logs()["raft-0"][0] | {"term": 1})
REPAIRED = HEAD + ',"event":"storage_repaired","term":1,"file":"1.wal","offset":9,"bytes":1,"reason":"torn tail"}'


def log_of(*texts: str) -> Run:
    lines = [(f"raft-0.log:{number}", text) for number, text in enumerate(texts, start=1)]
    return Run(logs=[read_node_log("raft-0", lines)])


def test_kubectl_timestamps_and_empty_lines_are_removed(tmp_path: Path) -> None:
    path = tmp_path / "raft-0.log"
    path.write_text('2026-05-04T12:00:00.123456789Z {"a": 1}\n\n2026-05-04T12:00:00Z \n  plain\n')
    assert list(read_lines(path)) == [("raft-0.log:1", '{"a": 1}'), ("raft-0.log:4", "  plain")]


def test_output_beside_the_logs_is_of_no_foreign_server(tmp_path: Path) -> None:
    """Otherwise, the rules would not be checked."""
    Sample().write(tmp_path)
    (tmp_path / "nohup.out").write_text("hello")
    assert not gather(tmp_path).outputs


def test_unknown_event_keeps_its_term() -> None:
    line = decode_line(HEAD + ',"event":"brand_new","term":3,"more":[1]}')
    assert line is not None
    assert (type(line.event), line.term) == (Event, 3)


@pytest.mark.parametrize("text", ["plain", "[1]", '{"no": "event"}', '"event"'])
def test_other_lines_are_none(text: str) -> None:
    assert decode_line(text) is None


def test_repair_belongs_to_the_next_process() -> None:
    [log] = log_of(STARTED, REPAIRED, STARTED).logs
    assert [line.process for line in log.events] == [1, 2, 2]


def test_only_stepped_down_may_have_an_older_term() -> None:
    newer = HEAD + ',"event":"became_follower","term":2,"leader_id":""}'
    older = HEAD + ',"event":"fault_cleared","term":1}'
    led = HEAD + ',"event":"stepped_down","term":1,"reason":"higher_term","last_log_index":1}'
    assert not terms_never_decrease(log_of(STARTED, older, newer, led)).violations
    assert len(terms_never_decrease(log_of(STARTED, newer, older, older)).violations) == 1


def test_colored_result_is_read() -> None:
    finding = scenario(Run(client=["Step 1", "\x1b[32mRESULT: passed, 4 of 5 steps passed\x1b[0m"]))
    assert finding is not None
    assert finding.violations[0].what == "The client scenario passed: 4 of 5 steps passed."
