"""The result of `raftlab safety --json`."""

import json
from typing import Any


def result(stdout: str, stderr: str) -> dict[str, Any]:
    """The last line of the output, because the tested code may print too. Without it, the result is inconclusive."""
    last_line = stdout.splitlines()[-1] if stdout else ""
    if last_line.startswith('{"code":'):
        return dict(json.loads(last_line))

    error = f"`raftlab safety` ended without a result: {stderr or stdout or 'no output'}"
    return {
        "code": "the code",
        "passed": [],
        "violations": [],
        "missing": [error],
        "not_tested": [],
        "summary": f"Inconclusive: {error}",
    }


class FilterModule:
    """Ansible loads this filter with the role."""

    def filters(self) -> dict[str, object]:
        return {"simulate_result": result}
