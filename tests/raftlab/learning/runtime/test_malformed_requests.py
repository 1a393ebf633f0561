"""A request that no follower could store is refused where the student's code sends it."""

import json

import pytest

from raftlab.learning import AppendEntries, Entry
from raftlab.learning.lessons.solo import Solo
from raftlab.learning.runtime import translate
from raftlab.learning.runtime.load import load
from raftlab.learning.runtime.program import ProgramError


def request(*entries):
    return AppendEntries(2, 0, 0, [Entry(index, term) for index, term in entries], 0)


@pytest.mark.parametrize(
    ("message", "problem"),
    [
        (request((2, 1)), r"entries\[0\].index is 2; expected 1"),
        (request((1, 1), (3, 1)), r"entries\[1\].index is 3; expected 2"),
        (request((1, 1), (2, 1), (2, 1)), r"entries\[2\].index is 2; expected 3"),
        (request((1, 1), (2, -1)), r"entries\[1\].term is -1"),
        (request((1, 2**63)), r"entries\[0\].term is \d+; expected a number from 0"),
        (AppendEntries(2**63, 0, 0, (), 0), "this AppendEntries is invalid"),
        (AppendEntries(1, 0, 0, (), 2**64), "this AppendEntries is invalid"),
    ],
)
def test_malformed_request_is_refused(message, problem):
    with pytest.raises((TypeError, ValueError), match=problem):
        translate.checked(message)


def test_consecutive_entries_are_accepted():
    assert translate.checked(request((1, 1), (2, 2))).entries == (Entry(1, 1), Entry(2, 2))


def test_gap_from_another_language_is_an_error_of_the_program(tmp_path):
    entries = [{"index": index, "term": 1, "command": ""} for index in (1, 3)]
    numbers = {"term": 1, "prev_log_index": 0, "prev_log_term": 0, "leader_commit": 0}
    send = {"type": "send", "to": "n2", "message": {"type": "AppendEntries", **numbers, "entries": entries}}
    state = {"role": "leader", "current_term": 1, "voted_for": "n1", "commit_index": 0, "peers": ["n2"]}
    file = tmp_path / "my-raft"
    file.write_text(f"#!/bin/sh\nwhile read line; do echo '{json.dumps({**state, 'actions': [send]})}'; done\n")
    file.chmod(0o755)
    server = Solo(load(file), save_always=True, starts_timer=False)

    with pytest.raises(ProgramError, match=r"entries\[1\].index is 3; expected 2"):
        server.start()
