"""The values of a release that a restore installs."""

from collections.abc import Mapping
from typing import Any

from ansible.utils.vars import merge_hash

Values = Mapping[str, Any]
Request = Mapping[str, Any]  # lab.restore

_DEFAULT_NODES = 3


def restored_values(request: Request, saved: Values) -> dict[str, Any]:
    """The values that are saved beside the backup outrank the defaults, but not what this run asks for."""
    registry = request["registry"]
    size = {"replicas": request["nodes"]}
    is_resized = request["nodes"] != _DEFAULT_NODES or request["has_named_size"]

    layers = [
        size,
        {"image": {"registry": registry}} if registry else {},
        saved,
        _undoing(request["written_values"]) if saved else {},
        size if is_resized else {},
        {"image": {"registry": registry, "tag": ""}} if _has_moved(request, saved) else {},
        request["changed_values"],
        {"startCluster": False},
    ]
    merged: dict[str, Any] = {}
    for layer in reversed(layers):  # in this order, a null that is overridden does not erase the layers below it
        merged = merge_hash(dict(layer), merged)
    return merged


def _undoing(written: Values) -> Values:
    """A default that the user has written undoes a saved value."""
    return {name: value for name, value in written.items() if name not in ("image", "replicas")}


def _has_moved(request: Request, saved: Values) -> bool:
    """Whether the saved tag belongs to another registry than the lab's."""
    saved_registry = (saved.get("image") or {}).get("registry", "")
    return bool(request["registry"]) and saved_registry not in ("", request["registry"])


def advice_on_images(request: Request, saved: Values) -> str:
    """Unknown images are not an error, because any cluster may have a registry at the default address."""
    has_saved_image = "image" in saved
    is_chosen = "registry" in (request["changed_values"].get("image") or {})
    is_from_lab = bool(request["registry"]) and (_has_moved(request, saved) or not has_saved_image)
    if is_chosen or is_from_lab:
        return ""

    source = "the saved" if has_saved_image else "the chart's default"
    return (
        f"The new release uses {source} images. If this cluster cannot pull them, "
        f"run `{request['uninstall_command']}`, and repeat the restore with your `image` values in lab_chart_values."
    )


class FilterModule:
    """Ansible loads these filters with the role."""

    def filters(self) -> dict[str, object]:
        return {"restore_values": restored_values, "restore_advice": advice_on_images}
