"""Prepare a build that needs no network."""

import json

from tests.ansible.conftest import PLAYBOOK_COMMAND, write_playbook
from tests.support.commands import run


def engine_architecture():
    return run("docker", "version", "--format={{.Server.Arch}}").strip()


def prepare_wheelhouse(folder):
    """Download the libraries into the folder's build/wheelhouse, as the lab does, and return that path."""
    build = folder / "build"
    build.mkdir(exist_ok=True)
    decide = {"import_role": {"name": "decide"}, "vars": {"decide_step": "build"}}
    download = {"import_role": {"name": "images", "tasks_from": "wheelhouse"}}
    settings = {"lab_build_dir": str(build), "lab_platform": "kind"}

    run(PLAYBOOK_COMMAND, write_playbook(build, [decide, download]), f"--extra-vars={json.dumps(settings)}", text="")
    return build / "wheelhouse"
