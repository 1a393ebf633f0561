"""The steps of a rotation, and the places in which they find the secret."""

import base64
import io
import json

import pytest

from raft_zmq.cli.secret_stores import KubernetesSecret, SecretFile
from raft_zmq.errors import RaftLabError, SettingsError
from raft_zmq.keys import rotation
from raft_zmq.keys.key_folder import parse_secrets

OLD, NEW, THIRD = "o" * 32, "n" * 32, "t" * 32
STABLE, ADDED, USED = f"{OLD}\n", f"{OLD}\nnext {NEW}\n", f"{OLD}\n{NEW}\n"


def perform(step, text):
    return rotation.to_text(rotation.STEPS[step](parse_secrets(text.encode(), "the test")))


@pytest.mark.parametrize(
    ("before", "step", "after"),
    [
        (STABLE, "add", f"{OLD}\nnext {THIRD}\n"),
        (ADDED, "add", ADDED),
        (ADDED, "use", USED),
        (USED, "use", USED),
        (USED, "retire", f"{NEW}\n"),
        (STABLE, "retire", STABLE),
        (ADDED, "replace", f"{THIRD}\n"),
    ],
)
def test_step_follows_from_the_file(monkeypatch, before, step, after):
    monkeypatch.setattr("secrets.token_hex", lambda _: THIRD)

    assert perform(step, before) == after


@pytest.mark.parametrize(
    ("text", "step", "due"), [(STABLE, "use", "add"), (ADDED, "retire", "use"), (USED, "add", "retire")]
)
def test_step_out_of_order_names_the_one_that_is_due(text, step, due):
    with pytest.raises(RaftLabError, match=f"the step `{due}`"):
        perform(step, text)


def test_file_keeps_its_mode_and_its_link(tmp_path):
    target = tmp_path / "shared"
    target.write_text(ADDED)
    target.chmod(0o640)
    (tmp_path / "cluster.secret").symlink_to(target)
    store = SecretFile(tmp_path)

    store.write(rotation.use(store.secrets))

    assert (target.read_text(), target.stat().st_mode & 0o777) == (USED, 0o640)


def test_copy_in_a_pod_is_not_trusted(tmp_path):
    (tmp_path / "..data").mkdir()

    with pytest.raises(SettingsError, match="--secret-json"):
        SecretFile(tmp_path)


def encoded(text):
    return {"cluster.secret": base64.b64encode(text.encode()).decode()}


@pytest.mark.parametrize(("before", "change"), [(ADDED, {"data": encoded(USED)}), (USED, {})])
def test_patch_applies_only_to_the_version_that_was_read(capsys, before, change):
    secret = {"metadata": {"name": "raft-secret", "resourceVersion": "7"}, "data": encoded(before)}
    store = KubernetesSecret(io.BytesIO(json.dumps(secret).encode()))

    store.write(rotation.use(store.secrets))

    assert json.loads(capsys.readouterr().out) == {"metadata": {"resourceVersion": "7"}, **change}


@pytest.mark.parametrize("given", ["", OLD, "[]", '{"metadata": {"resourceVersion": "7"}}'])
def test_other_input_is_refused_without_quoting_it(given):
    with pytest.raises(SettingsError, match="expected a Secret") as raised:
        KubernetesSecret(io.BytesIO(given.encode()))

    assert OLD not in str(raised.value)
