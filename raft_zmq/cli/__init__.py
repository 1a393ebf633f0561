"""The `raft-node` and `raftctl` commands."""

import gc

from raft_zmq import windows

windows.exit_on_windows()
gc.set_threshold(100_000)  # avoid garbage collections during imports, which take 20 ms
