"""The clients, commands and examples of the store with real sockets. The simulator tests them with faults."""

import asyncio
import json
import logging
import os
import pickle
import signal
import subprocess
import sys
import time
from contextlib import contextmanager

import pytest

from examples.counter import Counter
from raft_zmq import (
    AsyncClient,
    LockBusyError,
    LockLostError,
    NotDoneError,
    OperationError,
    RaftClient,
    RejectedError,
    embedded_node,
)
from raft_zmq.state_machine.errors import ApplyError
from tests import ROOT
from tests.support.ports import free_port
from tests.support.waiting import TIMEOUT_S, wait_until

pytestmark = [pytest.mark.processes, pytest.mark.smoke]

EXAMPLES = ROOT / "examples"


@pytest.fixture
def client(shared_node):
    with RaftClient(shared_node.config_file, timeout_s=TIMEOUT_S) as client:
        yield client


@pytest.fixture
def with_async_client(shared_node):
    async def run(test):
        async with asyncio.timeout(TIMEOUT_S), AsyncClient(shared_node.config_file, timeout_s=TIMEOUT_S) as raft:
            await test(raft)

    return lambda test: asyncio.run(run(test))


@contextmanager
def started(*arguments, **options):
    command = [sys.executable, *map(str, arguments)]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, **options) as process:
        try:
            yield process
        finally:
            process.kill()


def raftctl(cluster, *arguments):
    return started("-m", "raft_zmq.cli.ctl", f"--config={cluster.config_file}", f"--timeout-s={TIMEOUT_S}", *arguments)


def test_close_ends_the_session_and_unpickled_clients_share_one(client):
    before = client.status().sessions
    for _ in range(5):
        copy = pickle.loads(pickle.dumps(client))
        copy.put(b"task", b"done")
    assert client.status().sessions == before + 1
    copy.close()
    assert client.status().sessions == before


def test_concurrent_writes_share_a_session(client, with_async_client):
    before = client.status().sessions

    async def test(raft):
        assert sorted(await asyncio.gather(*(raft.incr(b"shared") for _ in range(1500)))) == list(range(1, 1501))
        assert client.status().sessions == before + 1
        assert await raft.scan(b"shared") == [(b"shared", b"1500")]

    with_async_client(test)
    assert client.status().sessions == before


def test_closing_ends_a_watch(with_async_client):
    async def test(raft):
        change = asyncio.ensure_future(anext(raft.watch(b"never", after=1)))
        await raft.get(b"never")
        await raft.close()
        with pytest.raises(NotDoneError, match="closed"):
            await change

    with_async_client(test)


def test_frozen_holder_is_cancelled_before_it_continues(with_async_client):
    async def test(raft):
        held = []

        async def work():
            async with raft.lock(b"frozen", ttl_s=1) as lock:
                held.append(lock)
                await asyncio.sleep(0)
                woken = asyncio.get_running_loop().create_future()
                asyncio.get_running_loop().call_later(0.01, woken.set_result, None)
                time.sleep(1)  # the process freezes
                await asyncio.shield(woken)
                pytest.fail("continued without the lock")

        with pytest.raises(LockLostError):
            await work()
        with pytest.raises(LockLostError):
            await raft.transact(require=held, put={b"frozen": b"1"})
        assert asyncio.current_task().cancelling() == 0

    with_async_client(test)


def test_cancelled_waiter_leaves_the_queue(client, with_async_client):
    async def test(raft):
        with pytest.raises(TimeoutError):
            async with asyncio.timeout(0.2), raft.lock(b"queue", ttl_s=3600):
                pytest.fail("got a lock that is held")

    with client.lock(b"queue", ttl_s=3600) as first:
        with_async_client(test)
        with pytest.raises(LockBusyError), client.lock(b"queue", ttl_s=3600, wait_s=0):
            pytest.fail("got a lock that is held")
    with client.lock(b"queue", ttl_s=3600, wait_s=0) as second:
        assert second.token > first.token
        assert not first.held


@pytest.mark.slow
def test_raftctl_lock_passes_token_and_exit_code(shared_node, client):
    done = shared_node.raftctl("lock", "cli", "--ttl-s=3600", "--", "sh", "-c", "echo $RAFTCTL_LOCK_TOKEN; exit 7")
    assert done.returncode == 7
    with client.lock(b"cli", ttl_s=3600, wait_s=0) as lock:
        assert lock.token > int(done.stdout)
        assert shared_node.raftctl("lock", "cli", "--wait-s=0", "--", "true").returncode == 1


def test_raftctl_lock_registers_keys_while_its_command_runs(shared_node, client):
    with client.watch(b"workers/") as watch:
        done = shared_node.raftctl("lock", "w", "--put", "workers/a", "-1", "--put", "workers/b", "ñ", "--", "true")
        changes = [watch.next(TIMEOUT_S) for _ in range(4)]
    assert done.returncode == 0
    assert [change.value for change in changes] == [b"-1", "ñ".encode(), None, None]


def test_raftctl_lock_kills_the_command_of_a_lost_lock(shared_node, client):
    with raftctl(shared_node, "lock", "lost", "--ttl-s=2", "--", "sh", "-c", "echo; sleep 600; true") as holder:
        holder.stdout.readline()
        holder.send_signal(signal.SIGSTOP)
        with client.lock(b"lost", ttl_s=3600):
            holder.send_signal(signal.SIGCONT)
            assert holder.communicate(timeout=TIMEOUT_S)[0] == "", "`sleep` would keep the pipe open"
            assert holder.returncode == 1


def test_raftctl_register_forwards_a_signal_and_deletes_its_key(shared_node, client):
    script = "trap 'exit 7' TERM; echo; while sleep 0.1; do :; done"
    with raftctl(shared_node, "register", "services/a", "ñ", "--", "sh", "-c", script) as service:
        service.stdout.readline()
        assert client.get(b"services/a") == "ñ".encode()
        service.terminate()
        assert service.wait(TIMEOUT_S) == 7
    assert client.get(b"services/a") is None


def test_raftctl_watch_resumes_within_a_transaction_and_selects_a_key(shared_node, client):
    client.transact(put={b"resumed/a": b"", b"resumed/ab": b"", b"resumed/": b""})
    revision = client.get_many([b"resumed/"]).info(b"resumed/").modified
    for option, key in (((), "resumed/ab"), (("--key",), "resumed/")):
        after = (f"--after={revision}", "--after-key=resumed/a")
        with raftctl(shared_node, "watch", "resumed/", *after, *option) as watch:
            assert watch.stdout.readline().split() == [str(revision), "put", key]


def test_raftctl_watch(shared_node, client):
    revision = client.get_many([]).revision
    client.put(b"cli/a", b"\xff")
    client.delete(b"cli/a")
    with raftctl(shared_node, "watch", "cli/", f"--after={revision}") as watch:
        assert [watch.stdout.readline().split()[1:] for _ in range(2)] == [
            ["put", "cli/a", r"\xff"],
            ["delete", "cli/a"],
        ]
    with raftctl(shared_node, "watch", "cli/", f"--after={revision}", "--json") as watch:
        assert json.loads(watch.stdout.readline())["value_base64"] == "/w=="


@pytest.mark.slow
def test_example_one_job(shared_node):
    def token_of_a_process():
        with started(EXAMPLES / "one_job.py", shared_node.config_file) as process:
            return int(process.stdout.readline().split()[-1])

    assert token_of_a_process() < token_of_a_process()


def test_example_on_change(shared_node, client):
    with started(EXAMPLES / "on_change.py", shared_node.config_file) as process:
        os.set_blocking(process.stdout.fileno(), False)
        wait_until(lambda: client.put(b"config/start", b"") and process.stdout.readline(), "the watch has started")
        os.set_blocking(process.stdout.fileno(), True)
        for number in range(100):
            client.put(b"config/n", b"%d" % number)
        lines = (line for line in process.stdout if "config/n" in line)
        assert [next(lines) for _ in range(100)] == [f"b'config/n' b'{number}'\n" for number in range(100)]


@pytest.mark.slow
def test_example_transfer(shared_node, client):
    client.transact(put={b"ann": b"100", b"bob": b"0"})
    arguments = (EXAMPLES / "transfer.py", shared_node.config_file, "ann", "bob", 60)
    with started(*arguments) as first, started(*arguments) as second:
        assert {first.stdout.read(), second.stdout.read()} == {"True\n", "False\n"}
    assert client.get_many([b"ann", b"bob"]) == {b"ann": b"40", b"bob": b"60"}


@pytest.mark.slow
def test_example_counter(tmp_path):
    members = ",".join(f"{name}=127.0.0.1:{free_port()}:{free_port()}" for name in ("n1", "n2"))
    with (
        started(EXAMPLES / "counter.py", "n1", members, cwd=tmp_path) as first,
        started(EXAMPLES / "counter.py", "n2", members, cwd=tmp_path) as second,
    ):
        totals = sorted(int(process.stdout.readline()) for process in (first, second))
    assert 1 == totals[0] < totals[1]


@pytest.mark.slow
def test_embedded_node_survives_an_exception_in_apply(tmp_path, caplog):
    settings = {"node_id": "n1", "members": f"n1=127.0.0.1:{free_port()}:{free_port()}", "data_dir": tmp_path}

    class Careless(Counter):
        def apply(self, operation):
            return super().apply(b"%d" % int(operation))

    async def run(operation, **more):
        async with embedded_node(Careless(), auth="none", **settings, **more) as raft:
            return await raft.execute(operation, timeout_s=TIMEOUT_S)

    caplog.set_level(logging.INFO, "raft_zmq.node")
    assert asyncio.run(run(b"5")) == b"5"
    assert "became_leader" in [record.raft["event"] for record in caplog.records if hasattr(record, "raft")]
    for _ in range(2):
        with pytest.raises(
            ApplyError, match=r"entry \d+, operation b'five': ValueError.*test_store_over_sockets.py, line"
        ):
            asyncio.run(run(b"five"))
    assert asyncio.run(run(b"1", on_apply_error="continue")) == b"6"
    with pytest.raises(OperationError, match="raised ValueError"):
        asyncio.run(run(b"five", on_apply_error="continue"))


def test_embedded_node_says_that_it_runs_the_built_in_raft(tmp_path, caplog):
    settings = {"node_id": "n1", "members": f"n1=127.0.0.1:{free_port()}:{free_port()}", "data_dir": tmp_path}

    async def run():
        async with embedded_node(auth="none", implementation="my_raft.py", **settings):
            pass

    caplog.set_level(logging.INFO, "raft_zmq.node")
    asyncio.run(run())

    events = [record.raft for record in caplog.records if hasattr(record, "raft")]
    assert [event["implementation"] for event in events if event["event"] == "node_started"] == ["built-in"]
    assert "ignores implementation=my_raft.py" in caplog.text


@pytest.mark.slow
def test_nodes_run_a_custom_state_machine(start_cluster):
    cluster = start_cluster(1, state_machine=f"{EXAMPLES / 'counter.py'}:Counter")
    with cluster.client() as client:
        assert client.execute(b"2") == b"2"
        client.snapshot(client.find_leader())
        assert client.execute(b"3") == b"5"
        cluster.kill("n1")
        cluster.start("n1")
        assert client.read() == b'{"total":5}'
        with client.lock(b"any state machine", ttl_s=3600), pytest.raises(RejectedError, match="key-value store"):
            client.watch()


@pytest.mark.slow
def test_example_web_service(tmp_path):
    command = [sys.executable, "-m", "pytest", f"--basetemp={tmp_path}", EXAMPLES / "test_web_service.py"]
    environment = os.environ | {"PATH": f"{os.path.dirname(sys.executable)}:{os.environ['PATH']}"}  # noqa: PTH120
    done = subprocess.run(command, env=environment, timeout=2 * TIMEOUT_S, capture_output=True, text=True)
    assert "1 passed" in done.stdout, done.stdout
