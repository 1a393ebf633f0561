"""The `raftlab` command, and those of its commands that use several folders.
A command that needs only one folder belongs in that folder, and COMMANDS names its module.
"""

import click

from raft_zmq import windows
from raft_zmq.client import command_line
from raft_zmq.client.command_line import CommandGroup
from raftlab.base.texts import for_terminal, said

COMMANDS = {  # title: {name: module}
    "Inject faults": {
        "experiment": "raftlab.cli.experiment",
        "server": "raftlab.servers.command",
        "simulate": "raftlab.simulation.command",
        "safety": "raftlab.learning.safety.command",
        "kill": "raftlab.clusters.kubernetes.release",
    },
    "Deploy": {"init": "raftlab.cli.lab_folder", "chart": "raftlab.clusters.kubernetes.chart"},
    "See what happened": {
        "verify": "raftlab.verdict.command",
        "report": "raftlab.verdict.report.command",
        "log": "raftlab.clusters.log_command.command",
    },
    "Learn": {
        "new": "raftlab.learning.new",
        "grade": "raftlab.cli.grade",
        "site": "raftlab.browser.command",
        "drill": "raftlab.experiments.drills.command",
    },
    "Teach": {"course": "raftlab.classroom.course", "questions": "raftlab.browser.playground.questions"},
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
