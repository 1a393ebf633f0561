"""The `raftlab verify` command."""

from pathlib import Path

import click
import msgspec

from raftlab.verdict import printed_verdict
from raftlab.verdict.check import check_run
from raftlab.verdict.facts import ANY_VALUE, Run
from raftlab.verdict.reading.gather import gather
from raftlab.verdict.verdict import Verdict

VERDICT_FILE = "verdict.json"


initial_value_option = click.option(
    "--initial-value",
    metavar="VALUE",
    help=f"Initial value of every key, or `{ANY_VALUE}` (default: keys do not exist).",
)
stale_reads_option = click.option(
    "--allow-stale-reads", is_flag=True, help="Accept stale reads, for stores that do not guarantee fresh reads."
)


@click.command("verify")
@click.argument("folder", metavar="DIR", type=click.Path(exists=True, path_type=Path))
@initial_value_option
@stale_reads_option
def verify(folder: Path, initial_value: str | None, allow_stale_reads: bool) -> None:
    """Check the logs and histories of the run in DIR.

    DIR contains the logs of all nodes (*.log, *.txt), client.log and history*.jsonl. You can also pass a single history
    file, or the directory of a Jepsen or Maelstrom run. The result is printed and saved there as verdict.json.

    Exit codes: 0 every check passed, 1 a check failed or is inconclusive, 2 DIR cannot be read.
    """
    verdict = check_run(gather(folder, initial_value, allow_stale_reads))
    try:
        write_verdict(folder if folder.is_dir() else folder.parent, verdict)
    except OSError as error:  # test output is often owned by a container's root user
        click.echo(f"Warning: cannot write {error.filename}: {error.strerror}.", err=True)
    printed_verdict.show(verdict)
    raise SystemExit(0 if verdict.ok else 1)


def check_folder(folder: Path) -> tuple[Run, Verdict]:
    """Read and check a run, and write its verdict.json. Raises SettingsError."""
    run = gather(folder)
    verdict = check_run(run)
    write_verdict(folder if folder.is_dir() else folder.parent, verdict)
    return run, verdict


def write_verdict(folder: Path, verdict: Verdict) -> None:
    (folder / VERDICT_FILE).write_bytes(msgspec.json.format(msgspec.json.encode(verdict, enc_hook=str)) + b"\n")
