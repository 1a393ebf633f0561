"""Tools for examining clusters: the simulator, the checker, the report, and the `raftlab` command."""

from raft_zmq import old_modules
from raftlab import old_names

old_modules.install(__path__, old_names.MOVED, old_names.MOVED_MODULES)
