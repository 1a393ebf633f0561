"""Build a released version from its commit, because a committed wheel would add megabytes to each checkout."""

import subprocess
from pathlib import Path

import pytest
import uv

ROOT = Path(__file__).parents[2]
COMMITS = {  # oldest first
    "0.1.0": "ea85944f39504481cddf7aaa074fd30f998f6356",  # the oldest that can be upgraded node by node
    "0.3.0": "a38d18e7959137a5de60f6c2ad0afe142c23fa7b",  # the oldest with today's data format
    "0.11.0": "8fba1f7cfdf077b18ebcee9ddc300ae7bd59257b",  # the last release
}


def build(version: str, folder: Path) -> Path:
    """Write that version's files into an empty or new folder, and its wheel into `dist` there. Returns the wheel."""
    archive = subprocess.run(["git", "archive", COMMITS[version]], cwd=ROOT, capture_output=True)
    if archive.returncode:
        pytest.skip(f"needs the commit of {version}: use a clone, and run `git fetch --unshallow` if it is shallow")

    folder.mkdir(exist_ok=True)
    subprocess.run(["tar", "-x", "-C", folder], input=archive.stdout, check=True)
    subprocess.run([uv.find_uv_bin(), "build", "--quiet", "--wheel"], cwd=folder, check=True)

    [wheel] = folder.glob("dist/*.whl")
    return wheel
