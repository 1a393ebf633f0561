"""`raftlab verify` on logs that were saved by hand."""

import json

import pytest
from msgspec.structs import replace

from raft_zmq.state_machine.replica import _checkpoint_from
from raftlab.base import rules
from raftlab.clusters.log_command.sources import names_of, read_folder
from raftlab.verdict.check import check_run
from raftlab.verdict.checks.check_playbook import judge_period
from raftlab.verdict.facts import Run
from raftlab.verdict.inferences.short_logs import _last_logged_index
from raftlab.verdict.parsers.evidence_file import Observation, Period
from raftlab.verdict.reading.gather import gather
from raftlab.verdict.times import to_unix_s
from raftlab.verdict.verdict import to_check
from tests.raftlab.verdict.verify_samples import MEMBERS, Sample

APPLE_DOUBLE = b"\x00\x05\x16\x07\x00\x02\x00\x00Mac OS X        \x00\x02\xff"


def runs_of_first_node(folder):
    """Returns the text of its previous run and of its current one."""
    lines = (folder / "raft-0.log").read_text().splitlines(keepends=True)
    restart = next(number for number, line in enumerate(lines) if "storage_repaired" in line)
    return "".join(lines[:restart]), "".join(lines[restart:])


def append_previous(folder):
    previous, current = runs_of_first_node(folder)
    (folder / "raft-0.log").write_text(current + previous)


def save_previous_apart(folder):
    previous, current = runs_of_first_node(folder)
    (folder / "raft-0.log").write_text(current)
    (folder / "raft-0-previous.log").write_text(previous)
    (folder / "raft-1-previous.log").write_text("")  # it has never restarted


def join_after_half_a_line(folder):
    previous, current = runs_of_first_node(folder)
    (folder / "raft-0.log").write_text(previous[:-20] + current)


def add_tail_of_a_log(folder):
    (folder / "a-tail.log").write_text("".join((folder / "raft-1.log").read_text().splitlines(keepends=True)[-5:]))


def add_prefixes(folder):
    for path in folder.glob("*.*"):
        lines = path.read_text().splitlines(keepends=True)
        path.write_text("".join(f"[pod/{path.stem}/raft] {line}" for line in lines))


def merge(folder):
    paths = [folder / f"{node}.log" for node in MEMBERS]
    (folder / "nodes.log").write_text("".join(path.read_text() for path in paths))
    for path in paths:
        path.unlink()


def rename_to_txt(folder):
    for path in folder.glob("*.log"):
        path.rename(path.with_suffix(".txt"))
    (folder / "notes.txt").write_text("Saved on Monday.\n")


def add_files_of_a_mac(folder):
    for path in list(folder.iterdir()):
        (folder / f"._{path.name}").write_bytes(APPLE_DOUBLE)


@pytest.mark.parametrize(
    "save",
    [
        append_previous,
        save_previous_apart,
        join_after_half_a_line,
        add_tail_of_a_log,
        add_prefixes,
        merge,
        rename_to_txt,
        add_files_of_a_mac,
    ],
)
def test_correct_run_passes_however_it_was_saved(tmp_path, save):
    save(Sample().write(tmp_path))

    verdict = check_run(gather(tmp_path))

    assert (verdict.result, len(verdict.checks)) == ("passed", 13)
    assert verdict.checks[0].detail.startswith("3 nodes, 4 process runs, ")
    assert names_of(read_folder(tmp_path)) == list(MEMBERS)


def missing(verdict):
    assert verdict.result == "inconclusive"
    return verdict.checks[0].missing


def up_to_entry_32(lines):
    return lines[: 1 + next(number for number, line in enumerate(lines) if line.get("index") == 32)]


@pytest.mark.parametrize("nodes", [["raft-2"], MEMBERS])
def test_log_that_ends_before_the_writes_is_inconclusive(tmp_path, nodes):
    sample = Sample()
    for node in nodes:
        sample.logs[node] = up_to_entry_32(sample.logs[node])

    problems = missing(check_run(gather(sample.write(tmp_path))))

    assert [problem.partition(" has no log after ")[0] for problem in problems] == list(nodes)
    assert "it ends at entry 32, but the clients saw" in problems[0]


@pytest.mark.parametrize("returns", [False, True])
def test_node_that_stayed_down_needs_no_later_lines(tmp_path, returns):
    sample = Sample()
    sample.logs["raft-0"] = up_to_entry_32(sample.logs["raft-0"])
    if returns:
        lines = sample.logs["raft-1"]
        lines.insert(-1, lines[-1] | {"event": "peer_connected", "peer": "raft-0", "address": "raft-0:6001"})

    assert check_run(gather(sample.write(tmp_path))).ok != returns


def test_old_entries_do_not_count_for_later_clients(tmp_path):
    sample = Sample()
    later_ns = round(to_unix_s("2026-05-04T12:01:00Z") * 1e9)
    sample.operations = [
        replace(early, call=early.call + later_ns, return_=early.return_ and early.return_ + later_ns)
        for early in sample.operations
    ]

    assert "it ends before the clients' first write" in missing(check_run(gather(sample.write(tmp_path))))[0]


def test_missing_run_between_two_others_is_inconclusive(tmp_path):
    sample = Sample()
    restarted = sample.logs["raft-2"][0] | {"ts": "2026-05-04T12:00:30.000000Z", "term": 7, "last_log_index": 700}
    (sample.write(tmp_path) / "raft-2-later.log").write_text(json.dumps(restarted))

    assert "raft-2 has no log from 12:00:09.000 to 12:00:30.000" in missing(check_run(gather(tmp_path)))[0]


def test_checker_expects_the_last_index_that_nodes_log():
    for entries in range(1, 20_000, 37):
        index = _last_logged_index(Run(), entries)
        assert _checkpoint_from(index) == index <= entries < _checkpoint_from(index + 1)


@pytest.mark.parametrize(("bridge", "status"), [([], "inconclusive"), ([("n3", 900)], "pass")])
def test_digests_must_connect_all_members(bridge, status):
    positions = [("n1", 901), ("n2", 901), ("n3", 901), ("n4", 900), ("n5", 900), *bridge]
    seen = [
        Observation(ts="", node=node, term=2, leader="n1", applied=index, digest=str(index))
        for node, index in positions
    ]
    period = Period(begin="", members=("n1", "n2", "n3", "n4", "n5"), written_index=900, observations=tuple(seen))

    results, _ = judge_period(period, {})

    assert to_check(rules.STATE_MACHINE_SAFETY, results[rules.STATE_MACHINE_SAFETY]).status == status
