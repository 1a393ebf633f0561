"""The templates that connect the decisions with the tasks. test_target.py has the decisions themselves."""

import json
import subprocess
import sys

import pytest
from ansible import release
from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.loader import filter_loader
from ansible.template import Templar

from playbooks.lookup_plugins.lab_ignored_settings import LookupModule
from playbooks.vars_plugins.lab_defaults import VarsModule
from roles.lab_platform.filter_plugins.lab_platform_settings import errors
from roles.operations.filter_plugins.operations_restore import restored_values
from tests.ansible.conftest import ROOT

pytestmark = pytest.mark.smoke

filter_loader.add_directory(str(ROOT / "playbooks" / "filter_plugins"))


def load(file):
    return DataLoader().load_from_file(str(ROOT / file), trusted_as_template=True)


LAB_ON_KIND = {
    **load("inventory/group_vars/lab/wiring.yml"),
    **load("inventory/group_vars/lab/target.yml"),
    "ansible_check_mode": False,
    "lab_platform": "auto",
    "lab_platform_used": "kind",
    "lab_platform_has_cluster": True,
    "lab_platform_context": "kind-lab",
    "lab_kind_context": "kind-lab",
    "lab_kube_context": "",
    "lab_has_local_nodes": True,
    "lab_given_settings": [],
    "lab_named_contexts": {},
    "raft_release_values": {},
}


def task(file, name):
    (found,) = (each for each in load(file) if each["name"].startswith(name))
    return found


def evaluated(template, **variables):
    return Templar(variables=LAB_ON_KIND | variables).template(template)


def holds(condition, **variables):
    return Templar(variables=LAB_ON_KIND | variables).evaluate_conditional(condition)


def context_of(step, **variables):
    return evaluated(LAB_ON_KIND["lab_target"], lab_step=step, lab_namespace="a", lab_release="b", **variables)[0]


def test_oldest_accepted_ansible(monkeypatch):
    monkeypatch.setattr(release, "__version__", "2.19.0")
    VarsModule().get_vars(DataLoader(), "", [])

    monkeypatch.setattr(release, "__version__", "2.18.9")
    with pytest.raises(AnsibleError, match=r"needs ansible-core 2\.19 or newer"):
        VarsModule().get_vars(DataLoader(), "", [])


@pytest.mark.parametrize("step", ["backup", "restore", "scale", "upgrade"])
def test_operation_follows_kube_context(step):
    assert context_of(step, kube_context="mine") == "mine"


@pytest.mark.parametrize("step", ["deploy", "destroy", "scenario", "experiment", "drill"])
def test_step_that_destroys_data_never_follows_kube_context(step):
    assert context_of(step, kube_context="mine") == "kind-lab"


@pytest.mark.parametrize("setting", ["kube_context", "lab_kube_context"])
def test_either_name_of_a_cluster_is_checked(setting):
    conditions = task("playbooks/tasks/target.yml", "Check that a cluster which the run names")["when"]

    assert all(holds(each, lab_step="destroy", **{setting: "mine"}) for each in conditions)


def test_empty_standing_context_does_not_select_the_lab():
    condition = task("playbooks/tasks/named_cluster.yml", "Reject an empty context")["when"]

    assert holds(condition, lab_step="restore", kube_context="")


@pytest.mark.parametrize(("standing", "named"), [("mine", []), ("other", [("kube_context", "mine")])])
def test_import_names_a_cluster_if_it_differs_from_the_standing_one(standing, named):
    host = {"inventory_hostname": "localhost", "hostvars": {"localhost": {"kube_context": standing}}}
    variables = {"kube_context": "mine", "lab_given_settings": [], **host}

    assert LookupModule(templar=Templar()).run(["contexts"], variables) == named


@pytest.mark.parametrize(("kept", "upgrades"), [({}, False), ({"registry": "example.org"}, True)])
def test_upgrade_does_not_fall_back_to_the_labs_registry(kept, upgrades):
    check = task("roles/operations/tasks/check_registry.yml", "Check that the registry")
    variables = {
        "operations_image": "example.org/server:1",
        "operations_unreachable_registry": "localhost:5001",
        "operations_kept_image": {"stdout": json.dumps(kept)},
    }

    assert holds(check["ansible.builtin.assert"]["that"], **variables) == upgrades


def test_upgrade_prints_no_installed_value_but_the_image():
    read = task("roles/operations/tasks/check_registry.yml", "Read the image")
    helm = ["sh", "-c", """echo '{"image": {"tag": "1"}, "extraEnv": "confidential"}'"""]
    variables = {"operations_helm": helm, "lab_release": "raft", "ansible_playbook_python": sys.executable}

    printed = subprocess.check_output(["bash", "-c", evaluated(read["ansible.builtin.shell"]["cmd"], **variables)])

    assert json.loads(printed) == {"tag": "1"}


@pytest.mark.parametrize(
    ("given", "schedule"),
    [({"backup": {"schedule": ""}}, ""), (load("chart/values.yaml"), "@daily")],
    ids=["in a short file", "in a copy of values.yaml"],
)
def test_default_undoes_a_saved_value_only_if_it_was_written_on_purpose(given, schedule):
    request = task("roles/operations/tasks/install_empty.yml", "Install the release")["vars"]["operations_request"]
    values = {"lab_given_values": given, "lab_default_values": load("chart/values.yaml")}
    release = {"operations_saved_values": {"backup": {"schedule": "@daily"}}, "operations_registry": "", "lab_nodes": 3}

    restored = restored_values(evaluated(request, lab_step="restore", **values, **release))

    assert restored["backup"]["schedule"] == schedule


@pytest.mark.parametrize(
    ("settings", "name"),
    [
        ({"lab_platform": "kubernetes", "lab_kube_context": "mine"}, "lab_platform kubernetes"),
        ({"lab_platform": "kubernetes", "lab_registry": "example.test"}, "lab_platform kubernetes"),
        ({"lab_raft": "missing.py"}, "RAFT"),
        ({"lab_server": "missing.yaml"}, "SERVER"),
    ],
)
def test_setting_reaches_its_rule(settings, name):
    """test_platform.py runs the role with the other settings."""
    inputs = task("roles/lab_platform/tasks/main.yml", "Check the settings")["vars"]["lab_platform_settings"]
    usual = {"lab_nodes": 3, "lab_cluster_workers": 0, "lab_converge": False, "lab_run_id": "run"}
    usual |= {"lab_given_values": {}, "lab_registry": "", "lab_raft": "", "lab_server": ""}

    (error,) = errors(evaluated(inputs, **usual | settings))

    assert error.startswith(f"{name}: expected ")


@pytest.mark.parametrize(("collected_from", "is_rejected"), [("mine", False), ("other", True), (None, False)])
def test_only_logs_from_another_cluster_are_rejected(tmp_path, collected_from, is_rejected):
    if collected_from:
        (tmp_path / "evidence.json").write_text(json.dumps({"context": collected_from}))
    reject = task("playbooks/tasks/named_cluster.yml", "Reject a name")
    logs = {"validate_dir": str(tmp_path)}
    variables = {"lab_step": "validate", "lab_named_contexts": {"kube_context": "mine"}, **logs, **reject["vars"]}

    assert all(holds(each, **variables) for each in reject["when"]) == is_rejected


def test_packages_of_later_steps_are_checked_at_the_start(monkeypatch):
    condition = task("playbooks/tasks/target.yml", "Check whether the run needs a package")["when"]
    assert not holds(condition, lab_later_steps=["scale", "deploy"])

    monkeypatch.setitem(sys.modules, "msgspec", None)

    assert not holds(condition, lab_later_steps=["scale"])
    assert holds(condition, lab_later_steps=["scale", "deploy"])


@pytest.mark.parametrize(("version", "options"), [("v3.19.4", ""), ("v4.0.1", "--server-side=true --force-conflicts")])
def test_only_helm_4_is_told_to_override_kubectl(version, options):
    script = task("roles/tools/tasks/helm_options.yml", "Select the options")["ansible.builtin.shell"]["cmd"]

    assert subprocess.getoutput(f"helm() {{ echo {version}; }}; {script}") == options
