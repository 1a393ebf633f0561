"""Finds settings that the user gave but the lab would not see. It would use its defaults, which delete the data."""

import os
from collections.abc import Iterator, Mapping
from typing import Any

from roles.decide.decisions.settings import NAMES, NUMBERS

_SETTINGS = (*NAMES, "kube_context")
# More than one typo away. Allowing two would also catch names such as lab_coverage and lab_registry_host.
_OTHER_FORMS = dict.fromkeys(("converge", "lab_convergence", "lab_converging"), "lab_converge")


def problems(variables: Mapping[str, Any]) -> list[str]:
    """One message for each problem among all variables of a task."""
    return [*_other_hosts(variables), *_misspelled_names(variables), *_misspelled_environment()]


def _other_hosts(variables: Mapping[str, Any]) -> Iterator[str]:
    hosts = variables.get("groups", {}).get("lab")
    if hosts is not None and variables["inventory_hostname"] not in hosts:
        yield (
            f"Inventory: expected localhost in the group lab, found {', '.join(hosts) or 'no host'}. The lab runs only "
            "on this machine, and would ignore that group's settings. Add localhost to the group, or rename the group "
            "if it is not for this lab. To use another machine, run the lab there, or set lab_platform=kubernetes."
        )


def _misspelled_names(variables: Mapping[str, Any]) -> Iterator[str]:
    for name, setting in _near_misses(variables):
        yield _question(name, setting)


def _misspelled_environment() -> Iterator[str]:
    """LAB_NODES sets lab_nodes."""
    found = {name.lower(): value for name, value in os.environ.items() if name.startswith("LAB_") and value}
    for name, setting in _near_misses(found):
        yield _question(name.upper(), setting.upper())


def _near_misses(variables: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    for name in sorted(set(variables) - set(_SETTINGS)):
        setting = _similar_setting(name)
        if setting and _could_be_value_of(setting, variables[name]):
            yield name, setting


def _question(name: str, setting: str) -> str:
    return f"{name} is not a setting. Did you mean {setting}? If it is a variable of your own, rename it."


def _similar_setting(name: str) -> str | None:
    letters = _letters(name)
    for setting in _SETTINGS:
        if _is_within_one_typo(letters, _letters(setting)):
            return setting
    return _OTHER_FORMS.get(name)


def _letters(name: str) -> str:
    return name.lower().replace("_", "").replace("-", "")


def _is_within_one_typo(first: str, second: str) -> bool:
    """A typo adds, omits or replaces a letter, or swaps two neighbors."""
    if abs(len(first) - len(second)) > 1:
        return False

    while first and first[0] == second[:1]:
        first, second = first[1:], second[1:]

    is_added_or_omitted = first[1:] == second or first == second[1:]
    is_replaced = first[1:] == second[1:]
    is_swapped = first[:2] == second[:2][::-1] and first[2:] == second[2:]
    return is_added_or_omitted or is_replaced or is_swapped


def _could_be_value_of(setting: str, value: object) -> bool:
    """A list in lab_servers, or a text in lab_notes, is the user's own variable."""
    if isinstance(value, list):
        return False
    if isinstance(value, Mapping):
        return setting == "lab_chart_values"
    if setting in NUMBERS:
        return str(value).isdigit() or "{{" in str(value)
    return True
