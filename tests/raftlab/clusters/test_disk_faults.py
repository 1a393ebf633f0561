"""The disk of a program that the lab has started: what a power failure leaves, and slow and failing syncs."""

import errno
import platform
import struct
import subprocess
import sys
from pathlib import Path

import pytest

from raftlab.clusters.linux import synced_file, system_calls
from raftlab.clusters.linux.disk_faults import UnsyncedLoss, WatchedDisk
from tests.support.waiting import wait_until

pytestmark = pytest.mark.skipif(not system_calls.is_possible(), reason="needs Linux on x86-64 or ARM64")

# Each function gets the path of a file with its own name, and leaves it with both texts, of which one is synced.
PROGRAM = """
import ctypes, mmap, os, subprocess, sys, time
SYNCED, LATER = b"synced", b" later"

def opened(path, flags=0):
    return os.open(path, os.O_RDWR | os.O_CREAT | flags)

def with_call(path, sync):
    file = opened(path)
    os.write(file, SYNCED)
    sync(file)
    os.write(file, LATER)

def fsync(path):
    with_call(path, os.fsync)

def fdatasync(path):
    with_call(path, os.fdatasync)

def sync(path):
    with_call(path, lambda _: os.sync())

def fsync_of_a_child(path):
    with_call(path, lambda file: subprocess.run(["sync", path]))

def rename(path):
    with_call(path, lambda _: os.rename(path, path + ".new"))

def allocated_before(path):
    os.posix_fallocate(opened(path), 0, 1 << 20)
    fsync(path)

def msync(path):
    file = opened(path)
    os.write(file, bytes(4096))
    os.fsync(file)
    memory = mmap.mmap(file, 4096)
    memory[:6] = SYNCED
    memory.flush()
    memory[6:12] = LATER

def changed(path):
    file = opened(path)
    os.write(file, SYNCED + LATER)
    os.fsync(file)
    os.pwrite(file, b"s", 0)
    os.truncate(file, 6)
    os.fsync(file)
    os.pwrite(file, b"???", 0)

def each_write(path):
    os.write(opened(path, os.O_DSYNC), SYNCED)

def one_write(path):
    RWF_DSYNC = 2  # in some builds of Python, os.pwritev accepts no flags
    vector = (ctypes.c_char_p * 2)(SYNCED, len(SYNCED))
    assert ctypes.CDLL(None).pwritev2(opened(path), vector, 1, ctypes.c_long(0), RWF_DSYNC) == len(SYNCED)

def never(path):
    os.write(opened(path), LATER)

for name in sys.argv[1:]:
    globals()[name](name)
print("done", flush=True)
time.sleep(60)
"""
SYNCED = (
    "sync",  # first, because it also syncs the others
    *("fsync", "fdatasync", "fsync_of_a_child", "rename", "allocated_before", "msync", "changed"),
    *("each_write", "one_write"),
)


def start(disk: WatchedDisk, folder: Path, program: str, *arguments: str) -> subprocess.Popen[str]:
    command = [sys.executable, "-c", program, *arguments]
    return disk.start(lambda: subprocess.Popen(command, cwd=folder, stdout=subprocess.PIPE, text=True))


def test_power_failure_keeps_exactly_what_was_synced(tmp_path):
    disk = WatchedDisk(tmp_path)
    with start(disk, tmp_path, PROGRAM, *SYNCED, "never") as program:
        assert program.stdout
        assert program.stdout.readline() == "done\n"
        program.kill()
    loss = disk.lose_unsynced()
    left = {path.stem: path.read_bytes().rstrip(b"\0") for path in tmp_path.iterdir()}
    assert left == {**dict.fromkeys(SYNCED, b"synced"), "never": b""}
    assert not loss.problem
    assert loss.synced_s > 0
    assert loss.files["never"] == loss.files["fsync"] == loss.files["allocated_before"] == len(" later")
    assert (tmp_path / "allocated_before").stat().st_size == 1 << 20


@pytest.mark.parametrize("prepare", ["os.write(file, bytes(SIZE))", "os.write(file, b'old' * (SIZE // 3))", ""])
@pytest.mark.parametrize("mode", [0o644, 0o444])
def test_unsynced_bytes_are_rolled_back_anywhere_in_a_file(tmp_path, prepare, mode):
    """PostgreSQL fills its log with zeros or recycles it, and ZooKeeper leaves a hole."""
    program = f"""
import os, shutil
SIZE = 6 << 20
file = os.open("log", os.O_RDWR | os.O_CREAT)
{prepare}
os.pwrite(file, b"\\0", SIZE)
os.pwrite(file, b"synced", 0)
os.fsync(file)
shutil.copy("log", "../synced")
for at in (3, (1 << 20) - 2, 5 << 20):
    os.pwrite(file, b"LATER", at)
os.fchmod(file, {mode})
"""
    (data := tmp_path / "data").mkdir()
    disk = WatchedDisk(data)
    with start(disk, data, program):
        pass
    assert disk.lose_unsynced().files == {"log": 15}
    assert (data / "log").read_bytes() == (tmp_path / "synced").read_bytes()
    assert (data / "log").stat().st_mode & 0o777 == mode


@pytest.mark.parametrize("sync", ["os.fsync(file)", ""])
def test_file_that_is_too_large_to_copy_is_reported(tmp_path, monkeypatch, sync):
    monkeypatch.setattr(synced_file, "DATA_BYTES_MAX", 1 << 20)
    disk = WatchedDisk(tmp_path)
    with start(disk, tmp_path, f"import os; file = open('log', 'wb'); file.write(b'x' * (2 << 20)); {sync}"):
        pass
    assert "`log` has more than 1 MiB of data" in disk.lose_unsynced().problem


def test_sync_neither_completes_nor_fails_once_the_power_is_cut(tmp_path):
    disk = WatchedDisk(tmp_path)
    disk.cut_power()

    with start(disk, tmp_path, PROGRAM, "fsync") as program:
        wait_until(lambda: disk.syncs, "the sync to start")
        with pytest.raises(subprocess.TimeoutExpired):
            program.wait(0.2)
        program.kill()

    assert disk.lose_unsynced().files == {"fsync": len("synced")}
    assert (tmp_path / "fsync").read_bytes() == b""


def system_call(name):
    number = system_calls.PROCESSORS[platform.machine()].calls[name]
    return f"import ctypes; ctypes.CDLL(None, use_errno=True).syscall({number}, 1, ctypes.byref(ctypes.c_ulong()))"


def test_server_that_uses_libaio_runs_and_the_remedy_is_named(tmp_path):
    disk = WatchedDisk(tmp_path)
    with start(disk, tmp_path, system_call("io_setup")):
        pass
    assert "(libaio)" in disk.problem
    assert "Turn off asynchronous I/O" in disk.lose_unsynced().problem


def test_io_uring_is_refused_and_remembered(tmp_path):
    disk = WatchedDisk(tmp_path)
    with start(disk, tmp_path, f"{system_call('io_uring_setup')}; exit(ctypes.get_errno())") as program:
        pass
    assert (program.returncode, disk.refused_io_uring, disk.problem) == (errno.ENOSYS, True, "")


def test_lab_below_another_listener_names_the_remedy_before_a_run(tmp_path):
    """As on WSL 2 with mirrored networking."""
    with start(
        WatchedDisk(tmp_path), tmp_path, "from raftlab.clusters.linux.system_calls import problem; print(problem())"
    ) as lab:
        assert "networkingMode=nat" in lab.communicate()[0]


def test_file_that_syncs_itself_is_no_later_sync(tmp_path):
    """A server can store its votes in one. The data in other files is not synced by that."""
    disk = WatchedDisk(tmp_path)
    with start(disk, tmp_path, PROGRAM, "each_write", "never") as program:
        assert program.stdout
        program.stdout.readline()
        program.kill()
    loss = disk.lose_unsynced()
    assert list(loss.files) == ["never"]
    assert loss.synced_s == (tmp_path / "each_write").stat().st_mtime


def test_everything_can_be_counted_as_synced(tmp_path):
    disk = WatchedDisk(tmp_path)
    with start(disk, tmp_path, PROGRAM, "never") as program:
        assert program.stdout
        program.stdout.readline()
        disk.sync()
        program.kill()
    assert disk.lose_unsynced() == UnsyncedLoss(synced_s=0.0), "the sync of the lab is not one of the server"
    assert (tmp_path / "never").read_bytes() == b" later"


def test_syncs_can_be_slow_and_fail(tmp_path):
    disk = WatchedDisk(tmp_path)
    program = """
import os, time
file = os.open("log", os.O_WRONLY | os.O_CREAT)
os.write(file, b"data")
began_s = time.monotonic()
try:
    os.fsync(file)
finally:
    print(time.monotonic() - began_s, flush=True)
"""
    disk.delay_s = 0.2
    with start(disk, tmp_path, program) as slow:
        assert slow.stdout
        assert float(slow.stdout.read()) > 0.2
    disk.delay_s, disk.fails = 0.0, True
    with start(disk, tmp_path, program) as failing:
        failing.communicate()  # it prints even after the error, so the pipe must stay open
    assert (slow.returncode, failing.returncode) == (0, 1)


def test_program_that_stores_nothing_is_only_killed(tmp_path):
    disk = WatchedDisk(tmp_path)
    with start(disk, tmp_path, ""):
        pass
    assert disk.lose_unsynced().problem == "it has no files in its data directory"


def test_reason_is_named_if_syncs_cannot_be_seen(tmp_path, monkeypatch):
    """The program runs without a filter."""
    monkeypatch.setattr(system_calls, "WITH_LISTENER", 1 << 20)
    disk = WatchedDisk(tmp_path)
    with start(disk, tmp_path, "open('log', 'w').write('data')"):
        pass
    assert "does not allow seccomp filters" in disk.lose_unsynced().problem
    assert (tmp_path / "log").read_text() == "data"


def test_program_for_32_bits_is_recognized(tmp_path):
    """Its system calls have other numbers, so nobody can accuse it of missing syncs."""
    code = bytes.fromhex("31c0 40 31db cd80")  # exit(0)
    begin, size = 0x10000, 84 + len(code)
    header = struct.pack("<16sHHIIIIIHHHHHH", b"\x7fELF\1\1\1", 2, 3, 1, begin + 84, 52, 0, 0, 52, 32, 1, 0, 0, 0)
    (tmp_path / "old").write_bytes(header + struct.pack("<8I", 1, 0, begin, begin, size, size, 5, 4096) + code)
    (tmp_path / "old").chmod(0o755)
    disk = WatchedDisk(tmp_path)
    try:
        assert disk.start(lambda: subprocess.Popen([tmp_path / "old"])).wait() == 0
    except OSError:
        pytest.skip("the system cannot run programs for 32 bits")
    assert "32-bit program" in disk.lose_unsynced().problem


SQLITE = """
import sqlite3, sys
database = sqlite3.connect("data", isolation_level=None)
database.execute(f"pragma journal_mode={sys.argv[1]}")
database.execute("pragma synchronous=full")
database.execute("create table if not exists numbers(number)")
(state,) = database.execute("pragma integrity_check").fetchone()
(count,) = database.execute("select count(*) from numbers").fetchone()
print(state, count, flush=True)
while True:
    count += 1
    database.execute("insert into numbers values (?)", (count,))
    print(state, count, flush=True)
"""


@pytest.mark.parametrize("journal", ["delete", "truncate", "persist", "wal"])
def test_correct_database_is_not_accused(tmp_path, journal):
    """SQLite does all that file systems allow: it relies on names, and does not sync folders."""
    disk, stored = WatchedDisk(tmp_path), 0
    for _ in range(3):
        with start(disk, tmp_path, SQLITE, journal) as database:
            assert database.stdout
            state, count = database.stdout.readline().split()
            assert state == "ok"
            assert int(count) >= stored
            stored = max(int(database.stdout.readline().split()[1]) for _ in range(20))
            database.kill()
        assert not disk.lose_unsynced().problem


@pytest.mark.parametrize(("sync", "is_unknown"), [("", True), ("os.fdatasync(plain)", False)])
def test_second_descriptor_with_dsync_is_no_proof_of_a_sync(tmp_path, sync, is_unknown):
    """LMDB opens its file twice, even if it never syncs."""
    program = f"""
import os
plain = os.open("data", os.O_RDWR | os.O_CREAT)
os.open("data", os.O_WRONLY | os.O_DSYNC)
os.write(plain, b"value")
{sync}
"""
    disk = WatchedDisk(tmp_path)
    with start(disk, tmp_path, program):
        pass
    assert ("`data` both with and without O_DSYNC" in disk.lose_unsynced().problem) == is_unknown
