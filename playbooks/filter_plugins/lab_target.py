"""Which cluster a playbook acts on. inventory/group_vars/lab/target.yml supplies the inputs and names the results."""

from collections.abc import Callable, Mapping, Sequence
from typing import Any, TypedDict

# Only these follow kube_context. All other steps can delete data, so they act only on the lab.
RELEASE_STEPS = {"check", "collect_logs", "backup", "restore", "scale", "upgrade", "roles"}
_READING_STEPS = {"check", "collect_logs"}
_STEPS_WITHOUT_LAB = {"simulate", "validate"}
_STEPS_THAT_KEEP_LOCAL_NODES = {"check", "collect_logs", "validate", "backup", "scale", "upgrade"}


class Run(TypedDict):
    """Ansible evaluates an input when it is read. If it is undefined, so is the result."""

    step: str  # of the current playbook
    later_steps: Sequence[str]  # that it prepares for; in site.yml, all selected ones
    has_kube_context: bool  # for this run, or as a standing value in lab.yml or an inventory
    kube_context: str
    named_contexts: Mapping[str, str]  # kube_context and lab_kube_context, if they are given for this run
    given_settings: Sequence[str]  # the names of all settings that are given for this run
    platform_asked: str
    is_found: bool  # whether the role lab_platform has run; the remaining inputs need that
    settings_have_changed: bool  # since then, through the `vars` of an import
    platform_found: str
    own_context: str
    has_kind_cluster: bool
    has_local_nodes: bool


class Refusal(TypedDict):
    """A setting names a cluster on which the step would not act."""

    setting: str
    context: str
    selection: dict[str, str]  # the settings with which it would


def follows_kube_context(run: Run) -> bool:
    """Whether the target is a release in kube_context. Otherwise, it is the lab."""
    if not run["has_kube_context"] or run["step"] not in RELEASE_STEPS:
        return False

    # A run that has worked on the lab, such as site.yml, also reads the lab, despite a standing value.
    if run["step"] in _READING_STEPS and run["is_found"]:
        return "kube_context" in run["named_contexts"]
    return True


def needs_lab(run: Run) -> bool:
    """Whether the step needs the results of the role lab_platform."""
    return not follows_kube_context(run) and run["step"] not in _STEPS_WITHOUT_LAB


def must_find_lab(run: Run) -> bool:
    """Whether those results are missing or outdated."""
    return needs_lab(run) and (not run["is_found"] or run["settings_have_changed"])


def prefers_local_nodes(run: Run) -> bool:
    """`auto` prefers kind. But if local nodes are the only lab, a step that cannot replace them selects them."""
    if run["step"] not in _STEPS_THAT_KEEP_LOCAL_NODES:
        return False
    if run["platform_asked"] != "auto" or "lab_cluster_name" in run["given_settings"]:
        return False
    if not (run["has_local_nodes"] and run["is_found"]):
        return False
    return run["platform_found"] == "kind" and not run["has_kind_cluster"]


def platform(run: Run) -> str:
    """One of kind, kubernetes and local."""
    if follows_kube_context(run):
        return "kubernetes"
    return "local" if prefers_local_nodes(run) else run["platform_found"]


def context(run: Run) -> str:
    """The context in the kubeconfig; "" for local nodes."""
    if follows_kube_context(run):
        return run["kube_context"]
    return "" if prefers_local_nodes(run) else run["own_context"]


def lacks_cluster(run: Run) -> bool:
    """Whether the step needs the nodes of a lab that does not exist."""
    if run["step"] not in RELEASE_STEPS:
        return False
    if platform(run) == "kind":
        return not run["has_kind_cluster"]

    is_local_by_default = platform(run) == "local" and run["platform_asked"] == "auto"
    creates_local_nodes = run["step"] == "restore"
    return is_local_by_default and not run["has_local_nodes"] and not creates_local_nodes


def has_empty_context(run: Run) -> bool:
    """Whether kubectl would get an empty name, for which it uses its current context."""
    is_meant = follows_kube_context(run) or "kube_context" in run["named_contexts"]
    return is_meant and not run["kube_context"]


def refusals(run: Run, target_context: object) -> list[Refusal]:
    """The names that this run gives to a cluster other than the step's target."""
    is_for_release = run["step"] in RELEASE_STEPS
    named = dict(run["named_contexts"])
    if "kube_context" in named and (is_for_release or run["step"] == "validate"):
        named.pop("lab_kube_context", None)  # it may only say where the lab is

    return [
        Refusal(setting=setting, context=name, selection=_selection(name, is_for_release))
        for setting, name in named.items()
        if name != str(target_context)
    ]


def _selection(name: str, is_for_release: bool) -> dict[str, str]:
    return {"kube_context": name} if is_for_release else {"lab_platform": "kubernetes", "lab_kube_context": name}


def outdates_result(run: Run) -> bool:
    """Whether the run will test again, so that the previous verdict must not look like its own."""
    if run["step"] == "simulate" and run["named_contexts"]:  # the next step may still refuse the name
        return False

    steps = set(run["later_steps"])
    return bool(steps & {"deploy", "scenario"}) or steps >= {"simulate", "collect_logs"}


class FilterModule:
    """Ansible loads these filters with the playbooks, or through a link in a role that the user's own play uses."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        return {
            "lab_needs_lab": needs_lab,
            "lab_must_find_lab": must_find_lab,
            "lab_follows_kube_context": follows_kube_context,
            "lab_prefers_local_nodes": prefers_local_nodes,
            "lab_select_platform": platform,
            "lab_select_context": context,
            "lab_lacks_cluster": lacks_cluster,
            "lab_has_empty_context": has_empty_context,
            "lab_refusals": refusals,
            "lab_outdates_result": outdates_result,
        }
