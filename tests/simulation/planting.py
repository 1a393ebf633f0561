"""Plants a mistake in a file, and finds what the safety tests report first."""

from raftlab.safety.run import outcome_of, scenarios_for
from tests.simulation import designs


def changed(folder, old, new, original=designs.SOLUTION):
    text = original.read_text()
    assert text.count(old) == 1
    file = folder / "my_raft.py"
    file.write_text(text.replace(old, new))
    return file


def first_violation(file=None, prefix=""):
    with scenarios_for(file) as (scenarios, _):
        outcomes = (outcome_of(scenario) for scenario in scenarios if scenario.name.startswith(prefix))
        return next((outcome.violation for outcome in outcomes if outcome.violation), None)
