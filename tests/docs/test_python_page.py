"""Every code block in docs/build-on-it/python.md works, and prints what its comments say."""

import os
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from raft_zmq.client import config
from raft_zmq.local import cluster as local
from tests import ROOT
from tests.raft_zmq.state_machine.own_snapshots import Typo
from tests.support.ports import free_port
from tests.support.waiting import TIMEOUT_S

pytestmark = pytest.mark.processes


PAGE = ROOT / "docs" / "build-on-it" / "python.md"
BLOCKS = re.findall(r"^```(\w+)\n(.*?)^```", PAGE.read_text(), re.MULTILINE | re.DOTALL)
FIRST, *OTHERS = [code for language, code in BLOCKS if language == "python"]
ENVIRONMENT = {**os.environ, "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}"}


@pytest.fixture(scope="module")
def directory(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """The cluster that the commands of the page start, in another folder than /tmp/raft."""
    directory = tmp_path_factory.mktemp("page") / "raft"
    typed = "".join(code for language, code in BLOCKS if language == "console")
    commands = typed.replace("$ ", "").replace("/tmp/raft", str(directory))
    try:
        subprocess.run(["bash", "-ec", commands], env=ENVIRONMENT, timeout=TIMEOUT_S, check=True)
        yield directory
    finally:
        local.down(directory)


@pytest.mark.parametrize("code", [FIRST, *(FIRST + other for other in OTHERS)], ids=range(1 + len(OTHERS)))
def test_python_examples(directory, tmp_path, code):
    program = tmp_path / "program.py"
    ports = f"{free_port()}:{free_port()}"
    program.write_text(code.replace("/tmp/raft", str(directory)).replace("7001:7000", ports))
    done = subprocess.run([sys.executable, str(program)], timeout=TIMEOUT_S, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    assert done.stdout.splitlines() == re.findall(r"print\(.*\)  # (.*)", code)


@pytest.mark.parametrize(("machine", "exit_code"), [("examples.counter:Counter", 0), (f"{Typo.__module__}:Typo", 1)])
def test_example_of_a_test_fails_only_for_a_faulty_machine(tmp_path, machine, exit_code):
    (code,) = [code for code in OTHERS if "def test_" in code]
    (tmp_path / "test_machine.py").write_text(code.replace("counter.py:Counter", machine))

    command = [sys.executable, "-m", "pytest", f"--basetemp={tmp_path / 'runs'}"]
    environment = ENVIRONMENT | {"PYTHONPATH": str(PAGE.parents[2])}
    done = subprocess.run(command, cwd=tmp_path, env=environment, timeout=TIMEOUT_S, capture_output=True, text=True)

    assert (done.returncode, "initial state" in done.stdout) == (exit_code, bool(exit_code)), done.stdout


def test_configuration_example(tmp_path):
    (yaml,) = [code for language, code in BLOCKS if language == "yaml"]
    file = tmp_path / "client.yaml"
    file.write_text(yaml)
    assert [endpoint.node_id for endpoint in config.load(file).endpoints] == ["n1", "n2"]


def test_page_has_no_other_code():
    assert {language for language, _ in BLOCKS} == {"console", "python", "yaml"}
