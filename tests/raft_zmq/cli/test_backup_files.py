"""Backups as people have them: damaged, packed, or something else under the name of a backup."""

import errno
import gzip
import io
import os
import subprocess
import sys
import tarfile
from collections.abc import Callable
from contextlib import nullcontext
from functools import partial
from pathlib import Path
from typing import BinaryIO
from unittest.mock import Mock

import pytest

from raft_zmq.cli import backup_files, backup_source
from raft_zmq.cli.ctl import raftctl
from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import Entry, EntryKind
from raft_zmq.errors import NotDoneError, PeerError, RejectedError, SettingsError, StorageError
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import Replica
from raft_zmq.storage.backup import InvalidBackupError, check_received
from raft_zmq.storage.disk import Disk
from raft_zmq.storage.snapshot_stream import StreamCopy
from raft_zmq.storage.storage import Storage
from raft_zmq.wire.client_messages import NodeStatus, SnapshotPart
from raft_zmq.wire.codec import encode
from raft_zmq.wire.commands import OpenSession


@pytest.fixture
def backup(tmp_path: Path) -> Path:
    """A backup in a folder with spaces, and with bytes that a terminal changes."""
    replica = Replica(KeyValueStore())
    later = [Entry(1, 1, EntryKind.COMMAND, encode(OpenSession(b"\n\r\n\t" * 4)))]
    with Storage(tmp_path / "data", cluster_id="c", node_id="n1") as storage:
        writer = storage.copy_writer(1, 1, Membership())
        for chunk in replica.snapshot(later):
            writer.write(chunk)
        with writer, writer.finish_copy() as reader:
            content = reader.read_at(0, reader.total_bytes)
    folder = tmp_path / "my backups"
    folder.mkdir()
    (folder / "monday.backup").write_bytes(content)
    return folder / "monday.backup"


RunCommand = Callable[..., tuple[int, str, str]]
Change = Callable[[bytes], bytes]


def through_terminal(data: bytes) -> bytes:
    """As `kubectl exec -t` prints it."""
    return data.replace(b"\n", b"\r\n")


def in_archive(data: bytes) -> bytes:
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w") as archive:
        entry = tarfile.TarInfo("monday.backup")
        entry.size = len(data)
        archive.addfile(entry, io.BytesIO(data))
    return content.getvalue()


def test_complete_backup_is_described(backup: Path, run_command: RunCommand) -> None:
    code, out, _ = run_command(raftctl, "backup", "check", str(backup))
    assert (code, "can be restored: 0 keys and 1 client sessions, up to entry 1" in out) == (0, True), out


@pytest.mark.parametrize(
    ("harm", "found"),
    [
        (lambda _: b"", "is empty, because the backup command failed. Use another backup"),
        (lambda data: data[:-40], "the last block is missing: the file is incomplete. Copy it again"),
        (lambda data: data[:60] + b"?" + data[61:], "is corrupt at offset "),
        (gzip.compress, "is compressed. Decompress it first: `gzip -dc "),
        (in_archive, "is an archive. Extract it first: `tar -xf "),
        (
            lambda _: b"<!DOCTYPE html>\n<title>502</title>",
            "is not a backup, but a text file: '<!DOCTYPE html> <title>502",
        ),
        (lambda _: b"\x89PNG\r\n\x1a\n" + bytes(99), "is not a backup: it begins with b'\\x89PNG"),
        (through_terminal, "is corrupt, probably because it passed through a terminal. To repair it, run "),
        (lambda data: data.decode("latin-1").encode("utf-16"), "was corrupted by PowerShell"),
    ],
    ids=["empty", "cut", "one byte", "gzip", "tar", "error page", "other format", "terminal", "PowerShell"],
)
@pytest.mark.parametrize("command", [("backup", "check"), ("restore",)], ids=" ".join)
def test_damage_is_called_what_it_is(
    harm: Change, found: str, command: tuple[str, ...], backup: Path, run_command: RunCommand
) -> None:
    """No advice may concern the other files in the folder."""
    backup.write_bytes(harm(backup.read_bytes()))
    code, _, error = run_command(raftctl, *command, str(backup))
    assert (code, found in error, "delete" in error) == (1, True, False), error


@pytest.mark.parametrize("harm", [gzip.compress, through_terminal])
def test_named_command_repairs_the_backup(
    harm: Change, backup: Path, run_command: RunCommand, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(backup.parent)
    original = backup.read_bytes()
    backup.write_bytes(harm(original))
    command = run_command(raftctl, "backup", "check", str(backup))[2].split("`")[1]
    subprocess.run(command, shell=True, check=True, cwd=backup.parent)
    [repaired] = set(backup.parent.iterdir()) - {backup}
    assert repaired.read_bytes() == original
    repaired.write_bytes(b"an older backup")
    command = run_command(raftctl, "backup", "check", str(backup))[2].split("`")[1]
    subprocess.run(command, shell=True, check=True, cwd=backup.parent)
    [second] = set(backup.parent.iterdir()) - {backup, repaired}
    assert (repaired.read_bytes(), second.read_bytes()) == (b"an older backup", original)


@pytest.mark.parametrize("harm", [gzip.compress, through_terminal])
def test_node_chooses_no_name_for_the_user(harm: Change, backup: Path) -> None:
    """It does not see the folder in which the user runs the command."""
    backup.write_bytes(harm(backup.read_bytes()))
    with pytest.raises(InvalidBackupError, match="FILE > NEW_FILE`"):
        check_received(Mock(path=backup, disk=Disk()))


@pytest.mark.parametrize(
    ("arguments", "found"),
    [
        (["check"], "Expected `raftctl backup FILE` or `raftctl backup check FILE`"),
        (["check", "{}/missing"], "does not exist"),
        (["check", "-"], "- is a pipe, but the check needs a seekable file. Save the backup to a file"),
        (["check", "{}"], "is a directory with no backups"),
        (["{}"], "is a directory. Specify a file name for a backup"),
        (["{}/notes.txt"], "notes.txt exists and is not a backup. Choose another name"),
        (["/dev/null"], "/dev/null is not a regular file. Choose"),
        (["--keep=7", "{}/missing/folder"], "Cannot create the directory"),
    ],
)
def test_other_files_stay(arguments: list[str], found: str, tmp_path: Path, run_command: RunCommand) -> None:
    """The command needs no cluster to see the mistake."""
    (tmp_path / "notes.txt").write_text("mine")
    config = tmp_path / "client.yaml"
    config.write_text("{auth: none, endpoints: ['127.0.0.1:1']}")
    given = [argument.format(tmp_path) for argument in arguments]
    code, _, error = run_command(raftctl, f"--config={config}", "backup", *given)
    assert (code, found in error) == (2, True), error
    assert (tmp_path / "notes.txt").read_text() == "mine"
    assert sorted(tmp_path.iterdir()) == [config, tmp_path / "notes.txt"]


def without_leader(error: Exception, disk: str, **logs: tuple[int, int]) -> Mock:
    """A client of three nodes, of which these respond. Their logs end with an entry of this term and index."""
    voters = Mock(voters=("n1", "n2", "n3"), outgoing=())
    common = {"disk": disk, "spare_voters": partial(NodeStatus.spare_voters, voters)}
    statuses = [Mock(node_id=name, last_log_term=log[0], last_log_index=log[1], **common) for name, log in logs.items()]
    nodes = [Mock(status=status) for status in (*statuses, None)]
    return Mock(status=Mock(side_effect=error), survey=lambda: nodes, address_of=str)


@pytest.mark.parametrize("error", [RejectedError("disk_full", "Cannot write."), NotDoneError("No leader.")])
def test_deleted_data_is_saved_without_a_leader(error: Exception) -> None:
    """Nodes that need a new segment wait forever. Only a majority certainly has all acknowledged writes (§5.4.1)."""
    (source,), _ = backup_source._sources(without_leader(error, "deleted", n1=(1, 9), n2=(2, 8), n3=(2, 7)), "")
    assert source.address == "n2"
    for client in (without_leader(error, "deleted", n1=(1, 9)), without_leader(error, "full", n1=(1, 9), n2=(1, 9))):
        with pytest.raises(type(error), match=str(error)):
            next(backup_files.download(client))


def test_each_command_has_a_name_of_its_own(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Another command deletes the new file before it has a lock, as if an interrupted one had left it."""
    locks = []

    def lock(file: BinaryIO, how: int) -> None:
        locks.append(how)
        if len(locks) == 1:
            backup_files._delete_interrupted(tmp_path)
            (tmp_path / Path(str(file.name)).name).write_text("of the other command")

    monkeypatch.setattr(backup_files.fcntl, "flock", lock)
    with backup_files._new_name(tmp_path) as (_, own):
        assert own.read_text() == ""
        assert len(list(tmp_path.iterdir())) == 2


@pytest.mark.parametrize("command", ["backup", "restore"])
def test_terminal_is_no_way_for_a_backup(command: str, tmp_path: Path) -> None:
    """As with `kubectl exec -t`, which would end with exit code 0."""
    (tmp_path / "client.yaml").write_text("{auth: none, endpoints: ['127.0.0.1:1']}")
    main, terminal = os.openpty()
    arguments = [sys.executable, "-m", "raft_zmq.cli.ctl", f"--config={tmp_path}/client.yaml", command, "-"]
    done = subprocess.run(arguments, stdin=terminal, stdout=terminal, stderr=subprocess.PIPE, check=False, timeout=60)
    os.close(main)
    os.close(terminal)
    assert (done.returncode, b"A terminal would corrupt the data" in done.stderr) == (2, True), done


def send(monkeypatch: pytest.MonkeyPatch, content: bytes) -> None:
    parts = [SnapshotPart(len(content), content)]
    monkeypatch.setattr(
        backup_files, "receive", lambda _client, _node, consume: consume(parts) or backup_source.SnapshotCopy("", 1)
    )


def test_each_changed_or_missing_byte_of_a_stream_is_detected(backup: Path) -> None:
    content = backup.read_bytes()
    assert StreamCopy(bytes).add(content, is_last=True) == content
    for offset, byte in enumerate(content):
        changed = content[:offset] + bytes([byte ^ 1]) + content[offset + 1 :]
        for damaged in (changed, content[:offset]):
            with pytest.raises(PeerError):
                StreamCopy(bytes).add(damaged, is_last=True)


def test_backup_is_saved_through_a_link(backup: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The link can lead to a larger or safer disk."""
    content = backup.read_bytes()
    send(monkeypatch, content)
    link = tmp_path / "latest.backup"
    link.symlink_to(backup.with_name("tuesday.backup"))
    backup_files.save(Mock(), link)
    assert link.is_symlink()
    assert backup.with_name("tuesday.backup").read_bytes() == content


@pytest.mark.parametrize("is_complete", [True, False])
def test_other_incomplete_file_stays(is_complete: bool, backup: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """For example of a download. The earlier backup stays until the new one is complete."""
    content = backup.read_bytes()
    sent = content if is_complete else content[:-40]
    send(monkeypatch, sent)
    other = backup.with_name(f"{backup.name}.part")
    other.write_text("mine")
    with nullcontext() if is_complete else pytest.raises(StorageError):
        backup_files.save(Mock(), backup)
    assert {file: file.read_bytes() for file in backup.parent.iterdir()} == {backup: content, other: b"mine"}


def test_only_the_owner_reads_a_backup(backup: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    content = backup.read_bytes()
    send(monkeypatch, content)
    backup_files.save(Mock(), backup)
    backup_files.save_to_folder(Mock(), backup.parent, keep=7)
    assert [file.stat().st_mode & 0o777 for file in backup.parent.iterdir()] == [0o600, 0o600]


def test_last_backup_is_not_deleted_to_make_room(backup: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    send(monkeypatch, backup.read_bytes())
    folder = backup.parent / "rotated"
    last, _ = backup_files.save_to_folder(Mock(), folder, keep=7)
    monkeypatch.setattr(backup_files.Disk, "allocate", Mock(side_effect=OSError(errno.ENOSPC, "No space left")))

    with pytest.raises(SettingsError, match="Free up some space"):
        backup_files.save_to_folder(Mock(), folder, keep=7)

    assert list(folder.iterdir()) == [last]
