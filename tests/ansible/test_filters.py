"""The roles' filter plugins, as plain functions."""

import pytest
from ansible.plugins.loader import filter_loader
from ansible.template import Templar, trust_as_template

from roles.experiment.filter_plugins.experiment_filters import options, selection
from roles.images.filter_plugins.images_filters import builds, content_hash
from roles.kind_cluster.filter_plugins.kind_cluster_filters import decide
from roles.lab_platform.filter_plugins.lab_platform_filters import abandoned_labs, lacks_registry, select_lab
from roles.lab_platform.filter_plugins.lab_platform_settings import errors
from roles.operations.filter_plugins.operations_filters import newest_leader, only_nodes, unready_voters
from roles.operations.filter_plugins.operations_restore import advice_on_images, restored_values
from roles.simulate.filter_plugins.simulate_filters import result
from tests.ansible.conftest import ROOT

pytestmark = pytest.mark.smoke


def test_hash_depends_on_names_contents_and_settings_only(tmp_path_factory):
    def hashed(files, base="python"):
        folder = tmp_path_factory.mktemp("checkout")
        for name, text in files.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text(text)
        return content_hash(["code", "Dockerfile"], str(folder), [base])

    sources = {"code/core/log.py": "1", "Dockerfile": "2"}
    others = {"tests/test_log.py": "", "code/__pycache__/log.pyc.140139": "", "code/core/.log.py.swp": ""}
    changes = [{"code/core/log.py": "3"}, {"code/new.py": ""}, {"Dockerfile": "3"}]

    assert hashed(sources | others) == hashed(sources)
    assert hashed(sources) not in [hashed(sources, base="pypy"), *(hashed(sources | change) for change in changes)]


def test_only_the_server_with_the_second_tag_gets_the_users_raft():
    planned = builds(["server", "client"], ["hub/server", "hub/client"], ["src", "src-own"], "src")

    assert [(build["name"], build["tag"], build["stage"]) for build in planned] == [
        ("hub/server", "src", "server"),
        ("hub/client", "src", "client"),
        ("hub/server", "src-own", "server-own-raft"),
        ("hub/client", "src-own", "client"),
    ]


@pytest.mark.parametrize(
    ("containers", "name", "port"),
    [
        pytest.param([], "lab", "5001", id="first lab"),
        pytest.param(["lab-registry||5001|/other"], "lab-2", "5002", id="another checkout"),
        pytest.param(["lab-control-plane|lab||"], "lab-2", "5001", id="cluster without a registry"),
        pytest.param(["lab-registry||5001|/a|b", "lab-2-registry||5002|/my|lab"], "lab-2", "5002", id="own second lab"),
        pytest.param(["lab-3-registry||5007|/my|lab"], "lab-3", "5007", id="own lab"),
        pytest.param(["old-registry||5001|/my|lab"], "lab", "5002", id="own lab with another name"),
    ],
)
def test_checkout_keeps_its_lab_or_gets_an_unused_one(containers, name, port):
    assert select_lab(containers, "/my|lab", "lab", "5001") == {"name": name, "port": port}


def test_lab_without_its_directory_is_abandoned(tmp_path):
    containers = ["postgres|||", f"lab-registry||5001|{tmp_path}", f"lab-2-registry||5002|{tmp_path}/gone"]

    assert abandoned_labs(containers) == [f"lab-2 ({tmp_path}/gone)"]


def test_voters_are_those_of_the_newest_leader():
    old = {"node_id": "a", "role": "leader", "term": 1, "ready": False, "voters": ["a", "b"]}
    new = {"node_id": "b", "role": "leader", "term": 2, "ready": True, "voters": ["a", "b", "silent"]}

    assert newest_leader([old, new]) == newest_leader([new, old]) == new
    assert unready_voters([old, new]) == ["a", "silent"]
    assert newest_leader([{**new, "role": "candidate"}]) == {}


@pytest.mark.parametrize(
    ("exists", "has_our_label", "has_started", "plain_run", "converging_run"),
    [
        pytest.param(False, False, False, "create", "create", id="none"),
        pytest.param(True, True, True, "replace", "keep", id="the lab's"),
        pytest.param(True, False, True, "refuse", "refuse", id="of another owner"),
        pytest.param(True, False, False, "replace", "replace", id="interrupted before the label"),
        pytest.param(True, True, False, "replace", "replace", id="interrupted before Kubernetes"),
    ],
)
def test_what_happens_to_the_old_cluster(exists, has_our_label, has_started, plain_run, converging_run):
    found = {"exists": exists, "has_our_label": has_our_label, "has_started": has_started}

    assert decide(**found, converge=False) == plain_run
    assert decide(**found, converge=True) == converging_run


def test_operations_take_no_other_charts_statefulset_and_do_not_guess():
    vault = {"metadata": {"name": "vault"}, "spec": {"template": {"spec": {"containers": [{"name": "raft"}]}}}}
    raft = {"metadata": {"name": "raft", "annotations": {"raft-zmq/replicas": "3"}}}

    assert only_nodes([vault, raft]) == raft
    with pytest.raises(ValueError, match="Expected one Raft cluster"):
        only_nodes([raft, raft])


def test_statefulset_is_recognized_in_the_dictionaries_that_ansible_passes():
    """Their `items()` is a generator, not a view."""
    labels = {"app.kubernetes.io/part-of": "raft", "app.kubernetes.io/component": "server"}
    first_build = {"metadata": {"labels": labels | {"helm.sh/chart": "raft-0.1.0"}}}
    variables = {"sets": [{"metadata": {"labels": labels}}, first_build]}
    filter_loader.add_directory(str(ROOT / "roles" / "operations" / "filter_plugins"))

    assert Templar(variables=variables).template(trust_as_template("{{ sets | operations_only_nodes }}")) == first_build


def test_cluster_whose_registry_was_deleted_is_noticed():
    node, registry = "lab-control-plane|lab||", "lab-registry||5001|/checkout"

    assert [lacks_registry(lines, "lab") for lines in ([], [node], [node, registry])] == [False, True, False]


USUAL_SETTINGS = {"platform": "auto", "nodes": 3, "workers": 0, "converge": False, "run_id": "run", "chart_values": {}}
USUAL_SETTINGS |= dict.fromkeys(("kube_context", "registry", "raft", "server"), "")


@pytest.mark.parametrize(
    "settings",
    [
        {"platform": "local", "nodes": 99, "converge": True, "raft": __file__, "server": __file__},
        {"platform": "kind", "workers": "9", "chart_values": {"client": {"name": ""}}},
        {"platform": "kubernetes", "kube_context": "mine", "registry": "example.test"},
    ],
)
def test_valid_settings_are_accepted(settings):
    assert errors(USUAL_SETTINGS | settings) == []


@pytest.mark.parametrize(
    ("settings", "name"),
    [
        ({"platform": "moon"}, "lab_platform"),
        ({"nodes": 0}, "lab_nodes"),
        ({"workers": 10}, "lab_cluster_workers"),
        ({"converge": "ture"}, "lab_converge"),
        ({"run_id": "latest"}, "lab_run_id"),
        ({"chart_values": "missing.yaml"}, "lab_chart_values"),
        ({"chart_values": {"client": {"name": "watcher"}}}, "lab_chart_values"),
        ({"platform": "kubernetes", "kube_context": "mine"}, "lab_platform kubernetes"),
        ({"platform": "kubernetes", "registry": "example.test"}, "lab_platform kubernetes"),
        ({"raft": str(ROOT)}, "RAFT"),
        ({"server": str(ROOT)}, "SERVER"),
    ],
)
def test_invalid_setting_is_named(settings, name):
    (error,) = errors(USUAL_SETTINGS | settings)

    assert error.startswith(f"{name}: expected ")


SAVED = {"replicas": 5, "startCluster": True, "backup": {"schedule": "@daily"}, "image": {"registry": "a", "tag": "1"}}
RESTORE = {"saved_values": SAVED, "written_values": {}, "changed_values": {}}
RESTORE |= {"registry": "", "nodes": 3, "has_named_size": False}


@pytest.mark.parametrize(
    ("request_", "differences"),
    [
        pytest.param({}, {}, id="as saved"),
        pytest.param({"has_named_size": True}, {"replicas": 3}, id="the default size on purpose"),
        pytest.param({"nodes": 7}, {"replicas": 7}, id="a standing size"),
        pytest.param(
            {"written_values": {"backup": {"schedule": ""}, "image": {"tag": ""}}},
            {"backup": {"schedule": ""}},
            id="a default undoes any saved value but the image",
        ),
        pytest.param({"registry": "a"}, {}, id="the saved tag in its registry"),
        pytest.param({"registry": "b"}, {"image": {"registry": "b", "tag": ""}}, id="not in another registry"),
    ],
)
def test_recreated_release_has_its_saved_values_and_waits_for_the_backup(request_, differences):
    assert restored_values(RESTORE | request_) == SAVED | {"startCluster": False} | differences


@pytest.mark.parametrize(
    ("request_", "advice"),
    [
        ({"registry": "a"}, "The new release uses the saved images"),
        ({"saved_values": {}}, "The new release uses the chart's default images"),
        ({"registry": "b"}, ""),
        ({"registry": "b", "saved_values": {}}, ""),
        ({"changed_values": {"image": {"registry": "mirror"}}}, ""),
    ],
)
def test_restore_warns_of_images_that_nobody_has_chosen(request_, advice):
    assert advice_on_images(RESTORE | request_, "helm uninstall").partition(".")[0] == advice


@pytest.mark.parametrize("stdout", ["", "printed by the student"])
def test_safety_tests_without_a_result_fail_and_show_the_whole_error(stdout):
    error = "Traceback:\n  one\n  two\n  three\nMemoryError"

    found = result(stdout, error)

    assert found["missing"] == [f"`raftlab safety` ended without a result: {error}"]
    assert found["summary"] == f"Inconclusive: {found['missing'][0]}"


def test_experiment_is_repeated_on_the_same_cluster():
    request = {"platform": "kubernetes", "context": "prod", "namespace": 2027, "release": "raft"}
    request |= {"server": "/my server.yaml", "registry": "hub", "time_limit": "20m"}

    assert options(request).endswith("--context=prod --namespace=2027 --release=")
    assert (
        selection(request)
        == "--server '/my server.yaml' --on kubernetes --context prod --namespace 2027 --registry hub"
    )
