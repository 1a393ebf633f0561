"""Locks that expire by cluster time. Each lock is a queue of claims, and the first claim holds the lock.

The time-to-live of a claim starts at the first clock step after its last renewal. An earlier start would count time
from before the renewal, so the lock could expire while its holder still relies on it.
"""

from collections import Counter
from collections.abc import Iterable

import msgspec

# Limits on holders plus waiters. They are constants, because all nodes must make the same decision.
SHARED_CLAIMS = 20_000  # a client may have as many of these as remain free, so half if it is alone
CLIENT_CLAIMS_MIN = 10  # even if the others have taken everything
CLAIMS_MAX = 10_000  # of all clients together before protocol version 4, when a claim did not name its client


class Claim(msgspec.Struct, array_like=True):
    """A client that holds a lock or waits for it."""

    name: bytes
    owner: bytes
    token: int  # the index of the entry that queued the claim, so each holder has a higher one than the last
    ttl_ms: int
    expires_ms: int | None = None  # cluster time; None until the next clock step
    client: str = ""  # the name of its key; "" if it was last renewed before protocol version 4


class Locks:
    """All claims. `changed` holds the names of the locks that lost a claim; its reader clears it."""

    def __init__(self, claims: Iterable[Claim] = ()) -> None:
        self._queues: dict[bytes, dict[bytes, Claim]] = {}  # by name and owner, oldest first
        self._count = 0
        self._count_by_client: Counter[str] = Counter()
        self.changed: set[bytes] = set()
        for claim in claims:
            self._add(claim)

    def __len__(self) -> int:
        return self._count

    def limit_of(self, client: str) -> int:
        """How many claims a client may have, given those of the others."""
        of_others = self._count - self._count_by_client[client]
        return max(CLIENT_CLAIMS_MIN, (SHARED_CLAIMS - of_others) // 2)

    def claim(self, name: bytes, owner: bytes, ttl_ms: int, index: int, client: str = "") -> int | None:
        """Queue a claim or renew it. Return its token if it holds the lock, 0 if it waits, None if there is no room."""
        claim = self._queues.get(name, {}).get(owner)
        if claim is not None:
            claim.ttl_ms, claim.expires_ms = ttl_ms, None
            if client and not claim.client:
                claim.client = client
                self._count_by_client.update({"": -1, client: 1})
        elif self._has_room_for(client):
            self._add(claim := Claim(name, owner, index, ttl_ms, client=client))
        else:
            return None
        return claim.token if self.holder(name) is claim else 0

    def release(self, name: bytes, owner: bytes) -> None:
        """Remove a claim, if it exists."""
        queue = self._queues.get(name, {})
        if (claim := queue.pop(owner, None)) is None:
            return
        self._count -= 1
        self._count_by_client[claim.client] -= 1
        self.changed.add(name)
        if not queue:
            del self._queues[name]

    def holder(self, name: bytes) -> Claim | None:
        return next(iter(self._queues.get(name, {}).values()), None)

    def is_held(self, name: bytes, token: int) -> bool:
        holder = self.holder(name)
        return holder is not None and holder.token == token

    def is_waiting(self, name: bytes, owner: bytes) -> bool:
        queue = self._queues.get(name, {})
        return owner in queue and next(iter(queue)) != owner

    def advance_clock(self, cluster_time_ms: int) -> None:
        """Start the time-to-live of renewed claims, and remove expired ones."""
        for claim in self._claims():
            if claim.expires_ms is None:
                claim.expires_ms = cluster_time_ms + claim.ttl_ms
            elif claim.expires_ms <= cluster_time_ms:
                self.release(claim.name, claim.owner)

    def renumber_waiters(self, first_token: int) -> None:
        for token, claim in enumerate(self._claims(), first_token):
            if claim is not self.holder(claim.name):
                claim.token = token

    def shortest_ttl_ms(self) -> int | None:
        return min((claim.ttl_ms for claim in self._claims()), default=None)

    def frozen(self) -> list[Claim]:
        """Copies of all claims, in an order that restores the queues."""
        return [msgspec.structs.replace(claim) for claim in self._claims()]

    def _has_room_for(self, client: str) -> bool:
        return self._count_by_client[client] < self.limit_of(client) if client else self._count < CLAIMS_MAX

    def _claims(self) -> list[Claim]:
        return [claim for queue in self._queues.values() for claim in queue.values()]

    def _add(self, claim: Claim) -> None:
        self._queues.setdefault(claim.name, {})[claim.owner] = claim
        self._count += 1
        self._count_by_client[claim.client] += 1
