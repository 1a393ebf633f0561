"""Generates the reference pages from the code: `python -m tools.reference`, which `make golden` runs."""
