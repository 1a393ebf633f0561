"""The commands print what the files in tests/outputs have."""

import pytest

from tests.outputs.transcript import FILES, replay
from tests.sampling import slow

pytestmark = pytest.mark.docs


@pytest.mark.smoke
@pytest.mark.parametrize(
    "path", [path if path.stem == "raftctl" else slow(path) for path in FILES], ids=lambda path: path.stem
)
def test_commands_print_the_same_as_before(path):
    assert replay(path) == path.read_text(encoding="utf-8"), "Read the difference, and accept it with `make golden`."
