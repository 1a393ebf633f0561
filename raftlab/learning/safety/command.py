"""The `raftlab safety` command."""

from pathlib import Path

import click
import msgspec

from raftlab.learning.safety.run import replay, run_tests
from raftlab.learning.safety.summary import summary
from raftlab.simulation.core.fault_record import recorded_faults
from raftlab.simulation.core.trace import utc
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

    They test the Raft in FILE, or else the built-in engine, usually within a minute. A broken safety rule fails, and so
    does a healthy majority that commits nothing. The exit code is 1 unless the tests pass.
    """
    tests = run_tests(file, only)
    if as_json:
        click.echo(msgspec.json.encode({**msgspec.structs.asdict(tests), "summary": summary(tests)}))
    elif file and (only or tests.failed):
        _show_with_replay(tests, file, only)
    else:
        _show(tests)
    raise SystemExit(0 if tests.passed and not tests.violations and not tests.missing else 1)


def _show_with_replay(tests: SafetyTests, file: Path, only: str) -> None:
    """Print the results, and replay the selected scenario or the root cause to show its output and report."""
    # The engine's tests start sooner without these imports.
    from raftlab.learning.lessons import run_page
    from raftlab.learning.output import show_page, show_printed

    name = only or tests.failed[0]
    recording = replay(file, name, keeps_output=bool(only))
    if only:  # a long output must not push the result off the screen
        show_printed(recording.printed)
        _show(tests)
    else:
        _show(tests)
        show_printed(recording.printed)

    if tests.violations and (world := recording.world):
        in_this_run = msgspec.structs.replace(tests.violations[0], ts=utc(world.now_s), simulated=False)
        show_page(run_page.write(RUNS / file.stem / name, world, recorded_faults(world), in_this_run))


def _show(tests: SafetyTests) -> None:
    """Print the results, with the root cause last, where it cannot scroll off the screen."""
    console = new_console()
    for not_tested in tests.not_tested:
        print_wrapped(console, not_tested, "Not tested: ")
    if tests.passed:
        console.print(f"Passed {counted(len(tests.passed), 'scenario')}.")
    for missing in tests.missing:
        print_wrapped(console, missing, "Inconclusive: ")

    if tests.violations:
        console.print()
    for violation in reversed(tests.violations):
        show_violation(violation, "", console)
