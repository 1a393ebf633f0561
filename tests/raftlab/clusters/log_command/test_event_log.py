"""`raftlab log`: the events of all nodes in columns, from files and from pods."""

import json
import os
import textwrap
from collections.abc import Generator
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from raft_zmq.sentences import sentence
from raftlab.clusters.kubernetes.release import Release
from raftlab.clusters.log_command import sources
from raftlab.clusters.log_command.columns import Columns
from raftlab.clusters.log_command.command import log
from tests.raftlab.verdict.verify_samples import Sample
from tests.support.kubectl import Kubectl, Program, chart_nodes, node_pod


def event(node: str, seconds: float, name: str, **fields: Any) -> dict[str, Any]:
    return {"ts": f"2026-05-04T12:00:{seconds:09.6f}Z", "node": node, "event": name, "term": 2, **fields}


def layout(width: int, *events: dict[str, Any]) -> str:
    columns = Columns(["n1", "n2"], width)
    return "\n".join(line.rstrip() for line in [columns.header(), *columns.rows(events)])


@pytest.fixture(autouse=True)
def no_colors(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("click.style", lambda text, **_: text)


def test_texts_wrap_in_the_column_of_their_node() -> None:
    found = layout(64, event("n2", 1, "became_leader", votes=["n1", "n2"]), event("n1", 1.5, "peer_lost", peer="n2"))
    assert found == textwrap.dedent("""\
        time (UTC)    n1                        n2
        12:00:01.000                            became leader of term 2
                                                with the votes of n1, n2
        12:00:01.500  lost the connection to
                      n2""")


def test_narrow_terminal_names_the_node_in_each_row() -> None:
    shown = layout(40, event("n2", 1, "peer_lost", peer="n1"))
    assert shown.splitlines()[1] == "12:00:01.000  n2  lost the connection to"


def test_terminal_without_a_width() -> None:
    assert "lost the" in layout(0, event("n2", 1, "peer_lost", peer="n1"))


def test_folder_of_a_run(tmp_path: Path) -> None:
    fault = {"ts": "2026-05-04T12:00:04.000000Z", "action": "kill", "nodes": ["raft-0"]}
    (Sample().write(tmp_path) / "faults.jsonl").write_text(json.dumps(fault))
    shown = CliRunner().invoke(log, [str(tmp_path)])
    assert shown.exit_code == 0, shown.output
    assert shown.output.split()[:5] == ["time", "(UTC)", "raft-0", "raft-1", "raft-2"]
    assert "12:00:04.000  Fault: raft-0 was killed at 12:00:04.000." in shown.output
    assert "was killed or crashed" in shown.output


def test_traceback_is_shown_after_the_event_before_it() -> None:
    reader = sources.LogReader("n1")
    lines = ["starting", json.dumps(event("n1", 1, "applied", index=1)), "Traceback (most recent call last):"]
    found = [event for line in lines for event in reader.read(line)]
    assert [(event["event"], event["ts"]) for event in found] == [
        ("applied", found[0]["ts"]),
        ("message", found[0]["ts"]),
    ]


def names(batches: Generator[list[dict[str, Any]]], count: int) -> list[tuple[str, str]]:
    """Node and name of the next events. The batches are endless."""
    found: list[tuple[str, str]] = []
    while len(found) < count:
        found += [(event["node"], event["event"]) for event in next(batches)]
    return found


def test_follow_shows_new_lines_of_a_local_cluster(tmp_path: Path) -> None:
    first, second = (json.dumps(event("n1", seconds, "fault_cleared")) for seconds in (1, 2))
    (tmp_path / "n1.log").write_text(f"{first}\n{second[:20]}")
    batches = sources.follow(sources.file_commands(tmp_path))
    assert names(batches, 1) == [("n1", "fault_cleared")]
    with (tmp_path / "n1.log").open("a") as file:
        file.write(f"{second[20:]}\n")
    assert names(batches, 1) == [("n1", "fault_cleared")]
    batches.close()


def test_follow_shows_all_pods(kubectl: Kubectl, tmp_path: Path) -> None:
    line = '2026-05-04T12:00:01.000031250Z {"ts": "2026-05-04T12:00:01.000000Z", "event": "disk_usable"}'
    kubectl.objects = [chart_nodes(), node_pod("raft-10"), node_pod("raft-2")]
    kubectl.replies[" logs "] = Program(["sh", "-c", f"echo $$ >>{tmp_path}/pids; echo '{line}'; exec sleep 600"])
    commands = sources.pod_commands(Release())
    assert list(commands) == ["raft-2", "raft-10"]
    batches = sources.follow(commands)
    assert sorted(names(batches, 2)) == [("raft-10", "disk_usable"), ("raft-2", "disk_usable")]
    batches.close()
    for pid in (tmp_path / "pids").read_text(encoding="utf-8").split():
        with pytest.raises(ProcessLookupError):
            os.kill(int(pid), 0)


@pytest.mark.parametrize(
    ("arguments", "problem"),
    [
        ([], "Specify a run directory, or --namespace"),
        (["."], "contains no node events"),
    ],
)
def test_invalid_usage(arguments: list[str], problem: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    shown = CliRunner().invoke(log, arguments)
    assert shown.exit_code != 0
    assert problem in f"{shown.output}{shown.exception}"


def test_output_of_a_foreign_server_is_a_log_of_messages(tmp_path: Path) -> None:
    line = '2026-05-04T12:00:01.000000Z {"level":"warn","msg":"lost a peer","node":7,"peer-id":2}\n'
    (tmp_path / "n1.out").write_text(f"{line}2026-05-04T12:00:02.000000Z panic: no leader\n")
    first, second = sources.read_folder(tmp_path)
    assert (first["node"], sentence(first), first["peer-id"]) == ("n1", "lost a peer", 2)
    assert (second["event"], sentence(second)) == ("message", "panic: no leader")
