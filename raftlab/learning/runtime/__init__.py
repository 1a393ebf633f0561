"""Run a student's program: load or build it, isolate it, and adapt it to the interface of the Raft core."""
