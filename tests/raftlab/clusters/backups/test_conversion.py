"""A copy of volumes becomes a backup of the most up-to-date node."""

import pytest
from msgspec.msgpack import decode, encode

from raft_zmq.cli.data_directory import read_backup
from raft_zmq.errors import SettingsError
from raft_zmq.wire.commands import Get, Outcome
from raftlab.clusters.backups.conversion import convert
from raftlab.clusters.backups.volumes import new_archive
from tests.raftlab.clusters.backups.node_data import write_node


def restore(folder):
    """The restored value of `key`, and the message."""
    with new_archive(folder / "copy") as archive:
        for node in folder.glob("?"):
            archive.add(node, node.name)

    said = convert(folder / "copy", folder / "backup")
    replica, _ = read_backup(folder / "backup")
    return decode(replica.machine.query(encode(Get(b"key"))), type=Outcome).output, said


def test_last_term_counts_before_the_length_of_the_log(tmp_path):
    write_node(tmp_path, "a", term=2, writes=2)
    write_node(tmp_path, "b", term=2, writes=1)
    write_node(tmp_path, "c", term=1, writes=9)

    value, said = restore(tmp_path)

    assert value == b"a"
    assert "lost" not in said
    assert (tmp_path / "backup").stat().st_mode & 0o077 == 0


def test_corrupt_missing_and_removed_nodes_are_left_out(tmp_path):
    write_node(tmp_path, "a")
    write_node(tmp_path, "b", term=2)
    write_node(tmp_path, "d", term=2)
    (tmp_path / "b" / "identity.json").write_text("damaged")

    value, said = restore(tmp_path)

    assert value == b"a"
    assert "no intact data of b, c, so writes held only there are lost" in said


def test_recovered_cluster_supersedes_the_old_one(tmp_path):
    write_node(tmp_path, "a", cluster="bb", predecessors=("aa",))
    write_node(tmp_path, "b", term=9)

    assert restore(tmp_path)[0] == b"a"


@pytest.mark.parametrize(
    ("nodes", "problem"),
    [
        ({}, "no intact data of a Raft node"),
        ({"a": {}, "b": {"cluster": "bb"}}, "several clusters"),
        ({"a": {"operation": b"open the door"}}, "custom state machine"),
    ],
)
def test_unusable_copy_gives_no_backup(tmp_path, nodes, problem):
    for name, options in nodes.items():
        write_node(tmp_path, name, **options)

    with pytest.raises(SettingsError, match=problem):
        restore(tmp_path)
    assert not (tmp_path / "backup").exists()


def test_damaged_archive_gives_no_backup(tmp_path):
    (tmp_path / "copy").write_text("damaged")

    with pytest.raises(SettingsError, match="Cannot unpack"):
        convert(tmp_path / "copy", tmp_path / "backup")
