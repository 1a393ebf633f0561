"""The command `raftlab`: examine real and simulated clusters."""

import click

from raft_zmq.client import command_line
from raft_zmq.client.command_line import CommandGroup
from raftlab.texts import for_terminal, said

COMMANDS = {  # title: {name: module}
    "Break a cluster": {
        "experiment": "raftlab.experiments.command",
        "server": "raftlab.foreign.command",
        "simulate": "raftlab.simulator.command",
        "kill": "raftlab.remote.release",
    },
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
    """Break Raft clusters and explain what happened, write a Raft of your own, and teach others to.

    Exit codes: 0 success, 1 a check or a simulated run failed, 2 invalid usage or files that cannot be read.
    """


def main() -> None:
    command_line.run(raftlab, "raftlab", describe=lambda error: for_terminal(said(error)))


if __name__ == "__main__":
    main()
