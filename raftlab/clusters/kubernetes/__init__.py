"""Releases, pods and their logs, through kubectl.

Start with `release.py`, which runs kubectl, and `pods.py`, which finds the nodes. `diagnosis` explains why a deployment
does not work. `privileged_faults.py` and `partition_proof.py` run inside the lab's pods.
"""
