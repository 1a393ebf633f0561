"""`raftlab log` marks situations and faults, and selects a part of a run."""

import json
import os
import re
import runpy
import shlex
import sys

import pytest
from click.testing import CliRunner

from raft_zmq.errors import SettingsError
from raftlab.clusters.log_command import columns, command
from raftlab.clusters.log_command.command import log
from raftlab.clusters.log_command.selection import EventFilter
from tests import ROOT
from tests.support.kubectl import FORBIDDEN, Exit, chart_nodes, node_pod

FILTERS = ROOT / "roles/validate/filter_plugins/validate_filters.py"


def at(seconds):
    return f"2026-05-04T12:00:{seconds:09.6f}Z"


def line(node, seconds, name, **fields):
    return {"ts": at(seconds), "level": "info", "event": name, "node": node, "term": 2, **fields}


def write(path, *objects):
    path.write_text("".join(f"{json.dumps(found)}\n" for found in objects))


def situation(title, begin_s, end_s):
    return {"title": title, "proof": "", "tests": [], "begin": at(begin_s), "end": at(end_s), "duty": "Be safe."}


@pytest.fixture
def run(tmp_path, monkeypatch):
    """The report's time axis starts at 12:00:10."""
    monkeypatch.setattr(columns, "_terminal_size", lambda: os.terminal_size((160, 0)))
    write(
        tmp_path / "n1.log",
        line("n1", 9, "peer_connected", peer="n2", address="n2:1"),
        line("n1", 11.5, "write_appended", index=3, entry_term=2, command="put color=blue"),
        line("n1", 12.5, "write_appended", index=4, entry_term=2, command="put colors=color"),
    )
    write(tmp_path / "n2.log", line("n2", 13.0004, "vote_granted", candidate_id="n1"))
    write(tmp_path / "faults.jsonl", {"ts": at(12.1), "action": "pause", "nodes": ["n1"], "end_ts": at(12.2)})
    reached = [situation("slow writes", 11, 12), situation("writes at an isolated leader", 12, 14)]
    write(tmp_path / "situations.json", {"begin": at(10), "end": at(14), "reached": reached})
    return tmp_path


def shown(*arguments):
    done = CliRunner().invoke(log, list(map(str, arguments)), catch_exceptions=False)
    assert done.exit_code == 0, done.output
    return [re.sub(" +", " ", text).rstrip(" =") for text in done.output.splitlines()]


def times(*arguments):
    return re.findall(r"^[-\d:.]+", "\n".join(shown(*arguments)), re.MULTILINE)


def test_whole_log_marks_situations_and_faults(run):
    assert shown(run) == [
        "time (UTC) n1 n2",
        "12:00:09.000 connected to n2",
        "",
        "== Situation 1: Slow writes (at 1.000 s)",
        "Be safe.",
        "time (UTC) n1 n2",
        "12:00:11.500 synced entry 3 (term 2): put color=blue",
        "",
        "== Situation 2: Writes at an isolated leader (at 2.000 s)",
        "Be safe.",
        "time (UTC) n1 n2",
        "12:00:12.100 Fault: n1 was paused from 12:00:12.100 to 12:00:12.200.",
        "12:00:12.500 synced entry 4 (term 2): put colors=color",
        "12:00:13.000 voted for n1 in term 2",
    ]


def test_header_is_repeated_at_a_fault(run):
    (run / "situations.json").unlink()
    write(run / "n2.log", *(line("n2", 10 + tenths / 10, "fault_cleared") for tenths in range(10)))

    lines = shown(run)

    assert lines[-3] == lines[0]
    assert "Fault" in lines[-2]


@pytest.mark.parametrize(
    ("options", "selected"),
    [
        ("--situation 1", ["1.500"]),
        ("--situation ISOLATED", ["2.100", "2.500", "3.000"]),
        ("--situation 2 --to 2.5", ["2.100", "2.500"]),
        ("--from 2.5 --to 3s", ["2.500", "3.000"]),
        ("--to -1", ["-1.000"]),
        ("--from 12:00:12.5", ["12:00:12.500", "12:00:13.000"]),
        ("--node n2", ["12:00:12.100", "12:00:13.000"]),
        ("--elections", ["12:00:12.100", "12:00:13.000"]),
        ("--key color", ["12:00:11.500"]),
    ],
)
def test_options_select_events(run, options, selected):
    assert times(run, *options.split()) == selected


@pytest.mark.parametrize(
    "logged", ["cas a=1 if it is 2", "append a+=1", "incr a by 1", "delete a", "transact b, a", "claim lock a"]
)
def test_key_is_found_in_every_kind_of_write(logged):
    events = [line("n1", 1, "write_applied", command=logged)]

    assert list(EventFilter(key="a").of(events)) == events
    assert list(EventFilter(key="1").of(events)) == []


@pytest.mark.parametrize("form", ["put {}=x=y", "append {}+=1", "incr {} by -1", "delete {}", "transact b, {}, c"])
@pytest.mark.parametrize(
    ("key", "logged"), [("id=7", "id=7"), ("Doe, J", "Doe, J"), ("C:\\a", "C:\\\\a"), ("k" * 61, "k" * 60 + "…")]
)
def test_key_may_contain_any_character(form, key, logged):
    events = [line("n1", 1, "write_applied", command=form.format(logged))]

    assert list(EventFilter(key=key).of(events)) == events


def test_part_of_a_key_selects_nothing():
    assert not list(EventFilter(key="Doe").of([line("n1", 1, "write_applied", command="put Doe, J=1")]))


@pytest.mark.parametrize(
    ("options", "problem"),
    [
        ("--situation 3", "No situation matches '3'. Choose one by its number:\n   1  Slow writes\n   2  Writes at"),
        ("--situation writes", "Several situations match"),
        ("--node n3", "The nodes are: n1, n2."),
        ("--key size", "here to: color, colors."),
        ("--from 4", "The log covers -1.000 s to 3.000 s (12:00:09.000 to 12:00:13.000 UTC)."),
        ("--from noon", "'noon' is not a time."),
        ("--follow --node n3", "The nodes are: n1, n2."),
    ],
)
def test_wrong_selection_lists_what_exists(run, options, problem):
    with pytest.raises(SettingsError, match=re.escape(problem)):
        shown(run, *options.split())


def test_situations_of_an_experiment_are_its_faults(run):
    (run / "situations.json").unlink()
    write(run / "experiment.json", {"zero_ts": at(12)})

    assert times(run, "--situation=1") == ["0.100", "0.500", "1.000"]
    assert shown(run, "--situation=1")[-1] == " 1 Pause n1"


def test_suggested_command_shows_a_failover_and_leads_to_the_other_situations(run):
    suggested = runpy.run_path(str(FILTERS))["_log_command"]({"logs_dir": run})

    lines = shown(*shlex.split(suggested)[2:])

    assert lines[0].startswith("== Situation 2: Writes at an isolated leader")
    assert lines[-2:] == [" 1 Slow writes", " 2 Writes at an isolated leader"]


def test_terminal_gets_the_pager(monkeypatch):
    paged = []
    monkeypatch.setenv("LESS", "-R")
    monkeypatch.setattr(sys.stdout, "isatty", lambda: True)
    monkeypatch.setattr("click.echo_via_pager", paged.append)

    command._page(["first", "second"])

    assert paged == ["first\nsecond"]


def test_pods_are_read_without_follow(run, kubectl):
    kubectl.objects = [chart_nodes(), node_pod("n1"), node_pod("n2")]
    kubectl.logs["n1", "raft"] = (run / "n1.log").read_text()
    kubectl.logs["n2", "raft"] = "unable to retrieve container logs for containerd://5d1f0c"
    kubectl.replies[" exec "] = FORBIDDEN
    kubectl.replies["--previous"] = Exit(
        'Error from server (BadRequest): previous terminated container "raft" not found'
    )

    assert shown("--namespace=raft", "--key=color") == [
        "Warning: Cannot read the log of n2: unable to retrieve container logs for containerd://5d1f0c",
        "time (UTC) n1",
        "12:00:11.500 synced entry 3 (term 2): put color=blue",
    ]
