"""Word-wrapped terminal output for the teacher's commands."""

import textwrap

import click

WIDTH = 80


def say(text: str) -> None:
    """Print the text, wrapped at word boundaries."""
    for line in text.split("\n"):
        click.echo(textwrap.fill(line, WIDTH, subsequent_indent="  ", break_long_words=False, break_on_hyphens=False))
