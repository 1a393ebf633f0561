"""Test the user's own server or database as a black box: describe it, run its nodes, and record what clients observe.
Our own nodes belong in `experiments`, and a student's Raft class in `learning`.

- `server_yaml`: the file, and what follows from it. `draft` writes one for a folder, and `templates` has examples.
- `manifests`: the user's own Kubernetes objects, which `own_deployment` builds, deploys and tests.
- `clients`: send operations, and understand the responses. `databases` has client programs for PostgreSQL and Redis.
- `network`: carry and drop the nodes' messages.
- `smoke_test`: the first operations, before any experiment.
- `pods`: the server, and the lab's own pods, on Kubernetes.

Start with `cluster.py`, which runs the nodes, the network and the clients as helper processes. `platforms` turns them
into a platform for `raftlab experiment`.
"""
