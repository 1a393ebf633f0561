"""The process around the core: one loop that runs Raft with sockets, a disk and a clock.

`Node` (loop.py) owns the parts and runs the rounds. compaction.py writes snapshots, mailbox.py lets other threads call
the loop, and status.py describes the node. The machine is behind host.py, which the simulator replaces.
"""

from raft_zmq.node.loop import Node

__all__ = ["Node"]
