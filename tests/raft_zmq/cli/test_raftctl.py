"""raftctl against a node on loopback: output and exit codes."""

import cProfile
import io
import json
import subprocess
import sys
from collections.abc import Callable
from types import SimpleNamespace

import click
import msgspec
import pytest

from raft_zmq.cli.columns import Table
from raft_zmq.cli.ctl import raftctl
from raft_zmq.cli.tables import log_text, nodes_table
from raft_zmq.client import config
from raft_zmq.client.client import RaftClient
from raft_zmq.client.survey import Surveyed
from raft_zmq.core.membership import Member
from raft_zmq.core.messages import EntryKind
from raft_zmq.keys import key_folder
from raft_zmq.wire.client_messages import ChangeMembers, Done, LogEntry, Read, Rejected, Transfer
from raft_zmq.wire.commands import VALUE_BYTES_MAX, Put
from tests.raft_zmq.client.fake_nodes import FakeNode, Leader
from tests.raft_zmq.node_status import STATUS
from tests.support.sampling import sample

Run = Callable[..., tuple[int, str, str]]


@pytest.fixture
def leader(node: FakeNode) -> Leader:
    return Leader(node)


@pytest.fixture
def run(leader, client_yaml, run_command) -> Run:
    """Run raftctl with the configuration of a client."""

    def ctl(*arguments: str, config: bool = True) -> tuple[int, str, str]:
        return run_command(raftctl, *(["--config", client_yaml] if config else []), *arguments)

    return ctl


def test_values(run):
    assert run("put", "k", "v") == (0, "ok\n", "")
    assert run("get", "k") == (0, "v\n", "")
    assert run("append", "k", "wx") == (0, "3\n", "")
    assert run("cas", "k", "vwx", "new") == (0, "swapped\n", "")
    assert run("cas", "--absent", "l", "1") == (0, "swapped\n", "")
    assert run("incr", "n") == (0, "1\n", "")
    assert run("incr", "n", "-5") == (0, "-4\n", "")
    assert run("scan") == (0, "k\tnew\nl\t1\nn\t-4\n", "")
    assert run("scan", "k") == (0, "k\tnew\n", "")
    assert run("scan", "--limit", "1", "--after", "k") == (0, "l\t1\n", "")
    assert run("delete", "k") == (0, "deleted\n", "")
    assert run("delete", "k") == (0, "the key did not exist\n", "")


@pytest.mark.parametrize("value", ["-5", "-0.5", "-x"])
def test_values_may_start_with_a_minus_sign(run, value):
    assert run("put", "-k", value) == (0, "ok\n", "")
    assert run("get", "-k") == (0, f"{value}\n", "")
    assert run("append", "-k", "-5") == (0, f"{len(value) + 2}\n", "")
    assert run("cas", "-k", f"{value}-5", "-6") == (0, "swapped\n", "")
    assert run("incr", "-k", "-4") == (0, "-10\n", "")
    assert run("scan", "-k") == (0, "-k\t-10\n", "")
    assert run("delete", "-k") == (0, "deleted\n", "")


def test_misspelled_option_is_no_value(run):
    code, _, err = run("put", "k", "--jsn")
    assert (code, "No such option: --jsn" in err, "put `--` before" in err) == (2, True, True)
    assert run("scan", "--limt=5")[0] == 2
    assert run("put", "--", "--k", "--json") == (0, "ok\n", "")
    assert run("get", "--", "--k") == (0, "--json\n", "")


@pytest.mark.parametrize(
    "value", sample([b"word", bytes(range(256)), b"", "señal".encode(), b"line\r\n\n", b"\xff", b"\x1b[1m"], first=2)
)
def test_only_text_gets_a_new_line_in_a_file(real_node, tmp_path, value):
    """Shell scripts read lines. Everything else, and all with --raw, is exactly what `put` has read."""
    (tmp_path / "value").write_bytes(value)
    Leader(real_node)
    (tmp_path / "client.yaml").write_text(f"auth: none\nendpoints: ['a={real_node.address}']\n")
    raftctl = f"{sys.executable} -m raft_zmq.cli.ctl --config client.yaml"
    command = f"{raftctl} put f - <value && {raftctl} get --raw f >raw && {raftctl} get f >copy"
    subprocess.run(command, shell=True, cwd=tmp_path, check=True)
    assert (tmp_path / "raw").read_bytes() == value
    end = b"\n" if value in (b"", b"word", "señal".encode()) else b""
    assert (tmp_path / "copy").read_bytes() == value + end


def test_cas_reads_its_new_value_from_standard_input(run, monkeypatch):
    run("put", "a", "-1")
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(b"new"), encoding="utf-8"))
    assert run("cas", "a", "-1", "-") == (0, "swapped\n", "")
    assert run("get", "a")[1] == "new\n"


def test_json_distinguishes_a_byte_from_its_escape(run, leader):
    for pair in (b"\\xff", b"\xff"):
        leader.replica.machine.execute(Put(pair, pair))
    text = {"key": "\\xff", "value": "\\xff"}
    binary = text | {"key_base64": "/w==", "value_base64": "/w=="}
    assert json.loads(run("scan", "--json")[1]) == [text, binary]
    assert json.loads(run("get", "\udcff", "--json")[1]) == binary


def test_terminal_shows_values_as_lines(run, monkeypatch, leader):
    machine = leader.replica.machine
    for key, value in ((b"text", b"a\tb\nc\n"), (b"binary", b"\xff\x00\x1b[2J"), (b"word", "ñ".encode())):
        machine.execute(Put(key, value))
    monkeypatch.setattr("sys.stdout.isatty", lambda: True)
    assert [run("get", key)[1] for key in ("text", "binary", "word")] == ["a\tb\nc\n", "\\xff\\x00\\x1b[2J\n", "ñ\n"]


def test_scan_prints_every_pair_on_its_own_line(run, leader):
    machine = leader.replica.machine
    for number in range(1200):
        machine.execute(Put(b"key-%04d" % number, b"two\nlines"))
    code, out, _ = run("scan", "key-")
    assert (code, out.count("\n")) == (0, 1200)
    assert out.startswith("key-0000\ttwo\\nlines\n")
    assert run("scan", "key-", "--limit", "1100")[1].count("\n") == 1100
    assert len(json.loads(run("scan", "key-", "--json")[1])) == 1200


def test_init_without_a_terminal_names_the_option(run, monkeypatch):
    monkeypatch.setattr("sys.stdin", io.StringIO(""))
    code, out, err = run("init", "--majority")
    assert (code, out, err.count("\n"), "add --yes" in err) == (2, "", 1, True)


def test_json(run):
    def as_json(*arguments: str) -> object:
        code, out, _ = run(*arguments)
        assert code in (0, 1)
        return json.loads(out)

    assert as_json("put", "k", "v", "--json") == {"key": "k", "ok": True, "revision": None}  # before format 5
    assert as_json("--json", "get", "k") == {"key": "k", "value": "v"}
    assert as_json("get", "none", "--json") == {"key": "none", "value": None}
    assert as_json("cas", "k", "x", "y", "--json") == {"key": "k", "swapped": False, "revision": None}
    assert as_json("incr", "n", "--json") == {"key": "n", "number": 1, "revision": None}
    assert as_json("scan", "k", "--json") == [{"key": "k", "value": "v"}]
    assert as_json("status", "--json")[0]["status"]["role"] == "leader"
    assert as_json("members", "--json")[0]["kind"] == "voter"
    assert [entry["index"] for entry in as_json("log", "a", "--from", "2", "--limit", "2", "--json")] == [2, 3]


def test_log_prints_each_entry_on_one_line_with_few_calls(run, client_yaml):
    """A table of rich takes about 6,000 calls for each entry, and wraps its command."""
    with RaftClient(client_yaml) as client:
        for number in range(100):
            client.put(b"%d" % number, bytes(100))

    def calls(entries: int) -> int:
        with cProfile.Profile() as profile:
            _, out, _ = run("log", "a", "--limit", str(entries))
        assert len(out.splitlines()) == 1 + entries
        return sum(function.callcount for function in profile.getstats())

    calls(1)  # imports
    assert calls(100) - calls(1) < 100 * 100


def test_log_aligns_its_columns():
    entries = [LogEntry(999_999, 7, EntryKind.COMMAND, 255, 1_000_000, "delete k"), LogEntry(1_000_000, 12, 99, 1, 0)]
    assert click.unstyle(log_text(entries)).splitlines() == [
        "  INDEX  TERM  KIND       BYTES  CHECKSUM          COMMAND",
        " 999999     7  command  1000000  00000000000000ff  delete k",
        "1000000    12  99             0  0000000000000001",
    ]


def test_log_shows_commands_without_sessions(run):
    run("put", "color", "[red] blue\n")
    run("cas", "color", "x", "y" * 100)
    run("cas", "--absent", "k", "v")
    run("append", "k", "w")
    run("delete", "k")
    run("incr", "n", "5")
    code, out, _ = run("log", "a", "--from", "1")
    assert code == 0
    commands = [line.partition("command")[2].split(maxsplit=2)[2].rstrip() for line in out.splitlines()[1:]]
    assert [text for text in commands if not text.endswith(" session")] == [
        r"put color=[red] blue\n",
        f"cas color={'y' * 60}… if it is x",
        "cas k=v if it is missing",
        "append k+=w",
        "delete k",
        "incr n by 5",
    ]


def test_unmet_conditions_end_with_1(run):
    code, out, err = run("get", "none")
    assert (code, out) == (1, "")
    assert err.startswith("raftctl: The key 'none' does not exist.")
    run("put", "k", "v")
    code, out, err = run("cas", "k", "x", "y")
    assert (code, out) == (1, "")
    assert "The key 'k' does not have the value 'x'. Nothing was changed." in err
    assert run("cas", "--absent", "k", "y")[0] == 1
    code, _, err = run("incr", "k")
    assert code == 1
    assert "integer" in err


@pytest.mark.parametrize(
    "arguments",
    [
        ("nonsense",),
        ("cas", "k", "only"),
        ("cas", "--absent", "k", "x", "y"),
        ("get", ""),
        ("scan", "k" * 4097),
        ("members", "add", "n1"),
        ("members", "change"),
        ("log", "unknown"),
        ("snapshot", "a:b"),
        ("keys", "generate"),
        ("keys", "generate", "--dir", "x", "--client", "lab=king"),
        ("keys", "generate", "--dir", "x", "--client", "lab=admin", "--client", "lab=read-only"),
        ("local", "up", "--dir", "x", "--nodes", "3", "--names", "a,b"),
        ("local", "up", "--dir", "x", "--names", "a, a"),
        ("local", "up", "--dir", "x", "--set", "novalue"),
        ("local", "up", "--dir", "x", "--set", "x=[1"),
        ("local", "up", "--dir", "x", "--set", "x=2024-13-45"),
    ],
)
def test_invalid_usage_prints_one_line_and_exits_2(run, arguments):
    code, out, err = run(*arguments)
    assert (code, out) == (2, "")
    assert err.startswith("raftctl")
    assert err.count("\n") == 1


def test_configuration_comes_from_the_environment(run, monkeypatch, client_yaml):
    monkeypatch.delenv("RAFTCTL_CONFIG", raising=False)
    code, _, err = run("status", config=False)
    assert code == 2
    assert "No client configuration given" in err
    monkeypatch.setenv("RAFTCTL_CONFIG", client_yaml)
    assert run("put", "k", "v", config=False)[0] == 0


def test_status_shows_the_node(run, node):
    code, out, _ = run("status")
    assert code == 0
    headline, row, _, health = out.splitlines()
    assert headline.split()[:4] == ["NODE", "ROLE", "TERM", "LEADER"]
    assert row.split()[:4] == ["a", "leader", "1", "a"]
    assert health == "1 of 1 voters responding. The cluster tolerates no failures."


def test_status_waits_for_the_first_response_until_the_timeout(run, node, network):
    responder, node.responder = node.responder, lambda request: None
    network.scheduler.at(4.0, setattr, node, "responder", responder)
    assert run("--timeout-s=3", "status")[0] == 3
    assert run("--timeout-s=3", "status")[0] == 0


def test_status_works_on_a_slow_link(run, node, network):
    network.latency_s = (0.6, 0.6)
    assert run("--timeout-s=30", "status")[0] == 0


def test_status_shows_versions_that_differ():
    newer = msgspec.structs.replace(LARGE, node_id="raft-1", version="9.9.9")
    table = nodes_table([Surveyed(status.node_id, "h:1", status) for status in (LARGE, newer)])
    last_column = [line.split()[-1] for line in click.unstyle(table.text(160)).splitlines()]
    assert last_column == ["VERSION", LARGE.version, "9.9.9"]


def test_top_ends_after_its_rounds(run):
    code, out, _ = run("top", "--rounds", "2", "--interval-s", "0.5")
    assert code == 0
    assert out.count("NODE") == 2


def accept(leader: Leader, kind: type, result: object) -> None:
    """Let the leader accept all requests of that type."""
    leader.responders[kind] = lambda request: Done(request.request_id, msgspec.msgpack.encode(result))


def test_membership_changes(run, node, leader):
    accept(leader, ChangeMembers, None)
    assert run("members", "add", "d=h:1:2", "e=h:3:4") == (0, "Added d, e.\n", "")
    assert run("members", "add", "--learner", "d=h:1:2")[0] == 0
    assert run("members", "promote", "d")[1] == "Promoted d.\n"
    assert run("members", "remove", "a", "b")[1] == "Removed a, b.\n"
    assert run("members", "change", "--add", "d=h:1:2", "--remove", "a")[0] == 0
    changes = [(change.add, change.promote, change.remove) for change in node.received(ChangeMembers)]
    assert changes == [
        ((Member("d", "h:1", "h:2"), Member("e", "h:3", "h:4")), (), ()),
        ((Member("d", "h:1", "h:2", auto_promote=False),), (), ()),
        ((), ("d",), ()),
        ((), (), ("a", "b")),
        ((Member("d", "h:1", "h:2"),), (), ("a",)),
    ]


@pytest.mark.parametrize(
    ("kind", "code"), [("invalid", 2), ("not_allowed", 2), ("change_in_progress", 1), ("not_ready", 1)]
)
def test_rejections(run, leader, kind, code):
    leader.responders[Transfer] = lambda request: Rejected(request.request_id, kind, "expected it otherwise")
    assert run("transfer") == (code, "", f"raftctl: {kind.replace('_', ' ')}: expected it otherwise\n")


def test_generated_keys_make_a_client_configuration(run, tmp_path):
    folder = tmp_path / "keys"
    generate = ("keys", "generate", "--dir", str(folder), "--client", "lab=admin")
    assert run(*generate, config=False)[0] == 0
    code, _, err = run(*generate, config=False)
    assert (code, "already has a cluster secret" in err) == (2, True)
    settings = tmp_path / "node.yaml"
    settings.write_text(f"members: n1=10.0.0.1:6001:6000\nkeys_dir: {folder}\n")
    code, out, _ = run("keys", "client", "lab", "--settings", str(settings), config=False)
    assert code == 0
    (tmp_path / "client.yaml").write_text(out)
    loaded = config.load(tmp_path / "client.yaml")
    assert loaded.endpoints == (config.Endpoint("n1", "10.0.0.1:6000"),)
    assert msgspec.structs.replace(loaded.keys, file=None) == key_folder.load_client_keys(folder, "lab")
    forwarded = ("--endpoint", "localhost:6000")
    _, out, _ = run("keys", "client", "lab", "--settings", str(settings), *forwarded, config=False)
    (tmp_path / "client.yaml").write_text(out)
    assert config.load(tmp_path / "client.yaml").endpoints == (config.Endpoint("", "localhost:6000"),)
    code, _, err = run("keys", "client", "nobody", "--settings", str(settings), config=False)
    assert (code, "client nobody" in err) == (2, True)


def test_client_does_not_send_a_too_large_value(run, node, monkeypatch):
    monkeypatch.setattr(sys, "stdin", SimpleNamespace(buffer=io.BytesIO(bytes(VALUE_BYTES_MAX + 1))))
    code, _, err = run("put", "k", "-")
    assert code == 2
    assert f"value: expected at most {VALUE_BYTES_MAX} bytes" in err
    assert node.requests == []


def test_help_of_every_command(run):
    def visit(command, path: tuple[str, ...]) -> None:
        code, out, _ = run(*path, "--help", config=False)
        assert code == 0
        assert out.startswith("Usage: raftctl")
        if isinstance(command, click.Group):
            context = click.Context(command)
            for name in command.list_commands(context):
                inner = command.get_command(context, name)
                assert inner.get_short_help_str(), f"{name} needs a help text"
                visit(inner, (*path, name))

    visit(raftctl, ())


def test_get_imports_no_slow_modules(tmp_path):
    """An import that takes tens of milliseconds would slow down every command."""
    heavy = {"rich", "ssl", "hmac", "yaml", "subprocess", "http", "email", "asyncio", "prometheus_client", "zlib_ng"}
    (tmp_path / "client.yaml").write_text(
        config.to_yaml(config.ClientConfig(cluster_id="c", endpoints=(config.Endpoint("", "127.0.0.1:1"),), keys=None))
    )
    code = """
import sys
from pathlib import Path
import click
from raft_zmq.cli import ctl
from raft_zmq.cli.context import GlobalOptions
ctl.raftctl.get_command(None, "get")
control = GlobalOptions()
control.config = Path(sys.argv[1])
with click.Context(ctl.raftctl):
    control.client()
print(*sys.modules)
"""
    done = subprocess.run(
        [sys.executable, "-c", code, tmp_path / "client.yaml"], capture_output=True, text=True, check=True
    )
    loaded = set(done.stdout.split())
    assert "raft_zmq.client.client" in loaded
    assert heavy & loaded == set()
    assert not {name for name in loaded if name.startswith(("raft_zmq.node", "raft_zmq.storage", "raft_zmq.local"))}


LARGE = msgspec.structs.replace(
    STATUS,
    term=1234,
    first_log_index=1_234_567,
    last_log_index=7_654_321,
    commit_index=7_654_321,
    last_applied=7_654_320,
)


def show(width: int) -> str:
    """Print the status of a node with large numbers, and of a silent one."""
    address = "raft-0.raft-headless.raft.svc.cluster.local:6000"
    nodes = [Surveyed("raft-0", address, LARGE), Surveyed("raft-1", address, None)]
    return click.unstyle(nodes_table(nodes).text(width))


def test_wide_and_combined_letters_stay_aligned():
    table = Table("name", ">token")
    table.add_row("ロック", 1)
    table.add_row("cafe\N{COMBINING ACUTE ACCENT}", 22)
    rows = click.unstyle(table.text(80)).splitlines()[1:]
    assert rows == [
        "ロック      1",
        "cafe\N{COMBINING ACUTE ACCENT}       22",
    ]


def test_status_fits_a_terminal_of_80_columns():
    head, row, silent = show(80).splitlines()
    assert len(head) <= 80
    assert "7654321  7654320" in row
    assert row.startswith("raft-0  leader")
    assert silent.startswith("raft-1  no response")


@pytest.mark.parametrize("width", [20, 40, 60])
def test_narrow_terminal_shows_all_columns(width):
    shown = show(width)
    assert "…" not in shown
    columns = {"NODE", "ROLE", "TERM", "LEADER", "LOG", "APPLIED", "DIGEST", "READY"}
    assert columns <= set(shown.split())
    assert {"7654321", "7654320", LARGE.digest} <= set(shown.split())
    parts = shown.split("\n\n")
    assert all("raft-0" in part and "raft-1" in part for part in parts), "each part names the nodes"
    assert max(map(len, shown.splitlines())) <= max(width, len("raft-0  ") + len(LARGE.digest))


def test_cas_points_out_a_trailing_newline(run):
    run("put", "k", "v1\n")
    code, _, err = run("cas", "k", "v1", "v2")
    assert code == 1
    assert r"Its value is 'v1\n'" in err
    assert "Its value" not in run("cas", "k", "other", "v2")[2]


def test_keys_client_asks_for_the_settings_of_a_node(run):
    code, _, err = run("keys", "client", "ops", config=False)
    assert code == 2
    assert "RAFT_KEYS_DIR" in err
    assert "keys generate" not in err


def test_cas_reports_its_outcome_although_the_value_cannot_be_read(run, leader):
    leader.responders[Read] = lambda _: None

    code, _, err = run("cas", "k", "v1", "v2")

    assert code == 1
    assert "Nothing was changed." in err
