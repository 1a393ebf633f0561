"""Experiments: inject faults into a cluster while clients work, and check what Raft promises.

`experiment.py` is the file format, and `read.py` reads a file. `runner.py` runs one file after the other, `run.py` one
of them on a platform, and `expectations.py` compares the evidence with what the file expects. `platform.py` says what a
platform is, and `platforms.py` lists all.
"""
