"""Test a third-party server: run its nodes, record what clients observe, and inject faults from outside.

- `description`: server.yaml, and what follows from it. `draft` writes one for a folder, and `templates` has examples.
- `manifests`: the user's own Kubernetes objects.
- `clients`: send operations, and understand the responses. `databases` has client programs for PostgreSQL and Redis.
- `network`: carry and drop the nodes' messages.
- `smoke_test`: the first operations, before any experiment.
- `pods`: the server, and the lab's own pods, on Kubernetes.

Start with `cluster.py`, which runs the nodes, the network and the clients as helper processes.
`experiments/other_servers` turns them into a platform for `raftlab experiment`.
"""
