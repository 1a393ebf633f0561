"""Test a third-party server: its nodes, clients that record what they see, and faults from outside.

`contract.py` is the format of server.yaml, and `layout.py` fills its placeholders. `cluster.py` starts three processes,
which end with the lab: `remote/processes.py` runs the server, `proxy.py` carries the messages between its nodes, and
`clients.py` runs the clients. `experiments/foreign.py` makes them a platform of `raftlab experiment`.
"""
