import pytest

from tests.released import OldVersion, from_commit


@pytest.fixture(scope="session")
def old(tmp_path_factory: pytest.TempPathFactory) -> OldVersion:
    """The last release."""
    return OldVersion(tmp_path_factory.mktemp("old"), from_commit.build(tmp_path_factory.mktemp("sources")))
