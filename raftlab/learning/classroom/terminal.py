"""Print for a teacher's terminal."""

import textwrap

import click

WIDTH = 80


def say(text: str) -> None:
    """Print the text within the width, without breaking a word."""
    for line in text.split("\n"):
        click.echo(textwrap.fill(line, WIDTH, subsequent_indent="  ", break_long_words=False, break_on_hyphens=False))
