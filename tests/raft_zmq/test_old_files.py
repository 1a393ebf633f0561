"""Stored settings files stay readable, even with fields that the manual no longer shows."""

from collections.abc import Callable, Iterator
from typing import Any

import pytest

from raft_zmq import old_files
from raft_zmq.client import config
from raft_zmq.errors import SettingsError
from raft_zmq.keys import key_folder
from raft_zmq.keys.pairs import ClientRole
from raft_zmq.old_files import RETIRED_SETTINGS
from raft_zmq.settings import load
from tests.raft_zmq.lone_node import lone_node

pytestmark = pytest.mark.filterwarnings("default::FutureWarning")


@pytest.fixture(autouse=True)
def new_process() -> Iterator[None]:
    """Forget the warnings of other tests."""
    old_files.warn.cache_clear()
    yield
    old_files.warn.cache_clear()


def warns_once(use: Callable[[], Any], message: str) -> Any:
    """Read a file twice, and return the result. Only the first read warns."""
    with pytest.warns(FutureWarning, match=message) as warned:
        result = use()
    assert len(warned) == 1
    use()
    return result


def test_settings_file_may_have_retired_settings(tmp_path):
    file = tmp_path / "node.yaml"
    file.write_text("".join(f"{name}: 7\n" for name in RETIRED_SETTINGS))
    settings = lone_node(tmp_path)
    assert warns_once(lambda: load(settings, {}, file), "no longer have any effect") == load(settings, {})
    assert load({**settings, "members": ""}, {}, file).core_config("disk").initial_members == ()


def test_variable_of_a_retired_setting_is_unknown(tmp_path):
    with pytest.raises(SettingsError, match="pre_vote"):
        load(lone_node(tmp_path), {"RAFT_PRE_VOTE": "true"})


def test_client_file_may_name_a_keys_directory(tmp_path):
    key_folder.generate(tmp_path / "keys", {"lab": ClientRole.ADMIN})
    file = tmp_path / "client.yaml"
    file.write_text("endpoints: ['h:1']\nkeys_dir: keys\nclient_name: lab\n")

    loaded = warns_once(lambda: config.load(file), "raftctl keys client")

    assert loaded.keys.own == key_folder.load_client_keys(tmp_path / "keys", "lab").own


def test_dict_cannot_name_a_keys_directory():
    with pytest.raises(SettingsError, match=r"unknown field `keys_dir`.*Pass the path"):
        config.as_config({"endpoints": ["h:1"], "keys_dir": "keys", "client_name": "lab"})
