"""The output of the test client, as client/scenario_log.py prints it."""

import re

_PASSED_STEP = re.compile(r"^Step (\d+: [^\n]+)$.*?^    ok \(([^)]+)\)$", re.MULTILINE | re.DOTALL)


def summary_of_pass(log: str, shows_steps: bool) -> str:
    """The number of steps, optionally after the title and duration of each."""
    steps = [f"{title:<52} {duration:>8}" for title, duration in _PASSED_STEP.findall(log)] if shows_steps else []
    result = log.rstrip().rpartition("\n")[2].removeprefix("RESULT: passed, ")
    return "\n".join([*steps, result])
