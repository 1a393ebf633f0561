"""Keys derived from the cluster secret, and the folder with the secret."""

import errno
import itertools
import stat
from collections.abc import Callable
from pathlib import Path
from unittest import mock

import pytest
import zmq

from raft_zmq.errors import SettingsError
from raft_zmq.keys import key_folder, pairs
from raft_zmq.keys.pairs import ClientRole, ClientUser

CLIENTS = {"root": ClientRole.ADMIN, "app": ClientRole.READ_WRITE, "viewer": ClientRole.READ_ONLY}
OLD, NEW = "o" * 32, "n" * 32


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    key_folder.generate(tmp_path / "keys", CLIENTS)
    return tmp_path / "keys"


def test_nodes_with_one_secret_have_the_same_keys(folder: Path) -> None:
    node = key_folder.load_node_keys(folder)
    assert node == key_folder.load_node_keys(folder)
    assert node.nodes == (node.own.public,)
    assert zmq.curve_public(node.own.secret) == node.own.public
    assert set(node.clients.values()) == {ClientUser(name, role) for name, role in CLIENTS.items()}


def test_derived_keys_stay_the_same_in_every_version() -> None:
    assert pairs.node_pair(OLD).public == b"^XK(QcFh?05AC5KP!bFXWbq$kt+X6V/zhp?MX2ct"
    assert pairs.client_pair(OLD, "app").public == b"t)j<ud[ooa*R*LI0KWLgH&5Ab]:bJOX2S4WG/ZhR"


def test_a_client_is_known_by_its_derived_key(folder: Path) -> None:
    client = key_folder.load_client_keys(folder, "app")
    node = key_folder.load_node_keys(folder)
    assert client.servers[0] == node.own.public
    assert key_folder.KeyRing(folder).client_of(client.own.public.decode()) == ClientUser("app", ClientRole.READ_WRITE)


def test_a_revoked_client_is_not_accepted(folder: Path) -> None:
    client = key_folder.load_client_keys(folder, "app")
    (folder / "clients.yaml").write_text("app: {role: none}\nroot: {role: admin}")
    assert key_folder.KeyRing(folder).client_of(client.own.public.decode()).role is ClientRole.NONE
    with pytest.raises(SettingsError, match="app is revoked"):
        key_folder.load_client_keys(folder, "app")


def test_a_new_client_in_a_pod_only_has_to_wait(folder: Path) -> None:
    with pytest.raises(SettingsError, match="Add it"):
        key_folder.load_client_keys(folder, "shop")
    (folder / "..data").symlink_to(folder)
    with pytest.raises(SettingsError, match=r"auth\.clients\.shop\.role, wait up to two minutes"):
        key_folder.load_client_keys(folder, "shop")


def test_each_step_of_a_rotation_accepts_its_neighbors(folder: Path) -> None:
    """Nodes reload their keys at different times, so two successive steps must accept each other."""
    steps = []
    for lines in (OLD, f"{OLD}\nnext {NEW}", f"{OLD}\n{NEW}", NEW):
        (folder / "cluster.secret").write_text(lines)
        steps.append((key_folder.load_node_keys(folder), key_folder.load_client_keys(folder, "app")))
    for (before, _), (after, _) in itertools.pairwise(steps):
        assert before.own.public in after.nodes
        assert after.own.public in before.nodes
    prepared = steps[1][1]  # valid for all later steps
    for node, _ in steps[1:]:
        assert node.own.public in prepared.servers
        assert prepared.own.public.decode() in node.clients


def test_secret_in_utf_16_is_the_same(folder: Path) -> None:
    """As PowerShell saves the output of a command."""
    used = key_folder.load_node_keys(folder).own
    secret = folder / "cluster.secret"
    secret.write_text(secret.read_text(), encoding="utf-16")
    assert key_folder.load_node_keys(folder).own == used


def test_secrets_are_for_their_owner_alone(folder: Path) -> None:
    assert [stat.S_IMODE(path.stat().st_mode) for path in (folder, folder / "cluster.secret")] == [0o700, 0o600]


def test_secrets_do_not_show_when_printed(folder: Path) -> None:
    node, client = key_folder.load_node_keys(folder), key_folder.load_client_keys(folder, "app")
    for secret in (node.own.secret.decode(), client.own.secret.decode()):
        assert secret not in f"{node} {client}"


def test_file_from_the_charts_record_revokes_a_listed_client(folder: Path) -> None:
    ring, key = key_folder.KeyRing(folder), key_folder.load_client_keys(folder, "app").own.public.decode()
    assert ring.client_of(key)

    (folder / "revoked.app").touch()
    ring.refresh()

    assert (ring.client_of(key).role, ring.current.revoked) == (ClientRole.NONE, {"app"})
    with pytest.raises(SettingsError, match="app is revoked"):
        key_folder.load_client_keys(folder, "app")


def test_a_secret_is_never_overwritten(folder: Path) -> None:
    before = (folder / "cluster.secret").read_bytes()
    with pytest.raises(SettingsError, match="already has a cluster secret"):
        key_folder.generate(folder, {})
    assert (folder / "cluster.secret").read_bytes() == before


def test_old_keys_folder_keeps_clients_and_roles(tmp_path: Path) -> None:
    """Version ec09934 had a pair for each client, whose public key was in clients.yaml."""
    (tmp_path / "service.secret").write_text("x" * 40)
    listed = "ops: {public_key: k, role: admin}\nshop: {public_key: k, role: read-write, also_accepted: [k]}\n"
    (tmp_path / "clients.yaml").write_text(listed)
    with pytest.raises(SettingsError, match=rf"`raftctl keys generate --dir {tmp_path}`, which keeps the clients"):
        key_folder.load_node_keys(tmp_path)
    assert key_folder.generate(tmp_path, {"viewer": ClientRole.READ_ONLY}) == ["ops", "shop", "viewer"]
    roles = {name: record.role for name, record in key_folder.read_clients(tmp_path).items()}
    assert roles == {"ops": ClientRole.ADMIN, "shop": ClientRole.READ_WRITE, "viewer": ClientRole.READ_ONLY}
    assert key_folder.load_client_keys(tmp_path, "shop").servers == (key_folder.load_node_keys(tmp_path).own.public,)


def test_comments_in_the_list_of_clients_stay(tmp_path: Path) -> None:
    """Somebody wrote the list first, and then creates the secret."""
    (tmp_path / "clients.yaml").write_text("# of the shop\nshop: {role: read-write}  # ask Ann\n")
    assert key_folder.generate(tmp_path, {"ops": ClientRole.ADMIN}) == ["shop", "ops"]
    text = (tmp_path / "clients.yaml").read_text()
    assert text == "# of the shop\nshop: {role: read-write}  # ask Ann\n\nops:\n  role: admin\n"


def test_unreadable_list_of_clients_stays(tmp_path: Path) -> None:
    (tmp_path / "clients.yaml").write_text("ops: {role")
    with pytest.raises(SettingsError, match=r"clients\.yaml"):
        key_folder.generate(tmp_path, {})
    assert [(path.name, path.read_text()) for path in tmp_path.iterdir()] == [("clients.yaml", "ops: {role")]


def test_a_folder_that_cannot_be_written_is_named(tmp_path: Path) -> None:
    (tmp_path / "file").write_text("")
    with pytest.raises(SettingsError, match=r"^Cannot write keys to .*file/keys"):
        key_folder.generate(tmp_path / "file" / "keys", {})


@pytest.mark.parametrize("name", ["", "../n1", ".hidden", "n 1", "x" * 254])
def test_names_of_clients_are_checked(name: str, tmp_path: Path) -> None:
    with pytest.raises(SettingsError, match=r"^The client name"):
        key_folder.generate(tmp_path / "keys", {name: ClientRole.ADMIN})
    assert not (tmp_path / "keys").exists()


@pytest.mark.parametrize(
    ("harm", "expected"),
    [
        (Path.unlink, "raftctl keys generate"),
        (lambda path: path.write_text(""), "found nothing"),
        (lambda path: path.write_text("hunter2"), "at least 32 characters"),
        (lambda path: path.write_text(f"previous {OLD}"), "at least 32 characters"),
        (lambda path: path.write_text(f"next {OLD}"), "a line without `next`"),
        (lambda path: path.write_bytes(b"\xff" * 40), "Copy the file from another node"),
    ],
)
def test_a_wrong_secret_is_named_and_not_quoted(harm: Callable[[Path], object], expected: str, folder: Path) -> None:
    harm(folder / "cluster.secret")
    with pytest.raises(SettingsError) as caught:
        key_folder.load_node_keys(folder)
    text = str(caught.value)
    assert str(folder / "cluster.secret") in text
    assert expected in text
    assert "\n" not in text
    assert not any(secret in text for secret in (OLD, "hunter2"))


@pytest.mark.parametrize(
    "content",
    [
        "[1, 2]",
        "app: {}",
        "app: {role: king}",
        "app: {role: admin, extra: 1}",
        "a b: {role: admin}",
        "app: {role",
    ],
)
def test_invalid_list_of_clients_is_rejected(content: str, folder: Path) -> None:
    (folder / "clients.yaml").write_text(content)
    with pytest.raises(SettingsError, match=r"expected|invalid") as caught:
        key_folder.load_node_keys(folder)
    assert "\n" not in str(caught.value)


@pytest.mark.parametrize("read", [key_folder.read_secrets, key_folder.read_clients])
def test_a_lack_of_open_files_does_not_suggest_new_keys(read: Callable[[Path], object], folder: Path) -> None:
    error = OSError(errno.EMFILE, "Too many open files")
    with (
        mock.patch.object(Path, "read_text", side_effect=error),
        mock.patch.object(Path, "read_bytes", side_effect=error),
        pytest.raises(SettingsError, match="raise the open file limit") as caught,
    ):
        read(folder)
    assert "generate" not in str(caught.value)
