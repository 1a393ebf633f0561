"""A child that a node's process has forked holds neither the node's data directory nor its ports."""

import socket
import subprocess
import sys
import textwrap

import pytest

from raft_zmq.local.ports import is_free
from tests.raft_zmq.storage.failing_disks import opened
from tests.support.ports import free_port
from tests.support.waiting import TIMEOUT_S

pytestmark = pytest.mark.processes


# A program of its own, because Python warns of a fork in a process with threads. Its children end with its input.
PRELUDE = """
import asyncio, multiprocessing, os, socket, sys
from raft_zmq import embedded_node

data_dir, peer_port, client_port, http_port = sys.argv[1:]
settings = dict(node_id="n1", members=f"n1=127.0.0.1:{peer_port}:{client_port}", data_dir=data_dir, auth="none")
started, standard_input = multiprocessing.get_context("fork").Event(), os.dup(0)

def linger():
    started.set()
    os.read(standard_input, 1)
    os._exit(0)

def with_os():
    os.fork() or linger()
    started.wait()

def with_multiprocessing():
    multiprocessing.get_context("fork").Process(target=linger, daemon=True).start()
    started.wait()
"""


@pytest.fixture
def ports():
    return [free_port() for _ in range(3)]


@pytest.fixture
def start(tmp_path, ports):
    def start(code):
        program = PRELUDE + textwrap.dedent(code) + "asyncio.run(main())"
        command = [sys.executable, "-Wignore", "-c", program, tmp_path, *map(str, ports)]
        return subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    return start


@pytest.mark.parametrize("fork", [pytest.param("with_os", marks=pytest.mark.smoke), "with_multiprocessing"])
def test_node_keeps_its_lock_and_restarts_while_the_child_lives(start, fork):
    with start(f"""
        from contextlib import suppress
        from pathlib import Path
        from raft_zmq.storage import identity
        from raft_zmq.storage.errors import DataDirectoryError

        async def main():
            async with embedded_node(**settings) as raft:
                {fork}()
                await raft.put(b"key", b"value", timeout_s=60)
                with suppress(DataDirectoryError):
                    identity.lock(Path(data_dir))
                    sys.exit("the child has released the parent's lock")
            async with embedded_node(**settings) as raft:
                assert await raft.get(b"key", timeout_s=60) == b"value"
    """) as program:
        assert program.wait(TIMEOUT_S) == 0


def test_connections_and_ports_end_with_a_killed_node(start, tmp_path, ports):
    with start("""
            async def main():
                async with embedded_node(**settings, http_port=int(http_port)):
                    print(flush=True)
                    os.read(0, 1)
                    with_os()
                    os._exit(0)
        """) as program:
        program.stdout.readline()
        with socket.create_connection(("127.0.0.1", ports[0]), TIMEOUT_S) as peer:
            assert peer.recv(100), "the node has accepted the connection, and greets"
            program.stdin.write(b"\n")
            program.stdin.flush()
            program.wait(TIMEOUT_S)

            assert list(map(is_free, ports)) == [True] * 3
            assert peer.recv(100) == b""
            opened(tmp_path).close()


def test_child_keeps_a_port_that_the_program_took_over_from_its_node(start):
    with start("""
        async def main():
            async with embedded_node(**settings):
                pass
            listener = socket.create_server(("127.0.0.1", int(peer_port)))
            if not os.fork():
                os._exit(listener.getsockname()[1] != int(peer_port))
            assert os.wait()[1] == 0
    """) as program:
        assert program.wait(TIMEOUT_S) == 0


def test_child_keeps_the_sockets_of_the_program(start):
    """Looking at a socket must not apply the default timeout to it, because the parent shares its flags."""
    with start("""
        async def main():
            listener = socket.create_server(("127.0.0.1", int(http_port)))
            socket.setdefaulttimeout(60)
            async with embedded_node(**settings):
                if not os.fork():
                    os._exit(listener.getsockname()[1] != int(http_port) or socket.getdefaulttimeout() != 60)
                assert os.wait()[1] == 0
                assert os.get_blocking(listener.fileno())
    """) as program:
        assert program.wait(TIMEOUT_S) == 0
