"""Collect the evidence about a Helm release or local nodes, for the role `logs`. raftlab.verdict judges it."""
