"""Custom state machines that are built on the key-value store."""

from raft_zmq.state_machine.kv import KeyValueStore


class Subclass(KeyValueStore):
    def apply(self, operation):
        return super().apply(operation)


class Wrapper:
    def __init__(self):
        store = KeyValueStore()
        self.apply, self.query, self.snapshot, self.restore = store.apply, store.query, store.snapshot, store.restore
