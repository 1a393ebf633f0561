"""Run the scenarios for the engine or for a Raft of your own, and combine their outcomes."""

import shlex
import sys
from collections.abc import Sequence
from pathlib import Path

import msgspec

from raft_zmq.errors import SettingsError
from raftlab.learning.runtime.program import ProgramError
from raftlab.learning.safety import engine_run, own_raft
from raftlab.learning.safety.outcome import SafetyOutcome
from raftlab.verdict.safety_tests import SafetyTests
from raftlab.verdict.verdict import Violation
from raftlab.verdict.words import listed

FEW_SEEDS = "Most combinations of faults, because only a few seeds ran. `raftlab simulate` runs hundreds."


def run_tests(file: Path | None, only: str = "") -> SafetyTests:
    """Test the Raft in the file, or else the engine. Raises SettingsError if there is no scenario `only`."""
    if file is None:
        return _combine(SafetyTests(code="the engine", not_tested=[FEW_SEEDS]), engine_run.outcomes(only), None, only)

    try:
        results = own_raft.results_of(file, only)
    except (SettingsError, ProgramError) as error:  # a program may be built only for the nodes' platform
        reason = f"{file.name} in the simulator, because it did not start there: {error}"
        return SafetyTests(code=file.name, not_tested=[reason])

    tests = SafetyTests(code=file.name, not_tested=own_raft.not_tested(results, file))
    return _combine(tests, list(own_raft.outcomes_of(results, file)), file, only)


def _combine(tests: SafetyTests, outcomes: Sequence[SafetyOutcome], file: Path | None, only: str) -> SafetyTests:
    if not outcomes:
        problem = f"There is no scenario {only!r} for {tests.code}."
        raise SettingsError(f"{problem} Use --json instead of --only to list them.")

    tests.passed = [outcome.scenario for outcome in outcomes if outcome == SafetyOutcome(outcome.scenario)]
    last = outcomes[-1]
    repeat = _command("safety", *filter(None, [file]), "--only", last.scenario)
    if last.violation:
        found = msgspec.structs.replace(last.violation, ts="", simulated=True, repeat=repeat)
        tests.violations = [msgspec.convert(msgspec.to_builtins(found, enc_hook=str), Violation)]
        tests.failed = [last.scenario]
    elif last.missing:
        tests.missing = [f"{last.missing} The tests ended there. `{repeat}` repeats it."]
    elif unreached := [outcome for outcome in outcomes if outcome.not_reached]:
        names = listed(list(dict.fromkeys(outcome.scenario for outcome in unreached)))
        tests.not_tested.insert(0, f"The rest of the simulated {names}. First reason: {unreached[0].not_reached}")
    return tests


def _command(*arguments: str | Path) -> str:
    """A command for the current directory. With `-m`, it uses the code there, and needs nothing on PATH."""
    python = Path(sys.executable)
    if python.is_relative_to(Path.cwd()):
        python = python.relative_to(Path.cwd())
    return shlex.join(map(str, (python, "-m", "raftlab", *arguments)))
