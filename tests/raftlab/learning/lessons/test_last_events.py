"""A failure shows the last events that matter."""

from raftlab.learning.lessons.last_events import EVENTS_MAX, last_events

STEPS = [f"crash n{number}" for number in range(30)]


def test_short_list_stays_whole_even_if_it_repeats():
    events = ["a client sends a read"] * EVENTS_MAX
    assert last_events(events) == events


def test_first_event_and_the_last_ones_fill_the_room():
    assert last_events(STEPS, lambda shown: len(shown) <= 8) == [STEPS[0], "… 23 events omitted", *STEPS[-6:]]


def test_last_events_are_shown_even_without_room():
    assert last_events(STEPS, lambda _shown: False)[2:] == STEPS[-4:]


def test_long_wait_does_not_displace_the_event_that_began_it():
    heartbeats = [event for number in range(50) for event in ("the timer expires", f"n1 sends round={number}")]

    shown = last_events(["n1 starts", "a client sends a read", *heartbeats])

    assert shown == ["n1 starts", "a client sends a read", *heartbeats[:2], "… 94 events omitted", *heartbeats[-4:]]
