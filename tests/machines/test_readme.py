"""Every command of the README and the tutorial works, in order, in a fresh clone."""

import re
import shutil
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.machines.conftest import clone
from tests.machines.readme import README, STEPS, TUTORIAL, Terminal, commands

pytestmark = pytest.mark.timeout(1800)

COMMANDS = commands(README.read_text())
TUTORIAL_COMMANDS = commands(TUTORIAL.read_text())


def test_every_command_has_an_expected_output() -> None:
    assert set(STEPS) == {*COMMANDS, *TUTORIAL_COMMANDS}, "update the steps in tests/machines/readme.py"


def test_spanish_tutorial_has_the_same_commands() -> None:
    assert commands((TUTORIAL.parent / "es" / TUTORIAL.name).read_text()) == TUTORIAL_COMMANDS


def test_tutorial_shows_the_line_that_it_changes() -> None:
    (line,) = re.findall(r"```diff\n-(.+\n)", TUTORIAL.read_text())
    assert (README.parent / "raft_zmq/core/rules.py").read_text().count(line) == 1


@pytest.mark.parametrize("language", ["console", "sh", ""])
def test_new_block_is_noticed(language: str) -> None:
    assert commands(f"{README.read_text()}\n```{language}\n$ make it  # new\n```\n") == [*COMMANDS, "make it"]


@pytest.fixture
def programs(tmp_path: Path) -> Path:
    """A folder on the reader's PATH."""
    folder = tmp_path / "bin"
    folder.mkdir()
    (folder / "python3").symlink_to(Path(sys.executable).resolve())
    return folder


@pytest.fixture
def terminal(tmp_path: Path, programs: Path) -> Iterator[Terminal]:
    """The clone gets a lab and a kubeconfig of its own, so the lab of this checkout is left alone."""
    variables = {"PATH": f"{programs}:/usr/bin:/bin", "KUBECONFIG": str(tmp_path / "kubeconfig"), "LC_ALL": "C.UTF-8"}
    terminal = Terminal(clone(tmp_path / "clone"), tmp_path, **variables)
    yield terminal
    terminal.run("make destroy")
    terminal.stop_cluster()


@pytest.mark.slow
def test_readme_and_tutorial_without_docker(terminal: Terminal, programs: Path) -> None:
    (programs / "docker").symlink_to(str(shutil.which("false")))

    # Both pages start with `make lab`, so the tutorial takes over the lab once the README is done with it.
    assert TUTORIAL_COMMANDS[0] == COMMANDS[0]
    handover = COMMANDS.index("ansible-playbook playbooks/collect_logs.yml") + 1
    both = [*COMMANDS[:handover], *TUTORIAL_COMMANDS[1:], *COMMANDS[handover:]]
    printed = {command: terminal.follow(command) for command in both if not STEPS[command].needs_docker}

    assert "The lab uses local processes" in printed["make lab"]
    assert "raftctl local up" in printed["make lab"]
    assert "helm" not in printed["make lab"]


def add_kubernetes_tools(programs: Path) -> None:
    for name in ("docker", "kind", "helm", "kubectl"):
        (programs / name).symlink_to(str(shutil.which(name)))


@pytest.mark.kind
@pytest.mark.slow
def test_tutorial_on_kind(terminal: Terminal, programs: Path) -> None:
    """It cannot share the README's lab, where the next steps turn off the logging of writes."""
    add_kubernetes_tools(programs)
    for command in TUTORIAL_COMMANDS:
        if not STEPS[command].local_only:
            terminal.follow(command)


@pytest.mark.kind
@pytest.mark.slow
def test_readme_on_kind(terminal: Terminal, programs: Path) -> None:
    add_kubernetes_tools(programs)
    for command in COMMANDS:
        printed = terminal.follow(command)
        if command == "make lab":
            follow_next_steps(terminal, printed)


def follow_next_steps(terminal: Terminal, printed: str) -> None:
    """The last lines of the run name the release, and their commands work."""
    assert "The lab installed the Helm release raft in namespace raft." in printed
    assert "raftctl local" not in printed
    advised = re.findall(r"  ((?:kubectl|helm) .+)", printed.partition("Next steps")[2].replace("\\\n", ""))
    _, status, upgrade, install = map(terminal.run, advised)
    assert "3 of 3 voters respond" in status
    assert 'Release "raft" has been upgraded' in upgrade
    assert "STATUS: deployed" in install
    for namespace in ("raft", "demo"):
        terminal.run(f"kubectl rollout status statefulset --namespace={namespace} --timeout=300s")
