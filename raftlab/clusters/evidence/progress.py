"""Show what a wait sees, although Ansible prints a command's output only at its end."""

import contextlib
from pathlib import Path

import click

progress_option = click.option(
    "--progress",
    type=click.Path(path_type=Path),
    envvar="LAB_PROGRESS",
    help="File whose lines the playbook shows at once.",
)


def show_progress(file: Path | None, text: str) -> None:
    if file is None:
        return
    with contextlib.suppress(OSError), file.open("a", encoding="utf-8") as output:  # the wait matters more
        output.write(f"{text}\n")
