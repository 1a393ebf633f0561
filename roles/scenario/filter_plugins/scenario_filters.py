"""Read the client's output."""

import re

# A step's title and the duration at its end, as client/scenario_log.py prints them
PASSED_STEP = re.compile(r"^Step (\d+: [^\n]+)$.*?^    ok \(([^)]+)\)$", re.MULTILINE | re.DOTALL)
RESULT = "RESULT: passed, "


def summary(output: str, verbosity: int) -> str:
    """The last line of a client that has passed. With `verbosity`, each step and its duration come first."""
    steps = [f"{title:<52} {duration:>8}" for title, duration in PASSED_STEP.findall(output)]
    result = output.rstrip().rpartition("\n")[2].removeprefix(RESULT)
    return "\n".join([*steps, result]) if verbosity else result


class FilterModule:
    """Ansible loads these filters with the role."""

    def filters(self) -> dict[str, object]:
        return {"scenario_summary": summary}
