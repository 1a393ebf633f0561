"""The process around the core: an event loop that runs Raft with sockets, a disk and a clock.

Start with loop.py, which has the turn and the round. parts.py wires the components. The loop's other jobs are inbox.py,
log_writer.py, follower_reads.py, maintenance.py, reactions.py, announcements.py and own_requests.py. worker.py takes
slow file operations off the loop. host.py abstracts the machine, so that the simulator can replace it.
"""

from raft_zmq.node.loop import Node

__all__ = ["Node"]
