"""A pytest plugin for `make check`: every test belongs to a target, and `make test-all` runs none of them twice."""

import argparse
import collections
import re
import shlex
import subprocess
from pathlib import Path

import pytest

TEST_ALL = "test test-processes test-kind test-site test-simulations"
ON_REQUEST = "test-servers test-kind-more"


def selections(root: Path, targets: str) -> list[argparse.Namespace]:
    """The paths and markers of each pytest command in the targets."""
    make = ["make", "--dry-run", "--assume-old=.venv/installed-dev", *targets.split()]
    recipes = subprocess.run(make, cwd=root, capture_output=True, text=True, check=True).stdout
    commands = [words for words in re.findall(r"\bpytest ([^&\n]+)", recipes) if "--collect-only" not in words]

    parser = argparse.ArgumentParser()
    parser.add_argument("paths", nargs="*")
    parser.add_argument("-m", dest="markers", default="True")
    parser.add_argument("--ignore", action="append", default=[])
    parser.add_argument("-q", action="store_true")
    for option in ("-n", "--dist", "--durations"):
        parser.add_argument(option)
    return [parser.parse_intermixed_args(shlex.split(words)) for words in commands]


def is_selected(item: pytest.Item, selection: argparse.Namespace) -> bool:
    file = item.path.relative_to(item.config.rootpath)
    is_inside = any(map(file.is_relative_to, selection.paths or ["tests"]))
    if not is_inside or any(map(file.is_relative_to, selection.ignore)):
        return False

    markers = {marker.name: True for marker in item.iter_markers()}
    return eval(selection.markers, {}, collections.defaultdict(bool, markers))


def reject(problem: str, items: list[pytest.Item]) -> None:
    if items:
        raise pytest.UsageError("\n".join([problem, *(item.nodeid for item in items)]))


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    in_test_all, on_request = selections(config.rootpath, TEST_ALL), selections(config.rootpath, ON_REQUEST)
    runs = {item: sum(is_selected(item, selection) for selection in in_test_all) for item in items}

    left_out = [item for item in items if not runs[item]]
    forgotten = [item for item in left_out if not any(is_selected(item, selection) for selection in on_request)]
    reject("No target of the Makefile runs these tests:", forgotten)
    reject("`make test-all` runs these tests twice:", [item for item in items if runs[item] > 1])
