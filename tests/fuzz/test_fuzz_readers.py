"""The readers of tests/fuzz with random inputs, and with inputs that once caused an error."""

import random
from pathlib import Path

import hypothesis.strategies as st
import pytest
from hypothesis import given, settings

from tests import fuzz
from tests.fuzz.mutate import mutate
from tests.fuzz.readers import READERS
from tests.fuzz.samples import SAMPLES

CORPUS = Path(fuzz.__file__).parent / "corpus"
FEW_EXAMPLES = settings(max_examples=30, database=None)
KEPT = sorted(CORPUS.glob("*/*"))


@pytest.mark.parametrize("path", KEPT, ids=lambda path: f"{path.parent.name}-{path.name}")
def test_inputs_of_earlier_errors(path):
    READERS[path.parent.name](path.read_bytes())


@pytest.mark.parametrize("reader", READERS)
def test_valid_inputs(reader):
    for sample in SAMPLES[reader]():
        READERS[reader](sample)


@pytest.mark.parametrize("reader", READERS)
@given(data=st.binary(max_size=300))
@FEW_EXAMPLES
def test_any_bytes(reader, data):
    READERS[reader](data)


@pytest.mark.parametrize("reader", READERS)
@given(draw=st.data(), changes=st.lists(st.tuples(st.integers(0, 4200), st.integers(0, 255)), min_size=1, max_size=4))
@FEW_EXAMPLES
def test_valid_inputs_with_some_bytes_changed(reader, draw, changes):
    data = bytearray(draw.draw(st.sampled_from(SAMPLES[reader]())))
    for position, value in changes:
        data[position % len(data)] = value
    READERS[reader](bytes(data))


@pytest.mark.parametrize("reader", ["wire", "log", "snapshot"])
@given(draw=st.data(), seed=st.integers(0, 2**32), times=st.integers(1, 5))
@FEW_EXAMPLES
def test_mutated_inputs_of_a_valid_format(reader, draw, seed, times):
    rng = random.Random(seed)
    sample = draw.draw(st.sampled_from(SAMPLES[reader]()))
    for _ in range(times):
        sample = mutate(reader, sample, rng) or sample
    READERS[reader](sample)
