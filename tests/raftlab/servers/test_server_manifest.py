"""The pods of a foreign server: settings of the manifest, and addresses that lead to the same node everywhere."""

import pytest

from raft_zmq.errors import SettingsError
from raftlab.servers.manifests.inspection import read_settings
from raftlab.servers.pods import generated_objects
from raftlab.servers.pods.node_process import PodNode
from raftlab.servers.pods.started_server import in_utc, pod_links
from raftlab.servers.server_yaml.node_commands import plan_pods
from raftlab.servers.server_yaml.server_format import ServerDescription
from tests.chart.pod_security import violations

OWN = """
apiVersion: v1
kind: Service
metadata: {name: raft}
spec: {clusterIP: None}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: raft}
spec:
  template:
    spec:
      imagePullSecrets: [{name: registry}]
      terminationGracePeriodSeconds: 90
      volumes: [{name: settings, configMap: {name: settings}}]
      containers:
        - name: raft
          command: [/srvraft, raft-0]
          livenessProbe: {tcpSocket: {port: 6000}}
          env: [{name: LEVEL, value: debug}]
          volumeMounts: [{name: settings, mountPath: /etc/kv}, {name: disk, mountPath: /var/lib/kv}]
  volumeClaimTemplates: [{metadata: {name: disk}}]
"""


def test_pods_have_the_settings_of_the_users_manifest(tmp_path):
    (tmp_path / "raft.yaml").write_text(OWN)
    common = generated_objects.PodBasics("kv:1", "lab:1", *read_settings(tmp_path / "raft.yaml"))
    owner = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "clients", "uid": "1"}}
    pod = generated_objects.stateful_set(common, 3, owner)["spec"]["template"]["spec"]
    (container,) = pod["containers"]
    assert container["env"] == [{"name": "LEVEL", "value": "debug"}]
    assert container["command"][0].startswith(generated_objects.LAB), "the lab starts the server"
    assert "livenessProbe" not in container, "Kubernetes would restart a suspended node"
    assert pod["imagePullSecrets"] == [{"name": "registry"}]
    volumes = {volume["name"]: volume for volume in pod["volumes"]}
    assert volumes["settings"]["configMap"] == {"name": "settings"}
    assert {mount["name"] for mount in container["volumeMounts"]} == {*volumes, generated_objects.DATA}


def test_a_restricted_namespace_accepts_all_pods():
    own = {"securityContext": {"runAsUser": 1000}}
    common = generated_objects.PodBasics("kv:1", "lab:1", {}, own).restricted()
    owner = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "clients", "uid": "1"}}
    for described in (generated_objects.clients_job(common), generated_objects.stateful_set(common, 3, owner)):
        pod = described["spec"]["template"]["spec"]
        assert {*violations(pod)} == {"may write to its root file system"}, "the level allows this"
        assert {
            container["securityContext"]["runAsUser"] for container in pod["initContainers"] + pod["containers"]
        } == {1000}


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("kind: Service", "does not define a pod"),
        ("a: b: c", ":1: not valid YAML"),
        ("a: 1\n---\nenv: []\nenv: []", ":4: .*'env' appears twice, first on line 3"),
        (None, "No such"),
    ],
)
def test_unusable_manifest_is_explained(tmp_path, text, error):
    if text:
        (tmp_path / "raft.yaml").write_text(text, encoding="utf-8")
    with pytest.raises(SettingsError, match=error):
        read_settings(tmp_path / "raft.yaml")


@pytest.mark.parametrize("command", ["kv {peers}", "kv {listen} {cluster} {client}", "kv {peers} {port2}"])
def test_address_leads_to_the_same_node_in_every_pod(command):
    """Follow each address from each pod, through the proxies of both pods."""
    addresses = {"server-0": "10.0.0.1", "server-1": "10.0.0.2", "server-2": "10.0.0.3"}
    nodes = plan_pods(ServerDescription(node=command, client="cat"), [*addresses])
    proxies = {(addresses[name], link.port): link for name in addresses for link in pod_links(nodes, addresses, name)}
    for node in nodes:
        for port in {int(address.rpartition(":")[2]) for address in (node.listens, node.serves, *node.further)}:
            assert (addresses[node.name], port) not in proxies, "the node itself listens there"
            for other in {*addresses} - {node.name}:
                to_pod = proxies[addresses[other], port]
                to_node = proxies[to_pod.to_host, to_pod.to_port]
                assert (to_node.to, to_node.to_host, to_node.to_port) == (node.name, "127.0.0.1", port)


def test_logs_have_one_time_zone():
    printed = ["2026-12-21T21:59:59.123456789-05:00 elected", "2026-12-22T02:59:59.5Z led by n2"]
    assert [*in_utc(printed)] == ["2026-12-22T02:59:59.123456Z elected", "2026-12-22T02:59:59.500000Z led by n2"]


def test_any_output_of_a_node_reaches_the_lab(tmp_path, monkeypatch):
    """Kubernetes writes a time before each line that ends with a line feed."""
    log = tmp_path / "log"
    monkeypatch.setattr("raftlab.servers.pods.node_process.LOG", log)
    for line in (b"loading 50%\rpanic: no log", "líder".encode("latin-1")):
        PodNode("server-0").store("server-0", line)
    assert log.read_bytes().decode() == "loading 50%\npanic: no log\nl\ufffdder\n"
