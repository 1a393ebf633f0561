"""The files that `raftlab server new` writes for MIT solutions and Maelstrom nodes."""

import io
import runpy
import tarfile
from pathlib import Path

import click
import pytest

from raft_zmq.errors import SettingsError
from raftlab.servers.command import TEMPLATES
from raftlab.servers.pods import image
from raftlab.servers.server_yaml import wrapped_code
from raftlab.servers.server_yaml.reading import read_server
from tests.raftlab.learning.rafts import mit
from tests.raftlab.servers.commands import NODE, run


@pytest.fixture(autouse=True)
def in_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def test_image_gets_a_node_for_its_own_platform(monkeypatch):
    built = []

    def build(solution, program, output, environment):
        built.append((solution.folder, program, environment["GOOS"], environment["GOARCH"]))
        output.write_bytes(b"for the image")

    monkeypatch.setattr(wrapped_code, "build", build)
    run("server", "new", "--like", "mit", mit.SOLUTION)
    Path("mit-node").write_bytes(b"for this machine")
    context = io.BytesIO()
    image._write_context(read_server(Path("server.yaml"), runs_here=False), Path(), context, "linux/arm64")
    with tarfile.open(fileobj=context) as archive:
        assert archive.extractfile("mit-node").read() == b"for the image"
    assert built == [(mit.SOLUTION.resolve(), "server", "linux", "arm64")]


@pytest.mark.parametrize(("files", "lacks"), [(mit.sources(), ()), (mit.before_2025(), ("snapshots",))])
def test_new_file_says_whether_the_solution_has_snapshots(files, lacks):
    run("server", "new", "--like", "mit", mit.write(Path("labs"), files))
    assert read_server(Path("server.yaml"), runs_here=False).lacks == lacks


@pytest.mark.parametrize(
    ("arguments", "error", "problem"),
    [
        (["mit"], click.UsageError, "needs the path of your code"),
        (["mit", "missing"], SettingsError, "no such file or folder"),
        (["mit", "."], SettingsError, "no Go file defines"),
        (["maelstrom", "."], SettingsError, "Specify the executable"),
        (["etcd", "a.yaml", "b.yaml"], click.UsageError, "extra argument"),
    ],
)
def test_wrong_path_writes_nothing(tmp_path, arguments, error, problem):
    with pytest.raises(error, match=problem):
        run("server", "new", "--like", *arguments)
    assert list(tmp_path.iterdir()) == []


def test_maelstrom_node_is_not_graded():
    service_like = f"{NODE.read_text()}\n\nclass Map:\n    def apply(self, op): ...\n"
    Path("node.py").write_text(service_like, encoding="utf-8")
    with pytest.raises(SettingsError, match="raftlab server new --like maelstrom node"):
        run("grade", "node.py")


@pytest.fixture
def client():
    return runpy.run_path(str(TEMPLATES / "maelstrom" / "maelstrom-client.py"))


def test_maelstrom_client_maps_values_to_numbers_and_back(client):
    values = ["c1.1", "c1.11", "1.1", "check.1.server-0"]
    numbers = [client["to_number"](value) for value in values]
    assert [client["to_number"](value) for value in values] == numbers
    assert [client["to_value"](number) for number in numbers] == values
    invented = [numbers[0] + 1, numbers[0] - 1, 0, -1, 10**9, "c1.1"]
    assert not {client["to_value"](number) for number in invented} & {*values, None}


@pytest.mark.parametrize(
    ("kind", "code", "expected"),
    [
        ("read", 20, {"ok": True, "value": None}),
        ("cas", 20, {"ok": True, "swapped": False}),
        ("cas", 22, {"ok": True, "swapped": False}),
        ("write", 11, {"ok": False}),
        ("write", 0, {}),
        ("write", 13, {}),
        ("cas", 1000, {}),
    ],
)
def test_maelstrom_client_trusts_only_definite_errors(client, kind, code, expected):
    result = client["to_result"]({"type": kind}, {"type": "error", "code": code})
    result.pop("error", None)
    assert result == expected
