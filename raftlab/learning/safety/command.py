"""The `raftlab safety` command."""

from pathlib import Path

import click
import msgspec

from raftlab.learning.output import show_page, show_printed
from raftlab.learning.runtime.limits import PRINTED_LINES_MAX
from raftlab.learning.safety import own_raft
from raftlab.learning.safety.run import run_tests
from raftlab.learning.safety.summary import summary
from raftlab.verdict.printed_verdict import new_console, print_wrapped, show_violation
from raftlab.verdict.safety_tests import SafetyTests
from raftlab.verdict.words import counted

RUNS = Path("artifacts") / "safety"


@click.command()
@click.argument("file", required=False, type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option("--only", metavar="SCENARIO", default="", show_default=False, help="Run only this scenario.")
@click.option("--json", "as_json", is_flag=True, help="Print the results as a JSON object.")
def safety(file: Path | None, only: str, as_json: bool) -> None:
    """Run the lab's safety tests in the simulators.

    They test the Raft in FILE with the lessons of `raftlab grade`, or else the built-in engine, usually within a
    minute. They stop at the first scenario that is unsafe or stalled. The exit code is 1 unless the tests pass.
    """
    tests = run_tests(file, only)
    if as_json:
        click.echo(msgspec.json.encode({**msgspec.structs.asdict(tests), "summary": summary(tests)}))
    elif file and (tests.failed or (only and tests.passed)):
        _show_with_replay(tests, file, only)
    else:
        _show(tests)
    raise SystemExit(0 if tests.passed and not tests.violations and not tests.missing else 1)


def _show_with_replay(tests: SafetyTests, file: Path, only: str) -> None:
    """Print the results, and replay the selected or the failed scenario to show its output and report."""
    replayed = own_raft.results_of(file, only or tests.failed[0], RUNS / file.stem)[-1]
    show_printed(replayed.printed if only else replayed.printed[-PRINTED_LINES_MAX:])
    _show(tests)
    if replayed.failure:
        show_page(replayed.failure.page)


def _show(tests: SafetyTests) -> None:
    """Print the results, with the violation last, where it cannot scroll off the screen."""
    console = new_console()
    for not_tested in tests.not_tested:
        print_wrapped(console, not_tested, "Not tested: ")
    if tests.passed:
        console.print(f"Passed {counted(len(tests.passed), 'scenario')}.")
    for missing in tests.missing:
        print_wrapped(console, missing, "Inconclusive: ")

    for violation in tests.violations:
        console.print()
        show_violation(violation, "", console)
