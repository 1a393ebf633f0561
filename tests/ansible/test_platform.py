"""Where the lab runs: what is asked for, what this machine has, and one clear line where the two do not meet."""

import json
import re
import tomllib
from collections.abc import Callable
from pathlib import Path

import jinja2
import pytest
import yaml

from tests.ansible.conftest import ROOT, Play, fake_docker, write_playbook

Run = Callable[..., Play]
PREFLIGHT = "playbooks/preflight.yml"


@pytest.mark.nightly
def test_unknown_platform_in_the_environment_is_rejected_first(play: Run, tmp_path: Path) -> None:
    done = play("playbooks/destroy.yml", environment={"LAB_PLATFORM": "moon"}, lab_build_dir=str(tmp_path))
    assert done.returncode == 2
    assert done.error() == (
        "lab_platform: expected auto, kind, kubernetes or local, found 'moon'. "
        "Set LAB_PLATFORM in the environment or use -e lab_platform=…."
    )
    assert "changed=0" in done.output


WRONG = [
    ("lab_nodes", "0"),
    ("lab_nodes", "three"),
    ("lab_nodes", "3.5"),
    ("lab_cluster_workers", "-1"),
    ("lab_converge", "ture"),
    ("lab_run_id", "latest"),
    ("lab_run_id", "../other"),
    ("lab_run_id", "a/b"),
    ("lab_chart_values", "5"),
    ("lab_chart_values", '{"replicas":'),  # what Ansible makes of a text with a blank in it
]


def test_invalid_sizes_and_names_are_rejected(play: Run, tmp_path: Path) -> None:
    """One run of Ansible checks all of them, which is ten times faster than a run for each."""
    check = {"ansible.builtin.include_role": {"name": "lab_platform"}}
    results = "ansible_failed_result.results | default([ansible_failed_result])"  # of a task with a loop, or without
    show = {"ansible.builtin.debug": {"msg": f"{{{{ {results} | map(attribute='msg') | join }}}}"}}
    tasks = [{"vars": {setting: wrong}, "block": [check], "rescue": [show]} for setting, wrong in WRONG]
    environment = {"ANSIBLE_CALLBACK_RESULT_FORMAT": "json"}  # does not fold long lines
    done = play(write_playbook(tmp_path, tasks), environment=environment, lab_platform="local")
    assert done.returncode == 0, done.output
    messages = [json.loads(text) for text in re.findall('^    "msg": (".*")$', done.output, re.MULTILINE)]
    assert len(messages) == len(WRONG), done.output
    for message, (setting, wrong) in zip(messages, WRONG, strict=True):
        assert f"{setting}: expected " in message
        assert f"found '{wrong}'" in message


@pytest.mark.nightly
def test_labs_of_moved_folders_are_named(play: Run, tmp_path: Path) -> None:
    """A folder that this user cannot see may be moved, or private: then another user still needs its lab."""
    task = {"ansible.builtin.include_role": {"name": "lab_platform", "tasks_from": "name_abandoned"}}
    listed = [
        "raft-lab-registry||5001|/moved",
        f"raft-lab-2-registry||5002|{ROOT}",
        "raft-lab-control-plane|raft-lab||",
    ]
    playbook = write_playbook(tmp_path, [{**task, "vars": {"lab_platform_listed": {"stdout_lines": listed}}}])
    done = play(playbook, environment={"ANSIBLE_CALLBACK_RESULT_FORMAT": "json"})
    assert "These labs belong to directories that you cannot see: raft-lab (/moved). They may belong to" in done.output
    assert "If you moved or deleted a lab's directory, remove the lab with `kind delete cluster" in done.output


@pytest.mark.nightly
def test_client_with_another_name_is_rejected(play: Run) -> None:
    done = play(PREFLIGHT, lab_platform="local", lab_chart_values='{"client":{"name":"watcher"}}')
    assert done.returncode == 2
    assert done.error().startswith("lab_chart_values: expected client.name to be client, found 'watcher'.")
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
@pytest.mark.servers
def test_manifests_need_docker(play: Run) -> None:
    done = play(PREFLIGHT, lab_platform="local", lab_server=str(ROOT / "examples" / "assignment" / "server.yaml"))
    assert done.returncode == 2
    assert "has manifests. This needs Docker" in done.error()


def test_every_node_image_reads_the_address_of_the_registry() -> None:
    """Some images of kind do not set this folder, and would ask the internet for the lab's images."""
    role = ROOT / "roles" / "kind_cluster"
    variables = {"kind_cluster_name": "lab", "kind_cluster_workers": 1, "kind_cluster_owner": "lab"}
    config = yaml.safe_load(jinja2.Template((role / "templates" / "cluster.yaml.j2").read_text()).render(variables))
    (patch,) = map(tomllib.loads, config["containerdConfigPatches"])
    folder = patch["plugins"]["io.containerd.grpc.v1.cri"]["registry"]["config_path"]
    assert f"{folder}/localhost:" in (role / "tasks" / "registry.yml").read_text()


@pytest.mark.slow
def test_second_checkout_has_a_lab_of_its_own(play: Run, tmp_path: Path) -> None:
    """Inside each cluster, the port of the registry is the same. test_filters.py has the other choices of a name."""
    other_lab = "raft-lab-registry||5001|/home/ann/raft\nraft-lab-control-plane|raft-lab||"
    environment = fake_docker(tmp_path, f"case $1 in version) echo amd64 ;; ps) echo '{other_lab}' ;; esac")
    shown = "{{ kind_cluster_name }} {{ registry_port }} {{ raft_release_registry }} {{ lab_platform_context }}"
    tasks = [{"ansible.builtin.include_role": {"name": "lab_platform"}}, {"ansible.builtin.debug": {"msg": shown}}]

    done = play(write_playbook(tmp_path, tasks), environment=environment, lab_platform="kind")

    assert done.returncode == 0, done.output
    assert re.findall("msg: (.*)", done.output) == ["raft-lab-2 5002 localhost:5001 kind-raft-lab-2"]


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
    changes = ["build", "push", "save", "delete", "create", "install", "inject", "copy", "check"]
    assert re.findall(r"Would (\w+)", said) == changes
    assert sorted(path.name for path in tmp_path.iterdir()) == ["docker", "helm", "kind", "kubectl"]


@pytest.mark.nightly
@pytest.mark.servers
def test_manifests_do_not_affect_the_choice_of_the_platform(play: Run) -> None:
    """Every playbook selects the platform, including the one that removes the lab."""
    server = str(ROOT / "examples" / "assignment" / "server.yaml")
    assert play(ROOT / "playbooks" / "cluster.yml", lab_platform="local", lab_server=server).returncode == 0


@pytest.mark.servers
def test_invalid_server_file_is_rejected_before_the_cluster_is_deleted(play: Run, tmp_path: Path) -> None:
    (tmp_path / "server.yaml").write_text("manifests: [lost.yaml]\npods: app=raft\nport: 6000\nclient: ./client\n")
    environment = fake_docker(tmp_path, 'if [ "$1" = version ]; then echo amd64; fi')
    settings = {"lab_platform": "kind", "lab_tools_needed": "false", "lab_server": str(tmp_path / "server.yaml")}

    done = play(PREFLIGHT, environment=environment, **settings)

    assert done.returncode == 2
    assert "lost.yaml does not exist. Correct the path." in done.error()
