"""testinfra reads the truth about this process and its sockets from the images' `ps` and `netstat`."""

import os
import socket
import subprocess
import sys
from pathlib import Path

import pytest
from testinfra.backend.local import LocalBackend
from testinfra.host import Host

from tools.images.programs import netstat, ps

pytestmark = [
    pytest.mark.processes,
    pytest.mark.slow,
    pytest.mark.skipif(sys.platform != "linux", reason="needs Linux, like the images"),
]


@pytest.fixture
def host(tmp_path, monkeypatch):
    """This machine, with the images' programs instead of its own."""
    for module in (ps, netstat):
        program = tmp_path / Path(module.__file__).stem
        program.write_text(Path(module.__file__).read_text(encoding="utf-8"))
        program.chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{Path(sys.executable).parent}:{os.environ['PATH']}")

    host = Host(LocalBackend())
    monkeypatch.setattr(host, "find_command", lambda name: str(tmp_path / name) if name == "netstat" else absent(name))
    return host


def absent(name):
    raise ValueError(name)


def test_process_is_described_as_by_the_real_ps(host):
    columns = ["ppid", "uid", "gid", "user", "group", "state", "nlwp", "rss", "vsz", "lstart", "comm", "args"]

    with subprocess.Popen(["cat", "-"], stdin=subprocess.PIPE) as child:
        process = host.process.get(ppid=os.getpid(), comm="cat")
        found = [str(getattr(process, column)) for column in columns]
        expected = host.check_output("LC_ALL=C /bin/ps -p %s -o %s", str(child.pid), "=,".join(columns) + "=")

    assert process.pid == child.pid
    assert " ".join(found).split() == expected.split()
    assert host.run(f"ps -p {child.pid}").rc == 1


@pytest.mark.parametrize("command", ["ps aux", "ps -o wchan", "netstat -p"])
def test_unsupported_option_is_refused(host, command):
    done = host.run(command)
    assert (done.rc, done.stdout) == (2, "")


@pytest.mark.parametrize("address", ["127.0.0.1", pytest.param("::1", marks=pytest.mark.ipv6)])
def test_tcp_listener_and_its_client_are_found(host, address):
    with socket.create_server((address, 0), family=socket.AF_INET6 if ":" in address else socket.AF_INET) as listener:
        port = listener.getsockname()[1]
        found = host.socket(f"tcp://{address}:{port}")
        with socket.create_connection((address, port)) as client:
            assert found.is_listening
            assert found.clients == [client.getsockname()[:2]]
            assert not host.socket(f"tcp://{address}:{client.getsockname()[1]}").is_listening

    assert not found.is_listening


def test_udp_and_unix_listeners_are_found(host):
    name = f"raft-test-{os.getpid()}"
    with socket.socket(type=socket.SOCK_DGRAM) as udp, socket.create_server(f"\0{name}", family=socket.AF_UNIX):
        udp.bind(("127.0.0.1", 0))
        expected = {f"udp://127.0.0.1:{udp.getsockname()[1]}", f"unix://@{name}"}

        assert expected <= set(host.socket.get_listening_sockets())
