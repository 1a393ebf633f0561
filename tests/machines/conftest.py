"""What differs between users' machines: the Python, the kernel, the user, and their own settings."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import uv

from tests import ROOT
from tests.ansible.processes import processes_in
from tests.conftest import succeeds
from tests.docs.named_tests import tracked

PYTHONS = ("3.14", "3.15")  # all supported versions
LIKE_MACOS = {"PYTHONPATH": str(Path(__file__).with_name("like_macos"))} if sys.platform == "linux" else {}
OWN_SETTINGS = {
    "ANSIBLE_INVENTORY": "/etc/ansible/hosts",
    "ANSIBLE_ROLES_PATH": "/etc/ansible/roles",
    "ANSIBLE_STDOUT_CALLBACK": "yaml",
    "PIP_USER": "true",
    "PIP_REQUIRE_VIRTUALENV": "true",
}
OF_THE_TEST_RUN = ("MAKE", "MFLAGS", "ANSIBLE_", "LAB_", "VIRTUAL_ENV", "PYTHONPATH", "LC_ALL")


def installed_pythons() -> list[str]:
    """The supported Pythons on PATH, oldest first."""
    names = [f"python{version}" for version in PYTHONS]
    return [str(shutil.which(name)) for name in names if succeeds(name, "--version")] or [sys.executable]


@pytest.fixture(scope="session")
def wheel(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A wheel from the source distribution, so that this is complete too."""
    folder = tmp_path_factory.mktemp("dist")
    subprocess.run([uv.find_uv_bin(), "build", "--out-dir", folder], cwd=ROOT, check=True)
    (wheel,) = folder.glob("*.whl")
    return wheel


def clone(folder: Path) -> Path:
    """Copy the project's files, without its tests."""
    for path in tracked(".", ":!tests"):
        copy = folder / path.relative_to(ROOT)
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(path, copy)
    return folder


def shell(script: str, folder: Path, user: int | None = None, **variables: str) -> str:
    """Run commands as a user would, without the tools of this checkout on PATH, and return their output."""
    inherited = {name: value for name, value in os.environ.items() if not name.startswith(OF_THE_TEST_RUN)}
    done = subprocess.run(
        ["bash", "-ec", script],
        cwd=folder,
        env={**inherited, "PATH": os.defpath, **variables},
        user=user,
        group=user,
        extra_groups=[] if user else None,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )
    assert done.returncode == 0, done.stdout[-6000:]
    return done.stdout


def check_passed_run(checkout: Path) -> None:
    gathered = checkout / "artifacts" / "latest"
    assert {path.name for path in gathered.iterdir()} >= {
        *(f"{name}.log" for name in ("raft-0", "raft-1", "raft-2", "client")),
        *("history.jsonl", "verdict.json", "report.html", "cluster"),
    }
    assert all(path.stat().st_size > 0 for path in gathered.iterdir() if path.is_file())
    assert json.loads((gathered / "verdict.json").read_text())["ok"]
    assert processes_in(checkout / "build") == []
