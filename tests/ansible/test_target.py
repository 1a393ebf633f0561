"""Which cluster and which images a step uses. test_named_cluster.py runs the playbooks."""

import json

import pytest

from tests.ansible.deciding import NO_CLUSTER, NO_DOCKER, NODES, RELEASE, responding

pytestmark = pytest.mark.smoke

MINE = {"kube_context": "mine"}
ON_KUBERNETES = {"lab_platform": "kubernetes", "lab_kube_context": "shared", "lab_registry": "hub"}
ARGUMENTS = {"backup": "a.volumes.tar.gz", "experiment": "all", "drill": "new-leader"}


def place(lab):
    return lab["platform"], lab["context"]


@pytest.mark.parametrize("step", ["backup", "restore", "scale", "upgrade", "check", "collect_logs"])
def test_operation_follows_kube_context(decide, step):
    assert place(decide(step, standing=MINE, **ARGUMENTS)) == ("kubernetes", "mine")


@pytest.mark.parametrize("step", ["cluster", "deploy", "destroy", "scenario", "experiment", "drill"])
def test_step_that_destroys_data_never_follows_kube_context(decide, step):
    assert place(decide(step, standing=MINE, **ARGUMENTS)) == ("kind", "kind-raft-lab")
    assert "kube_context names the cluster mine" in decide.refusal(step, **MINE, **ARGUMENTS)


def test_run_that_has_used_the_lab_reads_it_unless_it_names_a_cluster(decide):
    decide("build")

    assert decide("collect_logs", standing=MINE)["context"] == "kind-raft-lab"
    assert decide("collect_logs", **MINE)["context"] == "mine"


@pytest.mark.parametrize(
    ("step", "named", "advice"),
    [
        ("scale", {"kube_context": "kind-raft-lab", "lab_kube_context": "mine"}, ""),
        ("scale", {"lab_kube_context": "mine"}, "-e kube_context=mine"),
        ("destroy", {"kube_context": "kind-raft-lab"}, ""),
        ("destroy", {"kube_context": "kind-raft-lab", "lab_kube_context": "mine"}, "-e lab_platform=kubernetes"),
    ],
)
def test_name_of_another_cluster_is_refused(decide, step, named, advice):
    refusal = decide.attempt(step, **named)["refusal"]

    assert advice in refusal
    assert bool(advice) == bool(refusal)


def test_empty_context_is_rejected_if_it_is_meant(decide):
    empty = {"kube_context": ""}

    assert decide.refusal("scale", standing=empty).startswith("kube_context: expected a name")
    assert decide.refusal("destroy", **empty).startswith("kube_context: expected a name")
    assert decide("destroy", standing=empty)


@pytest.mark.parametrize(
    ("step", "settings", "platform"),
    [
        ("collect_logs", {}, "local"),
        ("deploy", {"is_check": True}, "kind"),
        ("collect_logs", {"lab_platform": "kind"}, None),
        ("collect_logs", {"lab_cluster_name": "raft-lab"}, None),
        ("restore", ARGUMENTS, None),  # it would replace them
    ],
)
def test_local_nodes_beside_docker_are_selected_only_by_a_step_that_keeps_them(decide, step, settings, platform):
    decide.has(NO_CLUSTER)
    decide.has_local_nodes()

    lab = decide.attempt(step, **settings)

    assert lab.get("platform") == platform
    assert ("add -e lab_platform=local" in lab["refusal"]) == (platform is None)


def test_without_any_lab_only_a_restore_can_begin(decide):
    decide.has(NO_DOCKER)

    assert decide.refusal("backup", **ARGUMENTS).startswith("Found no cluster of the lab.")
    assert decide("restore", **ARGUMENTS)["platform"] == "local"


def test_run_on_kind_does_not_go_on_with_local_nodes_if_docker_stops(decide):
    decide("build")
    decide.has(NO_DOCKER)

    assert "expected a container engine" in decide.refusal("deploy")


def test_second_checkout_has_a_lab_of_its_own(decide):
    """Inside each cluster, the port of the registry is the same. test_filters.py has the other choices of a name."""
    others = '"docker ps"*) echo "raft-lab-registry||5001|/other"; echo "raft-lab-control-plane|raft-lab||" ;;'
    decide.has('"docker ps"*--filter*) ;;', others, '"docker container inspect"*) exit 1 ;;')

    cluster, deploy = decide("cluster"), decide("deploy")

    assert cluster["registry"] == {"name": "raft-lab-2-registry", "port": "5002", "needs": "create"}
    assert cluster["teardown"]["kind_cluster"] == ""
    assert deploy["context"] == "kind-raft-lab-2"
    assert deploy["deployment"]["chart_values"]["image"]["registry"] == "localhost:5001"


@pytest.mark.parametrize(("collected_from", "is_rejected"), [("mine", False), ("other", True), (None, False)])
def test_only_logs_from_another_cluster_are_rejected(decide, tmp_path, collected_from, is_rejected):
    (tmp_path / "latest").mkdir()
    if collected_from:
        (tmp_path / "latest" / "evidence.json").write_text(json.dumps({"context": collected_from}))

    assert ("not from that cluster" in decide.attempt("validate", **MINE)["refusal"]) == is_rejected


@pytest.mark.parametrize(
    ("earlier_step", "settings", "registry"),
    [
        pytest.param(None, {}, "localhost:5001", id="the lab on kind"),
        pytest.param(None, {"lab_chart_values": {"image": {"tag": "mine"}}}, None, id="a tag of the user"),
        pytest.param(None, MINE, None, id="another cluster"),
        pytest.param("build", {"standing": MINE}, None, id="another cluster after a build on kind"),
        pytest.param(None, ON_KUBERNETES, None, id="no build"),
        pytest.param("build", ON_KUBERNETES, "hub", id="a build for that cluster"),
        pytest.param("publish", MINE | {"lab_registry": "hub"}, "hub", id="published"),
    ],
)
def test_release_gets_a_build_only_where_it_was_pushed(decide, earlier_step, settings, registry):
    if earlier_step:
        decide(earlier_step, **settings)

    image = decide("upgrade", **settings)["deployment"]["chart_values"].get("image", {})

    assert image.get("registry") == registry
    assert image.get("tag", "").startswith("src-") == bool(registry)


@pytest.mark.parametrize("step", ["deploy", "upgrade", "restore"])
def test_step_on_kind_needs_the_current_build(decide, step):
    decide.has('"docker image inspect"*) exit 1 ;;')

    assert "playbooks/build.yml" in decide.refusal(step, **ARGUMENTS)


@pytest.mark.parametrize(
    ("installed", "settings", "upgrades"),
    [
        # The release would silently move to the lab's registry, which its cluster cannot reach.
        pytest.param({}, {"lab_chart_values": {"image": {"tag": "new"}}}, False, id="only a tag"),
        pytest.param({}, {"lab_chart_values": "chart/values.yaml"}, False, id="a copy of the defaults"),
        pytest.param({"registry": "hub"}, {"lab_chart_values": "chart/values.yaml"}, False, id="a copy replaces one"),
        pytest.param({}, {"kube_context": "kind-raft-lab"}, False, id="another checkout's lab"),
        # The user has chosen a registry, now or when installing the release.
        pytest.param({}, {"lab_chart_values": {"image": {"registry": ""}}}, True, id="no registry on purpose"),
        pytest.param({}, {"lab_chart_values": {"image": {"registry": "localhost:5001"}}}, True, id="the lab's"),
        pytest.param({"registry": "hub"}, {}, True, id="the release keeps its own"),
        pytest.param({}, {"kube_context": "kind-raft-lab-2"}, True, id="this checkout's lab"),
    ],
)
def test_upgrade_changes_the_registry_only_on_request(decide, tmp_path, installed, settings, upgrades):
    """A packaged chart has its registry as a default, which our chart or a copy of its values would replace."""
    (tmp_path / "kind.yaml").write_text("name: raft-lab-2")
    packaged = json.loads(json.dumps(NODES).replace("localhost:5001", "hub"))
    release = RELEASE | {"config": {"image": installed}}
    decide.has(responding(" get statefulset ", {"items": [packaged]}), responding(" status ", release))

    refusal = decide.attempt("upgrade", **MINE | settings)["refusal"]

    assert (refusal == "") if upgrades else ("packaged chart" in refusal)


@pytest.mark.parametrize(("requested", "pod"), [({}, ""), ({"upgradeWithout": "raft-1"}, "raft-1")])
def test_upgrade_skips_a_pod_only_on_request(decide, requested, pod):
    decide.has(responding(" status ", RELEASE | {"config": {"upgradeWithout": "raft-1"}}))

    assert decide("upgrade", lab_chart_values=requested)["deployment"]["chart_values"]["upgradeWithout"] == pod
