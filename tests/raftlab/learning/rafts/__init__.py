"""Correct and mistaken Rafts, as students could write them."""

from pathlib import Path

RAFTS = Path(__file__).parent
