"""The installed package works in an empty folder, with the oldest Python and libraries. test_lab.py has the newest."""

import os
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest
import uv

from tests import ROOT
from tests.docs.named_tests import tracked
from tests.machines.conftest import installed_pythons
from tests.machines.readme import Terminal, first_commands

AUDIENCES = ("students", "Python developers")
FOR_CONTRIBUTORS = (  # everything else is part of the lab
    ".ansible-lint",
    ".ci",
    ".editorconfig",
    ".gitattributes",
    ".github",
    ".python-version",
    ".yamllint",
    "CONTRIBUTING.md",
    "SECURITY.md",
    "requirements-dev.txt",
    "biome.jsonc",
    "tests",
    "tools",
)
EXPERIMENT = """name: mine
lesson: A cluster accepts writes.
workload: {clients: 1, keys: 1}
steps: []
expect: {acknowledged_writes: 3, linearizable: true}
"""


def run(*command: str | Path, folder: Path = ROOT, **environment: str) -> str:
    done = subprocess.run(command, cwd=folder, env={**os.environ, **environment}, capture_output=True, text=True)
    assert done.returncode == 0, f"{done.stdout}\n{done.stderr}"
    return done.stdout


def files(wheel: Path) -> set[str]:
    return set(zipfile.ZipFile(wheel).namelist())


def install_oldest_with_uv(wheel: Path, folder: Path) -> None:
    run(uv.find_uv_bin(), "venv", "--python", installed_pythons()[0], folder)
    install = (uv.find_uv_bin(), "pip", "install", "--python", folder, "--only-binary", ":all:")
    run(*install, "--resolution", "lowest-direct", "--requirements", ROOT / "pyproject.toml")
    run(*install, wheel)


@pytest.mark.timeout(900)  # 40 s of processor time, which a busy machine spreads over minutes
def test_readme_works_in_an_empty_folder(wheel: Path, tmp_path: Path) -> None:
    installed, folder = tmp_path / "installed", tmp_path / "empty"
    install_oldest_with_uv(wheel, installed)
    copy = "from pathlib import Path; from raftlab.base.installed import write_wheel; write_wheel(Path())"
    run(installed / "bin" / "python", "-c", copy, folder=tmp_path)
    assert files(tmp_path / wheel.name) == files(wheel), "a bug report installs the same"
    folder.mkdir()
    (folder / "mine.yaml").write_text(EXPERIMENT)
    (folder / "queue.py").write_text("raise SystemExit('A file of the user must not replace a module of Python.')")
    terminal = Terminal(folder, tmp_path, PATH=f"{installed / 'bin'}:{os.environ['PATH']}")
    try:
        for audience in AUDIENCES:
            terminal.follow(first_commands()[audience])
    finally:
        terminal.stop_cluster()
    assert "PASSED  mine" in terminal.run("raftlab experiment run mine.yaml --on local")
    terminal.run(f'diff --recursive --exclude=__pycache__ "$(raftlab chart)" {ROOT}/chart')


def test_wheel_contains_the_whole_lab(wheel: Path, tmp_path: Path) -> None:
    lab = tmp_path / "lab"
    with zipfile.ZipFile(wheel) as archive:
        archive.extractall(tmp_path / "installed")

    run(sys.executable, "-m", "raftlab", "init", lab, folder=tmp_path / "installed")

    expected = tracked(".", *(f":!{name}" for name in FOR_CONTRIBUTORS))
    written = {path.relative_to(lab) for path in lab.rglob("*") if path.is_file()}
    assert {path.relative_to(ROOT) for path in expected} <= written
    assert [name for name in written if (lab / name).read_bytes() != (ROOT / name).read_bytes()] == []
