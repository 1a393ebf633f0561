"""Log lines: format, levels, and problems with standard output."""

import ast
import datetime
import io
import json
import os
import subprocess
import sys
import threading

import pytest

from raft_zmq.events import EVENTS, Applied, BecameLeader, FaultCleared, PeerRejected, SteppedDown
from raft_zmq.observability.log import EventLog
from raft_zmq.wire.client_messages import NodeStatus
from tests import ROOT
from tests.support.waiting import TIMEOUT_S

EVENTS_BY_CLASS = {event.__name__: event for event in EVENTS.values()}
LEADER = BecameLeader(term=7, last_log_index=3, last_log_term=6, commit_index=2, votes=("n1", "n2"))
APPLIED = Applied(index=8, entry_term=2, digest="00000000000000ff")
REJECTED = PeerRejected(peer="n2", address="", reason="unknown key")


def lines(stream: io.BytesIO) -> list[dict]:
    return [json.loads(line) for line in stream.getvalue().splitlines()]


def test_line_is_json_with_the_fixed_fields_first():
    stream = io.BytesIO()
    before = datetime.datetime.now(datetime.UTC)
    EventLog("n1", stream=stream).emit(LEADER)
    (line,) = lines(stream)
    assert list(line)[:5] == ["ts", "level", "event", "node", "term"]
    time = datetime.datetime.strptime(line.pop("ts"), "%Y-%m-%dT%H:%M:%S.%fZ").replace(tzinfo=datetime.UTC)
    assert before <= time <= datetime.datetime.now(datetime.UTC)
    assert line == {
        "level": "info",
        "event": "became_leader",
        "node": "n1",
        "term": 7,
        "last_log_index": 3,
        "last_log_term": 6,
        "commit_index": 2,
        "votes": ["n1", "n2"],
    }


def test_line_without_a_term_has_the_newest_one():
    stream = io.BytesIO()
    log = EventLog("n1", stream=stream)
    log.message("info", "nothing known yet")
    log.emit(APPLIED, term=5)
    log.emit(LEADER)
    log.emit(FaultCleared())
    log.emit(SteppedDown(term=6, reason="higher_term", last_log_index=1))
    log.message("info", "done")
    assert [line["term"] for line in lines(stream)] == [0, 5, 7, 7, 6, 7]


@pytest.mark.parametrize(
    ("level", "want"),
    [
        ("debug", ["debug", "info", "warning", "error"]),
        ("warning", ["warning", "error"]),
    ],
)
def test_log_level_limits_the_lines(level, want):
    stream = io.BytesIO()
    log = EventLog("n1", level, stream)
    log.message("debug", "")
    log.emit(APPLIED)
    log.emit(REJECTED)
    log.message("error", "")
    assert [line["level"] for line in lines(stream)] == want


def test_a_write_cut_short_is_completed():
    class Narrow(io.BytesIO):
        def write(self, data) -> int:
            return super().write(bytes(data[:7]))

    stream = Narrow()
    EventLog("n1", stream=stream).emit(APPLIED, term=1)
    assert lines(stream)[0]["digest"] == "00000000000000ff"


def test_closed_pipe_does_not_end_the_process():
    program = (
        "import sys; from raft_zmq.observability.log import EventLog; log = EventLog('n1'); log.message('info', 'one');"
        "sys.stdin.readline();"
        "log.message('info', 'two'); log.message('info', 'three'); print('carried on', file=sys.stderr)"
    )
    process = subprocess.Popen(
        [sys.executable, "-c", program], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE
    )
    assert json.loads(process.stdout.readline())["text"] == "one"
    process.stdout.close()
    _, errors = process.communicate(b"\n", timeout=TIMEOUT_S)
    assert (process.returncode, errors) == (0, b"carried on\n")


def test_lines_of_several_threads_do_not_mix():
    reading, writing = os.pipe()
    with os.fdopen(reading, "rb") as reader, os.fdopen(writing, "wb", buffering=0) as writer:
        log = EventLog("n1", stream=writer)
        threads = [
            threading.Thread(target=lambda: [log.message("info", "x" * 5000) for _ in range(20)]) for _ in range(4)
        ]
        for thread in threads:
            thread.start()
        found = [json.loads(reader.readline())["text"] for _ in range(80)]
        for thread in threads:
            thread.join()
    assert found == ["x" * 5000] * 80


def test_unread_output_drops_lines_and_reports_the_gap():
    reading, writing = os.pipe()
    with os.fdopen(reading, "rb") as reader, os.fdopen(writing, "wb", buffering=0) as writer:
        log = EventLog("n1", "error", writer)
        for number in range(300):  # 1.5 MB; a blocking write would never return
            log.message("error", f"{number:5000}")
        kept = 300 - log.dropped_lines
        assert 200 < kept < 300
        assert [int(json.loads(reader.readline())["text"]) for _ in range(kept)] == list(range(kept))
        gap = json.loads(reader.readline())
        assert (gap["event"], gap["lines"]) == ("log_lines_dropped", 300 - kept)
        log.message("error", "later")
        assert json.loads(reader.readline())["text"] == "later"
        log.flush()


@pytest.mark.slow
def test_each_producer_of_an_event_or_status_gives_all_fields():
    """Also those with a default, which are missing only from older versions and simulated nodes."""
    kinds = {**EVENTS_BY_CLASS, "NodeStatus": NodeStatus}
    forgotten = []
    for path in (*ROOT.glob("raft_zmq/**/*.py"), *ROOT.glob("raftlab/learning/**/*.py")):
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
            if not isinstance(node, ast.Call):
                continue
            event = kinds.get(ast.unparse(node.func).removeprefix("events."))
            if event and (missing := set(event.__struct_fields__) - {given.arg for given in node.keywords}):
                forgotten.append(f"{path.relative_to(ROOT)}:{node.lineno}: {', '.join(missing)}")
    assert not forgotten, "\n".join(forgotten)


def test_traced_writes_stay_off_the_cluster_page():
    stream = io.BytesIO()
    log = EventLog("n1", "debug", stream)
    log.emit(EVENTS["write_applied"](index=3, entry_term=1, command="put key=secret"))
    assert lines(stream)[0]["command"] == "put key=secret"
    assert log.recent() == ()
