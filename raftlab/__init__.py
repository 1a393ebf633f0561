"""Tools for examining clusters: the simulator, the checker, the report, and the `raftlab` command."""

from raft_zmq import old_modules

old_modules.install(__path__)
