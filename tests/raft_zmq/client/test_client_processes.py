"""What signals, child processes and the end of the interpreter do to locks and watches."""

import os
import pty
import signal
import subprocess
import sys
import textwrap
from contextlib import ExitStack
from types import SimpleNamespace

import pytest

from raft_zmq import LockLostError, RaftClient
from tests.support.ports import free_port
from tests.support.sampling import sweep
from tests.support.waiting import TIMEOUT_S

pytestmark = pytest.mark.processes


PRELUDE = """
import asyncio, multiprocessing, os, signal, sys, threading, time
from raft_zmq import *
client, raft = (kind(sys.argv[1], timeout_s=60) for kind in (RaftClient, AsyncClient))
name = sys.argv[2].encode()
"""
SETSID = "setsid" * (sys.platform == "linux")  # leaves the process group
# A grandchild that ignores SIGTERM
STUBBORN = f"""{SETSID} sh -c "trap '' TERM; echo $PPID; exec sleep 200" & wait"""


@pytest.fixture
def client(shared_node):
    with RaftClient(shared_node.config_file, timeout_s=TIMEOUT_S) as client:
        yield client


@pytest.fixture
def name(request):
    return request.node.name.encode()


@pytest.fixture
def run(shared_node, client, name):
    """Run a program, which must succeed silently and leave the lock free."""

    def run(code, first=""):
        program = first + PRELUDE + textwrap.dedent(code)
        command = [sys.executable, "-Wignore", "-c", program, shared_node.config_file, name]
        done = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_S)
        assert (done.returncode, done.stderr) == (0, "")
        assert client.holder(name) is None

    return run


def test_child_leaves_the_lock_to_its_parent(run):
    run("""
        with client, client.lock(name, ttl_s=3600) as lock, client.watch(name) as watch:
            try:
                watch.next(0)
            except TimeoutError:
                pass
            if not os.fork():
                signal.alarm(30)
                client.transact(require=[lock], put={name: b"child"})
                sys.exit(next(watch).value != b"child")
            assert os.wait()[1] == 0
            assert client.holder(name).identity.endswith(b":%d" % os.getpid())
            assert next(watch).value == b"child"
    """)


def test_child_of_an_event_loop_leaves_the_lock_to_its_parent(run):
    run("""
        async def use(lock):
            async with raft:
                await raft.transact(require=[lock], put={name: b"child"})

        async def main():
            try:
                async with raft, raft.lock(name, ttl_s=3600) as lock:
                    child = multiprocessing.get_context("fork").Process(target=lambda: asyncio.run(use(lock)))
                    child.start()
                    child.join()
                    if not os.fork():
                        signal.alarm(30)
                        sys.exit()
                    assert os.wait()[1] == 0
                    assert await raft.transact(require=[lock], expect={name: b"child"})
            except SystemExit:  # the child has left both blocks, but asyncio cannot end a task in an inherited loop
                os._exit(0)

        asyncio.run(main())
    """)


def test_child_leaves_an_embedded_node_to_its_parent(run, tmp_path):
    run(f"""
        import logging
        logging.disable()

        async def main():
            members = "n1=127.0.0.1:{free_port()}:{free_port()}"
            async with embedded_node(node_id="n1", members=members, data_dir="{tmp_path}", auth="none") as raft:
                if not os.fork():
                    return
                assert os.wait()[1] == 0
                await raft.put(name, b"", timeout_s=60)

        async def until_the_block_ends():
            await main()
            os._exit(0)

        asyncio.run(until_the_block_ends())
    """)


def test_child_can_require_the_lock(run):
    run("""
        def write(passed):
            used = passed or lock
            used.renewed_s -= 3600  # as after a TTL, because a copy sees no renewals
            return client.transact(require=[used])

        with client.lock(name, ttl_s=3600) as lock:
            pool = multiprocessing.get_context("fork").Pool(1)
            assert pool.map(write, [None, lock]) == [True, True]
        with pool:
            try:
                sys.exit(f"a released lock gave {pool.apply(write, [None])}")
            except LockLostError:
                pass
    """)


def test_exit_releases_the_lock(run):
    run("""
        def hold():
            with client.lock(name, ttl_s=3600):
                held.set()
                time.sleep(200)

        held = threading.Event()
        threading.Thread(target=hold, daemon=True).start()
        held.wait()
        threading.Thread(target=hold, daemon=True).start()  # a waiter must end without a traceback
    """)


def test_signal_handler_closes_the_client(run):
    run("""
        signal.signal(signal.SIGALRM, lambda *_: client.close())
        try:
            with client.lock(name, ttl_s=3600), client.watch(name) as watch:
                signal.setitimer(signal.ITIMER_REAL, 0.1)
                next(watch)
        except NotDoneError:
            os._exit(0)
    """)


@pytest.mark.nightly
def test_green_threads_of_a_child_leave_the_connections_to_its_parent(run):
    code = """
        def wait_for_lock():
            try:
                with client.lock(name):
                    pass
            except OutcomeUnknownError as error:
                return str(error)

        eventlet.hubs.use_hub("poll")  # parent and child would share one epoll instance
        with client.lock(name, ttl_s=3600) as lock:
            reader = eventlet.spawn(next, client.watch(name))
            waiter = eventlet.spawn(wait_for_lock)
            time.sleep(0.1)
            if child := os.fork():
                assert os.waitpid(child, 0)[1] == 0
                assert client.transact(require=[lock], expect={name: b"child"})
            else:
                signal.alarm(30)
                assert "fork" in waiter.wait()
                client.transact(require=[lock], put={name: b"child"})
            assert reader.wait().value == b"child"
        waiter.wait()
    """
    run(code, first="import eventlet; eventlet.monkey_patch()")


@pytest.mark.nightly
def test_call_across_a_green_fork_keeps_its_session_out_of_the_child(run):
    code = """
        eventlet.hubs.use_hub("poll")
        client.incr(name)
        call = eventlet.spawn(client.survey, timeout_s=0.5)
        client.engine.view.endpoints += (type(client.config.endpoints[0])("absent", "127.0.0.1:%d"),)
        time.sleep(0.1)
        if child := os.fork():
            assert os.waitpid(child, 0)[1] == 0
        signal.alarm(30)
        client.get(name)
        call.wait()
        assert client.incr(name) == (3 if child else 2)
    """
    run(code % free_port(), first="import eventlet; eventlet.monkey_patch()")


def test_eventlet(run):
    code = """
        with client, client.lock(name, ttl_s=3600) as lock:
            reader = eventlet.spawn(next, client.watch(name))
            eventlet.sleep(0.1)
            client.transact(require=[lock], put={name: b"green"})
            assert reader.wait().value == b"green"
    """
    run(code, first="import eventlet; eventlet.monkey_patch()")


@pytest.fixture
def locked(shared_node, name, tmp_path):
    """Start `raftctl lock` with a shell script, and wait for its first line."""

    def start(script, *options, before=(), stdin=subprocess.DEVNULL):
        raftctl = [sys.executable, "-m", "raft_zmq.cli.ctl", f"--config={shared_node.config_file}"]
        command = [*before, *raftctl, f"--timeout-s={TIMEOUT_S}", "lock", name, *options, "--", "sh", "-c", script]
        process = subprocess.Popen(command, stdin=stdin, stdout=subprocess.PIPE, cwd=tmp_path, start_new_session=True)
        stack.enter_context(process)
        stack.callback(process.kill)
        process.first_line = process.stdout.readline()
        return process

    with ExitStack() as stack:
        yield start


@pytest.mark.parametrize("ending", ["SIGKILL", "SIGSTOP", "SIGTERM", "supervisor"])
def test_command_never_outlives_its_lock(locked, client, name, tmp_path, ending):
    if ending == "supervisor" and sys.platform != "linux":
        pytest.skip("only Linux lets raftctl adopt the command")
    os.mkfifo(tmp_path / "alive")
    with os.fdopen(os.open(tmp_path / "alive", os.O_RDONLY | os.O_NONBLOCK), "rb", 0) as alive:
        process = locked(f"exec 3>alive; {STUBBORN}", "--ttl-s=3", "--lost-exit-code=76")
        assert alive.read() is None, "every process of the command keeps the pipe open"
        if ending == "supervisor":
            os.kill(int(process.first_line), signal.SIGKILL)
        else:
            os.killpg(process.pid, getattr(signal, ending))
        with client.lock(name, ttl_s=3600):
            assert alive.read() == b""
    process.send_signal(signal.SIGCONT)
    assert process.wait(TIMEOUT_S) == {"SIGKILL": -9, "SIGSTOP": 76, "SIGTERM": 143, "supervisor": 137}[ending]


def test_signals_reach_the_command(locked, client, name):
    names = ["HUP", "INT", "QUIT", "USR1", "USR2", "ALRM", "TERM"]
    traps = "".join(f"trap 'echo {short}' {short}; " for short in names)
    process = locked(f"ulimit -c 0; {traps} echo; while :; do sleep 0.1; done", before=starting_with(DEFAULT_SIGNALS))
    for short in names:
        process.send_signal(getattr(signal, f"SIG{short}"))
        assert process.stdout.readline().decode() == f"{short}\n"
    assert client.holder(name)


DEFAULT_SIGNALS = "[signal.signal(number, signal.SIG_DFL) for number in (signal.SIGHUP, signal.SIGQUIT)]"


def starting_with(code):
    return sys.executable, "-c", f"import fcntl, os, signal, sys, termios; {code}; os.execv(sys.argv[1], sys.argv[1:])"


def test_nohup(locked):
    process = locked("trap 'exit 7' TERM; echo; while :; do sleep 0.1; done", before=["nohup"])
    process.send_signal(signal.SIGHUP)
    process.terminate()
    assert process.wait(TIMEOUT_S) == 7


def test_command_uses_the_terminal(locked):
    keyboard, terminal = pty.openpty()
    with os.fdopen(keyboard, "wb", 0) as keys, os.fdopen(terminal, "rb") as stdin:
        before = starting_with("fcntl.ioctl(0, termios.TIOCSCTTY)")
        keys.write(b"typed\n")
        process = locked("exec cat", before=before, stdin=stdin)
        assert process.first_line == b"typed\n"
        keys.write(b"\x03")
        assert process.wait(TIMEOUT_S) == 130


# It runs until its input closes, and prints its PID once the command's first process is gone.
BACKGROUND_JOB = f"""exec 3<&0; {SETSID} sh -c "while kill -0 $$; do sleep 0.01; done; echo \\$$; exec cat" <&3 &"""


def test_background_job_keeps_the_lock(locked, client, name):
    process = locked(f"{BACKGROUND_JOB} exit 7", stdin=subprocess.PIPE)
    with pytest.raises(subprocess.TimeoutExpired):
        process.wait(1)
    assert client.holder(name)
    assert process.communicate(b"alive", TIMEOUT_S)[0] == b"alive"
    assert process.returncode == 7
    assert not client.holder(name)


@pytest.mark.parametrize(("ending", "exit_code"), [("SIGTERM", 143), ("SIGINT", 130), ("SIGSTOP", 76)])
def test_background_job_ends_with_a_signal_or_the_lock(locked, client, name, ending, exit_code):
    """The shell makes the job ignore SIGINT. A job that was cut short is no success."""
    process = locked(BACKGROUND_JOB, "--ttl-s=3", "--lost-exit-code=76", stdin=subprocess.PIPE)
    process.send_signal(getattr(signal, ending))
    with client.lock(name, ttl_s=3600), pytest.raises(ProcessLookupError):
        os.kill(int(process.first_line), 0)
    process.send_signal(signal.SIGCONT)
    assert process.wait(TIMEOUT_S) == exit_code


def test_exit_codes(shared_node, client, name):
    lock = ("lock", name.decode(), "--wait-s=0", "--busy-exit-code=75", "--")
    assert shared_node.raftctl(*lock, "false").returncode == 1
    assert shared_node.raftctl(*lock, "/no/such/program").returncode == 2
    with client.lock(name, ttl_s=3600):
        assert shared_node.raftctl(*lock, "false").returncode == 75


def test_async_lock_that_is_never_exited_ends_with_the_loop(run):
    """`asyncio.run` closes all unfinished asynchronous generators at once, in any order."""
    run("""
        blocks = [raft.lock(name + b"/" * number, ttl_s=3600) for number in range(8)]

        async def main():
            for block in blocks:
                await block.__aenter__()

        asyncio.run(main())
    """)


def test_transaction_accepts_a_stand_in_for_the_lock_of_another_process(client, name):
    with client.lock(name, ttl_s=3600) as lock:
        stand_in = SimpleNamespace(name=name, token=lock.token, held=True)
        assert client.transact(require=[stand_in], put={name: b"value"})
        stand_in.held = False
        with pytest.raises(LockLostError):
            client.transact(require=[stand_in], put={name: b"value"})


def test_command_inherits_descriptors(locked):
    process = locked("cat <&7", before=["sh", "-c", 'echo inherited | "$@" 7<&0 </dev/null', "sh"])
    assert process.first_line == b"inherited\n"
    assert process.wait(TIMEOUT_S) == 0


# As in a real suspend, time.monotonic() and the timers leave the time out.
SUSPENDABLE = """
import time
suspended_s = 0
read_clock = time.clock_gettime
time.clock_gettime = lambda clock: read_clock(clock) + (0 if clock == time.CLOCK_MONOTONIC else suspended_s)
"""


def test_lock_is_lost_after_a_suspend(run):
    code = """
        from contextlib import suppress

        with suppress(LockLostError), client.lock(name, ttl_s=3600) as lock:
            suspended_s += 3600
            assert not lock.held

        async def main():
            global suspended_s
            async with raft.lock(name, ttl_s=3600):
                suspended_s += 3600
                await asyncio.sleep(3600)

        with suppress(LockLostError):
            asyncio.run(main())
    """
    run(code, first=SUSPENDABLE)


def test_dropped_clients_leave_no_sockets(run):
    run("""
        import gc

        async def main():
            for turns in range(30):
                call = asyncio.create_task(AsyncClient(client.config).get(name))
                for _ in range(turns):
                    await asyncio.sleep(0)
                call.cancel()
                await AsyncClient(client.config, timeout_s=60).get(name)
                RaftClient(client.config, timeout_s=60).get(name)
            del call

            while client.host.context()._sockets:
                gc.collect()
                await asyncio.sleep(0.01)

        asyncio.run(main())
    """)


@pytest.mark.slow
@pytest.mark.parametrize("fate", sweep(["reused", "dropped"], "reused"))
@pytest.mark.parametrize("action", sweep(["write", "lock", "watch"], "lock"))
def test_interruption_harms_no_other_call(shared_node, name, action, fate):
    """In its own process, because a failure can block all connections of the process."""
    program = [sys.executable, "-m", "tests.raft_zmq.client.interruptions"]
    subprocess.run([*program, shared_node.config_file, name, action, fate], check=True, timeout=280)
