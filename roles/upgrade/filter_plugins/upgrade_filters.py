"""What an upgrade did to the images."""


def compare_images(after: str, before: str) -> str:
    """Each line has a pod's image and, once it has been pulled, its ID."""
    new_names, new_ids = _names_and_ids(after)
    old_names, old_ids = _names_and_ids(before)

    if not new_names:
        return "Images: unknown, because kubectl lists no pods."
    if not old_names:
        return f"The nodes run {new_names}. Before, kubectl listed no pods."
    if new_names != old_names:
        return f"Images changed: the nodes run {new_names}, instead of {old_names}."
    if old_ids and new_ids - old_ids:
        return f"Images changed: the nodes run another build of {new_names}."
    return (
        f"Images unchanged: the nodes still run {new_names}. "
        "To run other code, make its images available to the cluster, and set image.tag in lab_chart_values."
    )


def _names_and_ids(listing: str) -> tuple[str, set[str]]:
    rows = [line.split() for line in listing.splitlines() if line.strip()]
    return " and ".join(sorted({row[0] for row in rows})), {row[1] for row in rows if len(row) > 1}


class FilterModule:
    """Ansible loads this filter with the role."""

    def filters(self) -> dict[str, object]:
        return {"upgrade_compare_images": compare_images}
