"""Follow the keys in a client.yaml, so that a rotation needs no restart.

A client takes the keys that are now in its file if its own have failed, or if the file was issued during a rotation of
them. Any other change leaves a working client alone, because the nodes may not accept the new keys yet.
"""

import math
from contextlib import suppress

from raft_zmq.client.config import load
from raft_zmq.errors import SettingsError
from raft_zmq.keys.pairs import ClientKeys

READ_S = 1.0  # between two reads of the file, while requests are sent

_successors: dict[ClientKeys, ClientKeys] = {}  # by the loaded keys, so that a new engine need not fail first


class KeyFile:
    """The current keys of one engine. Call `reload` at `due_at_s`."""

    def __init__(self, loaded: ClientKeys | None) -> None:
        self.keys = self._loaded = loaded
        self.due_at_s = -math.inf
        self._have_failed = False

    def note_failure(self) -> None:
        self._have_failed, self.due_at_s = True, -math.inf

    def reload(self, now_s: float) -> bool:
        """Return whether the keys have changed. A missing or half-written file changes nothing."""
        have_failed, self._have_failed, self.due_at_s = self._have_failed, False, now_s + READ_S
        loaded, before = self._loaded, self.keys
        if loaded is None or loaded.file is None or not loaded.file.is_file():  # a pipe can be read only once
            return False

        self.keys = _successors.get(loaded, loaded)
        with suppress(SettingsError):
            found = load(loaded.file).keys
            if found is not None and (have_failed or found.retiring in self.keys.servers):
                self.keys = _successors[loaded] = found
        return self.keys != before
