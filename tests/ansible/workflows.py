"""Run the steps of the release workflow."""

import os
import subprocess

import yaml

from tests import ROOT

WORKFLOWS = ROOT / ".github" / "workflows"
JOBS = yaml.safe_load((WORKFLOWS / "release.yml").read_text())["jobs"]
STEPS = JOBS["images"]["steps"] + JOBS["publish"]["steps"]
VERSION = yaml.safe_load((ROOT / "chart" / "Chart.yaml").read_text())["version"]


def run_step(name, **variables):
    """Run it as GitHub does."""
    (script,) = (step["run"] for step in STEPS if step.get("name") == name)
    environment = os.environ | {"GITHUB_REF_NAME": f"v{VERSION}"} | variables
    return subprocess.run(["bash", "-e", "-c", script], cwd=ROOT, env=environment, capture_output=True, text=True)


def path_with_gh(folder, release_exists):
    """A stand-in for `gh` prints its arguments."""
    (folder / "gh").write_text(f'#!/bin/sh\n[ "$2" != view ] || exit {int(not release_exists)}\necho "$@"\n')
    (folder / "gh").chmod(0o755)
    return f"{folder}:{os.environ['PATH']}"
