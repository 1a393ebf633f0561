"""Experiments: inject faults into a cluster under client load, and check Raft's guarantees.

1. `describe.py` defines an experiment, and `catalog.py` finds or generates one.
2. `run.py` runs it on a platform (`platform.py`; `platforms.py` lists them). `runner.py` runs a series.
3. `judge.py` decides the verdict from the `expectations.py` that were met and the `situations.py` that were reached.
4. `show.py` prints it, and `run_folder.py` saves it.
"""
