"""The Makefile works with the make of macOS, and installs what is missing."""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests import ROOT
from tests.machines.conftest import PYTHONS

# From the NEWS file of GNU make: what 3.82 and later versions have added. 3.81 ignores some of it silently.
NEWER_THAN_3_81 = re.compile(
    r"""^(export|override)\s+define\b | ^define\s+\S+\s*= | ^(undefine|private|-?load)\s | :\s*private\s
      | ^(export\s+)?\w+\s*(!=|::=) | ^\w[^#=]*&:
      | ^[^#]*\.(SHELLFLAGS|ONESHELL|RECIPEPREFIX|SHELLSTATUS|WAIT|NOTINTERMEDIATE|EXTRA_PREREQS)
      | \$\((file|let|intcmp|guile)\s | \$\(MAKE\).*\s(--eval|--output-sync|--trace|-O)""",
    re.VERBOSE,
)


def test_makefile_needs_only_make_3_81() -> None:
    assert list(filter(NEWER_THAN_3_81.search, (ROOT / "Makefile").read_text().splitlines())) == []


def test_help_fits_80_columns() -> None:
    lines = subprocess.run(
        ["make", "-s", "help"], cwd=ROOT, capture_output=True, text=True, check=True
    ).stdout.splitlines()
    assert len(lines) > 10
    assert [line for line in lines if len(line) > 80] == []


def copy_build_files(folder: Path) -> None:
    (folder / "chart").mkdir(exist_ok=True)
    shutil.copytree(ROOT / "tools/images", folder / "tools/images", dirs_exist_ok=True)
    for name in ("Makefile", "requirements.txt", "pyproject.toml", "chart/Chart.yaml", "tools/install.sh"):
        shutil.copy(ROOT / name, folder / name)


def test_unusable_environment_is_replaced(tmp_path: Path) -> None:
    """The programs of a virtual environment contain its path. An interrupted installation lacks some of them."""
    copy_build_files(tmp_path)
    installed = tmp_path / ".venv" / "installed"
    installed.parent.mkdir()

    def planned(path: str) -> str:
        installed.write_text(f"{path}\n")
        return subprocess.run(["make", "--dry-run", ".venv"], cwd=tmp_path, capture_output=True, text=True).stdout

    assert "install.sh create" in planned("/elsewhere")
    assert "install.sh" not in planned(str(tmp_path))
    assert "install.sh create" in planned("")


PYTHON_WITH_ONE_MODULE = """#!/bin/sh
case "$(command -v "${{0##*/}}") $2" in  # Python locates its packages through PATH
  *" venv") mkdir -p .venv/bin; cp "$0" .venv/bin/python; cp "$0" .venv/bin/python3 ;;
  *.venv/bin/*" pip") [ -e .venv/has-pip ] ;;
  *" {module}") touch .venv/has-pip ;;
  *" pip" | *" ensurepip") exit 1 ;;
esac
"""


@pytest.mark.parametrize(("module", "status"), [("pip", 0), ("ensurepip", 0), ("neither", 2)])
def test_either_pip_or_ensurepip_is_enough(tmp_path: Path, module: str, status: int) -> None:
    copy_build_files(tmp_path)
    (tmp_path / "python3").write_text(PYTHON_WITH_ONE_MODULE.format(module=module))
    (tmp_path / "python3").chmod(0o755)
    environment = {"PATH": f"{tmp_path}:{os.environ['PATH']}"}

    done = subprocess.run(["make", ".venv"], cwd=tmp_path, env=environment, capture_output=True, text=True)

    assert done.returncode == status
    assert ("install the package python3-venv" in done.stderr) == bool(status)


NEXT_PYTHON = f"3.{int(PYTHONS[-1].removeprefix('3.')) + 1}"
PYTHON_WITHOUT_PSYCOPG = """#!/bin/sh
for last; do :; done
case "$1 $2" in
  "-c import sys"*) code=$2; shift 2; exec {real} -c "import sys; sys.version_info = {numbers}; $code" "$@" ;;
  "-m venv") mkdir -p .venv/bin; cp "$0" .venv/bin/python ;;
  "-m pip") ! grep -s ^psycopg "$last" ;;
  "--version ") echo Python {version} ;;
esac
"""


def install(folder: Path, pythons: dict[str, str], *options: str) -> str:
    """Run `make .venv` on a machine that has only these Pythons (command: version), and return its output."""
    copy_build_files(folder)
    for name, version in ({f"python{hidden}": "2.7" for hidden in PYTHONS} | pythons).items():
        script = PYTHON_WITHOUT_PSYCOPG.format(real=sys.executable, version=version, numbers=version.replace(".", ","))
        (folder / name).write_text(script)
        (folder / name).chmod(0o755)

    environment = {"PATH": f"{folder}:{os.environ['PATH']}"}
    command = ["make", ".venv", *options]
    return subprocess.check_output(command, cwd=folder, env=environment, stderr=subprocess.STDOUT, text=True)


@pytest.mark.parametrize(
    ("pythons", "options", "expected"),
    [
        *(({"python3": NEXT_PYTHON, f"python{tested}": tested}, [], tested) for tested in PYTHONS),
        ({"python3": "3.14", "python3.15": "3.15"}, [], "3.14"),
        ({"python3": "3.13", "python3.14": "3.14"}, [], "3.14"),
        ({"python3": NEXT_PYTHON, "python3.14": "3.14"}, ["PYTHON=python3"], NEXT_PYTHON),
    ],
)
def test_tested_python_is_preferred_unless_the_user_chooses(tmp_path: Path, pythons, options, expected) -> None:
    install(tmp_path, pythons, *options)

    assert subprocess.check_output([tmp_path / ".venv/bin/python", "--version"], text=True) == f"Python {expected}\n"


def test_environment_with_a_python_that_is_too_old_is_replaced(tmp_path: Path) -> None:
    install(tmp_path, {"python3": "3.14", "old": "3.13"})
    (tmp_path / "old").replace(tmp_path / ".venv/bin/python")
    os.utime(tmp_path / ".venv/installed", (0, 0))  # as after `git pull`

    install(tmp_path, {"python3": "3.14"})

    assert subprocess.check_output([tmp_path / ".venv/bin/python", "--version"], text=True) == "Python 3.14\n"


def test_next_python_needs_no_wheel_for_the_databases(tmp_path: Path) -> None:
    shown = install(tmp_path, {"python3": NEXT_PYTHON})

    assert f"not tested with Python {NEXT_PYTHON}" in shown
    assert "Skipped psycopg" in shown
