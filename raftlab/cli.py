"""The `raftlab` command: examine real and simulated clusters."""

import click

from raft_zmq import windows
from raft_zmq.client import command_line
from raft_zmq.client.command_line import CommandGroup
from raftlab.texts import for_terminal, said

COMMANDS = {  # title: {name: module}
    "Inject faults": {
        "experiment": "raftlab.experiments.commands.experiment",
        "server": "raftlab.experiments.commands.server",
        "simulate": "raftlab.node_simulator.command",
        "safety": "raftlab.safety.command",
        "kill": "raftlab.remote.kubernetes.release",
    },
    "Deploy": {"init": "raftlab.lab_folder", "chart": "raftlab.remote.kubernetes.chart"},
    "See what happened": {
        "verify": "raftlab.checker.command",
        "report": "raftlab.report.command",
        "log": "raftlab.events.command",
    },
    "Learn": {
        "new": "raftlab.learning.new",
        "grade": "raftlab.learning.command",
        "site": "raftlab.site.command",
        "drill": "raftlab.drills.command",
    },
    "Teach": {"course": "raftlab.learning.classroom.course", "questions": "raftlab.playground.questions"},
}


@click.group(cls=CommandGroup, sections=COMMANDS)
@command_line.version_option("raftlab")
def raftlab() -> None:
    """Inject faults into Raft clusters, explain what happened, write your own Raft, and teach it.

    Exit codes: 0 success, 1 a check or a simulation failed, 2 invalid usage or unreadable files.
    """


def main() -> None:
    try:
        command_line.run(raftlab, "raftlab", describe=lambda error: for_terminal(said(error)))
    except ImportError, AttributeError:  # not checked up front, because some commands need nothing from Unix
        windows.exit_on_windows()
        raise


if __name__ == "__main__":
    main()
