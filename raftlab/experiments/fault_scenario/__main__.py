"""The program that the Ansible role `scenario` runs."""

from pathlib import Path

import click

from raft_zmq.client import command_line
from raft_zmq.errors import OutcomeUnknownError
from raftlab.clusters.kubernetes.release import release_options
from raftlab.experiments.fault_scenario.clusters import LabProcesses, LabRelease
from raftlab.experiments.fault_scenario.run import has_stopped_early, run
from raftlab.verdict.facts import Reached
from raftlab.verdict.printed_verdict import new_console, print_wrapped
from raftlab.verdict.words import capitalized

TITLE_COLUMNS = 34


@click.command()
@click.option("--dir", "directory", type=click.Path(path_type=Path), help="Directory of a local cluster.")
@release_options
@click.option("--release", default="raft", help="Name of the Helm release.")
@click.option("--new-cluster", is_flag=True, help="Include the faults that could lose the cluster's data.")
@click.option("--proofs", is_flag=True, help="Print the proof of each situation.")
def inject_faults(
    directory: Path | None, context: str, namespace: str, release: str, new_cluster: bool, proofs: bool
) -> None:
    """Run the lab's fault scenario on local nodes or on a Helm release.

    Exit codes: 0 every possible situation was reached, 1 the cluster broke, 2 invalid configuration, 3 a situation did
    not occur in time. `raftlab verify` decides the verdict.
    """
    console = new_console()

    def say(reached: Reached) -> None:
        title = capitalized(reached.title)
        if proofs:
            print_wrapped(console, reached.proof, title.ljust(TITLE_COLUMNS))
        else:
            print_wrapped(console, title)

    cluster = LabProcesses(directory) if directory else LabRelease(context, namespace, release)
    with cluster:
        scenario = run(cluster, new_cluster, say)

    if scenario.missed:
        click.echo(" ".join(scenario.missed), err=True)
        raise SystemExit(1 if has_stopped_early(scenario) else OutcomeUnknownError.exit_code)


if __name__ == "__main__":
    command_line.run(inject_faults, "faults")
