"""An Ansible that was installed without the lab's packages, as with pipx."""

import os
import subprocess
import sys

import pytest

from tests.ansible.conftest import ROOT

HIDE = "import sys; sys.modules.update(dict.fromkeys('raftlab raft_zmq rich click msgspec zmq'.split()))"


def python(program, *arguments, cwd):
    command = [sys.executable, "-c", f"{HIDE}\n{program}", *arguments]
    environment = os.environ | {"ANSIBLE_CONFIG": str(ROOT / "ansible.cfg")}
    return subprocess.run(command, cwd=cwd, env=environment, input="", capture_output=True, text=True)


@pytest.mark.smoke
def test_every_plugin_loads(tmp_path):
    plugins = [*ROOT.glob("playbooks/*_plugins/*.py"), *ROOT.glob("roles/*/*_plugins/*.py")]

    done = python("import runpy\nfor file in sys.argv[1:]: runpy.run_path(file)", *plugins, cwd=tmp_path)

    assert plugins
    assert done.returncode == 0, done.stderr


def test_lab_names_the_command_that_fixes_it(tmp_path):
    arguments = ROOT / "site.yml", "--check", "--tags=deploy", "--extra-vars=lab_platform=local"

    done = python("from ansible.cli.playbook import main; main()", *arguments, cwd=tmp_path)

    assert done.returncode == 2
    assert "source .venv/bin/activate" in " ".join(done.stdout.split())
    assert "Traceback" not in done.stdout + done.stderr
