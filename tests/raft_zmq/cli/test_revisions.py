"""raftctl prints revisions, and saves the keys as they were at one of them."""

import json

import pytest

from raft_zmq.cli import spool
from raft_zmq.state_machine import kv
from tests.raft_zmq.state_machine.extended_stores import Wrapper


@pytest.fixture
def cluster(simulate):
    return simulate(1)


@pytest.mark.parametrize(
    "write",
    [("put", "k", "2"), ("cas", "k", "1", "2"), ("append", "k", "2"), ("incr", "k")],
    ids=lambda write: write[0],
)
def test_write_prints_the_revision_that_the_key_then_has(cluster, write):
    created = cluster.client().put(b"k", b"1")

    revision = json.loads(cluster.succeed("--json", *write))["revision"]

    found = json.loads(cluster.succeed("--json", "get", "k"))
    assert (found["created"], found["modified"], found["flags"]) == (created, revision, 0)


@pytest.mark.parametrize(("options", "keys"), [((), "ABcef"), (("--limit=3",), "ABc"), (("--after=B",), "cef")])
def test_scan_prints_one_revision(cluster, monkeypatch, options, keys):
    client = cluster.client()
    client.transact(put=dict.fromkeys((b"a", b"b", b"c", b"d", b"e", b"f"), b"old"))
    lock = client.claim(b"job")
    monkeypatch.setattr(kv, "PAGE_PAIRS_MAX", 2)
    add = spool.Spool.add

    def change_after_first_page(self, page):
        monkeypatch.setattr(spool.Spool, "add", add)
        add(self, page)
        new = dict.fromkeys((b"A", b"B", b"c", b"e", b"f"), b"new")
        client.transact(put=new, delete=(b"a", b"b", b"d"), attach={b"B": lock}, flags={b"A": 2**64 - 1})

    monkeypatch.setattr(spool.Spool, "add", change_after_first_page)
    items = json.loads(cluster.succeed("--json", "scan", *options))

    extras = {"A": {"flags": 2**64 - 1}, "B": {"lock": "job"}}
    assert items == [{"key": key, "value": "new", **extras.get(key, {})} for key in keys]


def test_import_restores_flags(cluster, tmp_path):
    client = cluster.client()
    client.transact(put={b"k": b""}, flags={b"k": 2**64 - 1})
    (tmp_path / "saved.json").write_text(cluster.succeed("--json", "scan"))
    client.delete(b"k")

    cluster.succeed("import", str(tmp_path / "saved.json"))

    assert client.get_many([b"k"]).info(b"k").flags == 2**64 - 1


def test_scan_of_a_custom_state_machine_needs_no_watch(simulate, monkeypatch):
    cluster = simulate(1, machine=Wrapper)
    client = cluster.client()
    client.transact(put=dict.fromkeys((b"a", b"b", b"c"), b"1"))
    monkeypatch.setattr(kv, "PAGE_PAIRS_MAX", 1)
    add = spool.Spool.add
    monkeypatch.setattr(spool.Spool, "add", lambda self, page: (add(self, page), client.delete(b"other")))

    assert cluster.succeed("scan") == "a 1 b 1 c 1"
