"""A failure shows what its scenario has sent, however long ago."""

from raftlab.learning.lessons.scripted_events import without_repetitions


def test_early_messages_stay():
    events = [f"n{peer} sends RequestVote(term={term})" for peer in (2, 3, 4) for term in range(10)]
    assert without_repetitions(events) == events


def test_repetitions_are_counted_and_hide_no_other_message():
    requests = [f"n3 sends RequestVote(term={term})" for term in range(200)]
    other = "n2 sends RequestVote(term=7)"

    shown = without_repetitions([*requests[:100], other, *requests[100:]])

    before = "… similar events: 96"
    after = "… similar events: 88"
    assert shown == [*requests[:4], before, other, after, *requests[-12:]]
