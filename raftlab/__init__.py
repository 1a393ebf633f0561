"""Tools for examining clusters: the simulator, the checker, the report, and the `raftlab` command."""

import raft_zmq  # noqa: F401  # makes the old names of modules importable
