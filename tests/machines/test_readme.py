"""Every command of the README and the tutorial works, in order, in a fresh clone."""

import os
import re
import shutil
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.machines.conftest import LIKE_MACOS, OWN_SETTINGS, check_passed_run, clone, shell
from tests.machines.readme import COMMANDS, README, STEPS, TUTORIAL, TUTORIAL_COMMANDS, Terminal, commands

PYTHON = Path(sys.executable).resolve()
IS_PUBLIC = not PYTHON.is_relative_to(Path.home())  # otherwise, only its owner can use this Python and its pip settings
READER = 65534 if os.geteuid() == 0 and IS_PUBLIC else None  # nobody, or else the user who runs the tests
ODD_SETTINGS = {**OWN_SETTINGS, "PIP_TARGET": "/proc/none", "LANG": "xx_XX.UTF-8"}
if IS_PUBLIC:
    ODD_SETTINGS["HOME"] = "/proc/none"
OFFLINE = {
    **dict.fromkeys(("http_proxy", "https_proxy", "HTTP_PROXY", "HTTPS_PROXY"), "http://127.0.0.1:9"),
    **dict.fromkeys(("no_proxy", "NO_PROXY"), ""),
}


def test_every_command_has_an_expected_output() -> None:
    assert set(STEPS) == {*COMMANDS, *TUTORIAL_COMMANDS}, "update the steps in tests/machines/readme.py"


def test_spanish_tutorial_has_the_same_commands() -> None:
    assert commands((TUTORIAL.parents[1] / "es" / TUTORIAL.name).read_text()) == TUTORIAL_COMMANDS


def test_tutorial_shows_the_line_that_it_changes() -> None:
    (line,) = re.findall(r"```diff\n-(.+\n)", TUTORIAL.read_text())
    assert (README.parent / "raft_zmq/core/rules.py").read_text().count(line) == 1


@pytest.fixture
def home() -> Iterator[Path]:
    """The folder of an unprivileged reader, who cannot enter `tmp_path`. In its `bin`, Docker does not work."""
    with tempfile.TemporaryDirectory(prefix="raft-machine-") as place:
        programs = Path(place, "bin")
        programs.mkdir()
        (programs / "docker").symlink_to(str(shutil.which("false")))
        (programs / PYTHON.name).symlink_to(PYTHON)
        yield Path(place)


@pytest.fixture
def odd_checkout(home: Path) -> Path:
    """A world-writable folder with an odd name, as under WSL."""
    checkout = clone(home / "it's an odd place, here")
    checkout.chmod(0o777)
    if READER:
        for path in (home, checkout, *checkout.rglob("*")):
            shutil.chown(path, READER, READER)
    return checkout


@pytest.fixture
def offline_terminal(home: Path, odd_checkout: Path) -> Iterator[Terminal]:
    variables = {"PATH": f"{home}/bin:/usr/bin:/bin", "HOME": str(home), "LC_ALL": "C.UTF-8", **OFFLINE}
    terminal = Terminal(odd_checkout, home, READER, **variables)
    yield terminal
    terminal.run("make destroy")
    terminal.stop_cluster()


@pytest.mark.nightly
@pytest.mark.timeout(1200)
def test_readme_and_tutorial_without_docker(home: Path, odd_checkout: Path, offline_terminal: Terminal) -> None:
    """The system's python3 may be too old. Only the installation needs the network."""
    settings = {**ODD_SETTINGS, "PATH": f"{home}/bin:/usr/bin:/bin"}
    assert "install.sh create" in shell("make --dry-run lab", odd_checkout, READER, **settings)
    shell("make .venv", odd_checkout, READER, **settings)
    check_installation(odd_checkout)

    # Both pages start with `make lab`, so the tutorial takes over the lab once the README is done with it.
    assert COMMANDS[0] == TUTORIAL_COMMANDS[0] == "make lab"
    check_first_output(shell("umask 077; make lab", odd_checkout, READER, **settings, **OFFLINE))
    check_passed_run(odd_checkout)

    odd_checkout.chmod(0o755)  # outside of make, Ansible would ignore ansible.cfg
    handover = COMMANDS.index("ansible-playbook playbooks/collect_logs.yml playbooks/validate.yml") + 1
    for command in [*COMMANDS[1:handover], *TUTORIAL_COMMANDS[1:], *COMMANDS[handover:]]:
        if not STEPS[command].needs_docker:
            offline_terminal.follow(command)


def check_first_output(shown: str) -> None:
    assert re.search(STEPS["make lab"].prints, shown, re.DOTALL), shown
    assert "The lab uses local processes" in shown
    assert re.search(r"✓ Inject faults.*\n  Writes at an isolated leader\n", shown)
    assert re.search(r"\n  16 of 16 steps passed\n", shown)
    assert len(shown.splitlines()) <= 40
    assert "source .venv/bin/activate" in shown
    assert "raftctl local up" in shown
    assert "helm" not in shown
    assert [line for line in shown.splitlines() if len(line) > 80] == []


def check_installation(checkout: Path) -> None:
    assert not (checkout / ".venv" / "bin" / "ruff").exists()

    if LIKE_MACOS:  # only Linux copies its Python into pods
        python = "copy/loader --library-path copy/lib copy/bin/python -I"
        show_module = f"{python} -c 'import raftlab; print(raftlab.__file__)'"
        shown = shell(f".venv/bin/python -m raftlab.servers.pods.portable_python copy; {show_module}", checkout, READER)
        assert shown.startswith(f"{checkout}/copy/")
