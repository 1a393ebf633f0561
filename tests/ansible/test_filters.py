"""The roles' filters and the smaller decisions, as plain functions."""

import pytest

from roles.decide.decisions import labs
from roles.decide.decisions.images import content_hash
from roles.decide.decisions.release import only_nodes
from roles.decide.decisions.request import RefusalError
from roles.experiment.filter_plugins.experiment_filters import options, selection
from roles.restore.filter_plugins.restore_filters import advice_on_images, restored_values
from roles.scale.filter_plugins.scale_filters import newest_leader, unready_voters
from roles.simulate.filter_plugins.simulate_filters import result

pytestmark = pytest.mark.smoke


def test_hash_depends_on_names_contents_and_settings_only(tmp_path_factory):
    def hashed(files, base="python"):
        folder = tmp_path_factory.mktemp("checkout")
        for name, text in files.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text(text)
        return content_hash(["code", "Dockerfile"], folder, [base])

    sources = {"code/core/log.py": "1", "Dockerfile": "2"}
    others = {"tests/test_log.py": "", "code/__pycache__/log.pyc.140139": "", "code/core/.log.py.swp": ""}
    changes = [{"code/core/log.py": "3"}, {"code/new.py": ""}, {"Dockerfile": "3"}]

    assert hashed(sources | others) == hashed(sources)
    assert hashed(sources) not in [hashed(sources, base="pypy"), *(hashed(sources | change) for change in changes)]


@pytest.mark.parametrize(
    ("containers", "name", "port"),
    [
        pytest.param([], "lab", "5001", id="first lab"),
        pytest.param(["lab-registry||5001|/other"], "lab-2", "5002", id="another checkout"),
        pytest.param(["lab-registry||5001|/my|lab2"], "lab-2", "5002", id="checkout with a longer path"),
        pytest.param(["lab-registry||5001|/my"], "lab-2", "5002", id="checkout with a shorter path"),
        pytest.param(["lab-control-plane|lab||"], "lab-2", "5001", id="cluster without a registry"),
        pytest.param(["lab-registry||5001|/a|b", "lab-2-registry||5002|/my|lab"], "lab-2", "5002", id="own second lab"),
        pytest.param(["lab-3-registry||5007|/my|lab"], "lab-3", "5007", id="own lab"),
        pytest.param(["old-registry||5001|/my|lab"], "lab", "5002", id="own lab with another name"),
    ],
)
def test_checkout_keeps_its_lab_or_gets_an_unused_one(containers, name, port):
    assert labs.select_lab(list(map(labs.parse, containers)), "/my|lab", "lab", 5001) == (name, port)


def test_lab_without_its_directory_is_abandoned(tmp_path):
    containers = ["postgres|||", f"lab-registry||5001|{tmp_path}", f"lab-2-registry||5002|{tmp_path}/gone"]

    assert labs.abandoned_labs(list(map(labs.parse, containers))) == [f"lab-2 ({tmp_path}/gone)"]


def test_voters_are_those_of_the_newest_leader():
    old = {"node_id": "a", "role": "leader", "term": 1, "ready": False, "voters": ["a", "b"]}
    new = {"node_id": "b", "role": "leader", "term": 2, "ready": True, "voters": ["a", "b", "silent"]}

    assert newest_leader([old, new]) == newest_leader([new, old]) == new
    assert unready_voters([old, new]) == ["a", "silent"]
    assert newest_leader([{**new, "role": "candidate"}]) == {}


def test_operations_take_no_other_charts_statefulset_and_do_not_guess():
    vault = {"metadata": {"name": "vault"}, "spec": {"template": {"spec": {"containers": [{"name": "raft"}]}}}}
    raft = {"metadata": {"name": "raft", "annotations": {"raft-zmq/replicas": "3"}}}

    assert only_nodes([vault, raft]) == raft
    with pytest.raises(RefusalError, match="Expected one Raft cluster"):
        only_nodes([raft, raft])


def test_cluster_whose_registry_was_deleted_is_noticed():
    node, registry = labs.parse("lab-control-plane|lab||"), labs.parse("lab-registry||5001|/checkout")

    assert [labs.lacks_registry(found, "lab") for found in ([], [node], [node, registry])] == [False, True, False]


SAVED = {"replicas": 5, "startCluster": True, "backup": {"schedule": "@daily"}, "image": {"registry": "a", "tag": "1"}}
RESTORE = {"uninstall_command": "helm uninstall", "written_values": {}, "changed_values": {}}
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
    assert restored_values(RESTORE | request_, SAVED) == SAVED | {"startCluster": False} | differences


@pytest.mark.parametrize(
    ("request_", "saved", "advice"),
    [
        ({"registry": "a"}, SAVED, "The new release uses the saved images"),
        ({}, {}, "The new release uses the chart's default images"),
        ({"registry": "b"}, SAVED, ""),
        ({"registry": "b"}, {}, ""),
        ({"changed_values": {"image": {"registry": "mirror"}}}, SAVED, ""),
    ],
)
def test_restore_warns_of_images_that_nobody_has_chosen(request_, saved, advice):
    assert advice_on_images(RESTORE | request_, saved).partition(".")[0] == advice


@pytest.mark.parametrize("stdout", ["", "printed by the student"])
def test_safety_tests_without_a_result_fail_and_show_the_whole_error(stdout):
    error = "Traceback:\n  one\n  two\n  three\nMemoryError"

    found = result(stdout, error)

    assert found["missing"] == [f"`raftlab safety` ended without a result: {error}"]
    assert found["summary"] == f"Inconclusive: {found['missing'][0]}"


def test_experiment_is_repeated_on_the_same_cluster(monkeypatch):
    monkeypatch.chdir("/")
    request = {"platform": "kubernetes", "context": "prod", "namespace": "2027", "release": "raft"}
    request |= {"server": "/my server.yaml", "image_registry": "hub"}

    assert options(request).endswith("--context=prod --namespace=2027 --release=")
    assert (
        selection(request) == "--server 'my server.yaml' --on kubernetes --context prod --namespace 2027 --registry hub"
    )
