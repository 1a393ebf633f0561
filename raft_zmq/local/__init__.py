"""Run a cluster of real node processes on this machine, on free loopback ports.

One directory contains the whole cluster: `cluster.yaml` (nodes and ports), `client.yaml` (for `raftctl --config`),
`keys/` and, for each node, `<id>.yaml` (settings), `<id>.log`, `<id>/` (data) and `<id>.pid`.

`cluster` implements the operations, `folder` manages the files, `ports` finds free ports, `processes` starts and stops
nodes, and `readiness` waits until they respond.
"""
