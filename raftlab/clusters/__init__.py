"""Reach real nodes, put load on them, collect their logs and save their data, on this machine and on Kubernetes.
Which fault to inject belongs in `experiments`, and what the logs prove in `verdict`.

- `connection.py` calls methods on an object in another process, locally or in a pod. `calls.py` is the receiving end.
- `processes.py` runs nodes as processes, and `linux` has the processes, disks and networks of one machine.
- `kubernetes` has releases, pods and their logs, and says why a pod does not start.
- `workload` records clients' operations, `evidence` collects a run's files, and `log_command` is `raftlab log`.
- `backups` saves the data that a run is about to delete.
"""
