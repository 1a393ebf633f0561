"""What the user's chart values mean for the lab, which has settings for some of the same things."""

from collections.abc import Iterator, Mapping
from pathlib import PurePath
from typing import Any

Values = Mapping[str, Any]

_SELECT_A_RAFT = ("image.tag", "image.server.digest", "raft.implementation")
_MAY_SELECT_A_RAFT = (*_SELECT_A_RAFT, "image.server.repository", "extraEnv", "extraEnvFrom")
_SELECT_AN_IMAGE = ("image.server.repository", "image.client.repository", "image.client.digest")
_SKIPS_A_GUARD = "upgradeWithout"
_LOG_LEVEL = "raft.log_level"
_SET_BY_LAB = "setByLab"  # under `global`, which the chart ignores: the paths that came from lab_chart_values


def changed_values(values: Values, defaults: Values) -> Values:
    """Omit the chart's defaults, which would override the lab's values if the file is a copy of values.yaml."""
    changed = _without_copied(values, defaults)
    if by_path(changed).get("image.tag"):  # not the lab's image, so `pullPolicy: Always` is meant
        changed["image"] = values["image"]
    return changed


def is_copy(values: Values, defaults: Values) -> bool:
    """Whether a file or a section has most of the chart's keys. A default that stands alone was written on purpose."""
    return len(values.keys() & defaults.keys()) > max(1, len(defaults) / 2)


def _without_copied(values: Values, defaults: Values) -> dict[str, Any]:
    if is_copy(values, defaults):
        return _difference(values, defaults)

    sections = {
        name for name in values if isinstance(values[name], Mapping) and isinstance(defaults.get(name), Mapping)
    }
    return {
        name: _without_copied(value, defaults[name]) if name in sections else value for name, value in values.items()
    }


def _difference(values: Values, defaults: Values) -> dict[str, Any]:
    changed: dict[str, Any] = {}
    for name, value in values.items():
        if isinstance(value, Mapping) and isinstance(defaults.get(name), Mapping):
            if inner := _difference(value, defaults[name]):
                changed[name] = inner
        elif name not in defaults or value != defaults[name]:
            changed[name] = value
    return changed


def marked(changed: Values) -> Values:
    """Add a record of the paths, so that a later run can tell these values from those set with Helm."""
    paths = sorted(by_path(changed))
    return merged(changed, {"global": {_SET_BY_LAB: paths}}) if paths else changed


def set_with_helm(installed: Values) -> Values:
    """The values of a release that a converging run keeps. None may select code other than this checkout's."""
    record = f"global.{_SET_BY_LAB}"
    from_the_lab = by_path(installed).get(record, ())  # must go once they are removed from lab_chart_values
    return _without(installed, {record, *from_the_lab, *_SELECT_A_RAFT, *_SELECT_AN_IMAGE, _SKIPS_A_GUARD})


def guard_restored(installed: Values) -> Values:
    """The values that turn the chart's guard on again, because Helm would keep an exception for all later upgrades."""
    return {_SKIPS_A_GUARD: ""} if installed.get(_SKIPS_A_GUARD) else {}


def _without(values: Values, paths: set[str], prefix: str = "") -> dict[str, Any]:
    kept: dict[str, Any] = {}
    for name, value in values.items():
        path = f"{prefix}{name}"
        if value and isinstance(value, Mapping):
            if rest := _without(value, paths, f"{path}."):
                kept[name] = rest
        elif path not in paths:
            kept[name] = value
    return kept


def conflicts(changed: Values, defaults: Values, raft: str, nodes: int) -> Iterator[str]:
    """A setting of the lab yields to a value only while it has its default."""
    replicas = changed.get("replicas", nodes)
    if nodes not in (replicas, defaults["replicas"]):
        yield f"lab_nodes is {nodes}, but lab_chart_values sets replicas to {replicas}. Remove one of them."

    for path in _SELECT_A_RAFT:
        if raft and (value := by_path(changed).get(path)):
            yield f"RAFT is {raft}, but lab_chart_values selects other code with {path}: {value}. Remove one of them."


def requested(changed: Values, raft: str, nodes: int) -> dict[str, object]:
    """What the verdict expects in the nodes' logs. An empty `raft` accepts any."""
    is_up_to_the_values = any(map(by_path(changed).get, _MAY_SELECT_A_RAFT))
    usual_raft = "" if is_up_to_the_values else "built-in"
    return {"raft": PurePath(raft).name or usual_raft, "nodes": int(changed.get("replicas") or nodes)}


def local_log_level(changed: Values) -> str:
    """At the level debug, students can follow a write in the logs."""
    return str(by_path(changed).get(_LOG_LEVEL) or "debug")


def ignored_locally(changed: Values) -> list[str]:
    return [path for path in by_path(changed) if path != _LOG_LEVEL]


def by_path(values: Values, prefix: str = "") -> dict[str, Any]:
    """Flatten {"image": {"tag": 1}} to {"image.tag": 1}."""
    found: dict[str, Any] = {}
    for name, value in values.items():
        path = f"{prefix}{name}"
        found |= by_path(value, f"{path}.") if isinstance(value, Mapping) else {path: value}
    return found


def merged(*layers: Values) -> dict[str, Any]:
    """A later layer overrides the earlier ones, value by value."""
    result: dict[str, Any] = {}
    for layer in layers:
        for name, value in layer.items():
            is_section = isinstance(value, Mapping) and isinstance(result.get(name), Mapping)
            result[name] = merged(result[name], value) if is_section else value
    return result
