"""No name, parameter, command, option, setting or chart value of a release disappears unnoticed."""

import re
import shutil
from collections.abc import Iterable, Iterator
from functools import cache
from pathlib import Path

import pytest

from raft_zmq import RaftClient, old_names
from raft_zmq.cli import values
from raft_zmq.cli.ctl import raftctl
from raft_zmq.core import rules
from raft_zmq.settings import Settings
from tests.released import names
from tests.released.names import Name
from tests.released.removed import REMOVED

pytestmark = pytest.mark.filterwarnings("ignore::FutureWarning")
ROOT = Path(__file__).parents[3]
LISTED = [path for paths in REMOVED.values() for path in paths]


@cache
def released() -> list[Name]:
    """Of version 0.2.0, internal names are compared only if they are modules, functions or classes."""
    older = [
        name if name.is_offered else Name(name.path)
        for name in names.recorded("ab6bd159")
        if name.is_offered or not re.search(r":(.*\.|[A-Z\d_]+$)", name.path)  # neither a member nor a constant
    ]
    return [*older, *(name for release in names.RELEASES for name in names.recorded(release))]


def covers(entry: str, path: str) -> bool:
    """Listing a module, class or function also lists everything in it."""
    return path == entry or path.startswith(f"{entry}." if ":" in entry else f"{entry}:")


def test_released_names_still_work():
    problems = broken(released())
    unlisted = [f"{path} {why}" for path, why in problems.items() if not any(covers(entry, path) for entry in LISTED)]
    assert not unlisted, "\n".join(
        ["Restore these, alias them in old_names.py, or list them in removed.py:", *unlisted]
    )
    assert [entry for entry in LISTED if entry not in problems] == [], "these are listed as removed, but still work"


def test_only_internal_names_are_removed():
    assert refused(LISTED) == []


def refused(entries: list[str]) -> list[str]:
    """The entries that concern a name which users were offered at a release, or are offered now."""
    offered = {name.path for name in released() if name.is_offered}
    offered |= names.offered({name.path for name in released() if " " not in name.path}, names.user_texts(ROOT))
    return [
        entry
        for entry in entries
        if any(covers(entry, path) or (":" in path and covers(path, entry)) for path in offered)
    ]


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
                changes = changed_parameters(name.parameters, parameters or (), name.is_offered)
                problems |= {f"{name.path}.{parameter}": change for parameter, change in changes}
    return problems


def changed_parameters(before: tuple[str, ...], now: tuple[str, ...], is_offered: bool) -> Iterator[tuple[str, str]]:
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
        elif is_offered and default not in ("", "…", new[name]):
            yield name, f"had the default {default}"
        elif name in kept_order and new_order[kept_order.index(name) :][:1] != [name]:
            yield name, "has another position"
            kept_order = []  # those after it have moved for the same reason
    yield from ((name, "is new and required") for name in new.keys() - old if not new[name] and name[0] not in "*/")


def positional(parameters: Iterable[str]) -> list[str]:
    return " ".join(parameters).partition("*")[0].replace("/", "").split()


def test_offered_names_cannot_be_listed():
    offered = [
        "raft_zmq.client.client",
        "raft_zmq.client.client:RaftClient.put",
        "raft_zmq.client.client:RaftClient.put.timeout_s",
        "raft_zmq.client.config:load",
        "raft_zmq.local.cluster:up",  # only the docs mention it
        "raftlab.learning:RequestVote.term",
        "raftlab.learning.template:MyRaft",
        "command raftctl scan --limit",
        "setting lease_reads",
        "chart value backup.keep",
    ]
    assert refused([*offered, "raft_zmq.core.backpressure:tick", "raftlab.report.timeline:Timeline.zero"]) == offered


def test_removals_are_noticed(monkeypatch, tmp_path):
    sample = [name for name in released() if " " in name.path or name.path.startswith(("raft_zmq.c", "raft_zmq.l"))]
    before = broken(sample)
    monkeypatch.delattr(rules, "become_follower")
    monkeypatch.delattr(RaftClient, "append")
    monkeypatch.setattr(RaftClient, "get", lambda self, key: None)
    monkeypatch.delitem(old_names.MOVED, "raft_zmq.local.cont")
    monkeypatch.setattr(values.scan, "params", [option for option in values.scan.params if option.name != "limit"])
    monkeypatch.setattr(raftctl, "_modules", dict(raftctl._modules))  # restoring one item would reorder the commands
    del raftctl._modules["top"]
    monkeypatch.setattr(old_names, "RETIRED_SETTINGS", old_names.RETIRED_SETTINGS - {"pre_vote"})
    fields = tuple(field for field in Settings.__struct_fields__ if field != "lease_reads")
    monkeypatch.setattr("raft_zmq.settings.Settings", type("Settings", (), {"__struct_fields__": fields}))
    chart = shutil.copytree(ROOT / "chart", tmp_path / "chart")
    for file in (chart / "values.yaml", chart / "values.schema.json"):
        file.write_text(file.read_text().replace("minReadySeconds", "readySeconds"))
    assert {path for path in broken(sample, tmp_path).keys() - before if "raftctl top " not in path} == {
        "raft_zmq.core.rules:become_follower",
        "raft_zmq.client.client:RaftClient.append",
        "raft_zmq.client.client:RaftClient.get.timeout_s",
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
    assert list(changed_parameters(before, tuple(now.split()), is_offered=True)) == changes
