"""The timeline of a long run is limited, and the page says what it leaves out."""

import pytest

from raftlab.verdict.check import check_run
from raftlab.verdict.parsers.lines import write_lines
from raftlab.verdict.reading.gather import MESSAGES_FILE, gather
from raftlab.verdict.report import selection
from raftlab.verdict.report.page import render
from raftlab.verdict.report.states import NodeState
from tests.raftlab.verdict.verify_samples import Sample


@pytest.mark.parametrize(("violated", "first"), [(None, 0), (50.5, 49), (200, 96)])
def test_messages_are_those_around_the_violation(monkeypatch, violated, first):
    monkeypatch.setattr(selection, "MESSAGES_MAX", 4)
    messages = [(sent, None, 0, 1, "", "") for sent in range(100)]
    assert selection.choose_messages(messages, violated) == messages[first : first + 4]


def test_sample_of_states_has_each_change_of_role(monkeypatch):
    monkeypatch.setattr(selection, "STATES_MAX", 2)
    states = [NodeState(at=at, applied=at, role="candidate" if at == 7 else "follower") for at in range(100)]
    assert [state.at for state in selection.choose_states(states)] == [0, 7, 8, 58]


@pytest.mark.parametrize(("limit", "is_cut"), [(4, True), (100, False)])
def test_page_says_what_it_leaves_out(tmp_path, monkeypatch, limit, is_cut):
    monkeypatch.setattr(selection, "MESSAGES_MAX", limit)
    monkeypatch.setattr(selection, "STATES_MAX", limit)
    run = gather(Sample().write(tmp_path))
    message = {"received": None, "from": "raft-0", "to": "raft-1", "kind": "VoteRequest", "text": "payload"}
    write_lines(tmp_path / MESSAGES_FILE, [message | {"sent": sent} for sent in range(100)])

    page = render(tmp_path, run, check_run(run))
    assert page.count("payload") == limit
    assert ("only the messages from 0.000 s to 3.000 s. <code>messages.jsonl</code> has all 100." in page) == is_cut
    assert ("only a sample of the applied indexes" in page) == is_cut
