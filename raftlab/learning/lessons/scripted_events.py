"""Shorten the events of a scripted scenario, without hiding a step that could explain its failure."""

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import groupby

from raftlab.texts import Text

LATEST = 12  # events that are always shown
STEPS_MAX = 12  # more events of one form come from a loop, such as heartbeats
EXAMPLES = 4  # of each such form
NUMBER = re.compile(r"\b\d+\b")  # but not in a server's name


def without_repetitions(events: Sequence[str]) -> list[str]:
    """Return all events, but only a count for the middle of a loop."""
    earlier = events[:-LATEST]
    shown: list[str] = []
    for repeats, run in groupby(_with_repetitions_marked(earlier), key=lambda marked: marked[1]):
        lines = [event for event, _ in run]
        shown += [Text("… similar events: {0}", len(lines))] if repeats and len(lines) > 1 else lines
    return [*shown, *events[-LATEST:]]


def _with_repetitions_marked(events: Sequence[str]) -> Iterator[tuple[str, bool]]:
    forms = [NUMBER.sub("", event) for event in events]
    totals = Counter(forms)

    seen: Counter[str] = Counter()
    for event, form in zip(events, forms, strict=True):
        seen[form] += 1
        yield event, totals[form] > STEPS_MAX and seen[form] > EXAMPLES
