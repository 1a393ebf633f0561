"""The checker reads a run's logs and histories, and verifies Raft's properties.

`gather.py` reads a run's directory into facts (`facts.py`): the node logs (`lines.py`, `node_events.py`), the client
log, and the histories. `checks/` contains one function per property, and `check.py` lists them. `verdict.py` defines
the result, and `table.py` prints it.
"""
