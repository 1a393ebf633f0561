"""A pytest plugin for `make check`: every collected test must belong to a target of the Makefile."""

import argparse
import collections
import re
import shlex
import subprocess
from pathlib import Path

import pytest

# `make test` runs the first four, .ci/run also the next three, and the others run before a change is finished.
TARGETS = "test-code test-lab test-kind test-site test-slow test-drills test-root test-servers test-kind-more"


def selections(root: Path) -> list[argparse.Namespace]:
    """The paths and markers of each pytest command in the targets."""
    make = ["make", "--dry-run", "--assume-old=.venv/installed-dev", *TARGETS.split()]
    recipes = subprocess.run(make, cwd=root, capture_output=True, text=True, check=True).stdout
    parser = argparse.ArgumentParser()
    parser.add_argument("paths", nargs="*")
    parser.add_argument("-m", dest="markers", default="True")
    parser.add_argument("--ignore", action="append", default=[])
    for option in ("-n", "--dist", "-p"):
        parser.add_argument(option)
    return [parser.parse_intermixed_args(shlex.split(words)) for words in re.findall(r"\bpytest ([^&\n]+)", recipes)]


def is_selected(file: Path, markers: set[str], selection: argparse.Namespace) -> bool:
    is_inside = any(map(file.is_relative_to, selection.paths or ["tests"]))
    if not is_inside or any(map(file.is_relative_to, selection.ignore)):
        return False
    return eval(selection.markers, {}, collections.defaultdict(bool, dict.fromkeys(markers, True)))


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    found = selections(config.rootpath)

    def has_target(item: pytest.Item) -> bool:
        file, markers = item.path.relative_to(config.rootpath), {marker.name for marker in item.iter_markers()}
        return any(is_selected(file, markers, selection) for selection in found)

    if forgotten := [item.nodeid for item in items if not has_target(item)]:
        raise pytest.UsageError("\n".join(["No target of the Makefile runs these tests:", *forgotten]))
