"""Remote control of processes and pods.

Start with `connection.py`, which calls methods on an object in another process, locally or in a pod. `calls.py` is the
receiving end, and `processes.py` runs the nodes. `linux` has the processes, disks and networks of one machine, and
`kubernetes` has releases, pods and their logs.
"""
