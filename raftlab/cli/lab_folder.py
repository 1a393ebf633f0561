"""The `raftlab init` command, which writes the Ansible lab into a directory.

The lab builds its images from source, so the directory has the layout of a checkout, without the tests. pyproject.toml
lists its files.
"""

import shlex
import shutil
import sys
import tomllib
from importlib.util import find_spec
from pathlib import Path

import click

from raft_zmq.errors import SettingsError
from raft_zmq.version import ROOT
from raftlab.base.lab_files import LAB_FILES

_PACKAGES = ("raft_zmq", "raftlab")
_NOT_SOURCES = {"__pycache__", "lab_files"}
_LAB_MODULES = ("ansible", "pip")  # from the extra `lab`


@click.command()
@click.argument("directory", type=click.Path(file_okay=False, path_type=Path))
def init(directory: Path) -> None:
    """Write the Ansible lab into a new directory.

    DIRECTORY receives the playbooks, the chart, the documentation and the source code of the images. Run
    `ansible-playbook site.yml` or `make lab` in it.
    """
    files = _lab_files()
    _check_unused(directory, files)

    for name, source in files.items():
        target = directory / name
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(source, target)

    click.echo(f"Wrote the lab to {directory}. Run it with:\n")
    click.echo(f"  cd {shlex.quote(str(directory))}")
    click.echo(f"  {_run_command()}")


def _check_unused(directory: Path, files: dict[Path, Path]) -> None:
    """Raise SettingsError if the directory already has one of the lab's top-level files or directories.

    Unrelated files, such as a virtual environment, may exist already.
    """
    top_names = {name.parts[0] for name in files}
    for path in sorted(directory.glob("*")):
        if path.name in top_names:
            raise SettingsError(f"{path} already exists, so nothing was written. Choose a new directory for the lab.")


def _run_command() -> str:
    """Return the shell command with which the user can run the new lab.

    The playbooks need an Ansible in the same environment as this package.
    """
    program = Path(sys.executable).with_name("ansible-playbook")
    if not program.exists() or not all(find_spec(module) for module in _LAB_MODULES):
        return "make lab    # first installs Ansible into .venv"
    if shutil.which(program.name) == str(program):
        return "ansible-playbook site.yml"
    return shlex.join([str(program), "site.yml"])


def _lab_files() -> dict[Path, Path]:
    """The source of each file, by its path in the lab."""
    project = tomllib.loads((LAB_FILES / "pyproject.toml").read_text(encoding="utf-8"))
    wheel = project["tool"]["hatch"]["build"]["targets"]["wheel"]

    sources = {}
    for name in [*wheel["only-include"], *wheel["force-include"]]:
        top = ROOT if name in _PACKAGES else LAB_FILES
        for source in [top / name, *(top / name).rglob("*")]:
            path = source.relative_to(top)
            if source.is_file() and not _NOT_SOURCES.intersection(path.parts):
                sources[path] = source
    return sources
