"""The commands in the lab guide work, in the order of the guide."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.infra.named_tests import ROOT
from tests.sampling import slow

GUIDE, SPANISH_GUIDE = ROOT / "docs" / "learn" / "lab-guide.md", ROOT / "docs" / "es" / "lab-guide.md"
RESTART = "raftctl local up --dir build/local"
PREPARATION = ("make ", "source ", "export ", RESTART)  # the tests run in a prepared environment
NEEDS_KUBERNETES = re.compile(r"kubectl|ansible-playbook|raftlab (kill|log)")


def blocks(path: Path) -> list[list[str]]:
    """The command lines of each code block."""
    found = re.findall(r"^```console\n(.*?)^```", path.read_text(encoding="utf-8"), re.MULTILINE | re.DOTALL)
    return [[line.removeprefix("$ ") for line in block.splitlines()] for block in found]


def to_run(needs_kubernetes: bool) -> list[list[str]]:
    found = [[line for line in block if not line.startswith(PREPARATION)] for block in blocks(GUIDE)]
    return [block for block in found if block and bool(NEEDS_KUBERNETES.search(" ".join(block))) == needs_kubernetes]


def check(line: str, directory: Path, **environment: str) -> str:
    """Run a line. It must fail if the guide says so, and otherwise succeed."""
    path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    command = ["timeout", "5", "bash", "-c", line] if "--follow" in line else ["bash", "-c", line]
    environment = {**os.environ, "PATH": path, **environment}
    done = subprocess.run(command, cwd=directory, env=environment, capture_output=True, text=True)
    fails = line.endswith("# fails") or "--follow" in line
    succeeded = bool(done.returncode) == fails and "Traceback" not in done.stderr
    assert succeeded, f"{line}\n{done.stdout}\n{done.stderr}"
    return done.stdout


def test_spanish_guide_has_the_same_commands():
    assert blocks(SPANISH_GUIDE) == blocks(GUIDE)


@pytest.mark.parametrize(
    "lines",
    [slow(lines) if "experiment run" in lines[0] else lines for lines in to_run(needs_kubernetes=False)],
    ids=lambda lines: lines[0],
)
def test_exercise_commands(lines, tmp_path):
    (tmp_path / "examples").symlink_to(ROOT / "examples")
    for line in lines:
        check(line, tmp_path)


def without_docker(line: str) -> str:
    """Apply the guide's table of replacements."""
    for old, new in re.findall(r"^\| `(.+)` \| `(.+)` \|$", GUIDE.read_text(encoding="utf-8"), re.MULTILINE):
        line = line.replace(old, new)
    return line


@pytest.mark.slow
@pytest.mark.timeout(300)
def test_six_tests_without_docker(tmp_path):
    lines = [without_docker(line) for block in blocks(GUIDE) for line in block]
    first = next(number for number, line in enumerate(lines) if line.startswith(RESTART))
    end = lines.index("ansible-playbook playbooks/scenario.yml")
    config = str(tmp_path / "build/local/client.yaml")

    try:
        check(f"{RESTART} --names raft-0,raft-1,raft-2 --set log_level=debug", tmp_path)  # as `make lab` does
        check("raftctl local down --dir build/local", tmp_path)
        shown = {line: check(line, tmp_path, RAFTCTL_CONFIG=config) for line in lines[first:end]}
    finally:
        check("raftctl local down --dir build/local", tmp_path)

    assert "put x=1" in shown["raftctl log raft-2 --limit 15"]
    assert shown["raftctl get counter"].strip() == "5"


@pytest.mark.kind
@pytest.mark.timeout(600)
def test_kubernetes_commands(lab, tmp_path):
    settings = tmp_path / "kubeconfig"
    settings.write_text(lab.kubectl("config", "view", "--raw", "--minify"))
    for lines in to_run(needs_kubernetes=True):
        for line in lines:
            check(line, ROOT, KUBECONFIG=str(settings))
