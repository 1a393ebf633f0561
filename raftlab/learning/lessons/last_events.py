"""Select the events of a failure that a person sees. The failure itself keeps all of them."""

import re
from collections.abc import Callable, Sequence
from itertools import groupby

from raftlab.base.texts import Text

EVENTS_MAX = 20
EVENTS_MIN = 4  # from the end of the list, and from the end of each loop
PERIOD_MAX = 10  # events in one turn of a loop, such as a round of heartbeats with its replies
NUMBER = re.compile(r"\b\d+\b")  # but not in a server's name


def last_events(events: Sequence[str], fits: Callable[[list[str]], bool] = lambda _shown: True) -> list[str]:
    """The first event, which sets the scene, and as many of the last ones as fit.

    Loops are shortened first, because the heartbeats of a long wait would displace the event that began it.
    """
    if len(events) <= EVENTS_MAX and fits(list(events)):
        return list(events)

    places = _outside_loops(events)
    for count in range(EVENTS_MAX - 1, EVENTS_MIN - 1, -1):
        shown = _with_gaps(events, {0, *places[-count:]})
        if fits(shown):
            break
    return shown


def _outside_loops(events: Sequence[str]) -> list[int]:
    """The places of all events, except that a loop keeps only its first turn and its end."""
    forms = [NUMBER.sub("", event).strip() for event in events]

    def repeats(place: int) -> bool:
        return forms[place] in forms[max(0, place - PERIOD_MAX) : place]

    places: list[int] = []
    for is_repetition, group in groupby(range(len(events)), repeats):
        run = list(group)
        places += run[-EVENTS_MIN:] if is_repetition and len(run) > PERIOD_MAX else run
    return places


def _with_gaps(events: Sequence[str], places: set[int]) -> list[str]:
    shown: list[str] = []
    for is_shown, group in groupby(range(len(events)), places.__contains__):
        run = [events[place] for place in group]
        shown += run if is_shown or len(run) == 1 else [Text(t"… {len(run)} events omitted")]
    return shown
