"""The names, parameters, commands, options, settings and chart values that a release offered still work."""

import shutil
from collections.abc import Iterable, Iterator
from pathlib import Path

import pytest

from raft_zmq import RaftClient, old_modules, old_names
from raft_zmq.cli import values
from raft_zmq.cli.ctl import raftctl
from raft_zmq.settings import Settings
from tests.released import names
from tests.released.names import Name

pytestmark = pytest.mark.filterwarnings("ignore::FutureWarning")
ROOT = Path(__file__).parents[3]


def test_offered_names_still_work():
    assert broken(names.recorded()) == {}, "restore these, or add an alias to old_names.py"


def broken(recorded: Iterable[Name], root: Path = ROOT) -> dict[str, str]:
    """What no longer works as it was released, and why. A parameter is named like a member: "module:name.parameter"."""
    others = set(names.other_names(root))
    problems = {}
    for name in recorded:
        if " " in name.path:
            problems |= {} if name.path in others else {name.path: "is gone"}
            continue
        try:
            parameters = names.parameters_of(names.resolve(name.path))
        except (ImportError, AttributeError):
            problems[name.path] = "is gone"
        else:
            if name.parameters is not None:
                changes = changed_parameters(name.parameters, parameters or ())
                problems |= {f"{name.path}.{parameter}": change for parameter, change in changes}
    return problems


def changed_parameters(before: tuple[str, ...], now: tuple[str, ...]) -> Iterator[tuple[str, str]]:
    old, new = (dict(parameter.partition("=")[::2] for parameter in listed) for listed in (before, now))
    old_order, new_order = positional(old), positional(new)
    kept_order = [name for name in old_order if name in new]
    for name, default in old.items():
        if name in ("*", "/"):
            continue
        if name not in new:
            yield name, "is gone"
        elif default and not new[name]:
            yield name, "is now required"
        elif default not in ("", "…", new[name]):
            yield name, f"had the default {default}"
        elif name in kept_order and new_order[kept_order.index(name) :][:1] != [name]:
            yield name, "has another position"
            kept_order = []  # those after it have moved for the same reason
    yield from ((name, "is new and required") for name in new.keys() - old if not new[name] and name[0] not in "*/")


def positional(parameters: Iterable[str]) -> list[str]:
    return " ".join(parameters).partition("*")[0].replace("/", "").split()


def test_name_is_offered_only_if_it_is_stable_or_mentioned():
    offered = {
        "raft_zmq.errors:LockLostError",
        "raft_zmq.local.cluster:up",
        "raft_zmq.wire.client_messages:NodeStatus",
        "raft_zmq.wire.client_messages:NodeStatus.term",
    }
    internal = {"raft_zmq.local.cluster:kill", "raftlab.checker.checks.clients:acknowledged_writes"}
    texts = ["from raft_zmq.local.cluster import up", "It returns a `NodeStatus`.", "Expect `acknowledged_writes: 3`."]

    assert names.offered(offered | internal, texts) == offered


def test_removals_are_noticed(monkeypatch, tmp_path):
    monkeypatch.delattr(RaftClient, "append")
    monkeypatch.setattr(RaftClient, "get", lambda self, key: None)
    monkeypatch.delitem(old_modules.MOVED, "raft_zmq.local.cont")
    monkeypatch.setattr(values.scan, "params", [option for option in values.scan.params if option.name != "limit"])
    monkeypatch.setattr(raftctl, "_modules", dict(raftctl._modules))  # restoring one item would reorder the commands
    del raftctl._modules["top"]
    monkeypatch.setattr(old_names, "RETIRED_SETTINGS", old_names.RETIRED_SETTINGS - {"pre_vote"})
    fields = tuple(field for field in Settings.__struct_fields__ if field != "lease_reads")
    monkeypatch.setattr("raft_zmq.settings.Settings", type("Settings", (), {"__struct_fields__": fields}))
    chart = shutil.copytree(ROOT / "chart", tmp_path / "chart")
    for file in (chart / "values.yaml", chart / "values.schema.json"):
        file.write_text(file.read_text().replace("minReadySeconds", "readySeconds"))
    assert {path for path in broken(names.recorded(), tmp_path) if "raftctl top " not in path} == {
        "raft_zmq.client.client:RaftClient.append",
        "raft_zmq.client.client:RaftClient.get.timeout_s",
        "raft_zmq:RaftClient.append",
        "raft_zmq:RaftClient.get.timeout_s",
        "raft_zmq.local:cont",
        "command raftctl scan --limit",
        "command raftctl top",
        "setting pre_vote",
        "setting lease_reads",
        "chart value minReadySeconds",
        "chart schema minReadySeconds",
    }


@pytest.mark.parametrize(
    ("now", "changes"),
    [
        ("key value limit=1 more=2 * wait=3 new=4", []),
        ("key value limit=1 wait=3", []),
        ("key limit=1 * wait=3", [("value", "is gone")]),
        ("value key limit=1 * wait=3", [("key", "has another position")]),
        ("key value * limit=1 wait=3", [("limit", "has another position")]),
        ("key value limit * wait=3", [("limit", "is now required")]),
        ("key value limit=2 * wait=3", [("limit", "had the default 1")]),
        ("key value limit=1 * wait=3 new", [("new", "is new and required")]),
    ],
)
def test_calls_that_break_are_noticed(now, changes):
    before = ("key", "value", "limit=1", "*", "wait=3")
    assert list(changed_parameters(before, tuple(now.split()))) == changes
