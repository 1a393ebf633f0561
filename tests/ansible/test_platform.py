"""Where the lab runs: what is asked for, what this machine has, and one clear line where the two do not meet."""

import re
import tomllib
from collections.abc import Callable
from pathlib import Path

import jinja2
import pytest
import yaml

from tests import ROOT
from tests.ansible.conftest import Play, fake_docker

Run = Callable[..., Play]
PREFLIGHT = "playbooks/preflight.yml"


@pytest.mark.nightly
def test_unknown_platform_in_the_environment_is_rejected_first(play: Run, tmp_path: Path) -> None:
    done = play("playbooks/destroy.yml", environment={"LAB_PLATFORM": "moon"}, lab_build_dir=str(tmp_path))
    assert done.returncode == 2
    assert done.error() == "lab_platform: expected auto, kind, kubernetes or local, found 'moon'."
    assert "changed=0" in done.output


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("platform", "exit_code", "consequence"),
    [("auto", 0, "The lab uses local processes instead of kind, because"), ("kind", 2, "LAB_PLATFORM=local")],
)
def test_error_of_docker_is_quoted(play: Run, tmp_path: Path, platform: str, exit_code: int, consequence: str) -> None:
    environment = fake_docker(tmp_path, "echo 'permission denied for {{.Server.Arch}}' >&2; exit 1")

    done = play(PREFLIGHT, environment=environment, lab_platform=platform)

    said = " ".join(done.output.split())

    assert done.returncode == exit_code
    assert '`docker version` failed: "permission denied for {{.Server.Arch}}"' in said
    assert consequence in said


@pytest.mark.nightly
def test_manifests_need_docker(play: Run) -> None:
    done = play(PREFLIGHT, lab_platform="local", lab_server=str(ROOT / "examples" / "assignment" / "server.yaml"))
    assert done.returncode == 2
    assert "has manifests. This needs Docker" in done.error()


def test_every_node_image_reads_the_address_of_the_registry() -> None:
    """Some images of kind do not set this folder, and would ask the internet for the lab's images."""
    role = ROOT / "roles" / "kind_cluster"
    variables = {"lab": {"cluster": {"name": "lab", "workers": 1}, "owner": "lab"}}
    config = yaml.safe_load(jinja2.Template((role / "templates" / "cluster.yaml.j2").read_text()).render(variables))
    (patch,) = map(tomllib.loads, config["containerdConfigPatches"])
    folder = patch["plugins"]["io.containerd.grpc.v1.cri"]["registry"]["config_path"]
    assert f"{folder}/localhost:" in (role / "tasks" / "registry.yml").read_text()


# A machine with a lab on kind. Each command that would change something is unknown, and so is recorded.
READ_ONLY = f"""#!/bin/sh
case "${{0##*/}} $*" in
  "docker version"*) echo amd64 ;;
  "docker ps"*"--filter=label"*) echo raft-lab-control-plane running ;;
  "docker ps"*) echo "raft-lab-registry||5001|{ROOT}" ;;
  "docker container inspect"*) echo "true {ROOT}" ;;
  "docker cp"*) echo managed-by=raft-zmq-lab ;;
  "docker image inspect"* | "docker manifest inspect"*) exit 1 ;;
  "kind version") echo kind v0.33.0 ;;
  "helm version"*) echo v3.22.0 ;;
  "helm"*" template"*) echo '{{"kind": "ConfigMap", "data": {{"raft.yaml": "{{members: a=a:1:2, auth: none}}"}}}}' ;;
  "kubectl"*"--dry-run=server"*) ;;
  "kubectl version"*) echo v1.37.1 ;;
  "kubectl"*"get secrets --all-namespaces"*) echo demo/shop raft/raft raft/raft ;;
  *) echo "$0 $*" >>"${{0%/*}}/changes" ;;
esac
"""


@pytest.mark.nightly
def test_check_mode_on_kind_names_the_releases_that_a_run_deletes(play: Run, tmp_path: Path) -> None:
    for name in ("docker", "kind", "helm", "kubectl"):
        (tmp_path / name).write_text(READ_ONLY)
        (tmp_path / name).chmod(0o755)
    folders = {"lab_tools_dir": str(tmp_path), "lab_build_dir": f"{tmp_path}/build"}
    done = play("site.yml", "--check", lab_platform="kind", **folders)
    assert done.returncode == 0, done.output
    said = " ".join(done.output.split())
    assert "Would delete the cluster raft-lab and all its data. Helm releases: demo/shop, raft/raft. To keep" in said
    changes = ["build", "build", "push", "save", "delete", "create", "install", "inject", "copy", "check"]
    assert re.findall(r"Would (\w+)", said) == changes
    assert sorted(path.name for path in tmp_path.iterdir()) == ["docker", "helm", "kind", "kubectl"]


@pytest.mark.nightly
def test_manifests_do_not_affect_the_choice_of_the_platform(play: Run) -> None:
    """Every playbook selects the platform, including the one that removes the lab."""
    server = str(ROOT / "examples" / "assignment" / "server.yaml")
    assert play(ROOT / "playbooks" / "cluster.yml", lab_platform="local", lab_server=server).returncode == 0


def test_invalid_server_file_is_rejected_before_the_cluster_is_deleted(play: Run, tmp_path: Path) -> None:
    (tmp_path / "server.yaml").write_text("manifests: [lost.yaml]\npods: app=raft\nport: 6000\nclient: ./client\n")
    environment = fake_docker(tmp_path, 'if [ "$1" = version ]; then echo amd64; fi')
    settings = {"lab_platform": "kind", "tools_wanted": [], "lab_server": str(tmp_path / "server.yaml")}

    done = play(PREFLIGHT, environment=environment, **settings)

    assert done.returncode == 2
    assert "lost.yaml does not exist. Correct the path." in done.error()
