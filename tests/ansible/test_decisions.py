"""What a step deletes, skips and leaves for later steps. test_target.py has where it acts."""

import json
import sys

import pytest
from ansible import release
from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader

from playbooks.vars_plugins.lab_defaults import VarsModule
from roles.decide.decisions import site
from roles.decide.decisions.decide import STEPS
from roles.restore.filter_plugins.restore_filters import restored_values
from tests.ansible.deciding import DEFAULTS, NO_CLUSTER, NO_DOCKER, RELEASE, responding

pytestmark = pytest.mark.smoke

ON_KUBERNETES = {"lab_platform": "kubernetes", "lab_kube_context": "shared", "lab_registry": "hub"}
LOCAL = {"lab_platform": "local"}
WHOLE = {"standing": {"lab_is_whole": True}}
SAFE = {"simulate_result": {}}
PARTS = ("kind_cluster", "release", "namespace", "local_nodes")


def deleted(lab):
    return [part for part in PARTS if lab["teardown"][part]]


def test_oldest_accepted_ansible(monkeypatch):
    monkeypatch.setattr(release, "__version__", "2.22.0")
    VarsModule().get_vars(DataLoader(), "", [])

    monkeypatch.setattr(release, "__version__", "2.21.9")
    with pytest.raises(AnsibleError, match=r"needs ansible-core 2\.22 or newer"):
        VarsModule().get_vars(DataLoader(), "", [])


def test_only_the_documented_steps_work_without_the_labs_packages(decide, monkeypatch):
    monkeypatch.setitem(sys.modules, "msgspec", None)

    assert [step for step in STEPS if not decide.attempt(step)["refusal"]] == ["tools", "scale", "upgrade"]


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("lab_platform", "moon"),
        ("lab_nodes", "0"),
        ("lab_nodes", "three"),
        ("lab_nodes", 3.5),
        ("lab_cluster_workers", -1),
        ("lab_cluster_workers", 10),
        ("lab_registry_port", "http"),
        ("lab_converge", "ture"),
        ("lab_run_id", "latest"),
        ("lab_run_id", "../other"),
        ("lab_run_id", "a/b"),
        ("lab_namespace", "kube-system"),
        ("lab_chart_values", "missing.yaml"),
        ("lab_chart_values", '{"replicas":'),  # what Ansible makes of a text with a blank in it
    ],
)
def test_invalid_setting_is_named_with_its_value(decide, name, value):
    refusal = decide.refusal("cluster", **{name: value})

    assert refusal.startswith(f"{name}: expected ")
    assert f"found '{value}'" in refusal


@pytest.mark.parametrize(
    ("settings", "name"),
    [
        ({"lab_platform": "kubernetes", "lab_kube_context": "mine"}, "lab_platform kubernetes"),
        ({"lab_platform": "kubernetes", "lab_registry": "hub"}, "lab_platform kubernetes"),
        ({"lab_chart_values": {"client": {"name": "watcher"}}}, "lab_chart_values"),
        ({"lab_raft": "missing.py"}, "RAFT"),
        ({"lab_server": "/"}, "SERVER"),
    ],
)
def test_setting_that_only_the_lab_needs_does_not_stop_an_operation(decide, settings, name):
    assert decide.refusal("destroy", standing=settings).startswith(f"{name}: expected ")
    assert decide("scale", standing=settings, kube_context="mine")


@pytest.mark.parametrize("value", [True, "yes", "True", 1])
def test_every_way_to_say_yes_keeps_the_cluster(decide, value):
    assert deleted(decide("cluster", lab_converge=value)) == []


def test_deleted_line_is_reported_with_its_file(decide, monkeypatch):
    monkeypatch.delitem(DEFAULTS, "lab_cluster_name")

    assert decide.refusal("cluster").startswith("lab_cluster_name has no value. Put its line back into inventory/")


@pytest.mark.parametrize("step", ["preflight", "cluster", "deploy", "scale", "destroy"])
@pytest.mark.parametrize(
    "file",
    [
        pytest.param("echo node-labels: tier=web", id="another label"),
        pytest.param("echo node-labels: managed-by=raft-zmq-lab-2", id="a longer value"),
        pytest.param("echo node-labels: example.org/managed-by=raft-zmq-lab", id="a longer name"),
        pytest.param("echo Could not find the file >&2; exit 1", id="no labels yet"),
        pytest.param("exit 1", id="unreadable"),
    ],
)
def test_cluster_without_the_labs_label_is_left_alone(decide, step, file):
    decide.has(f'"docker cp"*) {file} ;;')

    assert "does not belong to the lab" in decide.refusal(step, **WHOLE if step == "preflight" else {})


@pytest.mark.parametrize(
    ("step", "settings", "parts"),
    [
        ("cluster", {}, ["kind_cluster"]),
        ("cluster", {"lab_converge": True}, []),
        ("deploy", {}, ["release", "namespace"]),
        ("deploy", {"lab_converge": True}, []),
        ("deploy", LOCAL, ["local_nodes"]),
        ("deploy", LOCAL | {"lab_converge": True}, []),
        ("destroy", {}, ["kind_cluster", "local_nodes"]),
        ("destroy", LOCAL, ["local_nodes"]),
        ("destroy", ON_KUBERNETES, ["release", "namespace"]),
    ],
)
def test_step_saves_all_that_it_deletes(decide, tmp_path, step, settings, parts):
    (tmp_path / "local").mkdir()
    scopes = {
        "kind_cluster": {"--kind=raft-lab", "--context=kind-raft-lab", "--namespace="},
        "release": {f"--context={settings.get('lab_kube_context', 'kind-raft-lab')}", "--namespace=raft"},
        "local_nodes": {f"--dir={tmp_path}/local"},
    }

    lab = decide(step, **settings)

    assert deleted(lab) == parts
    saves = lab["teardown"]["saves"]
    assert all(any(scopes[part] <= set(save) for save in saves) for part in set(parts) - {"namespace"})
    assert not any("--release=raft" in save for save in saves), "the other releases of the namespace go too"
    assert decide(step, skipped_tags=["backup"], **settings)["teardown"]["saves"] == []


def test_namespace_of_the_user_is_kept_and_claimed(decide):
    decide.has(responding(" get namespace ", {"metadata": {"labels": {"used-by": "raft-zmq-lab"}}}))

    lab = decide("deploy")

    assert (deleted(lab), lab["namespace_needs"]) == (["release"], "claim")
    assert "--release=raft" in lab["teardown"]["saves"][0]


def test_only_the_first_deployment_finds_a_new_cluster_empty(decide):
    decide("cluster")

    assert deleted(decide("deploy")) == []
    assert deleted(decide("deploy")) == ["release", "namespace"]


def test_kept_cluster_is_resumed_but_not_resized(decide):
    decide.has('"docker ps"*--filter*) echo a paused; echo b exited; echo c running ;;')

    kept = decide("cluster", lab_converge=True, lab_cluster_workers=2)["cluster"]

    assert kept["idle_nodes"] == {"a": "unpause", "b": "start"}
    assert "cannot resize" in decide.refusal("cluster", lab_converge=True)


def test_lab_on_kind_is_not_removed_without_docker(decide, tmp_path):
    decide.has(NO_DOCKER)
    (tmp_path / "kind.yaml").touch()

    assert "cannot be removed without Docker" in decide.refusal("destroy")


def test_removal_takes_only_this_checkouts_registry_and_names_those_of_moved_ones(decide):
    assert decide("destroy")["registries"] == ["raft-lab-registry"]

    decide.has('"docker ps"*--filter*) ;;', '"docker ps"*) echo "raft-lab-registry||5001|/moved" ;;')
    lab = decide("destroy")

    assert lab["registries"] == []
    assert "you cannot see: raft-lab (/moved)" in " ".join(lab["notes"])


def run_site(decide, results=None, **options):
    """The decision of each step that has work. Like Ansible, it begins only the selected ones, and always the first."""
    tags, skipped = options.get("tags", site.STEPS), options.get("skipped_tags", ())
    labs = {"preflight": decide("preflight", **WHOLE, **options)}
    for step in site.STEPS[1:]:
        if step in tags and step not in skipped:
            if step == "validate":  # the role `logs` has run
                (decide.folder / "now").mkdir(exist_ok=True)
            labs[step] = decide(step, standing=SAFE | (results or {}), **options)
    return {step: lab for step, lab in labs.items() if not lab.get("skipped")}


@pytest.mark.parametrize(
    ("options", "steps"),
    [
        ({}, "preflight build simulate cluster deploy scenario collect_logs validate"),
        (ON_KUBERNETES, "preflight build simulate deploy scenario collect_logs validate"),
        (LOCAL | {"lab_server": __file__}, "preflight experiment"),
        ({"tags": ["deploy", "scenario"]}, "deploy scenario"),
    ],
)
def test_steps_of_a_run(decide, options, steps):
    assert list(run_site(decide, **options)) == steps.split()


def test_run_that_omits_the_cluster_needs_a_running_one(decide):
    decide.has(NO_CLUSTER)

    assert "is not running (not found)" in decide.refusal("preflight", skipped_tags=["cluster"], **WHOLE)


def test_inputs_are_checked_by_the_next_step_if_a_tool_is_missing(decide):
    conflict = {"lab_nodes": 5, "lab_chart_values": {"replicas": 7}}
    decide.has('"kind version") exit 127 ;;')

    assert [tool["name"] for tool in decide("preflight", **WHOLE, **conflict)["tools"]] == ["kind"]
    assert "Remove one of them" in decide.refusal("build", **conflict)


@pytest.mark.parametrize(("skipped", "defers"), [([], True), (["validate"], False), (["collect_logs"], False)])
def test_failure_is_deferred_only_to_a_verdict_on_this_runs_logs(decide, skipped, defers):
    decide.has_local_nodes()
    (decide.folder / "latest").symlink_to(".")

    labs = run_site(decide, skipped_tags=skipped, **LOCAL)

    assert labs["simulate"]["defers_failure"] == labs["scenario"]["defers_failure"] == defers
    assert [step for step, lab in labs.items() if lab.get("stops_nodes")] == ["collect_logs" if defers else "scenario"]


@pytest.mark.parametrize(
    ("deployment", "are_new"),
    [({}, True), ({"lab_converge": True}, False), ({"lab_namespace": "other"}, False), (None, False)],
)
def test_only_nodes_that_the_run_has_just_created_may_lose_their_data(decide, deployment, are_new):
    if deployment is not None:
        decide("deploy", **deployment)

    assert decide("scenario")["has_new_nodes"] == are_new


def test_converging_run_repeats_the_tests_only_after_a_change(decide, tmp_path):
    def converge(run_id, results=None, **settings):
        decide.memory = {}
        results = {"scenario_failure": ""} | (results or {})
        return run_site(decide, results, lab_converge=True, lab_run_id=run_id, **settings)

    first = converge("now")
    ((file, record),) = first["validate"]["records"].items()
    (tmp_path / ".passed").write_text(record)
    tested = first["deploy"]["deployment"]["chart_values"]
    tested["client"]["enabled"] = True
    decide.has(responding(" status ", RELEASE | {"config": tested}))

    unchanged = converge("second")
    assert (unchanged["deploy"]["valid_logs"], "scenario" in unchanged) == ("now", False)

    (tmp_path / "latest").symlink_to("collected-since")
    assert converge("second")["deploy"]["valid_logs"] == "collected-since"
    assert file in decide("scenario")["outdated_files"], "a repeated test may fail"

    tags = {"tags": ["deploy", "scenario"]}
    assert "scenario" in converge("third", {"simulate_result": {"violations": ["any"]}}, **tags)
    assert file in converge("fourth", lab_nodes=5, **tags)["deploy"]["outdated_files"]


def test_converging_run_keeps_values_from_helm_and_drops_its_own_outdated_ones(decide):
    def converge(**values):
        return decide("deploy", lab_converge=True, lab_chart_values=values)["deployment"]

    installed = converge(auth={"clients": {"old": {"role": "admin"}}})["chart_values"]
    installed["auth"]["clients"]["shop"] = {"role": "read-write"}
    installed["raft"]["fault_injection"] = False
    decide.has(responding(" status ", RELEASE | {"config": installed}))

    wanted = converge()["chart_values"]
    assert wanted["auth"]["clients"] == {"shop": {"role": "read-write"}}
    assert wanted["raft"]["fault_injection"]

    decide.has(responding(" status ", RELEASE | {"config": wanted}))
    assert converge()["is_up_to_date"]
    assert "auth" not in decide("deploy")["deployment"]["chart_values"], "a new release starts afresh"


@pytest.mark.parametrize(
    "installed",
    [
        {"image": {"server": {"digest": "sha256:4bc4"}}},
        {"image": {"client": {"repository": "other"}}},
        {"raft": {"implementation": "other.py"}},
        {"upgradeWithout": "raft-1"},
    ],
)
def test_converging_run_keeps_no_value_that_selects_other_code_or_skips_a_guard(decide, installed):
    usual = decide("deploy", lab_converge=True)["deployment"]["chart_values"]
    decide.has(responding(" status ", RELEASE | {"config": installed}))

    assert decide("deploy", lab_converge=True)["deployment"]["chart_values"] == usual


def test_failed_release_is_never_up_to_date(decide):
    values = decide("deploy", lab_converge=True)["deployment"]["chart_values"]
    decide.has(responding(" status ", RELEASE | {"config": values, "info": {"status": "failed"}}))

    assert not decide("deploy", lab_converge=True)["deployment"]["is_up_to_date"]


def test_verdict_gets_the_results_of_this_run(decide, tmp_path):
    results = {"simulate_result": {"violations": ["any"]}, "scenario_failure": "The client failed."}

    labs = run_site(decide, results, lab_nodes=5)

    records = labs["collect_logs"]["records"]
    assert json.loads(records[f"{tmp_path}/now/safety-tests.json"]) == results["simulate_result"]
    assert json.loads(records[f"{tmp_path}/now/request.json"]).items() >= {"raft": "built-in", "nodes": 5}.items()
    assert labs["validate"]["earlier_failure"] == "The client failed."


@pytest.mark.parametrize(
    ("tags", "settings", "is_outdated"),
    [
        (["collect_logs"], {}, False),
        (["simulate", "collect_logs"], {}, True),
        (["simulate", "deploy"], {"lab_nodes": "three"}, True),
        (["simulate", "deploy"], {"kube_context": "mine"}, False),
    ],
)
def test_last_result_is_removed_only_by_a_run_that_will_replace_it(decide, tmp_path, tags, settings, is_outdated):
    (tmp_path / "latest").symlink_to("earlier")
    decide("preflight", tags=tags, **WHOLE)

    assert bool(decide.attempt(tags[0], tags=tags, **settings)["outdated_files"]) == is_outdated


def test_users_values_override_the_labs_but_not_its_client(decide):
    given = {"replicas": 5, "image": {"pullPolicy": "Never"}, "client": {"enabled": True, "port": 8082}}

    values = decide("deploy", lab_chart_values=json.dumps(given))["deployment"]["chart_values"]

    assert (values["replicas"], values["image"]["pullPolicy"]) == (5, "Never")
    assert values["raft"] == {"fault_injection": True, "log_level": "debug"}
    assert values["client"].items() >= {"enabled": False, "name": "client", "port": 8082}.items()


def test_copy_of_the_charts_values_changes_nothing(decide):
    with_copy = decide("deploy", lab_chart_values="chart/values.yaml", lab_nodes="5")

    assert with_copy["deployment"] == decide("deploy", lab_nodes="5")["deployment"]


@pytest.mark.parametrize(
    ("given", "schedule"),
    [({"backup": {"schedule": ""}}, ""), ("chart/values.yaml", "@daily")],
    ids=["in a short file", "in a copy of values.yaml"],
)
def test_default_undoes_a_saved_value_only_if_it_was_written_on_purpose(decide, given, schedule):
    request = decide("restore", backup="a.volumes.tar.gz", lab_chart_values=given, kube_context="mine")["restore"]

    assert restored_values(request, {"backup": {"schedule": "@daily"}})["backup"]["schedule"] == schedule


@pytest.mark.parametrize(("version", "overrides"), [("v3.19.4", False), ("v4.0.1", True)])
def test_only_helm_4_is_told_to_override_kubectl(decide, version, overrides):
    decide.has(f'"helm version"*) echo {version} ;;')

    assert ("--force-conflicts" in decide("deploy", lab_converge=True)["deployment"]["helm_options"]) == overrides


@pytest.mark.parametrize(
    ("version", "is_missing"),
    [("v3.9.4", True), ("v3.14.0+g1", False), ("v4.2.0", False), ("v5.0.1", True), ("", True)],
)
def test_tool_is_installed_unless_its_version_fits(decide, version, is_missing):
    decide.has(f'"helm version"*) echo {version} ;;')

    assert [tool["name"] for tool in decide("tools")["tools"]] == ["helm"] * is_missing


def test_pass_of_other_nodes_is_not_recorded_for_the_deployed_ones(decide, tmp_path):
    decide("deploy")
    decide("scenario", lab_namespace="other")
    decide("collect_logs", lab_namespace="other")
    (tmp_path / "now").mkdir()

    assert decide("validate", standing={"scenario_failure": ""})["records"] == {}


def test_logs_of_earlier_nodes_are_no_pass_for_new_ones(decide, tmp_path):
    run_site(decide)
    decide("deploy", lab_nodes=5)
    (tmp_path / "latest").symlink_to("now")

    assert decide("validate")["records"] == {}


def test_restored_data_is_not_taken_for_a_new_cluster(decide):
    decide("cluster")
    decide("restore", backup="a.volumes.tar.gz")
    decide("deploy", lab_converge=True)

    assert not decide("scenario")["has_new_nodes"]


@pytest.mark.parametrize(
    ("step", "settings"), [("publish", {"lab_registry": "hub"}), ("build", {"lab_base_image": "b"})]
)
def test_other_images_of_the_same_run_do_not_allow_a_deployment(decide, step, settings):
    decide.has('"docker image inspect"*) exit 1 ;;')
    decide(step, **settings)

    assert "playbooks/build.yml" in decide.refusal("deploy")


def test_local_nodes_are_not_replaced_by_ones_that_reject_their_log_level(decide):
    assert "found 'verbose'" in decide.refusal("deploy", lab_chart_values={"raft": {"log_level": "verbose"}}, **LOCAL)
