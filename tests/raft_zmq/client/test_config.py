"""The client configuration, and errors in it."""

import pytest

from raft_zmq.client.config import ClientConfig, Endpoint, as_config, load, parse_endpoint, to_yaml
from raft_zmq.errors import SettingsError
from raft_zmq.keys.key_folder import generate, load_client_keys
from raft_zmq.keys.pairs import ClientRole


@pytest.fixture
def write(tmp_path):
    def write_file(text: str):
        file = tmp_path / "client.yaml"
        file.write_text(text)
        return file

    return write_file


def test_endpoints_may_have_names(write):
    config = load(write("auth: none\nendpoints: [n1=127.0.0.1:7001, 'service-raft:6000']\n"))
    assert config.cluster_id == "raft"
    assert config.endpoints == (Endpoint("n1", "127.0.0.1:7001"), Endpoint("", "service-raft:6000"))
    assert config.keys is None


def test_printed_config_can_be_loaded(write, tmp_path):
    generate(tmp_path / "keys", {"lab": ClientRole.ADMIN})
    printed = ClientConfig(
        cluster_id="c", endpoints=(Endpoint("n1", "h:1"),), keys=load_client_keys(tmp_path / "keys", "lab")
    )
    assert to_yaml(load(write(to_yaml(printed)))) == to_yaml(printed)


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("", "the file is empty"),
        ("a: [", "not valid YAML: "),
        ("auth: none\nendpoints: []", "length >= 1"),
        ("auth: both\nendpoints: ['h:1']", "'both'"),
        ("auth: none\nendpoints: ['h:1']\ncolour: red", "unknown field `colour`"),
        ("auth: none\nendpoints: ['h']", "expected id=host:port or host:port, found 'h'"),
        ("endpoints: ['h:1']", "server_public_key: expected 40 characters of Z85, found 0"),
    ],
)
def test_error_names_the_file_and_the_problem(write, text, problem):
    file = write(text)
    with pytest.raises(SettingsError) as raised:
        load(file)
    assert str(raised.value).startswith(f"client configuration {file}:")
    assert problem in str(raised.value)
    assert "\n" not in str(raised.value)


def test_spaces_are_not_part_of_an_endpoint():
    assert parse_endpoint("n1 = [::1]:6000") == Endpoint("n1", "[::1]:6000")


@pytest.mark.parametrize(
    "text", ["", "host", ":1", "host:0", "host:65536", "host:x", "=host:1", "http://host:6000", "n1=host:6001:6000"]
)
def test_invalid_endpoint_is_rejected(text):
    with pytest.raises(SettingsError):
        parse_endpoint(text)


def test_dict_has_the_fields_of_the_file(write):
    from_file = load(write("auth: none\nendpoints: [n1=127.0.0.1:7001]"))
    assert as_config({"auth": "none", "endpoints": ["n1=127.0.0.1:7001"]}) == from_file


@pytest.mark.parametrize(
    "source",
    [
        "auth: curve\nclient_secret_key: hunter2\n",
        '{"client_secret_key": "hunter2"}',
        b"client_secret_key: hunter2",
        {"client_secret_key": "hunter2"},
    ],
)
def test_error_does_not_show_the_secret_key(source):
    with pytest.raises(SettingsError, match="Pass the path") as caught:
        as_config(source)
    assert "hunter2" not in f"{caught.value} {caught.value.__cause__}"
