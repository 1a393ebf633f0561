"""Splits the cases of an expensive test between `make test` and `make test-all`."""

import pytest


def slow(*values):
    """A case that `make test` leaves out."""
    return pytest.param(*values, marks=pytest.mark.slow)


def sample(cases, first=1):
    """All cases, of which all but the first ones are slow."""
    return [case if number < first else slow(case) for number, case in enumerate(cases)]
