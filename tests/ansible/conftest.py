"""Real runs of ansible-playbook; `Play` is what one said and how it ended."""

import json
import os
import re
import subprocess
import sys
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

import pytest
import yaml

from tests import ROOT
from tests.ansible.deciding import Deciding

PLAYBOOK_COMMAND = str(Path(sys.executable).with_name("ansible-playbook"))


class Play(NamedTuple):
    """How a run ended, and its output with the folds of long lines undone."""

    returncode: int
    output: str

    def text(self) -> str:
        """The output without line breaks."""
        return " ".join(self.output.split())

    def error(self) -> str:
        """The line that says what is wrong, when exactly one has ended the run."""
        tasks = "\n".join(task for task in self.output.split("\nTASK ") if "...ignoring" not in task)
        errors: list[str] = re.findall(r"^\[ERROR\]: (?:Task failed: )?(?:Action failed: )?(.*)$", tasks, re.MULTILINE)
        assert len(errors) == 1, self.output
        return errors[0]


def fake_docker(folder: Path, script: str) -> dict[str, str]:
    """Return an environment in which `docker` runs this shell script."""
    program = folder / "docker"
    program.write_text(f"#!/bin/sh\n{script}\n")
    program.chmod(0o755)
    return {"PATH": f"{folder}:{os.environ['PATH']}"}


def write_playbook(folder: Path, tasks: Sequence[Mapping[str, object]]) -> str:
    """Write a playbook with these tasks, and return its path."""
    playbook = folder / "playbook.yml"
    playbook.write_text(yaml.safe_dump([{"hosts": "lab", "gather_facts": False, "tasks": tasks}]))
    return str(playbook)


def run_playbook(
    *playbooks: str,
    checkout: Path = ROOT,
    environment: Mapping[str, str] | None = None,
    timeout_s: float = 280,
    **extra: object,
) -> Play:
    """Run playbooks of a checkout with extra variables and environment variables, and return Ansible's own output."""
    config = checkout / "ansible.cfg"  # `make` exports that of its own checkout
    done = subprocess.run(
        [PLAYBOOK_COMMAND, *playbooks, "--extra-vars", json.dumps(extra)],
        cwd=checkout,
        env={
            **os.environ,
            **({"ANSIBLE_CONFIG": str(config)} if config.exists() else {}),
            "ANSIBLE_STDOUT_CALLBACK": "default",
            "ANSIBLE_NOCOLOR": "1",
            "COLUMNS": "400",
            "PYTHONUNBUFFERED": "",  # as in the lab's environment, which the tests' own playbooks lack
            **(environment or {}),
        },
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=timeout_s,
    )
    return Play(done.returncode, done.stdout + done.stderr)


@pytest.fixture
def play() -> Callable[..., Play]:
    return run_playbook


@pytest.fixture
def decide(tmp_path: Path) -> Deciding:
    return Deciding(tmp_path)
