"""Where a playbook acts, and with which values. These tests only evaluate the templates; slow ones run the plays."""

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
    "lab_registry": "",
    "lab_default_values": {"image": {"registry": "localhost:5001"}},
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


@pytest.mark.parametrize(("named", "context"), [({}, "kind-lab"), ({"kube_context": "mine"}, "mine")])
def test_run_on_the_lab_reads_another_cluster_only_if_it_names_it(named, context):
    assert context_of("collect_logs", kube_context="mine", lab_named_contexts=named) == context


@pytest.mark.parametrize(
    ("step", "has_cluster", "context"),
    [("backup", False, ""), ("backup", True, "kind-lab"), ("restore", False, "kind-lab")],
)
def test_local_nodes_are_selected_only_without_kind_and_never_for_a_restore(step, has_cluster, context):
    assert context_of(step, lab_platform_has_cluster=has_cluster) == context


@pytest.mark.parametrize("has_cluster", [False, True])
def test_restore_stops_without_the_kind_cluster(has_cluster):
    variables = task("playbooks/tasks/target.yml", "Check that the target exists")["vars"]
    run = {"lab_step": "restore", "lab_platform_has_cluster": has_cluster}

    assert evaluated(variables["lab_due"]["no_cluster.yml"], **variables, **run) != has_cluster


@pytest.mark.parametrize("setting", ["kube_context", "lab_kube_context"])
def test_either_name_of_a_cluster_is_checked(setting):
    due = task("playbooks/tasks/target.yml", "Check the request")["vars"]["lab_due"]

    assert evaluated(due["named_cluster.yml"], lab_step="destroy", **{setting: "mine"})


@pytest.mark.parametrize(("standing", "named"), [("mine", []), ("other", [("kube_context", "mine")])])
def test_import_names_a_cluster_if_it_differs_from_the_standing_one(standing, named):
    host = {"inventory_hostname": "localhost", "hostvars": {"localhost": {"kube_context": standing}}}
    variables = {"kube_context": "mine", "lab_given_settings": [], **host}

    assert LookupModule(templar=Templar()).run(["contexts"], variables) == named


@pytest.mark.parametrize(("step", "named"), [("restore", {}), ("destroy", {"kube_context": ""})])
def test_empty_context_is_rejected(step, named):
    condition = task("playbooks/tasks/named_cluster.yml", "Reject an empty context")["when"]

    assert holds(condition, lab_step=step, kube_context="", lab_named_contexts=named)


@pytest.mark.parametrize(("step", "is_rejected"), [("scale", False), ("destroy", True)])
def test_only_an_operation_accepts_two_different_names(step, is_rejected):
    reject = task("playbooks/tasks/named_cluster.yml", "Reject a name")
    named = {"kube_context": "kind-lab", "lab_kube_context": "mine"}
    variables = {"lab_step": step, "lab_named_contexts": named, **named, **reject["vars"]}

    assert all(holds(each, **variables) for each in reject["when"]) == is_rejected


@pytest.mark.parametrize(
    ("context", "image"), [("kind-lab", {"registry": "localhost:5001", "tag": "new"}), ("kind-lab-2", {})]
)
def test_only_the_labs_own_cluster_gets_its_build(context, image):
    built = {"images_tag": "new", "images_built_for": "localhost:5001"}

    assert evaluated(LAB_ON_KIND["lab_target_image"], lab_step="upgrade", kube_context=context, **built) == image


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


@pytest.mark.parametrize(("given", "replicas"), [([], 5), (["lab_nodes"], 3)])
def test_recreated_release_has_its_saved_size_by_default_and_waits_for_the_backup(given, replicas):
    variables = task("roles/operations/tasks/install_empty.yml", "Install the release")["vars"]
    variables |= {"operations_saved_values": {"replicas": 5, "startCluster": True}, "operations_registry": ""}

    values = evaluated(variables["operations_new_values"], **variables, lab_nodes=3, lab_given_settings=given)

    assert values == {"replicas": replicas, "startCluster": False}


def recreated_values(saved, **run):
    variables = task("roles/operations/tasks/install_empty.yml", "Install the release")["vars"]
    variables |= {"operations_saved_values": saved, "operations_registry": "", "lab_nodes": 3, **run}
    return evaluated(variables["operations_new_values"], **variables)


def test_given_default_undoes_any_saved_value_but_the_image():
    saved = {"backup": {"schedule": "@daily"}, "image": {"tag": "1"}}

    values = recreated_values(saved, lab_given_values={"backup": {"schedule": ""}, "image": {"tag": ""}})

    assert (values["backup"], values["image"]) == ({"schedule": ""}, {"tag": "1"})


def test_copy_of_the_default_values_undoes_no_saved_value():
    saved = {"backup": {"schedule": "@daily"}}
    defaults = load("chart/values.yaml")

    values = recreated_values(saved, lab_given_values=defaults, lab_default_values=defaults)

    assert values["backup"] == saved["backup"]


@pytest.mark.parametrize(("registry", "tag"), [("old.test", "1"), ("new.test", "")])
def test_saved_tag_is_used_only_with_its_registry(registry, tag):
    saved = {"image": {"registry": "old.test", "tag": "1"}}

    values = recreated_values(saved, operations_registry=registry, lab_given_values={})

    assert values["image"] == {"registry": registry, "tag": tag}


@pytest.mark.parametrize(("collected_from", "is_rejected"), [("mine", False), ("other", True), (None, False)])
def test_only_logs_from_another_cluster_are_rejected(tmp_path, collected_from, is_rejected):
    if collected_from:
        (tmp_path / "evidence.json").write_text(json.dumps({"context": collected_from}))
    reject = task("playbooks/tasks/named_cluster.yml", "Reject a name")
    logs = {"validate_source_dir": str(tmp_path), "validate_dir": "."}
    variables = {"lab_step": "validate", "lab_named_contexts": {"kube_context": "mine"}, **logs, **reject["vars"]}

    assert all(holds(each, **variables) for each in reject["when"]) == is_rejected


def is_due(file, steps, **run):
    variables = task("playbooks/tasks/target.yml", "Check the request")["vars"]
    return bool(evaluated(variables["lab_due"][file], lab_step=steps[0], lab_later_steps=steps, **variables, **run))


@pytest.mark.parametrize(
    ("steps", "named", "hides"),
    [
        (["backup"], {}, False),
        (["simulate", "deploy"], {}, True),
        (["simulate", "deploy"], {"kube_context": "mine"}, False),
    ],
)
def test_last_result_is_hidden_only_by_a_run_that_will_replace_it(tmp_path, steps, named, hides):
    (tmp_path / "latest").symlink_to(tmp_path)
    run = {"logs_artifacts_dir": str(tmp_path), "lab_named_contexts": named}

    assert is_due("../../roles/logs/tasks/hide_latest.yml", steps, **run) == hides


def test_packages_of_later_steps_are_checked_at_the_start(monkeypatch):
    assert not is_due("packages.yml", ["scale", "deploy"])

    monkeypatch.setitem(sys.modules, "msgspec", None)

    assert not is_due("packages.yml", ["scale"])
    assert is_due("packages.yml", ["scale", "deploy"])


@pytest.mark.parametrize(("version", "options"), [("v3.19.4", ""), ("v4.0.1", "--server-side=true --force-conflicts")])
def test_only_helm_4_is_told_to_override_kubectl(version, options):
    script = task("roles/tools/tasks/helm_options.yml", "Select the options")["ansible.builtin.shell"]["cmd"]

    assert subprocess.getoutput(f"helm() {{ echo {version}; }}; {script}") == options


def platform_error(settings):
    check = task("roles/lab_platform/tasks/main.yml", "Check the settings")
    variables = load("roles/lab_platform/defaults/main.yml") | check["vars"]
    variables |= {f"lab_platform_{name}": value for name, value in settings.items()}
    return evaluated(check["ansible.builtin.fail"]["msg"], **variables) if holds(check["when"], **variables) else ""


@pytest.mark.parametrize(
    "settings",
    [
        {"asked": "local", "nodes": 99, "converge": True, "raft": __file__, "server": __file__},
        {"asked": "kind", "workers": 9, "chart_values": {"client": {"name": ""}}},
        {"asked": "kubernetes", "kube_context": "mine", "kube_registry": "example.test"},
    ],
)
def test_valid_settings_are_accepted(settings):
    assert platform_error(settings) == ""


@pytest.mark.parametrize(
    ("settings", "name"),
    [
        ({"asked": "moon"}, "lab_platform"),
        ({"nodes": 0}, "lab_nodes"),
        ({"workers": 10}, "lab_cluster_workers"),
        ({"converge": "ture"}, "lab_converge"),
        ({"run_id": "latest"}, "lab_run_id"),
        ({"chart_values": "missing.yaml"}, "lab_chart_values"),
        ({"chart_values": {"client": {"name": "watcher"}}}, "lab_chart_values"),
        ({"asked": "kubernetes", "kube_context": "mine"}, "lab_platform kubernetes"),
        ({"asked": "kubernetes", "kube_registry": "example.test"}, "lab_platform kubernetes"),
        ({"raft": str(ROOT)}, "RAFT"),
        ({"server": str(ROOT)}, "SERVER"),
    ],
)
def test_invalid_setting_is_named(settings, name):
    assert platform_error(settings).startswith(f"{name}: expected ")
