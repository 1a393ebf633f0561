"""Run the lessons on a solution of the MIT 6.5840 lab.

The scenarios are those of every other program. examine.py gives them a single server (solo.py) and clusters
(cluster.py) that run in one Go process on a simulated clock (simulation.py). Both use only what every solution shows:
its RPCs (dialect.py), GetState, Start, the apply channel and the Persister.
"""
