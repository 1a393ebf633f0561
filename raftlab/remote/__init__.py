"""Remote control of processes and pods.

`connection.py` calls methods on an object in another process, locally or in a pod, and `calls.py` is the receiving end.
`processes.py` runs nodes, `process_tree.py` signals them, `disk.py` injects disk faults, and `children.py` kills
leftover processes. `namespaces.py` gives nodes their own networks. `release.py` accesses a Helm release.
"""
