"""Build solutions to the Raft lab of MIT 6.5840 (formerly 6.824) without modifying their files.

solution.py finds a solution, and build.py compiles it with one of the two programs in go/: a server for experiments, or
the simulation that the lessons control.
"""
