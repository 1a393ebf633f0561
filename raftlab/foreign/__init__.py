"""Test a third-party server: run its nodes, record what clients observe, and inject faults from outside.

`contract.py` defines server.yaml, and `layout.py` fills in its placeholders. `cluster.py` starts three helper
processes, which exit with the lab: `remote/processes.py` runs the server, `switch.py` or `proxy.py` carries the
messages between its nodes, and `clients.py` runs the clients. `experiments/foreign.py` combines them into a platform
for `raftlab experiment`.
"""
