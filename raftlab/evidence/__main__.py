"""`python -m raftlab.evidence`, which the Ansible role `logs` runs."""

from pathlib import Path

import click

from raft_zmq.client import command_line
from raftlab.checker.gather import HISTORY, REPEAT_FILE
from raftlab.checker.remedy import check_command
from raftlab.evidence.collect import collect
from raftlab.evidence.probe_pod import run_probe
from raftlab.remote.release import Release, release_options

PATH = click.Path(path_type=Path)


@click.command()
@click.argument("folder", metavar="DIR", type=PATH)
@release_options
@click.option("--release", "name", required=True, help="Name of the Helm release.")
@click.option("--removed", type=PATH, required=True, help="Directory with the logs of pods that the lab deleted.")
@click.option("--run-client", type=bool, default=False, help="Whether to run a client first, and record its period.")
def evidence(folder: Path, context: str, namespace: str, name: str, removed: Path, run_client: bool) -> None:
    """Save the logs of a release in DIR, and list those that cannot be read."""
    release = Release(context, namespace)
    if run_client:
        report = run_probe(release, name)
        manifest = collect(release, name, folder, removed, report.period)
        (folder / HISTORY).write_text(report.history, encoding="utf-8")
        (folder / REPEAT_FILE).write_text(f"{check_command(context, namespace, name)}\n", encoding="utf-8")
    else:
        manifest = collect(release, name, folder, removed)

    for file in manifest.files:
        for run in file.runs:
            if run.error:
                click.echo(f"{file.path} is incomplete: {run.error}")


if __name__ == "__main__":
    command_line.run(evidence, "logs")
