"""The cluster secret and the volumes that contain it."""

import base64

import pytest
import yaml

from raft_zmq.keys import key_folder
from tests.chart.api_server import READING, serving
from tests.chart.conftest import NAMESPACE, pod_spec, read_manifests, template

pytestmark = pytest.mark.keys


KEEP = {"helm.sh/resource-policy": "keep"}
INSTALL, UPGRADE = READING[1:], READING


def config_volume(manifest):
    (volume,) = (volume for volume in pod_spec(manifest)["volumes"] if volume["name"] == "config")
    return volume["projected"]


def test_a_node_loads_the_keys_of_the_chart(render, tmp_path):
    manifests = render({"auth": {"clients": {"shop": {"role": "read-only"}}}})
    secret, settings = manifests["Secret", "raft-secret"], manifests["ConfigMap", "raft"]["data"]
    assert secret["metadata"]["annotations"]["helm.sh/resource-policy"] == "keep"
    (tmp_path / "clients.yaml").write_text(settings["clients.yaml"])
    for name, content in secret["data"].items():
        (tmp_path / name).write_bytes(base64.b64decode(content))
    accepted = {user.name: user.role for user in key_folder.load_node_keys(tmp_path).clients.values()}
    assert accepted == {"lab": "admin", "shop": "read-only"}
    assert yaml.safe_load(settings["raft.yaml"])["keys_dir"] == "/etc/raft"


def test_running_pods_see_changes(render, values):
    """Kubernetes never updates a volume that is mounted with subPath."""
    for pod in filter(None, map(pod_spec, render(values).values())):
        for container in pod["containers"] + pod.get("initContainers", []):
            assert not [mount for mount in container.get("volumeMounts", []) if {"subPath", "subPathExpr"} & set(mount)]


def test_only_the_init_container_sees_the_secret(render):
    pod = render()["Pod", "client"]["spec"]
    assert [m["name"] for m in pod["initContainers"][0]["volumeMounts"]] == ["config", "client-config"]
    assert "config" not in {mount["name"] for container in pod["containers"] for mount in container["volumeMounts"]}


def test_only_the_group_can_read_the_keys(render):
    for manifest in (render()["StatefulSet", "raft"], render()["Pod", "client"]):
        assert config_volume(manifest)["defaultMode"] == 0o440, "root owns the files, fsGroup is their group"
        assert pod_spec(manifest)["securityContext"]["fsGroup"] == pod_spec(manifest)["securityContext"]["runAsGroup"]


def test_nodes_read_the_secret_that_auth_names(render):
    for auth, names in (({"existingSecret": "our-keys"}, ["our-keys"]), ({"mode": "none"}, [])):
        sources = config_volume(render({"auth": auth})["StatefulSet", "raft"])["sources"]
        assert [source["secret"]["name"] for source in sources if "secret" in source] == names


@pytest.fixture
def beside_secret(helm, render):
    """Render the chart in a namespace that has the Secret, and for an upgrade also the nodes."""

    def beside_secret(action, *options, key="cluster.secret", **metadata):
        metadata |= {"name": "raft-secret", "namespace": NAMESPACE}
        objects = [{"kind": "Secret", "metadata": metadata, "data": {key: "a2VwdA=="}}]
        objects += [render()["StatefulSet", "raft"]] if action == UPGRADE else []

        with serving(objects) as server:
            return template(helm, *action, f"--kube-apiserver={server}", *options)

    return beside_secret


def test_missing_secret_is_created_by_a_hook_that_deletes_nothing_first(render):
    annotations = render()["Secret", "raft-secret"]["metadata"]["annotations"]

    assert annotations["helm.sh/hook"] == "pre-install,pre-upgrade"
    assert annotations["helm.sh/hook-delete-policy"] == "hook-failed", "the default is before-hook-creation"


@pytest.mark.parametrize(("action", "annotations"), [(UPGRADE, KEEP), (INSTALL, {})], ids=["upgrade", "reinstallation"])
def test_existing_secret_is_neither_in_the_manifest_nor_a_hook(beside_secret, action, annotations):
    assert ("Secret", "raft-secret") not in read_manifests(beside_secret(action, annotations=annotations))


@pytest.mark.parametrize("value", ["auth.mode=curve", "auth.mode=none", "auth.existingSecret=raft-secret"])
def test_upgrade_is_refused_if_helm_could_delete_the_secret(beside_secret, value):
    refused = beside_secret(UPGRADE, f"--set={value}", labels={"app.kubernetes.io/instance": "raft"})

    assert "kubectl annotate secret raft-secret -n lab --overwrite helm.sh/resource-policy=keep" in refused.stderr


def test_users_own_secret_of_the_same_name_needs_no_annotation(beside_secret):
    assert beside_secret(UPGRADE, "--set=auth.existingSecret=raft-secret").returncode == 0


def test_unrelated_secret_of_the_same_name_is_refused(beside_secret):
    assert "has no key cluster.secret" in beside_secret(INSTALL, key="password").stderr
