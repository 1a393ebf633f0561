"""Experiments: inject faults into a cluster under client load, and check Raft's guarantees.

1. `commands` is the command line, and `plan` says what an experiment does.
2. `run.py` runs it on a platform, and `runner.py` runs a series. Start there.
3. `platform.py` is the interface, and `platforms.py` lists the implementations in `our_nodes` and `other_servers`.
   `fault_injectors.py` has the faults that work on any server.
4. `judging` decides the verdict, `show.py` prints it, and `run_folder.py` saves it.

`own_deployment` builds and deploys a user's manifests, and tests them with a fixed series of experiments.
"""
