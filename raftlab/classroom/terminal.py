"""Word-wrapped terminal output for the teacher's commands."""

import click

from raft_zmq.wrapping import wrap_lines

WIDTH = 80


def say(text: str) -> None:
    """Print the text, wrapped at word boundaries."""
    click.echo(wrap_lines(text, WIDTH))
