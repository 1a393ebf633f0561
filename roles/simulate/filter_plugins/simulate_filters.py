"""Filters for the output of `raftlab safety --json`."""

import json
import shlex
from collections.abc import Callable, Mapping
from typing import Any

Result = dict[str, Any]  # the format of safety-tests.json

EVIDENCE_LINES = 3  # from the end of a traceback
COMMAND_COLUMNS = 72


def parse(finished: Mapping[str, Any]) -> Result:
    """The result in the command's last line. Without one, the tests could not run, which is inconclusive."""
    last_line = finished["stdout"].rpartition("\n")[2]
    if last_line.startswith('{"code":'):
        return dict(json.loads(last_line))

    lines = (finished["stderr"] or finished["stdout"] or "no output").splitlines()
    problem = f"`raftlab safety` ended without a result: {' '.join(line.strip() for line in lines[-EVIDENCE_LINES:])}"
    return {"code": "the code", "passed": [], "violations": [], "missing": [problem], "not_tested": []}


def is_failure(result: Result) -> bool:
    return bool(result["violations"] or result["missing"])


def summary(result: Result) -> str:
    """The root cause, or else one line. The verdict has the details."""
    if result["violations"]:
        first = result["violations"][0]
        lines = [
            f"FAILED in the simulator, whose nodes are n1, n2, …: {first['failure']} ({first['rule']}).",
            first["what"],
            first["function"] and f"Look at {first['function']}.",
            _usual_causes(first["usual_causes"]),
            "To repeat it, run:",
            _continued(first["repeat"]),
        ]
        return "\n".join(filter(None, lines))
    if result["missing"]:
        return f"Inconclusive: {result['missing'][0]}"
    if not result["passed"]:
        return f"Not tested: {result['not_tested'][0]}"
    return f"{len(result['passed'])} simulated scenarios passed with {result['code']}."


def _usual_causes(causes: list[str]) -> str:
    """All of them, because a rule has at most a few, and the lab cannot tell which one applies."""
    if len(causes) == 1:
        return f"Usual cause: {causes[0]}"
    return "\n- ".join(["Usual causes:", *causes])


def _continued(command: str) -> str:
    """Break a command with shell line continuations, so that the output does not wrap it."""
    lines = [""]
    for word in map(shlex.quote, shlex.split(command)):
        if lines[-1] and len(lines[-1]) + len(word) > COMMAND_COLUMNS:
            lines.append("")
        lines[-1] += f" {word}"
    return "\\\n".join(lines)


class FilterModule:
    """Registers the filters with Ansible."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"simulate_parse": parse, "simulate_is_failure": is_failure, "simulate_summary": summary}
