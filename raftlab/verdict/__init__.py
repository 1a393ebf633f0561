"""The checker reads a run's logs and histories, and verifies Raft's properties.

1. `formats` parses the files, and `reading` collects them into `facts.py`.
2. `check.py` runs the functions in `checks`, one for each property. Start there.
3. They rely on `node_logs` for what the nodes logged, and on `histories` and `linearizability` for what clients saw.
4. `verdict.py` and `findings.py` are the result, `explaining` words it, and `printed_verdict.py` prints it.
"""
