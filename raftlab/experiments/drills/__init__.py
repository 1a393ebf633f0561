"""Drills: a cluster with an injected problem, where the operator sees only what they would see in production."""
