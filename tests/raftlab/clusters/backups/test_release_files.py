"""The values and the Secret beside a backup, with stand-ins for kubectl and Helm."""

import base64
import json
import subprocess
from contextlib import nullcontext
from functools import partial

import pytest
import yaml

from raft_zmq.errors import RaftLabError, SettingsError
from raftlab.clusters.backups import release_files
from raftlab.clusters.backups.release_files import save
from raftlab.clusters.backups.restored_keys import UnclearKeysError
from raftlab.clusters.kubernetes.release import Release
from tests.support.kubectl import FORBIDDEN, Exit, chart_nodes, made

RELEASE = Release("prod", "shop", "raft")
KEYS = {"cluster.secret": "b2xk"}
LABELS = {"app.kubernetes.io/instance": "raft", "app.kubernetes.io/managed-by": "Helm", "helm.sh/chart": "raft-0.9.0"}
SECRET = {"metadata": {"name": "keys", "namespace": "shop", "uid": "1", "labels": LABELS}, "data": KEYS}
CONFIG = {"name": "config", "projected": {"sources": [{"configMap": {}}, {"secret": {"name": "keys"}}]}}
NODES = chart_nodes("raft", LABELS, replicas=5, volumes=[CONFIG])
REVISIONS = [
    {"revision": number, "status": status, "chart": "raft-0.9.0"}
    for number, status in enumerate(["superseded", "deployed", "failed"], start=1)
]


put_back = partial(release_files.put_back, keys="saved")


VALUES = "^helm .* get values --revision=2"
HISTORY = "^helm .* history raft"


@pytest.fixture
def cluster(kubectl):
    """It has the release while a backup is saved, and has lost the Secret when it is restored."""
    kubectl.objects = [NODES]
    kubectl.replies["^helm "] = FORBIDDEN
    kubectl.replies[HISTORY] = json.dumps(REVISIONS)
    kubectl.replies[VALUES] = '{"backup": {"schedule": "0 3 * * *"}}'
    kubectl.replies["get secret keys --output=json"] = json.dumps(SECRET)
    return kubectl


def forbid_saving(cluster):
    cluster.replies["^helm | get statefulsets "] = FORBIDDEN


def created(cluster):
    return [json.loads(call.text) for call in cluster.calls if call.text]


@pytest.fixture
def backup(cluster, tmp_path):
    save(RELEASE, tmp_path / "a")
    return tmp_path / "a"


def test_files_are_private(backup):
    modes = {file.name: file.stat().st_mode & 0o777 for file in backup.parent.iterdir()}

    assert modes == {"a.values.yaml": 0o600, "a.secret.yaml": 0o600}


def test_values_are_those_in_force(backup):
    saved = yaml.safe_load(backup.with_suffix(".values.yaml").read_text())

    assert saved == {"backup": {"schedule": "0 3 * * *"}, "replicas": 5}


def test_tag_that_helm_would_read_as_a_number_is_quoted(cluster, tmp_path):
    cluster.replies[VALUES] = '{"image": {"tag": "1234e56"}}'

    save(RELEASE, tmp_path / "a")

    assert "tag: '1234e56'" in (tmp_path / "a.values.yaml").read_text()


def test_override_for_one_upgrade_is_not_saved(cluster, tmp_path):
    cluster.replies[VALUES] = '{"upgradeWithout": "raft-1"}'

    save(RELEASE, tmp_path / "a")

    assert "upgradeWithout" not in (tmp_path / "a.values.yaml").read_text()


def test_values_of_a_parent_chart_are_not_saved(cluster, tmp_path):
    cluster.replies[HISTORY] = json.dumps([{**REVISIONS[1], "chart": "shop-1.0.0"}])

    assert "shop-1.0.0" in save(RELEASE, tmp_path / "a")[0]
    assert not (tmp_path / "a.values.yaml").exists()


@pytest.mark.parametrize(("ignored", "warns"), [("*.yaml", False), ("", True)])
def test_file_that_git_would_commit_is_named(cluster, tmp_path, ignored, warns):
    subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
    (tmp_path / ".gitignore").write_text(ignored)

    assert ("Git does not ignore it" in save(RELEASE, tmp_path / "a")[1]) == warns


def test_renamed_secret_that_git_would_commit_is_named(cluster, tmp_path):
    subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
    (tmp_path / ".gitignore").write_text("a.*")
    (tmp_path / "a.secret.yaml").write_text(yaml.safe_dump(SECRET))

    (warning,) = [line for line in save(RELEASE, tmp_path / "a") if "Git does not ignore it" in line]

    assert "earlier.a.secret.yaml" in warning


@pytest.mark.parametrize("may_read", [True, False])
@pytest.mark.parametrize("kind", ["values", "secret"])
def test_file_of_the_user_is_neither_changed_nor_restored(cluster, tmp_path, kind, may_read):
    own = tmp_path / f"prod.{kind}.yaml"
    own.write_text("mine: true")
    if not may_read:
        forbid_saving(cluster)

    with pytest.raises(RaftLabError, match="did not write"):
        save(RELEASE, tmp_path / "prod")

    assert own.read_text() == "mine: true"
    assert str(own) not in str(put_back(RELEASE, tmp_path / "prod"))


@pytest.mark.parametrize("has_values", [True, False])
def test_backup_does_not_get_the_keys_of_an_earlier_one_by_hand(cluster, tmp_path, has_values):
    retired = yaml.safe_dump(SECRET | {"data": {"cluster.secret": "cmV0aXJlZA=="}})
    (tmp_path / "a.secret.yaml").write_text(retired)
    if has_values:
        (tmp_path / "a.values.yaml").write_text("mine: true")

    with pytest.raises(RaftLabError) if has_values else nullcontext():
        save(RELEASE, tmp_path / "a")
    put_back(RELEASE, tmp_path / "a")

    assert [secret["data"] for secret in created(cluster)] == ([] if has_values else [KEYS])
    assert ((tmp_path / "a.values.yaml").read_text() == "mine: true") == has_values
    assert (tmp_path / "earlier.a.secret.yaml").read_text() == retired


@pytest.mark.parametrize(
    "text",
    [
        yaml.safe_dump({"metadata": {"name": "keys", "namespace": "shop"}, "data": KEYS}),
        yaml.safe_dump(SECRET | {"data": {"password": "b2xk"}}),
        "metadata: null",
    ],
    ids=["manifest", "another Secret", "no Secret"],
)
def test_secret_that_a_backup_leaves_alone_is_not_restored(cluster, tmp_path, text):
    (tmp_path / "prod.secret.yaml").write_text(text)

    with pytest.raises(RaftLabError, match="did not write"):
        save(RELEASE, tmp_path / "prod")
    put_back(RELEASE, tmp_path / "prod")

    assert (tmp_path / "prod.secret.yaml").read_text() == text
    assert created(cluster) == []


def test_unparsable_file_of_the_user_is_named(cluster, tmp_path):
    (tmp_path / "prod.secret.yaml").write_text("a: {{ template")

    with pytest.raises(RaftLabError, match=r"did not write the existing .*prod\.secret\.yaml"):
        save(RELEASE, tmp_path / "prod")


@pytest.mark.parametrize(
    ("program", "problem", "saved"),
    [
        ("helm", "helm is not on PATH", ["a.secret.yaml"]),
        ("kubectl", "The connection to the server was refused", []),
    ],
)
def test_file_that_cannot_be_saved_fails_the_backup(cluster, backup, program, problem, saved):
    def fail(_):
        raise SettingsError(problem)

    cluster.replies[f"^{program}"] = fail

    with pytest.raises(RaftLabError, match=problem):
        save(RELEASE, backup)

    assert [file.name for file in backup.parent.glob("a.*")] == saved, "the earlier backup's files are moved away"


def test_release_from_helm_template_has_no_values_to_save(cluster, tmp_path):
    cluster.replies[HISTORY] = Exit("Error: release: not found")

    assert "lacks the release's values" in save(RELEASE, tmp_path / "a")[0]
    assert (tmp_path / "a.secret.yaml").exists()


def test_backup_without_permission_does_not_get_the_keys_of_an_earlier_one(cluster, backup):
    forbid_saving(cluster)

    assert "forbidden" in save(RELEASE, backup)[0]
    assert put_back(RELEASE, backup)["values_file"] == ""
    assert created(cluster) == []
    assert backup.with_name("earlier.a.secret.yaml").exists()


@pytest.mark.parametrize("by_hand", [False, True])
def test_same_release_gets_both_back_on_a_new_cluster(cluster, backup, by_hand):
    if by_hand:
        backup.with_suffix(".values.yaml").write_text("null\n")
        backup.with_suffix(".secret.yaml").write_text(yaml.safe_dump(SECRET))

    result = put_back(Release("new", "shop", "raft"), backup)

    (secret,) = created(cluster)
    assert secret["data"] == KEYS
    assert secret["metadata"]["annotations"]["meta.helm.sh/release-name"] == "raft"
    assert secret["metadata"]["annotations"]["helm.sh/resource-policy"] == "keep"
    assert "helm.sh/chart" not in secret["metadata"]["labels"]
    assert result["values_file"] == f"{backup}.values.yaml"
    assert "Repeat any later rotation or revocation" in result["message"]


@pytest.mark.parametrize("by_hand", [False, True])
@pytest.mark.parametrize("other", [Release("prod", "test", "raft"), Release("prod", "shop", "second")])
def test_other_release_gets_neither(cluster, backup, other, by_hand):
    if by_hand:
        backup.with_suffix(".values.yaml").write_text("replicas: 5\n")
        backup.with_suffix(".secret.yaml").write_text(yaml.safe_dump(SECRET))

    assert put_back(other, backup)["values_file"] == ""
    assert created(cluster) == []


def test_export_of_the_charts_secret_needs_no_uid(cluster, tmp_path):
    metadata = {"name": "keys", "namespace": "shop", "labels": LABELS}
    (tmp_path / "a.secret.yaml").write_text(yaml.safe_dump(SECRET | {"metadata": metadata}))

    put_back(RELEASE, tmp_path / "a")

    assert [secret["data"] for secret in created(cluster)] == [KEYS]


def test_own_secret_may_come_from_another_chart(cluster, backup):
    metadata = SECRET["metadata"] | {"labels": {"app.kubernetes.io/instance": "vault"}}
    backup.with_suffix(".values.yaml").write_text("auth: {existingSecret: keys}")
    backup.with_suffix(".secret.yaml").write_text(yaml.safe_dump(SECRET | {"metadata": metadata}))

    assert put_back(RELEASE, backup)["values_file"]
    assert [secret["data"] for secret in created(cluster)] == [KEYS]
    assert created(cluster)[0]["metadata"] == {"name": "keys", "namespace": "shop"}, "Helm must not adopt it"


def test_values_of_unknown_origin_are_not_called_foreign(backup):
    backup.with_suffix(".values.yaml").write_text("auth: {mode: none}")
    backup.with_suffix(".secret.yaml").write_text("")

    assert "do not name the release raft" in put_back(RELEASE, backup)["message"]


def test_values_of_the_lab_come_with_a_warning(backup):
    backup.with_suffix(".values.yaml").write_text("raft: {fault_injection: true}")

    assert "allow fault injection" in put_back(RELEASE, backup)["message"]


def test_restore_without_a_saved_secret_does_not_promise_the_old_keys(cluster, backup):
    cluster.replies["get secret keys --output=json"] = FORBIDDEN
    save(RELEASE, backup)

    message = put_back(RELEASE, backup)["message"]

    assert "No Secret was saved" in message
    assert "saved keys" not in message


def survive(cluster, *names, keys=KEYS):
    labels = {"app.kubernetes.io/instance": "raft", "app.kubernetes.io/component": "server"}
    for name in names:
        cluster.objects.append(made("Secret", name, labels) | {"data": keys if name == "keys" else {"has-keys": ""}})


@pytest.mark.parametrize("survivors", [(), ("keys",), ("raft-record",)])
def test_restore_asks_unless_the_secret_and_the_record_have_survived(cluster, backup, survivors):
    survive(cluster, *survivors)

    with pytest.raises(UnclearKeysError):
        put_back(RELEASE, backup, keys="")

    assert [call.line for call in cluster.calls if {"create", "apply"} & set(call.words)] == []


@pytest.mark.parametrize(("keys", "survivors"), [("", ("keys", "raft-record")), ("saved", ("keys",))])
def test_existing_secret_stays(cluster, backup, keys, survivors):
    survive(cluster, *survivors)

    assert "stays as it is" in put_back(RELEASE, backup, keys=keys)["message"]
    assert created(cluster) == []


def test_new_keys_replace_the_saved_ones(cluster, backup):
    put_back(RELEASE, backup, keys="new")

    (secret,) = created(cluster)
    assert secret["metadata"]["name"] == "keys"
    assert len(base64.b64decode(secret["data"]["cluster.secret"])) == 64


def test_saved_keys_are_neither_ignored_nor_put_over_others(cluster, backup):
    survive(cluster, "keys", "raft-record", keys={"cluster.secret": "bmV3"})

    with pytest.raises(SettingsError, match="other keys than the saved ones"):
        put_back(RELEASE, backup, keys="saved")

    assert "other keys than the saved ones" in put_back(RELEASE, backup, keys="")["message"]
    assert created(cluster) == []


def test_scheduled_backup_can_get_new_keys_beside_a_record(cluster, tmp_path):
    survive(cluster, "raft-record")
    with pytest.raises(UnclearKeysError):
        put_back(RELEASE, tmp_path / "scheduled", keys="")

    assert "your Secret own" in put_back(RELEASE, tmp_path / "scheduled", keys="", existing_secret="own")["message"]
    put_back(RELEASE, tmp_path / "scheduled", keys="new")

    assert [secret["metadata"]["name"] for secret in created(cluster)] == ["raft-secret"]


def test_new_namespace_needs_no_choice(cluster, backup):
    assert "clients need new keys" in put_back(Release("prod", "test", "raft"), backup, keys="")["message"]


@pytest.mark.parametrize(("suffix", "text"), [(".secret.yaml", ""), (".values.yaml", "a: [confidential")])
def test_damaged_file_is_named_before_any_change(cluster, backup, suffix, text):
    backup.with_suffix(suffix).write_text(text)

    with pytest.raises(SettingsError, match=f"a{suffix}") as raised:
        put_back(RELEASE, backup)

    assert "confidential" not in str(raised.value)
    assert created(cluster) == []


def test_damaged_secret_from_a_backup_by_hand_does_not_lead_to_new_keys(cluster, tmp_path):
    (tmp_path / "a.secret.yaml").write_text(yaml.safe_dump(SECRET) + "cut off: 'here")

    with pytest.raises(SettingsError, match=r"a\.secret\.yaml"):
        put_back(RELEASE, tmp_path / "a")


def test_no_earlier_secret_is_overwritten(cluster, tmp_path):
    exported = [yaml.safe_dump(SECRET | {"data": {"cluster.secret": key}}) for key in ("MQ==", "Mg==", "Mw==")]
    for text in exported:
        (tmp_path / "a.secret.yaml").write_text(text)
        save(RELEASE, tmp_path / "a")

    assert {file.read_text() for file in tmp_path.glob("earlier*.a.secret.yaml")} == set(exported)


def test_secret_without_the_clusters_key_is_not_created(cluster, backup):
    backup.with_suffix(".secret.yaml").write_text(yaml.safe_dump(SECRET | {"data": {}}))

    with pytest.raises(SettingsError, match=r"cluster\.secret"):
        put_back(RELEASE, backup)

    assert created(cluster) == []


def test_release_without_keys_does_not_get_those_of_an_earlier_backup(cluster, backup):
    cluster.objects = [chart_nodes("raft", LABELS)]

    save(RELEASE, backup)
    put_back(RELEASE, backup)

    assert created(cluster) == []
    assert backup.with_name("earlier.a.secret.yaml").exists()


def test_every_command_names_the_cluster_and_the_namespace(cluster, backup):
    put_back(RELEASE, backup)

    commands = [call.line for call in cluster.calls if not call.line.startswith("git")]
    assert [command for command in commands if "context=prod --namespace=shop" not in command] == []


def test_earlier_secret_does_not_vouch_for_a_file_of_the_user(backup):
    backup.with_suffix(".values.yaml").write_text("mine: true")

    with pytest.raises(RaftLabError):
        save(RELEASE, backup)

    assert not put_back(RELEASE, backup)["values_file"]
    assert backup.with_name("earlier.a.secret.yaml").exists()
