"""`python -m raftlab.clusters.evidence`, which the Ansible role `logs` runs."""

import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

import click

from raft_zmq.client import command_line
from raftlab.clusters.evidence.collect import collect
from raftlab.clusters.evidence.probe_pod import ProbeReport, run_probe
from raftlab.clusters.evidence.progress import progress_option, show_progress
from raftlab.clusters.evidence.settling import ROLLOUT_S
from raftlab.clusters.kubernetes.diagnosis.volumes import NO_VOLUME
from raftlab.clusters.kubernetes.diagnosis.watching import DeploymentError
from raftlab.clusters.kubernetes.pods import find_nodes
from raftlab.clusters.kubernetes.release import Release, release_options
from raftlab.clusters.kubernetes.release_diagnosis import diagnose_nodes
from raftlab.verdict.explaining.remedy import check_command
from raftlab.verdict.parsers.evidence_file import Manifest, Period
from raftlab.verdict.reading.gather import HISTORY, REPEAT_FILE
from raftlab.verdict.words import utc

PATH = click.Path(path_type=Path)


@click.command()
@click.argument("folder", metavar="DIR", type=PATH)
@release_options
@click.option("--release", "name", required=True, help="Name of the Helm release.")
@click.option("--removed", type=PATH, required=True, help="Directory with the lines that the lab has read.")
@click.option("--run-client", type=bool, default=False, help="Whether to run a client first, and record its period.")
@progress_option
def evidence(
    folder: Path, context: str, namespace: str, name: str, removed: Path, run_client: bool, progress: Path | None
) -> None:
    """Save the logs of a release in DIR, and list those that cannot be read."""
    release = Release(context, namespace, name)
    show = partial(show_progress, progress)
    if run_client:
        manifest = _check(release, folder, removed, show)
    else:
        manifest = collect(release, name, folder, removed, wait_s=ROLLOUT_S, show=show)

    if manifest.diagnosis:
        click.echo(manifest.diagnosis.summary)
    for file in manifest.files:
        for run in file.runs:
            if run.error:
                click.echo(f"{file.path} is incomplete: {run.error}")


def _check(release: Release, folder: Path, removed: Path, show: Callable[[str], None]) -> Manifest:
    begin = utc(time.time())
    try:
        report = run_probe(release, release.name, show)
        cause = _explain(release, report.period)
    except DeploymentError as error:
        report, cause = ProbeReport(Period(begin=begin, problems=("The client did not run.",))), error

    manifest = collect(release, release.name, folder, removed, report.period, cause)
    repeat = check_command(release.context, release.namespace, release.name)
    (folder / HISTORY).write_text(report.history, encoding="utf-8")
    (folder / REPEAT_FILE).write_text(f"{repeat}\n", encoding="utf-8")
    return manifest


def _explain(release: Release, period: Period) -> DeploymentError | None:
    """Why the client had problems. If it had none, the release serves, and a finding is only a warning."""
    findings = diagnose_nodes(release, find_nodes(release))
    has_served = not period.problems and {seen.node for seen in period.observations} >= set(period.members)
    causes = [] if has_served else [found for found in findings if found.problem != NO_VOLUME]

    for finding in findings:
        if finding.is_mistake and finding not in causes:
            click.echo(f"Warning: {finding.sentence()}")
    return DeploymentError(release, causes) if causes else None


if __name__ == "__main__":
    command_line.run(evidence, "logs")
