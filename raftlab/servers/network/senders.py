"""Find out which node opened a connection when all nodes use the same address, by asking the kernel (Linux)."""

from raftlab.clusters.linux.sockets import Address, find_inode, processes_of, sockets_of


class Senders:
    """Maps nodes to processes. A node consists of the process that the lab started and all its descendants."""

    def __init__(self) -> None:
        self.nodes: dict[str, int] = {}

    def find(self, local: Address, remote: Address) -> str | None:
        """The node that owns the socket with these endpoints.

        Returns "" if no known node owns it (the node may be starting), and None if the connection no longer exists or
        the system does not report owners.
        """
        inode = find_inode(local, remote)
        if not inode:
            return None
        names = {session: name for name, session in self.nodes.items()}
        return next((names[session] for session, pid in processes_of(names) if inode in sockets_of(pid)), "")
