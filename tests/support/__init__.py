"""Fixtures and helpers that the tests of many folders share."""
