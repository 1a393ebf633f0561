"""Check a user's Raft. The playbooks run this module with `python -m` before they delete the old nodes."""

from pathlib import Path

import click

from raft_zmq.client import command_line
from raftlab.learning.lessons.child import check_file


@click.command()
@click.argument("file", type=click.Path(path_type=Path))
def check_raft(file: Path) -> None:
    """Fail if `raftctl local up` would reject the Raft in FILE."""
    check_file(file)


if __name__ == "__main__":
    command_line.run(check_raft, "RAFT")
