"""Every command of the README and the tutorial works on kind, in order, in a fresh clone."""

import re
import shutil
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests import ROOT
from tests.kind.release import Release
from tests.machines.conftest import clone
from tests.machines.readme import COMMANDS, STEPS, TUTORIAL_COMMANDS, Terminal, first_commands
from tests.support.commands import run

pytestmark = [pytest.mark.nightly, pytest.mark.alone, pytest.mark.timeout(1800)]


@pytest.fixture
def programs(tmp_path: Path) -> Path:
    """A folder on the reader's PATH."""
    folder = tmp_path / "bin"
    folder.mkdir()
    (folder / "python3").symlink_to(Path(sys.executable).resolve())
    for name in ("docker", "kind", "helm", "kubectl"):
        (folder / name).symlink_to(str(shutil.which(name)))
    return folder


@pytest.fixture
def terminal(tmp_path: Path, programs: Path) -> Iterator[Terminal]:
    """The clone gets a lab and a kubeconfig of its own, so the lab of this checkout is left alone."""
    variables = {"PATH": f"{programs}:/usr/bin:/bin", "KUBECONFIG": str(tmp_path / "kubeconfig"), "LC_ALL": "C.UTF-8"}
    checkout = clone(tmp_path / "ana's raft")
    (checkout / "build").mkdir()
    shutil.copy(ROOT / "build" / "kind.yaml", checkout / "build")  # a copied checkout names the original's cluster

    terminal = Terminal(checkout, tmp_path, **variables)
    yield terminal
    terminal.run("make destroy")
    terminal.stop_cluster()


def test_readme_and_tutorial_on_kind(terminal: Terminal, lab: Release) -> None:
    """The tutorial takes over the README's lab and removes it. The README then creates one step by step.

    The reader works in a second checkout, which must leave the first one's cluster unchanged.
    """
    lab.raftctl("put", "key", "value")
    before = running_containers()

    follow_next_steps(terminal, terminal.follow("make lab"))
    assert before < running_containers()

    handover = COMMANDS.index("make .venv && source .venv/bin/activate")
    same_without_docker = {first_commands()[audience] for audience in ("students", "teachers", "Python developers")}
    for command in [*COMMANDS[1:handover], *TUTORIAL_COMMANDS[1:], *COMMANDS[handover:]]:
        if not STEPS[command].local_only and command not in same_without_docker:
            terminal.follow(command)
    terminal.run("make destroy")  # the last experiment has left no data to save

    assert running_containers() == before
    assert "3 of 3 voters respond" in lab.raftctl("status")
    assert lab.raftctl("get", "key") == "value\n"


def running_containers() -> set[str]:
    return set(run("docker", "ps", "--quiet").split())


def follow_next_steps(terminal: Terminal, printed: str) -> None:
    """The last lines of the run name the release, and their commands work."""
    assert "Next steps (Helm release raft in namespace raft)" in printed
    assert len(printed.splitlines()) <= 40
    assert "raftctl local" not in printed
    _, status = map(terminal.run, re.findall(r"  (kubectl .+)", printed.partition("Next steps")[2]))
    assert "3 of 3 voters respond" in status
