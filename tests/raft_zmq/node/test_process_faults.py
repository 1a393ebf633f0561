"""A process kills, suspends and restarts itself."""

import itertools
import json
import select
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.waiting import TIMEOUT_S, wait_until

NODE = """
import json, os, select, signal, sys, threading, time
from pathlib import Path
from raft_zmq.node import process_faults
from raft_zmq.wire.client_messages import InjectFault

process_faults.wait_for_start()
signal.signal(signal.SIGTERM, lambda *_: sys.exit(7))
folder, faults = Path(sys.argv[1]), json.loads(sys.argv[2])
number = len(list(folder.iterdir()))
(folder / str(number)).touch()

def write_line(text):
    os.write(1, f"{text}\\n".encode())  # a whole line, even if a restart ends the process now

def write_times():
    while True:
        write_line(time.monotonic())
        time.sleep(0.01)

write_line(time.monotonic())  # the thread may begin late
threading.Thread(target=write_times, daemon=True).start()
for kind, duration_s in faults[number : number + 1]:
    fault = InjectFault(1, kind, duration_s=duration_s)
    process_faults.inject(fault, discard_data=(folder / "discarded").touch, lose_unsynced=int)
for _ in range(100):
    time.sleep(0.01)
"""


def run(folder: Path, *faults: tuple[str, float]) -> tuple[int, list[float]]:
    """Start a node whose first start has the first fault, and so on. Returns its exit code and its times."""
    command = [sys.executable, "-c", NODE, str(folder), json.dumps(faults)]
    done = subprocess.run(command, stdout=subprocess.PIPE, text=True, timeout=TIMEOUT_S, check=False)
    return done.returncode, [float(line) for line in done.stdout.split()]


def catches_sigterm(pid: int) -> bool:
    status = dict(line.split(":\t") for line in Path(f"/proc/{pid}/status").read_text(encoding="utf-8").splitlines())
    return bool(int(status["SigCgt"], 16) >> signal.SIGTERM - 1 & 1)


def longest_gap_s(moments: list[float]) -> float:
    return max(after - before for before, after in itertools.pairwise(moments))


@pytest.mark.slow
def test_restart_needs_no_duration(tmp_path):
    assert run(tmp_path, ("restart", 0.0))[0] == 0
    assert {path.name for path in tmp_path.iterdir()} == {"0", "1"}


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["kill", "restart"])
def test_process_starts_again_after_the_fault(tmp_path, kind):
    code, moments = run(tmp_path, (kind, 1.0))
    assert code == 0
    # The duration counts from the request, so it includes the time for the response. The last line checks it exactly.
    assert longest_gap_s(moments) >= 0.5
    assert {path.name for path in tmp_path.iterdir()} == {"0", "1"}
    first_s, second_s = ((tmp_path / name).stat().st_mtime for name in "01")
    assert second_s - first_s >= 0.98, "the clock of files has steps of up to 10 ms"


@pytest.mark.slow
def test_pause_suspends_all_threads(tmp_path):
    code, moments = run(tmp_path, ("pause", 1.0))  # the second thread prints the times
    assert code == 0
    assert longest_gap_s(moments) >= 1.0
    assert [path.name for path in tmp_path.iterdir()] == ["0"]


@pytest.mark.slow
def test_lost_disk_discards_the_data(tmp_path):
    run(tmp_path, ("lose_disk", 0.5))
    assert (tmp_path / "discarded").exists()


def test_killed_process_ends_without_a_duration(tmp_path):
    assert run(tmp_path, ("kill", 0.0))[0] == 128 + 9
    assert [path.name for path in tmp_path.iterdir()] == ["0"]


@pytest.mark.slow
def test_sigterm_ends_the_wait(tmp_path):
    command = [sys.executable, "-c", NODE, str(tmp_path), json.dumps([("kill", 60.0)])]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout is not None
        process.stdout.readline()
        wait_until(
            lambda: "NODE_START_AT_S" in Path(f"/proc/{process.pid}/environ").read_text(encoding="utf-8"), "a new start"
        )
        wait_until(lambda: catches_sigterm(process.pid), "the wait")
        process.terminate()
        assert process.wait(TIMEOUT_S) == 0


def test_sigterm_ends_a_pause(tmp_path):
    """A process that is only late also prints nothing, and its pause would begin after the first signal."""
    ends_at_once = NODE.replace("sys.exit(7)", "os._exit(7)")
    command = [sys.executable, "-c", ends_at_once, str(tmp_path), json.dumps([("pause", 60.0)])]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as process:
        assert process.stdout is not None
        process.stdout.readline()
        while select.select([process.stdout], [], [], 0.5)[0]:
            process.stdout.read1()
        wait_until(lambda: process.terminate() or process.poll() is not None, "its end", TIMEOUT_S / 2)
        assert process.returncode == 7


def test_sigterm_during_a_restart_prevents_the_new_start(tmp_path):
    slow_stop = NODE.replace("sys.exit(7)", "write_line('stops')")
    slow_stop = slow_stop.replace("for _ in range(100):", "while not select.select([0], [], [], 0)[0]:")
    command = [sys.executable, "-c", slow_stop, str(tmp_path), json.dumps([("restart", 0.0)])]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout is not None
        while process.stdout.readline() != "stops\n":
            pass
        process.terminate()
        process.communicate(timeout=TIMEOUT_S)  # it stops until its input ends
    assert [path.name for path in tmp_path.iterdir()] == ["0"]
