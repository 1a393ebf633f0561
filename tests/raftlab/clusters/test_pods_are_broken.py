"""What a privileged pod does to others: here, to a process with a control group and a network of its own."""

import socket
import subprocess
import sys
import uuid
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from raftlab.clusters.kubernetes import partition_proof
from raftlab.clusters.kubernetes.privileged_faults import PodMachine
from tests.raft_zmq.node.control_groups import remove_group
from tests.support.network import own_network
from tests.support.waiting import TIMEOUT_S, wait_until

pytestmark = [pytest.mark.processes, pytest.mark.cgroup]

ALLOWED, OTHER, POD = "10.231.7.1", "10.231.7.2", "10.231.7.3"
PORT = 7000
ECHO = f"""
import socket, threading
second = socket.create_server(("", {PORT + 1}))  # before the first one answers
def reply():
    connection, _ = second.accept()
    while connection.recv(1):
        connection.sendall(b"!")
threading.Thread(target=reply, daemon=True).start()
server = socket.create_server(("", {PORT}))
while True:
    connection, _ = server.accept()
    connection.sendall(b"here")
    connection.close()
"""


def answers(source: str, timeout_s: float = TIMEOUT_S) -> bool:
    """Whether the process answers somebody with this address."""
    try:
        with socket.create_connection((POD, PORT), timeout_s, source_address=(source, 0)) as connection:
            return connection.recv(9) == b"here"
    except OSError:
        return False


def is_silent(source: str) -> bool:
    return not answers(source, timeout_s=1)


def group(name: str) -> Path:
    version_1 = Path("/sys/fs/cgroup/memory")
    return (version_1 if version_1.is_dir() else version_1.parent) / f"pod{name}"


@pytest.fixture
def network() -> Iterator[None]:
    """Tests run side by side, and each pod has the same address."""
    with own_network():
        yield


@pytest.fixture
def pod(network: None) -> Iterator[str]:
    """The UID of something like a pod."""
    uid = str(uuid.uuid4())
    name = f"t{uid[:8]}"
    ip = ["ip", "-n", name]
    server = None
    group(uid).mkdir()
    try:
        for command in (
            ["ip", "netns", "add", name],
            ["ip", "link", "add", name, "type", "veth", "peer", "name", "eth0", "netns", name],
            ["ip", "addr", "add", f"{ALLOWED}/24", "dev", name],
            ["ip", "addr", "add", f"{OTHER}/24", "dev", name],
            ["ip", "link", "set", name, "up"],
            [*ip, "addr", "add", f"{POD}/24", "dev", "eth0"],
            [*ip, "link", "set", "eth0", "up"],
            [*ip, "link", "set", "lo", "up"],
        ):
            subprocess.run(command, check=True)
        server = subprocess.Popen(["ip", "netns", "exec", name, sys.executable, "-c", ECHO])
        (group(uid) / "cgroup.procs").write_text(str(server.pid))
        wait_until(lambda: not is_silent(OTHER))
        yield uid
    finally:
        if server:
            server.kill()
            server.wait()
        subprocess.run(["ip", "link", "del", name], check=True)
        subprocess.run(["ip", "netns", "del", name], check=True)
        remove_group(group(uid))


def test_cut_leaves_only_the_allowed_addresses_and_ends_by_itself(pod: str) -> None:
    machine = PodMachine()
    assert machine.cut(pod, [ALLOWED], timeout_s=60) == ""
    assert answers(ALLOWED)
    assert is_silent(OTHER)
    assert machine.end("cut", pod)
    assert answers(OTHER)

    assert machine.cut(pod, [ALLOWED], timeout_s=0.5) == ""
    wait_until(lambda: not is_silent(OTHER))
    assert not machine.end("cut", pod)  # it was over

    machine.cut(pod, [ALLOWED], timeout_s=60)
    machine.close()  # as at the end of the lab
    assert answers(OTHER)


def test_cut_ends_with_a_killed_process(pod: str) -> None:
    code = "from raftlab.clusters.kubernetes.privileged_faults import PodMachine; "
    code += f"print(PodMachine().cut({pod!r}, [{ALLOWED!r}], 60)); input()"
    with subprocess.Popen([sys.executable, "-c", code], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdout
        assert process.stdout.readline() == b"\n"
        assert is_silent(OTHER)
        process.kill()
    wait_until(lambda: not is_silent(OTHER), timeout_s=20)  # before its limit


def test_witness_knows_whether_open_connections_are_cut(pod: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(partition_proof, "ATTEMPTS", 1)
    machine, watching, address = PodMachine(), partition_proof.Witness(), f"{POD}:{PORT}"

    def problem_after(change: Callable[[], object]) -> str:
        assert watching.connect(address, timeout_s=600) == ""
        try:
            change()
            return watching.wait_for_cut(address)
        finally:
            watching.release(address)
            machine.close()

    def reject_new_connections() -> None:
        machine.kill(pod)
        wait_until(lambda: not answers(OTHER))

    assert problem_after(lambda: machine.cut(pod, [], timeout_s=60)) == ""
    assert "ignores" in problem_after(lambda: machine.pause(pod, timeout_s=60))  # a silent server is not cut off
    assert "only to new connections" in problem_after(reject_new_connections)
    assert "not accepting connections even before" in watching.connect(address, timeout_s=600)


def test_witness_needs_only_few_connections() -> None:
    watching = partition_proof.Witness()
    with socket.create_server(("127.0.0.1", 0), backlog=1) as busy:
        address = f"127.0.0.1:{busy.getsockname()[1]}"
        assert watching.connect(address, timeout_s=600) == ""
        watching.release(address)


def test_processes_are_suspended_and_killed(pod: str) -> None:
    machine = PodMachine()
    assert machine.pause(pod, timeout_s=60) == 1
    assert is_silent(OTHER)
    assert machine.end("pause", pod)
    assert answers(OTHER)
    assert machine.kill(pod) == 1
    assert is_silent(OTHER)


def test_processes_of_the_container_runtime_are_left_alone(pod: str) -> None:
    monitor = group(pod) / "crio-conmon-1"
    monitor.mkdir()
    with subprocess.Popen(["sleep", "60"]) as process:
        (monitor / "cgroup.procs").write_text(str(process.pid))
        try:
            assert PodMachine().kill(pod) == 1
            assert process.poll() is None
        finally:
            process.kill()
    remove_group(monitor)


def test_packets_to_each_address_are_counted(pod: str) -> None:
    with socket.create_connection((POD, PORT + 1), source_address=(ALLOWED, 0)) as connection:
        for _ in range(20):
            connection.sendall(b"?")
            assert connection.recv(1) == b"!"
        assert PodMachine().sent(pod) == {ALLOWED: 20}
