"""The time limit for a student's class in a browser, which has no signals and no clock for processor time."""

import itertools
import json
import sys
from types import SimpleNamespace

import pytest

from raftlab.base.texts import Text, from_json
from raftlab.browser import grading
from raftlab.browser.bridge import Bridge
from raftlab.browser.playground import own_raft
from raftlab.learning.runtime import endless
from tests.raftlab.learning.rafts.mistakes import EXAMPLE

FIRST_LINE = "        self.role = "  # of the constructor
LOOPS = [
    "while True: pass",
    "while True: time.sleep(0.1)",
    "sleep(1000)",
    "while True: print('here')",
    "[number for number in itertools.count() if number < 0]",
    "with contextlib.suppress(BaseException): any(False for _ in itertools.count())",
]
IMPORTS = "import contextlib, itertools, time\nfrom time import sleep\n"


@pytest.fixture(autouse=True)
def simulated_clock(monkeypatch, tmp_path):
    """Each look at the clock takes 10 ms, and sleeping takes no time."""
    monkeypatch.setattr(own_raft, "FILE", tmp_path / "my_raft.py")
    monkeypatch.setattr(grading, "RUNS", tmp_path / "runs")
    monkeypatch.setattr(endless.LIMIT, "_real_sleep", lambda _: None)
    monkeypatch.setattr(endless.time, "sleep", endless.time.sleep)  # the limit puts back the one above
    monkeypatch.setattr(endless, "monotonic", itertools.count(step=0.01).__next__)


def in_constructor(code):
    return IMPORTS + EXAMPLE.replace(FIRST_LINE, f"        {code}\n{FIRST_LINE}", 1)


@pytest.mark.parametrize("loop", LOOPS)
def test_loop_in_a_call_is_reported_with_its_line(loop):
    reports = []
    assert grading.Grader().grade(in_constructor(loop), reports.append) == "null"
    first, last = (json.loads(reports[place])["result"]["failure"] for place in (0, -1))
    assert first["code"] == loop
    assert "did not return within 2 s" in from_json(Text, first["problem"])
    assert ("node.set_timer" in from_json(Text, first["problem"])) == ("sleep" in loop)
    assert "already failed to respond 3 times" in from_json(Text, last["problem"])


@pytest.mark.parametrize("loop", LOOPS)
def test_loop_outside_the_class_is_reported_with_its_line(loop):
    source = f"{IMPORTS}{loop}\n{EXAMPLE}"
    for response in map(json.loads, (grading.Grader().grade(source, print), Bridge().use_raft(source))):
        assert response["line"] == 3
        assert "did not return within 5 s" in from_json(Text, response["problem"])


def test_page_knows_the_line_that_waits_in_a_library(monkeypatch):
    """If that call never returns, only the page can end it."""
    lines = []
    monkeypatch.setattr(endless, "on_line", lines.append)
    monkeypatch.setitem(sys.modules, "library", SimpleNamespace(wait=lambda: lines.append("waits")))
    own_raft.load(f"import library\nlibrary.wait()\n{EXAMPLE}")
    assert lines[lines.index("waits") - 1] == 2
    assert lines[-1] == 0, "no line runs"


def test_computer_that_stalled_ends_no_call(monkeypatch):
    monkeypatch.setattr(endless, "monotonic", itertools.chain([0.0, 0.1], itertools.repeat(60.0)).__next__)
    assert own_raft.load(EXAMPLE)
