"""The `raftlab init` command, which writes the Ansible lab into a directory.

The lab builds its images from source, so the directory has the layout of a checkout, without the tests. pyproject.toml
says where each file goes in the wheel, and this module applies that mapping in reverse.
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

_PACKAGED_PROJECT = Path(__file__).parents[1] / "lab_files" / "pyproject.toml"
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
    names: dict[Path, Path] = {}

    # Inner locations sort later and override outer ones: the wheel's chart is inside raftlab/, but belongs in chart/.
    for location, name in sorted(_locations().items()):
        for source in [location, *location.rglob("*")]:
            if source.is_file() and source.parent.name != "__pycache__":
                names[source] = name / source.relative_to(location)

    return {name: source for source, name in names.items()}


def _locations() -> dict[Path, Path]:
    """The lab's top-level files and directories, by their location in this installation."""
    is_checkout = not _PACKAGED_PROJECT.exists()
    project = ROOT / "pyproject.toml" if is_checkout else _PACKAGED_PROJECT
    wheel = tomllib.loads(project.read_text(encoding="utf-8"))["tool"]["hatch"]["build"]["targets"]["wheel"]

    names = [*wheel["only-include"], *wheel["force-include"]]
    moved = {} if is_checkout else wheel["sources"] | wheel["force-include"]
    return {ROOT / moved.get(name, name): Path(name) for name in names}
