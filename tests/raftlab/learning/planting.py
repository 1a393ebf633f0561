"""Plants a mistake in a file, and finds what the safety tests report first."""

from contextlib import contextmanager
from types import SimpleNamespace
from unittest.mock import patch

from raftlab.learning.runtime.kinds import as_program
from raftlab.learning.runtime.load import load
from raftlab.learning.safety import own_raft
from raftlab.learning.safety.run import outcome_of, scenarios_for
from tests.raftlab.learning.rafts import designs


def changed(folder, old, new, original=designs.SOLUTION):
    text = original.read_text()
    assert text.count(old) == 1
    file = folder / "my_raft.py"
    file.write_text(text.replace(old, new))
    return file


@contextmanager
def scenarios_in_this_process(file):
    """The safety tests, without a process for each server of a class. That halves their time."""

    def host(path, **_):
        return SimpleNamespace(program=as_program(load(path)), failures=0, close=lambda: None)

    with patch.object(own_raft, "ProgramHost", host), scenarios_for(file) as (scenarios, _):
        yield scenarios


def first_violation(file=None, prefix=""):
    with scenarios_in_this_process(file) as scenarios:
        outcomes = (outcome_of(scenario) for scenario in scenarios if scenario.name.startswith(prefix))
        return next((outcome.violation for outcome in outcomes if outcome.violation), None)
