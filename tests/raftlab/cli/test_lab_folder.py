"""`raftlab init` in a checkout. tests/machines/test_package.py runs it from a wheel."""

import pytest

from raft_zmq.errors import SettingsError
from raftlab.cli.lab_folder import init


def test_lab_is_written_beside_a_virtual_environment(tmp_path):
    (tmp_path / ".venv").mkdir()

    init.main([str(tmp_path)], standalone_mode=False)

    assert (tmp_path / "site.yml").is_file()
    assert (tmp_path / "tools" / "install.sh").is_file()
    assert (tmp_path / "chart" / ".helmignore").is_file()
    assert not list(tmp_path.rglob("*.pyc"))


@pytest.mark.parametrize("name", ["site.yml", ".gitignore", "roles"])
def test_existing_file_is_kept(tmp_path, name):
    (tmp_path / name).write_text("mine")

    with pytest.raises(SettingsError, match=f"{name} already exists"):
        init.main([str(tmp_path)], standalone_mode=False)

    assert [path.read_text() for path in tmp_path.iterdir()] == ["mine"]
