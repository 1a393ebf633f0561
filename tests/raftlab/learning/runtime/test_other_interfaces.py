"""Go code that the lessons cannot grade leads to the command that can test it."""

import shutil
import subprocess
from pathlib import Path

import pytest
from click.testing import CliRunner

from raftlab.cli.grade import grade
from tests import ROOT
from tests.support.sampling import slow

pytestmark = pytest.mark.go

GO_RPC = "Test it as a server instead: raftlab server new --like go-rpc"


@pytest.fixture(autouse=True)
def assignment(tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(ROOT / "examples" / "assignment", tmp_path / "assignment"))


def problem(path):
    return str(CliRunner().invoke(grade, [path, "--only", "OneVote"]).exception or "")


@pytest.mark.parametrize("path", [".", "internal/raft/node.go", slow("cmd/server/main.go")])
def test_net_rpc_server_leads_to_its_template(path):
    assert problem(path).endswith(GO_RPC)


@pytest.mark.slow
def test_built_net_rpc_server_leads_to_its_template():
    subprocess.run(["go", "build", "-o", "server", "./cmd/server"], check=True)
    assert problem("server").endswith(GO_RPC)


def test_project_with_a_program_for_the_lessons_asks_for_that_file():
    shutil.copy(ROOT / "examples" / "my_raft.go", "lessons.go")

    assert "Specify the file with the main function" in problem(".")
    assert "Specify the file with the main function" in problem("internal/raft/node.go")


@pytest.mark.slow
def test_program_for_the_lessons_may_also_use_net_rpc():
    shutil.copy(ROOT / "examples" / "my_raft.go", "my_raft.go")
    Path("rpc.go").write_bytes(b'package main\n\nimport "net/rpc"\n\nfunc init() { rpc.HandleHTTP() }\n')

    assert problem(".") == ""
