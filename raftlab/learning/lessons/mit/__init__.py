"""Run the lessons on a solution to the MIT 6.5840 lab.

The scenarios are the same as for any other program. examine.py provides them with a single server (solo.py) and
clusters (cluster.py) that run in one Go process on a simulated clock (simulation.py). Both rely only on what every
solution exposes: its RPCs (dialect.py), GetState, Start, the apply channel and the Persister.
"""
