"""Read a run's logs and histories, check Raft's properties, and explain the result as text and as a report.
Nothing here reaches a cluster: collecting the files belongs in `clusters`.

1. `parsers` decode the files, and `reading` collects them into `facts.py`.
2. `check.py` runs the functions in `checks`, one for each property. Start there.
3. They rely on `inferences` from the nodes' logs, and on `histories` and `linearizability` for what clients saw.
4. `verdict.py` and `findings.py` are the result, and `explaining` words it.
5. `printed_verdict.py` prints it, and `report` writes it as a page.
"""
