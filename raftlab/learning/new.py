"""The `raftlab new` command."""

import shlex
import shutil
from pathlib import Path

import click

from raft_zmq.errors import SettingsError
from raftlab.base.texts import Text, for_terminal, language_of_terminal
from raftlab.learning.guide import find_guide
from raftlab.learning.runtime.languages import LANGUAGES, TEMPLATES

TEMPLATE = Path(__file__).with_name("template.py")
SERVICE_TEMPLATE = Path(__file__).with_name("service_template.py")
SUFFIXES = (".py", *LANGUAGES)


@click.command()
@click.argument("file", type=click.Path(path_type=Path, dir_okay=False))
@click.option("--service", is_flag=True, help="Write a template for the service on top of Raft (lesson 8, in Python).")
def new(file: Path, service: bool) -> None:
    """Write a template for your own Raft implementation to FILE.

    The template contains the state from Figure 2 and stubs for the three methods you implement. The file extension
    selects the language: .py, .go, .java, .rs (Rust) or .ts (TypeScript).
    """
    if file.exists():
        raise SettingsError(f"{file} already exists. Choose another name, or delete it first.")
    if file.suffix not in SUFFIXES or (service and file.suffix != ".py"):
        names = ".py" if service else f"{', '.join(SUFFIXES[:-1])} or {SUFFIXES[-1]}"
        raise SettingsError(f"The file name {file} must end in {names}, in lowercase.")
    template = TEMPLATE if file.suffix == ".py" else TEMPLATES / f"my_raft{file.suffix}"
    shutil.copyfile(SERVICE_TEMPLATE if service else template, file)

    source = Text("§8 of the paper") if service else Text("Figure 2 of the paper")
    click.echo(for_terminal(Text(t"Wrote {file}. The rules are in {source} and in this guide:")))
    click.echo(f"  {find_guide(language_of_terminal())}")
    click.echo(for_terminal(Text("Implement them, and run:")))
    click.echo(f"  raftlab grade {shlex.quote(str(file))}")
