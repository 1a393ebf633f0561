"""Build a released version from its commit, because a committed wheel would add megabytes to each checkout."""

import subprocess
from pathlib import Path

import pytest
import uv

ROOT = Path(__file__).parents[2]
COMMITS = {
    "0.1.0": "ea85944f39504481cddf7aaa074fd30f998f6356",
    "0.3.0": "a38d18e7959137a5de60f6c2ad0afe142c23fa7b",
    "0.7.0": "75d97a4b2e98fda3ac4518a834c163eff73478a9",
    "0.8.0": "12c1beeaafb0f3df44a34825a27142f95387e9b6",
    "0.9.0": "46e631f56961251d4c60eefbc21ea2f461c13b4d",
    "0.10.0": "506fe6783e3518cefad480ca1ad48fe180b5f260",
}


def build(version: str, folder: Path) -> None:
    """Write that version's files into an empty folder, and its wheel into `dist` there."""
    archive = subprocess.run(["git", "archive", COMMITS[version]], cwd=ROOT, capture_output=True)
    if archive.returncode:
        pytest.skip(f"needs the commit of {version}: use a clone, and run `git fetch --unshallow` if it is shallow")

    subprocess.run(["tar", "-x", "-C", folder], input=archive.stdout, check=True)
    subprocess.run([uv.find_uv_bin(), "build", "--quiet", "--wheel"], cwd=folder, check=True)
