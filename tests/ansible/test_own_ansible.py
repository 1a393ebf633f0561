"""With the user's own Ansible, each playbook either works, or changes nothing and prints the command that fixes it."""

import json
import os
import subprocess
import sys
from importlib.metadata import version

import pytest
import uv

from tests import ROOT
from tests.ansible.deciding import FITTING, RELEASE
from tests.support.sampling import nightly

HIDE = "import sys; sys.modules.update(dict.fromkeys('raftlab raft_zmq rich click msgspec zmq'.split()))"
FIX = "`make .venv && source .venv/bin/activate`"
PLAYBOOKS = ["site.yml", *sorted(f"playbooks/{file.name}" for file in ROOT.glob("playbooks/*.yml"))]
NEED_NO_PACKAGES = ["playbooks/scale.yml", "playbooks/upgrade.yml"]

STATEFULSET = {"metadata": {"name": "raft", "annotations": {"raft-zmq/replicas": "1"}}, "spec": {"replicas": 1}}
STATUS = {"node_id": "raft-0", "role": "leader", "term": 1, "ready": True, "voters": ["raft-0"], "learners": []}
# Docker, kind, kubectl and Helm on a machine with a lab. Any command but these queries counts as a change.
TOOL = f"""#!/bin/sh
cd "${{0%/*}}"
case "${{0##*/}} $*" in
  "docker version"*) echo amd64 ;;
  "docker ps"*"--filter=label"*) echo raft-lab-control-plane running ;;
  "docker ps"*) echo "raft-lab-registry||5001|{ROOT}"; echo "raft-lab-control-plane|raft-lab||" ;;
  "docker container inspect"*) echo "true {ROOT}" ;;
  "docker cp"*) echo managed-by=raft-zmq-lab ;;
  "docker image inspect"*) test -e images ;;
  "docker manifest"*) echo same ;;
  "helm version"*) echo {FITTING["helm"]} ;;
  *" get statefulset "*) echo '{json.dumps({"items": [STATEFULSET]})}' ;;
  *" raftctl status "*) echo '{json.dumps([{"status": STATUS}])}' ;;
  *" status "*) echo '{json.dumps(RELEASE)}' ;;
  *--dry-run*) cat >/dev/null; echo '{json.dumps(RELEASE)}' ;;
  *"--values=-"*) cat >>changes ;;
  *) echo "${{0##*/}} $*" >>changes ;;
esac
"""


def install(folder, python, *requirements):
    """Install Ansible into an environment of its own, as pipx does, and return its command."""
    subprocess.run([uv.find_uv_bin(), "venv", "--quiet", "--python", python, folder], check=True)
    subprocess.run([uv.find_uv_bin(), "pip", "install", "--quiet", "--python", folder, *requirements], check=True)
    return folder / "bin" / "ansible-playbook"


@pytest.fixture(scope="module")
def bare_ansible(tmp_path_factory):
    return install(tmp_path_factory.mktemp("bare"), sys.executable, f"ansible-core=={version('ansible-core')}")


@pytest.fixture(scope="module")
def old_ansible(tmp_path_factory):
    """The Ansible and Python of Debian 12. With rich, the lab's output would replace build/ansible.log."""
    return install(tmp_path_factory.mktemp("old"), "3.11", "ansible-core==2.14.18", "rich")


@pytest.fixture
def machine(tmp_path):
    """A folder with the tools, and with the local nodes and the result of an earlier run."""
    for name in ("docker", *FITTING):
        (tmp_path / name).write_text(TOOL)
        (tmp_path / name).chmod(0o755)

    (tmp_path / "local").mkdir()
    (tmp_path / "local" / "cluster.yaml").touch()
    (tmp_path / "earlier").mkdir()
    (tmp_path / "latest").symlink_to("earlier")
    return tmp_path


def run(ansible, command, machine):
    playbook, *options = command.split()
    folders = dict.fromkeys(("lab_tools_dir", "lab_build_dir", "lab_artifacts_dir"), str(machine))
    done = subprocess.run(
        [ansible, ROOT / playbook, "-e", json.dumps({**folders, "lab_nodes": 1, "lab_platform": "kind"}), *options],
        cwd=machine,
        env=os.environ | {"ANSIBLE_CONFIG": str(ROOT / "ansible.cfg")},
        input="",
        capture_output=True,
        text=True,
    )
    return done.returncode, " ".join((done.stdout + done.stderr).split())


def check_refusal(ansible, command, machine):
    files = set(machine.rglob("*"))

    exit_code, said = run(ansible, command, machine)

    assert exit_code != 0
    assert FIX in said
    assert [noise for noise in ("Traceback", "probably a bug", "Interrupted") if noise in said] == []
    assert set(machine.rglob("*")) == files


@pytest.mark.nightly
def test_old_ansible_is_refused(old_ansible, machine):
    """Ansible parses all imports before the first task, so one run shows that no playbook fails before the check."""
    imports = [{"import_playbook": str(ROOT / playbook)} for playbook in PLAYBOOKS]
    (machine / "all.yml").write_text(json.dumps(imports))

    check_refusal(old_ansible, str(machine / "all.yml"), machine)
    check_refusal(old_ansible, "playbooks/destroy.yml", machine)


@pytest.mark.parametrize(
    "command",
    [
        nightly("site.yml"),
        nightly("site.yml --tags=cluster,build -e lab_converge=true"),
        nightly("playbooks/build.yml"),
        nightly("playbooks/cluster.yml"),
        nightly("playbooks/collect_logs.yml -e kube_context=mine"),
        "playbooks/deploy.yml",
        nightly("playbooks/destroy.yml"),
        nightly("playbooks/preflight.yml"),
        nightly("playbooks/publish.yml"),
    ],
)
def test_missing_packages_are_noticed_before_any_change(bare_ansible, machine, command):
    """Every playbook starts with this check (test_layout.py). deploy.yml stands for those that always need the lab."""
    check_refusal(bare_ansible, command, machine)


@pytest.mark.nightly
@pytest.mark.parametrize("command", NEED_NO_PACKAGES)
def test_work_that_needs_no_packages_is_done(bare_ansible, machine, command):
    (machine / "local" / "cluster.yaml").unlink()
    (machine / "images").touch()

    exit_code, said = run(bare_ansible, command, machine)

    assert exit_code == 0, said


@pytest.mark.smoke
def test_every_plugin_loads(tmp_path):
    plugins = [*ROOT.glob("playbooks/*_plugins/*.py"), *ROOT.glob("roles/*/*_plugins/*.py")]
    program = f"{HIDE}\nimport runpy\nfor file in sys.argv[1:]: runpy.run_path(file)"

    done = subprocess.run([sys.executable, "-c", program, *plugins], cwd=tmp_path, capture_output=True, text=True)

    assert plugins
    assert done.returncode == 0, done.stderr
