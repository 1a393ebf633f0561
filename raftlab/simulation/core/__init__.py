"""Simulate a cluster in one thread and in simulated time, with random faults."""
