"""The command `raftlab report DIR`."""

from pathlib import Path

import click

from raftlab.verdict import printed_verdict
from raftlab.verdict.check import check_run
from raftlab.verdict.command import initial_value_option, stale_reads_option, write_verdict
from raftlab.verdict.reading.gather import REPORT_FILE, gather
from raftlab.verdict.report.page import write_report


@click.command("report")
@click.argument("folder", metavar="DIR", type=click.Path(exists=True, path_type=Path))
@initial_value_option
@stale_reads_option
@click.option(
    "--verdict",
    "length",
    type=click.Choice(["full", "brief"]),
    help="Also print and save the verdict, and exit as `raftlab verify` does. `brief` omits the details of a pass.",
)
def report(folder: Path, initial_value: str | None, allow_stale_reads: bool, length: str | None) -> None:
    """Write DIR/report.html with a run's verdict and timeline.

    The verdict is the same as in `raftlab verify`. Exits with code 0 if the report was written, even if a check failed,
    and with code 2 if DIR cannot be read or written.
    """
    run = gather(folder, initial_value, allow_stale_reads)
    folder = folder if folder.is_dir() else folder.parent
    verdict = check_run(run)
    if length:
        printed_verdict.show(verdict, is_brief=length == "brief")
        write_verdict(folder, verdict)

    write_report(folder, run, verdict)
    if length:
        raise SystemExit(0 if verdict.ok else 1)
    click.echo(f"report: {folder / REPORT_FILE}")
