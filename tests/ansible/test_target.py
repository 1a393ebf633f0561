"""Which cluster and which images a playbook uses, as tables. test_named_cluster.py runs the playbooks."""

import pytest

from playbooks.filter_plugins import lab_images, lab_target

pytestmark = pytest.mark.smoke

LAB_ON_KIND = {
    "has_kube_context": False,
    "named_contexts": {},
    "given_settings": [],
    "platform_asked": "auto",
    "is_found": True,
    "settings_have_changed": False,
    "platform_found": "kind",
    "own_context": "kind-lab",
    "has_kind_cluster": True,
    "has_local_nodes": True,
}
STANDING = {"has_kube_context": True, "kube_context": "mine"}
NAMED = STANDING | {"named_contexts": {"kube_context": "mine"}}
ONLY_LOCAL = {"has_kind_cluster": False}
NO_DOCKER = {"platform_found": "local", "own_context": "", "has_kind_cluster": False, "has_local_nodes": False}


def run(step, situation):
    return LAB_ON_KIND | {"step": step} | situation


@pytest.mark.parametrize(
    ("step", "situation", "platform", "context"),
    [
        ("backup", {}, "kind", "kind-lab"),
        ("backup", STANDING, "kubernetes", "mine"),
        ("destroy", NAMED, "kind", "kind-lab"),
        ("collect_logs", STANDING | {"is_found": False}, "kubernetes", "mine"),
        ("collect_logs", STANDING, "kind", "kind-lab"),
        ("collect_logs", NAMED, "kubernetes", "mine"),
        ("backup", ONLY_LOCAL, "local", ""),
        ("restore", ONLY_LOCAL, "kind", "kind-lab"),
        ("backup", ONLY_LOCAL | {"platform_asked": "kind"}, "kind", "kind-lab"),
        ("backup", ONLY_LOCAL | {"given_settings": ["lab_cluster_name"]}, "kind", "kind-lab"),
        ("backup", ONLY_LOCAL | {"has_local_nodes": False}, "kind", "kind-lab"),
    ],
)
def test_target(step, situation, platform, context):
    assert lab_target.platform(run(step, situation)) == platform
    assert lab_target.context(run(step, situation)) == context


@pytest.mark.parametrize(
    ("step", "situation", "must_find"),
    [
        ("deploy", {"is_found": False}, True),
        ("deploy", {}, False),
        ("deploy", {"settings_have_changed": True}, True),
        ("validate", {"is_found": False}, False),
        ("scale", NAMED | {"is_found": False}, False),
    ],
)
def test_lab_is_found_once_for_the_same_settings(step, situation, must_find):
    assert lab_target.must_find_lab(run(step, situation)) == must_find


@pytest.mark.parametrize(
    ("step", "situation", "lacks"),
    [
        ("restore", {}, False),
        ("restore", ONLY_LOCAL, True),
        ("backup", ONLY_LOCAL, False),
        ("deploy", ONLY_LOCAL, False),
        ("backup", NO_DOCKER, True),
        ("backup", NO_DOCKER | {"platform_asked": "local"}, False),
        ("restore", NO_DOCKER, False),
    ],
)
def test_missing_cluster(step, situation, lacks):
    assert lab_target.lacks_cluster(run(step, situation)) == lacks


@pytest.mark.parametrize(
    ("step", "named", "is_rejected"),
    [("restore", {}, True), ("destroy", {"kube_context": ""}, True), ("destroy", {}, False)],
)
def test_empty_context_is_rejected_if_it_is_meant(step, named, is_rejected):
    situation = {"has_kube_context": True, "kube_context": "", "named_contexts": named}

    assert lab_target.has_empty_context(run(step, situation)) == is_rejected


@pytest.mark.parametrize(
    ("step", "named", "selections"),
    [
        ("scale", {"kube_context": "kind-lab", "lab_kube_context": "mine"}, []),
        ("scale", {"lab_kube_context": "mine"}, [{"kube_context": "mine"}]),
        ("destroy", {"kube_context": "kind-lab"}, []),
        (
            "destroy",
            {"kube_context": "kind-lab", "lab_kube_context": "mine"},
            [{"lab_platform": "kubernetes", "lab_kube_context": "mine"}],
        ),
    ],
)
def test_name_of_another_cluster_is_refused(step, named, selections):
    refusals = lab_target.refusals(run(step, {"named_contexts": named}), "kind-lab")

    assert [refusal["selection"] for refusal in refusals] == selections


@pytest.mark.parametrize(
    ("steps", "situation", "hides"),
    [
        (["backup"], {}, False),
        (["collect_logs"], {}, False),
        (["simulate", "collect_logs"], {}, True),
        (["simulate", "deploy"], {}, True),
        (["simulate", "deploy"], NAMED, False),
    ],
)
def test_last_result_is_hidden_only_by_a_run_that_will_replace_it(steps, situation, hides):
    assert lab_target.outdates_result(run(steps[0], situation | {"later_steps": steps})) == hides


BUILT_ON_KIND = {
    "follows_kube_context": False,
    "uses_own_chart": True,
    "default_registry": "localhost:5001",
    "platform_registry": "localhost:5001",
    "named_registry": "hub",
    "tag": "new",
    "built_for": "localhost:5002",
    "applied_image": {},
    "chosen_image": {},
}
ELSEWHERE = {"follows_kube_context": True, "is_labs_kind_cluster": False}


@pytest.mark.parametrize(
    ("situation", "image", "unreachable"),
    [
        ({}, {"tag": "new", "registry": "localhost:5001"}, ""),
        (ELSEWHERE | {"is_labs_kind_cluster": True}, {"tag": "new", "registry": "localhost:5001"}, ""),
        ({"tag": None}, {}, ""),
        ({"applied_image": {"tag": "mine"}}, {}, ""),
        (ELSEWHERE, {}, "localhost:5001"),
        (ELSEWHERE | {"uses_own_chart": False}, {}, ""),
        (ELSEWHERE | {"built_for": None}, {"tag": "new"}, "localhost:5001"),
        (ELSEWHERE | {"built_for": "hub"}, {"tag": "new", "registry": "hub"}, "localhost:5001"),
        (ELSEWHERE | {"built_for": "hub", "chosen_image": {"registry": "m"}}, {"tag": "new", "registry": "m"}, ""),
    ],
)
def test_release_gets_a_build_only_where_it_was_pushed(situation, image, unreachable):
    assert lab_images.image(BUILT_ON_KIND | situation) == image
    assert lab_images.unreachable_registry(BUILT_ON_KIND | situation) == unreachable


@pytest.mark.parametrize(
    ("step", "platforms"),
    [("deploy", ["kind", "kubernetes"]), ("upgrade", ["kind"]), ("restore", ["kind"]), ("scale", [])],
)
def test_steps_that_need_the_current_build(step, platforms):
    runs = [{"step": step, "platform": platform} for platform in ("kind", "kubernetes", "local")]

    assert [each["platform"] for each in runs if lab_images.needs_current_build(each)] == platforms
