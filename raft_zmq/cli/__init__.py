"""The `raft-node` and `raftctl` commands."""

import gc

gc.set_threshold(100_000)  # avoid garbage collections during imports, which take 20 ms
