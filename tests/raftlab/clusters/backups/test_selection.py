"""What is saved, for each state in which a person can leave the lab."""

import json
import os
import tarfile

import pytest
from click.testing import CliRunner

from raft_zmq.cli.ctl import raftctl
from raft_zmq.errors import RaftLabError
from raft_zmq.local import cluster
from raftlab.clusters.backups import online
from raftlab.clusters.backups.__main__ import Saver
from raftlab.clusters.kubernetes.objects import is_chart_statefulset
from raftlab.clusters.kubernetes.release import Release
from tests.support.kubectl import Exit, chart_nodes

DOCKER = """#!/bin/sh
cd "${0%/*}"
echo "docker $*" >>calls
case "docker $1" in
  "docker ps") cat machines ;;
  "docker exec") ls "$2/local-path-provisioner" ;;
  "docker cp") [ -d "${2%:*}" ] || { echo "Error: No such container:path: $2" >&2; exit 1; }
    tar -C "${2%:*}" -cf - local-path-provisioner
    [ ! -e broken ] || { echo "input/output error" >&2; exit 1; } ;;
esac
"""
SERVER = {"app.kubernetes.io/instance": "raft", "app.kubernetes.io/component": "server"}
LIST_MACHINES = "docker ps --all --filter=label=io.x-k8s.kind.cluster=lab --format={{.Names}} {{.State}}"
BACKUP, COPY = "now-demo.raft.backup", "now-demo.raft.volumes.tar.gz"


def statefulset(namespace="demo", *, name="raft", ours=True):
    metadata = {"name": name, "namespace": namespace}
    metadata["labels"] = dict(SERVER)
    metadata["annotations"] = {"raft-zmq/replicas": "1"} if ours else {}
    return chart_nodes(replicas=1) | {"metadata": metadata}


def claim(name="data-raft-0", *, bound=True):
    spec = {"volumeName": f"pvc-{name}"} if bound else {}
    metadata = {"name": name, "namespace": "demo", "labels": SERVER}
    return {"kind": "PersistentVolumeClaim", "metadata": metadata, "spec": spec}


class Lab:
    """A kind cluster behind stand-ins for Docker and kubectl."""

    def __init__(self, folder, kubectl):
        self.folder = folder
        self.kubectl = kubectl
        self.set_node("leader")
        self.saver = Saver(folder / "now", "restore", timeout_s=60)
        (folder / "machines").write_text("control-plane running\n")
        (folder / "docker").write_text(DOCKER)
        (folder / "docker").chmod(0o755)

    def install(self, *objects, machine="control-plane"):
        self.kubectl.objects = list(objects)
        for found in objects:
            if volume := found["spec"].get("volumeName"):
                volumes = self.folder / machine / "local-path-provisioner"
                data = volumes / f"{volume}_demo_{found['metadata']['name']}" / "data"
                data.mkdir(parents=True)
                (data / "identity.json").write_text(volume)

    def save(self, namespace=""):
        self.saver.kind("lab", Release("kind-lab", namespace))
        return self.files()

    def files(self):
        return sorted(file.name for file in self.folder.glob("now-*"))

    def calls(self):
        return (self.folder / "calls").read_text().splitlines()

    def set_node(self, role, last_log_index=1):
        status = {"role": role, "last_log_index": last_log_index}
        self.kubectl.replies["^kubectl .* exec "] = json.dumps([{"status": status}])


@pytest.fixture
def lab(tmp_path, kubectl, monkeypatch):
    lab = Lab(tmp_path, kubectl)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    monkeypatch.setattr(online.OnlineNodes, "download", lambda _, file: file.touch())
    return lab


@pytest.mark.parametrize("namespace", ["", "demo"])
@pytest.mark.parametrize(
    ("objects", "files"),
    [
        pytest.param([statefulset(), claim()], [BACKUP], id="running"),
        pytest.param([statefulset(), claim(bound=False)], [], id="failed install"),
        pytest.param([claim()], [COPY], id="uninstalled"),
        pytest.param([statefulset(ours=False)], [], id="another chart"),
        pytest.param([statefulset(ours=False), claim()], [COPY], id="another chart with a volume"),
        pytest.param([statefulset("raft"), claim()], [COPY], id="same name in another namespace"),
        pytest.param(
            [statefulset(), claim("data-raft-2-0"), claim("raft-backups")],
            ["now-demo.raft-2.volumes.tar.gz", "now-demo.raft-backups.volumes.tar.gz"],
            id="similar names",
        ),
    ],
)
def test_every_volume_is_saved(lab, objects, files, namespace):
    lab.install(*objects)

    assert lab.save(namespace) == files


def test_cluster_without_a_leader_is_copied_from_all_machines_while_they_are_paused(lab, capsys):
    (lab.folder / "machines").write_text("control-plane running\nworker running\n")
    lab.install(claim("data-raft-1"), machine="worker")
    lab.install(statefulset(), claim())
    lab.set_node("follower")

    assert lab.save() == [COPY]
    assert lab.calls()[-6:] == [
        "docker pause control-plane",
        "docker pause worker",
        "docker cp control-plane:/var/local-path-provisioner -",
        "docker cp worker:/var/local-path-provisioner -",
        "docker unpause worker",
        "docker unpause control-plane",
    ]
    assert capsys.readouterr().out.splitlines() == [
        "Saved a copy of demo/data-raft-0, demo/data-raft-1. "
        f"To restore it: restore -e backup={os.path.relpath(lab.folder / COPY)}"
    ]
    assert (lab.folder / COPY).stat().st_mode & 0o077 == 0
    with tarfile.open(lab.folder / COPY) as archive:
        contents = {archive.extractfile(member).read() for member in archive if member.isfile()}
    assert contents == {b"pvc-data-raft-0", b"pvc-data-raft-1"}


@pytest.mark.parametrize("state", ["exited", "paused"])
def test_idle_cluster_is_copied_as_it_is(lab, state, capsys):
    lab.install(statefulset(), claim())
    (lab.folder / "machines").write_text(f"control-plane {state}\n")

    assert lab.save() == [COPY]
    assert lab.calls() == [LIST_MACHINES, "docker cp control-plane:/var/local-path-provisioner -"]
    assert not any(call.line.startswith("kubectl") for call in lab.kubectl.calls)
    assert "another storage class" in capsys.readouterr().out


def test_working_cluster_is_not_paused_and_gets_one_line(lab, capsys):
    lab.install(statefulset(), claim())

    assert lab.save() == [BACKUP]
    assert "docker pause control-plane" not in lab.calls()
    assert len(capsys.readouterr().out.splitlines()) == 1


def test_workers_volume_is_copied_although_the_control_plane_has_none(lab):
    (lab.folder / "machines").write_text("control-plane running\nworker running\n")
    (lab.folder / "control-plane/local-path-provisioner").mkdir(parents=True)
    lab.install(claim(), machine="worker")

    assert lab.save() == [COPY]


def test_volumes_are_copied_if_they_cannot_be_listed(lab):
    lab.install(claim())
    (lab.folder / "docker").write_text(DOCKER.replace('exec") ls', 'exec") false'))

    assert lab.save() == [COPY]


def test_volumes_are_copied_without_the_api_server(lab):
    lab.install(statefulset(), claim())
    lab.kubectl.replies[" get "] = Exit("The connection to the server was refused")

    assert lab.save() == [COPY]


def test_volume_without_a_claim_is_deleted_only_with_the_cluster(lab):
    lab.install(claim())
    lab.install()

    assert lab.save("demo") == []
    assert lab.save() == [COPY]


def test_failed_copy_leaves_no_file_and_a_running_cluster(lab):
    lab.install(claim())
    (lab.folder / "broken").touch()

    with pytest.raises(RaftLabError, match="input/output error"):
        lab.save()
    assert lab.files() == []
    assert lab.calls()[-1] == "docker unpause control-plane"


def test_on_another_cluster_a_nodes_volume_needs_a_backup(lab, capsys):
    lab.install(statefulset(), claim(), claim("cache"))
    lab.saver.kubernetes(Release("shared", "demo"))
    assert lab.files() == [BACKUP]
    assert "cannot copy these volumes: demo/cache." in capsys.readouterr().out

    lab.install(claim("data-old-0"))
    with pytest.raises(RaftLabError, match="cannot copy the volumes demo/data-old-0"):
        lab.saver.kubernetes(Release("shared", "demo"))


@pytest.mark.parametrize(
    ("namespace", "name", "options"),
    [("", "", " --all-namespaces"), ("demo", "", ""), ("demo", "raft", " --selector=app.kubernetes.io/instance=raft")],
)
def test_releases_are_found_in_the_scope_and_saved_through_their_own_pods(lab, namespace, name, options):
    lab.install(statefulset(), claim())

    lab.saver.kind("lab", Release("kind-lab", namespace, name))

    listing, status = (call.line for call in lab.kubectl.calls if call.line.startswith("kubectl"))
    assert listing.endswith(f" get statefulsets,persistentvolumeclaims --output=json{options}")
    assert status.startswith("kubectl --context=kind-lab --namespace=demo exec raft-0 --container=raft -- raftctl ")


@pytest.mark.parametrize("on_kind", [True, False])
def test_two_clusters_of_one_release_get_a_file_each(lab, on_kind, capsys):
    lab.install(statefulset(), claim(), statefulset(name="second"), claim("data-second-0"))

    if on_kind:
        lab.save()
    else:
        lab.saver.kubernetes(Release("shared", "demo"))

    assert lab.files() == [BACKUP, "now-demo.raft.second.backup"]
    assert capsys.readouterr().out.count("Saved a backup.") == 2


def test_on_another_cluster_a_silent_release_is_an_error_but_an_empty_one_is_not(lab):
    lab.install(statefulset(), claim())
    lab.set_node("follower", last_log_index=0)
    lab.saver.kubernetes(Release("shared", "demo"))
    assert lab.files() == []

    lab.kubectl.replies["^kubectl .* exec "] = Exit("no route to host")
    with pytest.raises(RaftLabError, match=r"No backup of demo/raft could be saved\. No node responded"):
        lab.saver.kubernetes(Release("shared", "demo"))


def test_failure_of_docker_is_not_an_empty_cluster(lab):
    (lab.folder / "machines").unlink()

    with pytest.raises(RaftLabError, match="`docker ps` failed: cat: machines"):
        lab.save()


def test_first_build_is_recognized_but_not_a_new_chart_of_its_name():
    nodes = statefulset(ours=False)
    nodes["metadata"]["labels"]["helm.sh/chart"] = "raft-0.1.0"
    assert not is_chart_statefulset(nodes)

    nodes["metadata"]["labels"]["app.kubernetes.io/part-of"] = "raft"
    assert is_chart_statefulset(nodes)


def test_local_nodes_are_copied_even_without_their_settings(tmp_path):
    (tmp_path / "local" / "raft-0").mkdir(parents=True)

    Saver(tmp_path / "now", "restore", timeout_s=60).local(tmp_path / "local")

    with tarfile.open(tmp_path / "now-local.volumes.tar.gz") as archive:
        assert "local/raft-0" in archive.getnames()


def test_working_local_cluster_gets_a_backup_instead_of_a_copy(tmp_path, capsys):
    folder, backup = tmp_path / "local", tmp_path / "now-local.backup"
    assert CliRunner().invoke(raftctl, ["local", "up", "--nodes=1", f"--dir={folder}"]).exit_code == 0
    try:
        Saver(tmp_path / "now", "restore", timeout_s=60).local(folder)
    finally:
        cluster.down(folder)

    assert list(tmp_path.glob("now-*")) == [backup]
    assert capsys.readouterr().out == f"Saved a backup. To restore it: restore -e backup={os.path.relpath(backup)}\n"


def test_empty_directory_gets_no_copy(tmp_path):
    (tmp_path / "local").mkdir()

    Saver(tmp_path / "now", "restore", timeout_s=60).local(tmp_path / "local")

    assert list(tmp_path.glob("now-*")) == []
