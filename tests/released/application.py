"""An application that uses the features of the last release. Both that release's client and the current one run it.

Usage: application.py CONFIG. It works for one round after each line of its input, and then prints a line.
"""

import itertools
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from raft_zmq import Lock, LockBusyError, OperationError, RaftClient, RejectedError

TIMEOUT_S = 90.0


def rounds(config: Path, name: bytes) -> Iterator[None]:
    """Work under the prefix `name`, and yield after each round. One lock and one watch last through all of them."""
    prefix, owned = name + b"/account/", name + b"/owned"
    accounts = [prefix + b"ann", prefix + b"bob"]
    with (
        RaftClient(config, timeout_s=TIMEOUT_S) as client,
        client.lock(name, ttl_s=600) as lock,
        client.watch(prefix) as watch,
    ):
        for number in itertools.count(1):
            value, read = b"%d" % number, client.get_many(accounts)
            assert client.incr(name + b"/rounds") == number
            assert client.transact(require=[lock], expect=read, put=dict.fromkeys(accounts, value))
            assert not client.transact(expect=read, delete=accounts)

            changes = [watch.next(TIMEOUT_S) for _ in accounts]
            assert [(change.key, change.value) for change in changes] == [(key, value) for key in accounts]
            assert list(client.scan(prefix)) == [(key, value) for key in accounts]
            with pytest.raises(LockBusyError), client.lock(name, wait_s=0):
                pass

            if client.status().data_format >= 4:
                assert client.transact(expect=client.get_prefix(prefix))
                use_keys_of_locks(client, lock, owned)
            else:
                with pytest.raises(RejectedError, match="raftctl finalize"):
                    client.put(owned, value, while_held=lock)
            yield


def use_keys_of_locks(client: RaftClient, lock: Lock, owned: bytes) -> None:
    """Check that the key of the lasting lock is protected, and that the key of another lock ends with it."""
    if client.get(owned) is None:
        client.put(owned, b"1", while_held=lock)
    with pytest.raises(OperationError, match="belongs to the lock"):
        client.put(owned, b"2")

    brief = lock.name + b"/brief"
    with client.lock(brief) as later:
        assert later.token > lock.token
        client.put(brief, b"1", while_held=later)
    assert client.delete_prefix(brief) == 0


if __name__ == "__main__":
    work = rounds(Path(sys.argv[1]), b"old")
    for _ in sys.stdin:
        next(work)
        print("done", flush=True)
    work.close()
