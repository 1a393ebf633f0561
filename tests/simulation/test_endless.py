"""The limit for a call of a student's class in a browser, which has no clock for processor time."""

from types import SimpleNamespace

import pytest

from raftlab.learning.runtime import endless
from raftlab.learning.runtime.failure import EndlessLoopError

pytestmark = [pytest.mark.grader, pytest.mark.site]


def call(monkeypatch, times_s):
    """One call of a class, during which the limit finds these times on the clock."""
    monkeypatch.setattr(endless, "time", SimpleNamespace(monotonic=iter(times_s).__next__))
    limit = endless.Limit(__file__)
    for _ in range(len(times_s) * endless.CHECK_EVERY):
        limit._event(call.__code__)


def test_call_that_goes_on_is_ended(monkeypatch):
    with pytest.raises(EndlessLoopError, match="did not return within 2 s"):
        call(monkeypatch, [number / 10 for number in range(25)])


def test_computer_that_stood_still_ends_no_call(monkeypatch):
    call(monkeypatch, [0.0, 0.1, 60.0, 60.1])
