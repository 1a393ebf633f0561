"""A command that the lab suggests acts on the same lab, with the same settings."""

import json
import shlex
import subprocess

import pytest
import yaml

from roles.decide.decisions import commands
from roles.decide.decisions.commands import changed_from
from tests import ROOT

pytestmark = pytest.mark.smoke

IN_FILE = yaml.safe_load((ROOT / "inventory/group_vars/lab/lab.yml").read_text())
USUAL = IN_FILE | {"lab_platform": "auto", "lab_converge": False, "lab_raft": "", "lab_server": "", "lab_run_id": "now"}
ODD_TEXT = 'it\'s my "raft", $HOME.py'


@pytest.fixture(autouse=True)
def uses_make(monkeypatch):
    """Call it with whether the user has entered `make`."""
    monkeypatch.chdir(ROOT)
    monkeypatch.setenv("MAKELEVEL", "1")
    return lambda is_used: monkeypatch.setenv("MAKELEVEL", "1" if is_used else "")


def test_run_without_options_is_repeated_without_options():
    changed = changed_from(USUAL | {"lab_nodes": "3", "lab_converge": "false"}, IN_FILE)

    assert commands.repeat(changed, "") == "make lab"


@pytest.mark.parametrize("name", sorted(set(IN_FILE) - {"lab_run_id", "lab_chart_values"}))
def test_every_changed_setting_is_repeated(uses_make, name):
    changed = changed_from(USUAL | {name: "mine"}, IN_FILE)

    assert commands.repeat(changed, "") == f"make lab {name}=mine"
    uses_make(False)
    assert commands.repeat(changed, "") == f"ansible-playbook site.yml -e {name}=mine"


def test_setting_that_overrides_an_edited_file_is_repeated():
    assert changed_from(USUAL, IN_FILE | {"lab_converge": True}) == {"lab_converge": False}


def test_values_for_the_chart_stay_out_of_the_command():
    changed = {"lab_chart_values": {"auth": {"secret": "hunter2"}}}

    assert commands.repeat(changed, "run.values.json") == "make lab lab_chart_values=run.values.json"


@pytest.mark.parametrize(
    ("changed", "with_make", "platform", "converges", "command"),
    [
        ({"lab_converge": True}, True, "kind", True, "make lab lab_converge=false SKIP_TAGS=cluster"),
        ({}, True, "local", True, "make lab lab_converge=false"),
        ({"lab_nodes": 5}, False, "kind", False, "ansible-playbook site.yml -e lab_nodes=5 --skip-tags=cluster"),
    ],
)
def test_run_after_a_violation_has_new_data_in_the_same_cluster(
    uses_make, changed, with_make, platform, converges, command
):
    uses_make(with_make)

    assert commands.start_over(changed, "", platform, converges) == command


def test_lab_is_removed_where_it_is():
    changed = {"lab_cluster_name": "scratch", "lab_nodes": 4}

    assert commands.destroy(changed) == "make destroy lab_cluster_name=scratch"


@pytest.mark.parametrize(
    "suggest",
    [
        lambda: commands.repeat({}, ""),
        lambda: commands.destroy({}),
        lambda: commands.restore({}, {}),
        lambda: commands.collect("prod", {}),
    ],
    ids=["repeat", "destroy", "restore", "collect"],
)
def test_playbook_is_found_from_another_project(tmp_path, monkeypatch, suggest):
    (tmp_path / "my lab").symlink_to(ROOT)
    monkeypatch.setattr(commands, "ROOT", tmp_path / "my lab")
    monkeypatch.chdir(tmp_path)

    assert (tmp_path / shlex.split(suggest())[1]).is_file()


def test_odd_text_reaches_ansible_whole(uses_make):
    uses_make(False)
    option = shlex.split(commands.repeat({"lab_raft": ODD_TEXT}, ""))[-1]

    assert json.loads(option) == {"lab_raft": ODD_TEXT}


@pytest.mark.nightly
def test_odd_text_reaches_ansible_whole_through_make(tmp_path):
    (tmp_path / "site.yml").write_text("""
        - hosts: localhost
          gather_facts: false
          tasks: [copy: {content: "{{ lab_raft }}", dest: found}]
    """)
    command = commands.repeat({"lab_raft": ODD_TEXT}, "") + f" VENV= --file {shlex.quote(str(ROOT / 'Makefile'))}"

    subprocess.run(command, shell=True, cwd=tmp_path, check=True, stdin=subprocess.DEVNULL)

    assert (tmp_path / "found").read_text() == ODD_TEXT


def test_restore_of_local_nodes_names_the_platform_once():
    assert commands.restore({"lab_platform": "local"}, {"lab_platform": "local"}).count("lab_platform") == 1
