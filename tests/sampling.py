"""Splits the cases of an expensive test between `make test` and `make test-slow`."""

import pytest


def slow(case):
    """A case that only `make test-slow` runs."""
    return pytest.param(case, marks=pytest.mark.slow)


def sample(cases, first=1):
    """All cases, of which `make test` runs only the first ones."""
    return [case if number < first else slow(case) for number, case in enumerate(cases)]
