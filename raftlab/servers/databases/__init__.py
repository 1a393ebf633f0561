"""Client programs for databases, built on their standard libraries: `pip install raft-zmq[databases]`.

A setting such as `client: postgres` selects one of them. They run in the same place as any other client program.
Start with `program.py`, which they share.
"""
