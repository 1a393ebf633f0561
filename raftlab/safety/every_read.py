"""A read needs a round trip to other members (§8). This finds a shortcut even if the result happens to be fresh."""

from raftlab.learning import Configuration, Entry


class PendingRead:
    """What a server has learned since a read arrived. Messages of any kind count, so that every design fits."""

    def __init__(self, me: str) -> None:
        self.confirmed_by = {me}
        self._asked: set[str] = set()
        self._configurations: set[frozenset[str]] = set()

    def uses(self, members: frozenset[str]) -> None:
        self._configurations.add(members)

    def sent_to(self, peer: str) -> None:
        self._asked.add(peer)

    def received_from(self, peer: str) -> None:
        if peer in self._asked:
            self.confirmed_by.add(peer)

    def is_confirmed(self) -> bool:
        """Whether enough members have confirmed the leader since the read arrived.

        Half of the members are enough, because the other half cannot elect a leader.
        """
        return any(2 * len(members & self.confirmed_by) >= len(members) for members in self._configurations)


def latest_members(log: list[Entry]) -> frozenset[str]:
    commands = (entry.command for entry in reversed(log))
    return frozenset(next((command.members for command in commands if isinstance(command, Configuration)), ()))
