"""What a run does with the kind cluster that has the lab's name."""

from typing import Literal

Plan = Literal["create", "keep", "replace", "refuse"]


def decide(*, exists: bool, has_our_label: bool, has_started: bool, converge: bool) -> Plan:
    """`has_started` says whether Kubernetes has ever run in it. Whether it runs now does not matter."""
    if not exists:
        return "create"
    if not has_started:  # kind was interrupted, perhaps before it wrote the label
        return "replace"
    if not has_our_label:
        return "refuse"
    return "keep" if converge else "replace"


class FilterModule:
    """Ansible loads this filter with the role."""

    def filters(self) -> dict[str, object]:
        return {"kind_cluster_decide": lambda found: decide(**found)}
