"""The Dockerfile's steps that read pyproject.toml. Run them in the project's directory.

    python tools/image.py requirements    prints the pinned libraries of the images
    python tools/image.py minimums        prints the same, but allows newer versions
    python tools/image.py install ROOT    installs the sources for this Python, like `pip install --no-deps --root`

pip would first download a build backend, which a build without a network cannot do, and a wheel built in advance
could be outdated. tests/unit/project/test_image_tool.py compares the installation with the real wheel.
"""

import re
import shutil
import sys
import sysconfig
import tomllib
from pathlib import Path

SETTINGS = tomllib.loads(Path("pyproject.toml").read_text(encoding="utf-8"))
PROJECT = SETTINGS["project"]
HATCH = SETTINGS["tool"]["hatch"]
FOLDERS = ("raft_zmq", "raftlab", "chart", "examples", "experiments")  # no container needs the playbooks or the manual
COMMAND = """\
#!{python}
import sys
from {module} import {function}
if __name__ == "__main__":
    sys.exit({function}())
"""


def requirements() -> list[str]:
    """Return the package's dependencies and their pins from requirements.txt. pip satisfies both."""
    lines = Path("requirements.txt").read_text(encoding="utf-8").splitlines()
    needed = {_name(dependency) for dependency in PROJECT["dependencies"]}
    pins = [line for line in lines if _name(line) in needed]
    return [*pins, *PROJECT["dependencies"]]


def _name(requirement: str) -> str:
    return re.split(r"[^\w.-]", requirement)[0].lower().replace("_", "-")


def install(root: Path) -> None:
    """Write the packages, their metadata and their commands below `root`."""
    _check_python()
    packages = root / sysconfig.get_path("purelib").lstrip("/")
    moved = HATCH["build"]["targets"]["wheel"]["sources"]
    for folder in FOLDERS:
        shutil.copytree(folder, packages / moved.get(folder, folder), dirs_exist_ok=True)

    _write_metadata(packages)
    _write_commands(root / sysconfig.get_path("scripts").lstrip("/"))


def _check_python() -> None:
    oldest = PROJECT["requires-python"].removeprefix(">=")
    if sys.version_info < tuple(map(int, oldest.split("."))):
        sys.exit(f"The base image needs Python {oldest} or newer, such as python:{oldest}-slim.")


def _write_metadata(packages: Path) -> None:
    """Record the version and plugins for our code, and the files so that pip can replace them in a derived image."""
    chart = Path(HATCH["version"]["path"]).read_text(encoding="utf-8")
    (version,) = re.findall(HATCH["version"]["pattern"], chart, re.MULTILINE)
    folder = packages / f"raft_zmq-{version}.dist-info"
    folder.mkdir()
    fields = ["Metadata-Version: 2.1", f"Name: {PROJECT['name']}", f"Version: {version}"]
    fields += [f"Requires-Dist: {dependency}" for dependency in PROJECT["dependencies"]]
    _write_lines(folder / "METADATA", fields)

    entry_points = []
    for group, targets in {"console_scripts": PROJECT["scripts"], **PROJECT["entry-points"]}.items():
        entry_points.append(f"[{group}]")
        entry_points += [f"{name} = {target}" for name, target in targets.items()]
    _write_lines(folder / "entry_points.txt", entry_points)

    files = [folder / "RECORD", *sorted(filter(Path.is_file, packages.rglob("*")))]
    _write_lines(folder / "RECORD", [f"{file.relative_to(packages)},," for file in files])


def _write_lines(file: Path, lines: list[str]) -> None:
    file.write_text("\n".join(lines) + "\n", encoding="utf-8")


def _write_commands(folder: Path) -> None:
    folder.mkdir(parents=True)
    for name, target in PROJECT["scripts"].items():
        module, function = target.split(":")
        command = folder / name
        command.write_text(COMMAND.format(python=sys.executable, module=module, function=function), encoding="utf-8")
        command.chmod(0o755)


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["requirements"]:
            print(*requirements(), sep="\n")
        case ["minimums"]:
            print(*(line.replace("==", ">=", 1) for line in requirements()), sep="\n")
        case ["install", root]:
            install(Path(root))
        case _:
            sys.exit(__doc__)
