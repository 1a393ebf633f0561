"""The address book, which tracks the addresses of all nodes.

A node may move while others are down, or while their settings and the logged configuration still list its old address.
Addresses are therefore gossiped rather than agreed on by consensus. Each node reports its own, with a sequence number
that increases at each start and each change, and nodes pass on the newest reports that they know.

An address can be wrong. The transport checks which node answers there, and calls `failed` if it is not the right one.
The book then returns the next address: the node's own report, the one in the settings, or the one in the configuration.

A wrong address cannot affect safety: each message names its receiver, which counts it by the sender's identity.
"""

from collections.abc import Iterable

import msgspec

from raft_zmq.core.membership import Member
from raft_zmq.wire.frames import CONTACTS_MAX, Contact

TRY_S = 1.0  # connection timeout while there are other addresses to try; doubles after each round …
TRY_S_MAX = 4.0  # … up to this limit, for slow DNS servers
ANNOUNCE_S = 5.0  # interval for repeating announcements, because messages can be lost
CORRECTION_S = 1.0  # delay between corrections; it doubles, because two nodes with the same name never agree


class AddressBook:
    """The address book of one node. The caller sends `contacts` to the others, and then sets `changed` to False."""

    def __init__(
        self,
        own: Contact,
        settings: Iterable[Member] = (),
        known: Iterable[Contact] = (),
        *,
        own_is_fixed: bool = False,
    ) -> None:
        """Create the book, and give this node's own contact the next sequence number.

        `own` holds the addresses from the node's settings, and `known` the contacts that it last saved. `own_is_fixed`:
        the settings specify this address explicitly, so other nodes cannot correct it.
        """
        self._reported = {contact.node_id: contact for contact in known}
        self._settings = {member.node_id: _contact(member) for member in settings}
        self._members: dict[str, Contact] = {}
        self._attempts: dict[str, int] = {}
        before = self._reported.pop(own.node_id, own)
        self.own = msgspec.structs.replace(own if own.peer_address else before, number=before.number + 1)
        self._is_certain = own_is_fixed  # otherwise, the nodes that reach this one confirm or correct `own`
        self._contradicted_by = 0  # sequence number of a conflicting report about this node
        self._correct_at_s, self._correction_s = 0.0, CORRECTION_S
        self._announce_at_s = 0.0
        self.changed = True

    @property
    def contacts(self) -> tuple[Contact, ...]:
        """The latest reports for this node and the others."""
        return (self.own, *self._reported.values())

    def use_members(self, members: Iterable[Member]) -> None:
        """Use the addresses in the configuration as a last resort, and forget the reports of former members."""
        self._members = {member.node_id: _contact(member) for member in members}
        self._reported = {name: found for name, found in self._reported.items() if name in self._members}
        recorded = self._members.get(self.own.node_id)
        if recorded is not None and not self.own.peer_address:
            self.own = msgspec.structs.replace(recorded, number=self.own.number)

    def add(self, node_id: str, address: str) -> None:
        """Use the address from a message sent by a node that may become a member."""
        self._members[node_id] = Contact(node_id, address)

    def contact(self, node_id: str) -> Contact:
        """The contact to use now. Its addresses are "" if they are unknown."""
        if node_id == self.own.node_id:
            return self.own
        choices = self.choices(node_id)
        return choices[self._attempts.get(node_id, 0) % len(choices)] if choices else Contact(node_id)

    def client_address(self, node_id: str) -> str:
        """Return the node's client address, or "" if it is unknown."""
        contacts = (self.contact(node_id), *self.choices(node_id))
        return next((contact.client_address for contact in contacts if contact.client_address), "")

    def failed(self, node_id: str) -> None:
        """Use the next address, because the current one does not reach the node."""
        self._attempts[node_id] = self._attempts.get(node_id, 0) + 1

    def try_s(self, node_id: str) -> float:
        """Return the connection timeout for the current address, or infinity if there is no alternative."""
        choices = len(self.choices(node_id))
        rounds = min(self._attempts.get(node_id, 0) // max(choices, 1), 10)
        return min(TRY_S * 2**rounds, TRY_S_MAX) if choices > 1 else float("inf")

    def learn(self, contacts: Iterable[Contact]) -> None:
        """Store any of these reports that are newer than the known ones."""
        for contact in contacts:
            known = self._reported.get(contact.node_id)
            if contact.node_id == self.own.node_id:
                if contact.number >= self.own.number and contact != self.own:
                    self._contradicted_by = max(self._contradicted_by, contact.number)
            elif contact.number > (known.number if known else 0) and (known or len(self._reported) < CONTACTS_MAX - 1):
                self._reported[contact.node_id] = contact
                self._attempts.pop(contact.node_id, None)
                self.changed = True

    def reached_at(self, address: str, client_port: int, contacts: Iterable[Contact]) -> None:
        """Confirm or correct this node's own address, after another node has reached it at `address`.

        `contacts` are those that the other node knows. If it knows this node's own report but uses another address, the
        report is wrong: the settings are out of date.
        """
        if address == self.own.peer_address:
            self._is_certain = True
        elif self.own in contacts and not self._is_certain:
            client_address = f"{address.rpartition(':')[0]}:{client_port}"
            self.own = Contact(self.own.node_id, address, client_address, self.own.number + 1)
            self._is_certain = self.changed = True

    def tick(self, now_s: float) -> None:
        """Reannounce the contacts periodically.

        Correct the others if they have a wrong report about this node, for example from before it lost its disk.
        """
        if now_s >= self._announce_at_s:
            self._announce_at_s = now_s + ANNOUNCE_S
            self.changed = True
        if self._contradicted_by >= self.own.number and now_s >= self._correct_at_s:
            self.own = msgspec.structs.replace(self.own, number=self._contradicted_by + 1)
            self._correct_at_s = now_s + self._correction_s
            self._correction_s *= 2
            self.changed = True

    def choices(self, node_id: str) -> list[Contact]:
        """Return all candidate contacts for the node, best first."""
        choices: dict[str, Contact] = {}
        for source in (self._reported, self._settings, self._members):
            contact = source.get(node_id)
            if contact is not None and contact.peer_address:
                choices.setdefault(contact.peer_address, contact)
        return list(choices.values())


def _contact(member: Member) -> Contact:
    return Contact(member.node_id, member.peer_address, member.client_address)
