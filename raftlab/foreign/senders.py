"""Find the node that opened a connection, if all nodes use the same address: the operating system knows it (Linux)."""

from raftlab.remote.sockets import Address, find_inode, processes_of, sockets_of


class Senders:
    """The nodes and their processes. A node is the process that the lab started, and all its descendants."""

    def __init__(self) -> None:
        self.nodes: dict[str, int] = {}

    def find(self, local: Address, remote: Address) -> str | None:
        """The node whose socket has these two ends.

        Returns "" if no node has it, which may start just now, and None if the connection no longer exists, or
        the system does not tell.
        """
        inode = find_inode(local, remote)
        if not inode:
            return None
        names = {session: name for name, session in self.nodes.items()}
        return next((names[session] for session, pid in processes_of(names) if inode in sockets_of(pid)), "")
