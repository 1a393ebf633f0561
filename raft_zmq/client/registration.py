"""Keep a key in the store for as long as a process lives, under a lock that has the key's name.

Unlike a lock's block, a registration does not give up. It keeps claiming as the same owner, so after an outage it finds
its claim and its key still there, because cluster time does not advance without a leader. Each time that it
reacquires the lock, it has a new token.
"""

from contextlib import suppress

from raft_zmq.client import lock as locking
from raft_zmq.client.checks import check_key, size_of
from raft_zmq.client.lock import CHECK_S, RENEW_SHARE, Lock
from raft_zmq.client.outages import RETRY_S, is_outage, pause_or_raise, warn_of_retry
from raft_zmq.client.steps import Steps
from raft_zmq.client.store import Store
from raft_zmq.errors import LockLostError, RaftLabError
from raft_zmq.host import Host
from raft_zmq.wire.commands import VALUE_BYTES_MAX, Change


class Registration:
    """A key that the client keeps in the store. If several processes register it, they wait for it in turn."""

    def __init__(self) -> None:
        self._lock: Lock | None = None

    @property
    def lock(self) -> Lock | None:
        """The lock to which the key belongs, while this process is guaranteed to hold it, and otherwise None."""
        lock = self._lock
        return lock if lock and lock.held else None


class Registrar:
    """The steps that keep a registration. Run `start`, then `keep`, and finally release `claim`."""

    def __init__(self, key: bytes, value: bytes, ttl_s: float, host: Host, timeout_s: float) -> None:
        check_key(key)
        size_of("value", value, VALUE_BYTES_MAX)
        self.registration = Registration()
        self.claim = Lock(key, ttl_s, host, None)
        self._key, self._value, self._timeout_s = bytes(key), bytes(value), timeout_s
        self._what = f"the registration of {self._key!r}"
        self._interval_s = min(RENEW_SHARE * ttl_s, CHECK_S)
        self._last_token = 0
        self._revision = 0  # at which the key was last seen to be right

    def start(self, store: Store) -> Steps[None]:
        """Try once. Raises the errors that waiting does not fix, such as a missing permission."""
        try:
            yield from self._register(store)
        except RaftLabError as error:
            yield from pause_or_raise(error, self._what)

    def keep(self, store: Store) -> Steps[None]:
        """Renew the claim and repair the key, until the steps are abandoned."""
        warned = ""
        while True:
            try:
                yield from self._wait(store)
                yield from self._register(store)
                warned = ""
            except RaftLabError as error:
                if not is_outage(error):  # such as a persistent key in its place
                    self.give_up()
                if str(error) != warned:
                    warn_of_retry(error, self._what)
                warned = str(error)
                yield RETRY_S if is_outage(error) else self._interval_s

    def give_up(self) -> None:
        if lock := self.registration.lock:
            lock.lose()

    def _wait(self, store: Store) -> Steps[None]:
        """Wait until the claim needs a renewal, or until the key has changed or it is this process's turn."""
        lock = self.registration.lock
        if lock is None:
            if self.claim.may_have_claim:
                yield from locking.await_turn(self.claim, store, self._interval_s)
            return

        due_s = lock.renewed_s + self._interval_s
        try:
            wait_s = max(0.0, due_s - store.now_s())
            yield from store.changes(Change, self._key, self._revision, wait_s, self._interval_s, is_exact=True)
        except RaftLabError:  # a custom state machine has no watches, and the next claim reports any other error
            yield max(0.0, due_s - store.now_s())

    def _register(self, store: Store) -> Steps[None]:
        yield from store.check_upgraded("register", self._timeout_s)
        store.engine.restore_links()
        sent_s = store.now_s()
        token = yield from locking.send_claim(self.claim, store, self._timeout_s)

        lock = self.registration.lock
        if lock is None or lock.token != token:
            self.give_up()
            if 0 < token <= self._last_token:  # the disks may have gone back to before another holder
                token = yield from locking.reissue_token(self.claim, store, self._timeout_s)
            self._last_token = max(self._last_token, token)
            lock = locking.acquisition(self._key, self.claim.owner, token, self.claim.ttl_s, store.engine.host)
        if token:
            lock.renewed_s = sent_s
            with suppress(LockLostError):  # the next claim starts over
                yield from self._put(store, lock)
                self.registration._lock = lock  # noqa: SLF001  # of this module's own class

    def _put(self, store: Store, lock: Lock) -> Steps[None]:
        """Put the key, unless it is there."""
        found = yield from store.get_many([self._key], self._timeout_s)
        self._revision = found.revision
        if found.get(self._key) != self._value or found.info(self._key).lock != lock.name:
            self._revision = (yield from store.put_while_held(self._key, self._value, lock, self._timeout_s)) or 0
