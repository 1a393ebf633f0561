"""One replica of a Deployment holds a lock and numbers invoices: python shop.py CLIENT_YAML"""

import signal
import sys
import time

from raft_zmq import LockLostError, NotDoneError, OutcomeUnknownError, RaftClient


def bill(raft: RaftClient) -> None:
    """Wait for the lock, and work until it is lost."""
    with raft.lock(b"billing", ttl_s=30) as lock:
        while True:
            old = raft.get_many([b"invoices"])
            number = int(old.get(b"invoices", 0)) + 1
            if raft.transact(require=[lock], expect=old, put={b"invoices": b"%d" % number}):
                print(f"invoice {number} with token {lock.token}", flush=True)
            time.sleep(1)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())  # release the lock when Kubernetes stops the pod
    with RaftClient(sys.argv[1]) as client:
        while True:
            try:
                bill(client)
            except (LockLostError, NotDoneError, OutcomeUnknownError) as error:
                print(error, flush=True)
