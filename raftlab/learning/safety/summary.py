"""The few lines that `make lab` shows after the safety tests. The verdict has the details."""

from raftlab.verdict.printed_verdict import wrap_command
from raftlab.verdict.safety_tests import SafetyTests
from raftlab.verdict.verdict import Violation

COMMAND_COLUMNS = 76  # the lab indents its output, and must not wrap the command again


def summary(tests: SafetyTests) -> str:
    """Describe a failure, or any other result in one line."""
    if tests.violations:
        return _root_cause(tests.violations[0])
    if tests.missing:
        return f"Inconclusive: {tests.missing[0]}"
    if not tests.passed:
        return f"Not tested: {tests.not_tested[0]}"
    return f"{len(tests.passed)} simulated scenarios passed with {tests.code}."


def _root_cause(found: Violation) -> str:
    causes = found.usual_causes  # all of them, because the lab cannot tell which one applies
    lines = [
        f"FAILED in the simulator, whose nodes are n1, n2, …: {found.failure} ({found.rule}).",
        found.what,
        found.function and f"Look at {found.function}.",
        f"Usual cause: {causes[0]}" if len(causes) == 1 else "\n- ".join(["Usual causes:", *causes]),
        "To repeat it, run:",
        *(f" {line}" for line in wrap_command(found.repeat, COMMAND_COLUMNS)),
    ]
    return "\n".join(filter(None, lines))
