"""Reload a node's keys when their files change."""

import math

from raft_zmq.errors import SettingsError
from raft_zmq.keys.key_folder import KeyRing
from raft_zmq.node.network import NodeNetwork
from raft_zmq.node.new_keys import NewKeys
from raft_zmq.node.worker import Worker
from raft_zmq.observability.log import EventLog
from raft_zmq.requests.requests import Requests

KEYS_INTERVAL_S = 1.0


class KeyWatch:
    """Reloads the keys directory, and makes the node's sockets use the new keys.

    If the directory is invalid, for example half written, the node keeps the old keys.
    """

    def __init__(
        self, keys: KeyRing, network: NodeNetwork, requests: Requests, new_keys: NewKeys, worker: Worker, log: EventLog
    ) -> None:
        self._keys = keys
        self._network = network
        self._requests = requests
        self._new_keys = new_keys
        self._worker = worker
        self._log = log
        self._used = keys.current  # by the sockets
        self._check_at_s = 0.0

    def check(self, now_s: float) -> None:
        """Reload the keys in the worker's thread, if that is due. Call this several times per second."""
        if now_s >= self._check_at_s and self._worker.is_idle:
            self._check_at_s = now_s + KEYS_INTERVAL_S
            self._worker.submit(self._reload, self._use)

    def new_key_used(self) -> dict[str, bool]:
        return self._new_keys.by_client(self._keys.current)

    def _reload(self) -> SettingsError | None:
        self._new_keys.save(self._keys.current)
        try:
            self._keys.refresh()
        except SettingsError as error:
            return error
        return None

    def _use(self, error: SettingsError | None) -> None:
        if error:
            self._log.message("error", f"Keeping the old keys: {error}")

        before, current = self._used, self._keys.current
        if current == before:
            return
        self._used = current
        self._network.change_keys(before, current)
        self._requests.expire(math.inf)  # long polls start again, if their keys are still accepted

        clients = len({user.name for user in current.clients.values()})
        accepted = f"Accepted cluster secrets: {len(current.nodes)}, clients: {clients}."
        self._log.message("info", f"The keys have changed. {accepted}")
