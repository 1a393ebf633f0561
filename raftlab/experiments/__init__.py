"""Experiments: inject faults into a cluster under client load, and check Raft's guarantees.

`experiment.py` defines the file format, and `read.py` reads it. `runner.py` runs a series of experiments, `run.py` runs
a single one on a platform, and `expectations.py` compares the evidence with its expectations. `platform.py` defines the
platform interface, and `platforms.py` lists the implementations.
"""
