"""Prepare a build that needs no network."""

import json

from tests.ansible.conftest import PLAYBOOK_COMMAND, write_playbook
from tests.commands import run


def engine_architecture():
    return run("docker", "version", "--format={{.Server.Arch}}").strip()


def prepare_wheelhouse(folder):
    """Download the libraries into the folder's build/wheelhouse, as the lab does, and return that path."""
    build = folder / "build"
    build.mkdir(exist_ok=True)
    task = {"ansible.builtin.include_role": {"name": "images", "tasks_from": "wheelhouse"}}
    settings = {"lab_build_dir": str(build), "images_architecture": engine_architecture()}

    run(PLAYBOOK_COMMAND, write_playbook(build, [task]), f"--extra-vars={json.dumps(settings)}", text="")
    return build / "wheelhouse"
