"""The process around the core: an event loop that runs Raft with sockets, a disk and a clock.

`Node` (loop.py) owns the components and runs the loop. compaction.py writes snapshots, mailbox.py lets other threads
call into the loop, and status.py reports the node's state. host.py abstracts the machine, so that the simulator can
replace it.
"""

from raft_zmq.node.loop import Node

__all__ = ["Node"]
