"""Which images a playbook gives a release. The lab supplies its own only where it can push them.

inventory/group_vars/lab/target.yml supplies the inputs and names the results.
"""

from collections.abc import Callable, Mapping
from typing import Any, TypedDict


class Images(TypedDict):
    """Ansible evaluates an input when it is read. If it is undefined, so is the result."""

    step: str
    platform: str  # of the target
    follows_kube_context: bool
    is_labs_kind_cluster: bool  # whether kube_context names it
    uses_own_chart: bool  # any other chart names its own images
    default_registry: str  # the chart's, which only the lab's kind cluster reaches
    platform_registry: str  # the lab's, as its pods reach it
    named_registry: str  # lab_registry
    tag: str | None  # from a build in this run, or from `-e images_tag=…`
    built_for: str | None  # the registry of that build
    applied_image: Mapping[str, str]  # the section `image` in the values that the step applies
    chosen_image: Mapping[str, str]  # the same, without a mere copy of the chart's defaults


def needs_current_build(images: Images) -> bool:
    """Whether the step fails unless the current sources have been built."""
    if images["step"] == "deploy":
        return images["platform"] != "local"
    return images["step"] in ("restore", "upgrade") and images["platform"] == "kind"


def registry(images: Images) -> str:
    """The lab's registry, as the target's pods reach it; "" if the lab has none there."""
    if not images["follows_kube_context"]:
        return images["platform_registry"]
    return images["default_registry"] if images["is_labs_kind_cluster"] else ""


def image(images: Images) -> dict[str, str]:
    """What an upgrade or a restore adds to the value `image`. A tag in the user's values always wins."""
    tag = images["tag"]
    if tag is None or images["applied_image"].get("tag"):
        return {}
    if images["built_for"] is None:
        return {"tag": tag}

    is_pushed_to_named = images["built_for"] == images["named_registry"]
    pushed_to = images["named_registry"] if is_pushed_to_named else registry(images)
    return {"tag": tag, "registry": images["chosen_image"].get("registry", pushed_to)} if pushed_to else {}


def unreachable_registry(images: Images) -> str:
    """The chart's default, if an upgrade must not fall back to it; otherwise ""."""
    if not images["uses_own_chart"] or registry(images) == images["default_registry"]:
        return ""
    return "" if "registry" in images["chosen_image"] else images["default_registry"]


class FilterModule:
    """Ansible loads these filters with the playbooks, or through a link in a role that the user's own play uses."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        return {
            "lab_needs_current_build": needs_current_build,
            "lab_select_registry": registry,
            "lab_select_image": image,
            "lab_unreachable_registry": unreachable_registry,
        }
