"""Plants a mistake in a file, and finds what the safety tests report first."""

from contextlib import nullcontext
from functools import partial
from unittest.mock import patch

from raftlab.learning.lessons.grade import examine
from raftlab.learning.runtime.load import load
from raftlab.learning.safety import own_raft
from raftlab.learning.safety.engine import SCENARIOS
from raftlab.learning.safety.engine_run import outcome_of
from raftlab.learning.safety.run import run_tests
from tests.raftlab.learning.rafts import designs


def changed(folder, old, new, original=designs.SOLUTION):
    text = original.read_text()
    assert text.count(old) == 1
    file = folder / "my_raft.py"
    file.write_text(text.replace(old, new))
    return file


def safety_in_this_process(file, only="", examine_file=None):
    """The safety tests, without a process for each server of a class. That halves their time."""
    examine_file = examine_file or partial(examine, load(file))
    with patch.object(own_raft, "in_child", lambda *_: nullcontext(examine_file)):
        return run_tests(file, only)


def first_violation(file, only=""):
    return next(iter(safety_in_this_process(file, only).violations), None)


def first_in_engine(prefix=""):
    outcomes = (outcome_of(name) for name in SCENARIOS if name.startswith(prefix))
    return next((outcome.violation for outcome in outcomes if outcome.violation), None)
