"""The commands of `raftctl`, beside those of etcdctl."""

import json
import re
import shutil
import subprocess
import tempfile
import threading
from collections.abc import Callable, Sequence
from functools import partial

from raft_zmq import RaftClient
from raft_zmq.local import cluster as local
from raft_zmq.local.ports import HOST
from tools.benchmark.features.clients import TIMEOUT_S, Client, together
from tools.benchmark.features.feature import Feature, Side, require, tenfold, timed
from tools.benchmark.features.stores import BATCH_KEYS, BINARY, LINES, SMALL, Kind, Store, Stores, new_prefix, pairs
from tools.benchmark.figures import Times
from tools.benchmark.plan import FOLDER

FILE = FOLDER / "saved"


class Tool:
    """A command line of raftctl or etcdctl, whose words in capitals are filled in for each run."""

    def __init__(self, stores: Stores, line: str) -> None:
        program, *self._words = line.split()
        require(program)
        self.is_ours = program == "raftctl"
        self.store: Store = stores.ours if self.is_ours else stores.etcd

    def command(self, **fields: object) -> list[str]:
        texts = {name: value.decode() if isinstance(value, bytes) else str(value) for name, value in fields.items()}
        return [*self.store.ctl, *(texts.get(word, word) for word in self._words)]

    def run(self, stdin: bytes = b"", **fields: object) -> tuple[Times, bytes]:
        """Return the times and the output, which goes to a file so that reading it does not count."""
        with tempfile.TemporaryFile() as output:
            with timed(self.store.pids) as times:
                done = subprocess.run(self.command(**fields), input=stdin, stdout=output, stderr=subprocess.PIPE)
            assert done.returncode == 0, done
            output.seek(0)
            return times, output.read()


def _prints(pattern: bytes, tool: Tool, _: int) -> Times:
    times, output = tool.run(NAME=new_prefix())
    assert re.search(pattern, output, re.DOTALL), output
    return times


def _put(tool: Tool, size: int) -> Times:
    key, value = new_prefix(), b"v" * size
    times, _ = tool.run(value, KEY=key)
    assert tool.store.read(key) == {key: value}
    return times


def _get(tool: Tool, size: int) -> Times:
    key, value = new_prefix(), b"v" * size
    tool.store.write({key: value})
    times, output = tool.run(KEY=key)
    assert value in output
    return times


def _changes(change: Callable[[bytes], bytes | None], tool: Tool, size: int) -> Times:
    """Change a value that consists of ones. The input is for `etcdctl txn`."""
    key, old = new_prefix(), b"1" * size
    tool.store.write({key: old})
    transaction = b'value("%s") = "%s"\n\nput %s %s\n\n\n' % (key, old, key, change(old) or b"")
    times, _ = tool.run(transaction, KEY=key, OLD=old)
    assert tool.store.read(key).get(key) == change(old)
    return times


def _scan(kind: Kind, tool: Tool, keys: int) -> Times:
    prefix = tool.store.call(lambda client: tool.store.holding(client, kind, keys))
    times, output = tool.run(PREFIX=prefix)
    assert keys in (output.count(prefix), output.count(b'"key":')), "keys are missing"
    assert len(output) > keys * len(kind.value), "values are missing"
    return times


def _watch(kind: Kind, tool: Tool, changes: int) -> Times:
    """Replay changes that are already stored, so that no writer sets the pace."""
    prefix, revision = new_prefix(), tool.store.revision()
    last = prefix + b"last"
    tool.store.write(pairs(prefix, changes, kind.value) | {last: b""})

    command, output = tool.command(PREFIX=prefix, REVISION=revision), bytearray()
    with timed(tool.store.pids) as times, subprocess.Popen(command, stdout=subprocess.PIPE) as watch:
        deadline = threading.Timer(TIMEOUT_S, watch.kill)
        deadline.start()
        while last not in output[-100:] and (chunk := watch.stdout.read1(1 << 20)):
            output += chunk
        deadline.cancel()
        watch.kill()
    assert output.count(prefix) == changes + 1, "changes are missing"
    assert len(output) > changes * len(kind.value), "values are missing"
    return times


def _delete_prefix(tool: Tool, keys: int) -> Times:
    prefix = new_prefix()
    tool.store.write(pairs(prefix, keys))
    times, _ = tool.run(PREFIX=prefix)
    assert not tool.store.read(prefix)
    return times


def _import(tool: Tool, keys: int) -> Times:
    """etcdctl cannot import, so it runs one transaction for each 1,000 keys."""
    prefix = new_prefix()
    values = pairs(prefix, keys)
    if tool.is_ours:
        FILE.write_text(json.dumps([{"key": key.decode(), "value": value.decode()} for key, value in values.items()]))
        times, _ = tool.run(FILE=FILE)
    else:
        puts = [b"put %s %s\n" % pair for pair in values.items()]
        inputs = [b"\n%s\n\n" % b"".join(puts[first : first + BATCH_KEYS]) for first in range(0, keys, BATCH_KEYS)]
        with timed(tool.store.pids) as times:
            for stdin in inputs:
                subprocess.run(tool.command(), input=stdin, stdout=subprocess.DEVNULL, check=True)
    assert tool.store.read(prefix) == values
    return times


def _lock(tool: Tool, processes: int) -> Times:
    command = tool.command(NAME=new_prefix())
    with timed(tool.store.pids) as times:
        running = [subprocess.Popen(command, stdout=subprocess.PIPE) for _ in range(processes)]
        outputs = [process.communicate(timeout=TIMEOUT_S)[0] for process in running]
    assert outputs == [b"held\n"] * processes, outputs
    return times


def _register(tool: Tool, _: int) -> Times:
    """With etcdctl, the lock's own key lives as long as the command. A watch must see both changes."""
    prefix, revision = new_prefix(), tool.store.revision()
    times, _ = tool.run(NAME=prefix, KEY=prefix + b"address")

    async def changed_keys(client: Client) -> list[bytes]:
        async with client.watch(prefix, after=revision) as watch:
            return [(await watch.next(timeout_s=TIMEOUT_S)).key for _ in range(2)]

    put, deleted = tool.store.call(changed_keys)
    assert put == deleted
    assert not tool.store.read(prefix)
    return times


def _log(tool: Tool, lines: int) -> Times:
    subprocess.run([*tool.store.ctl, "snapshot"], capture_output=True, check=True)  # so that none drops the new entries
    prefix = new_prefix()
    keys = iter(pairs(prefix, lines))

    async def put_all(client: Client, _: int) -> None:
        for key in keys:
            await client.put(key, SMALL.value)

    tool.store.call(lambda client: together(client, 50, partial(put_all, client)))
    times, output = tool.run(PREFIX=prefix, COUNT=lines)
    assert output.count(prefix) > 0.9 * lines  # the other entries belong to sessions
    return times


def _backup(tool: Tool, keys: int) -> Times:
    """Back up a store that holds only these keys, so this feature must come first."""
    if not tool.store.read(b"backup/%08d" % (keys - 1)):
        tool.store.write(pairs(b"backup/", keys))
    FILE.unlink(missing_ok=True)
    times, _ = tool.run(FILE=FILE)
    assert FILE.stat().st_size > keys * len(SMALL.value)
    return times


def _restore(stores: Stores, keys: int) -> Times:
    """Restore the backup that the baseline has just taken."""
    folder, runs = FOLDER / "restored", []

    def restore(_: object) -> None:
        with timed() as times:
            subprocess.run(
                ["raftctl", f"--config={folder}/client.yaml", "restore", FILE], capture_output=True, check=True
            )
        runs.append(times)

    shutil.rmtree(folder, ignore_errors=True)
    try:
        local.up(folder, stores.cluster.names, {}, restore=restore)
        with RaftClient(folder / "client.yaml") as client:
            assert len(client.scan(b"backup/")) == keys
    finally:
        local.down(folder)
    return runs[0]


def _transfer(stores: Stores, _: int) -> Times:
    before = stores.cluster.leader()
    times, _ = Tool(stores, "raftctl transfer").run()
    assert stores.cluster.leader() != before
    return times


def _move_leader(stores: Stores, _: int) -> Times:
    require("etcdctl")
    etcd = stores.etcd_cluster
    leader = etcd.leader()
    target = (leader + 1) % len(etcd.ports)
    target_id = f"{int(etcd.status(target)['header']['member_id']):x}"
    with timed([process.pid for process in etcd.processes.values()]) as times:
        command = ["etcdctl", f"--endpoints={HOST}:{etcd.ports[leader]}", "move-leader", target_id]
        subprocess.run(command, capture_output=True, check=True)
    assert etcd.leader() == target
    return times


def _beside(
    task: Callable[[Tool, int], Times], ours: str, baseline: str, sizes: Sequence[int] = (1,), unit: str = "call"
) -> Feature:
    def side(line: str) -> Side:
        return Side(f"`{line}`", lambda stores, size: task(Tool(stores, line), size))

    return Feature(side(f"raftctl {ours}"), side(baseline), sizes, unit)


_SCAN, _WATCH = "etcdctl get --prefix PREFIX", "etcdctl watch --prefix PREFIX --rev REVISION"
_THREE_NODES = rb"(\bn\d.*){3}|(http:.*){3}"

FEATURES = [
    _beside(_backup, "backup FILE", "etcdctl snapshot save FILE", tenfold(10_000), "keys"),
    _beside(partial(_prints, rb"\d\.\d"), "--version", "etcdctl version"),
    _beside(partial(_prints, rb"snapshot"), "--help", "etcdctl --help"),
    _beside(partial(_prints, _THREE_NODES), "status", "etcdctl endpoint status --cluster"),
    _beside(partial(_prints, _THREE_NODES), "members", "etcdctl member list"),
    _beside(_put, "put KEY -", "etcdctl put KEY", tenfold(100_000), "bytes"),
    _beside(_get, "get KEY", "etcdctl get KEY", tenfold(100_000), "bytes"),
    _beside(partial(_changes, lambda _: None), "delete KEY", "etcdctl del KEY", tenfold(1000), "bytes"),
    _beside(partial(_changes, lambda _: b"2"), "cas KEY OLD 2", "etcdctl txn", tenfold(1000), "bytes"),
    _beside(partial(_changes, lambda old: old + b"2"), "append KEY 2", "etcdctl txn", tenfold(1000), "bytes"),
    _beside(partial(_changes, lambda old: old[1:] + b"2"), "incr KEY", "etcdctl txn", tenfold(1), "digits"),
    *(
        _beside(partial(_scan, kind), ours, baseline, tenfold(keys), f"{kind.name} values")
        for ours, baseline in (("scan PREFIX", _SCAN), ("--json scan PREFIX", f"{_SCAN} -w json"))
        for kind, keys in ((SMALL, 10_000), (LINES, 200), (BINARY, 200))
    ),
    *(
        _beside(partial(_watch, kind), "watch PREFIX --after REVISION", _WATCH, tenfold(keys), f"{kind.name} values")
        for kind, keys in ((SMALL, 3000), (LINES, 100), (BINARY, 100))
    ),
    _beside(_delete_prefix, "delete --prefix PREFIX", "etcdctl del --prefix PREFIX", tenfold(10_000), "keys"),
    _beside(_import, "import FILE", "etcdctl txn", tenfold(5000), "keys"),
    _beside(_lock, "lock NAME -- echo held", "etcdctl lock NAME echo held", tenfold(1), "processes"),
    _beside(_register, "lock NAME --put KEY VALUE -- true", "etcdctl lock NAME true"),
    _beside(_register, "register KEY VALUE -- true", "etcdctl lock NAME true"),
    _beside(partial(_prints, rb"\S{16}"), "locks claim NAME --ttl-s 60", "etcdctl lease grant 60"),
    _beside(partial(_prints, rb"new/|[0-9a-f]{16}"), "locks", "etcdctl lease list"),
    _beside(_log, "log --limit COUNT", "raftctl scan PREFIX", tenfold(1000), "lines"),
]

# These need stores of their own: one with only the keys of the backup, and an etcd whose leader may change.
OPERATIONS = [
    Feature(Side("`raftctl restore FILE`", _restore), FEATURES[0].ours, tenfold(10_000), "keys"),
    Feature(Side("`raftctl transfer`", _transfer), Side("`etcdctl move-leader ID`", _move_leader), (1,), "call"),
]
