"""The commands print what the files in tests/outputs have."""

import pytest

from tests.outputs.transcript import FILES, replay
from tests.support.sampling import nightly, slow

pytestmark = pytest.mark.processes


def at_its_level(path):
    if path.stem == "raftctl":
        return path
    return nightly(path) if path.stem == "learn" else slow(path)


@pytest.mark.smoke
@pytest.mark.parametrize("path", [at_its_level(path) for path in FILES], ids=lambda path: path.stem)
def test_commands_print_the_same_as_before(path):
    assert replay(path) == path.read_text(encoding="utf-8"), "Read the difference, and accept it with `make golden`."
