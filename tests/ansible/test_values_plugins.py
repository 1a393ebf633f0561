"""How the lab reads the user's chart values, and reconciles them with its own settings."""

import pytest
import yaml

from roles.decide.decisions.request import RefusalError
from roles.decide.decisions.values import changed_values, conflicts, ignored_locally, local_log_level, requested
from roles.decide.decisions.values_file import parse
from tests import ROOT

pytestmark = pytest.mark.smoke

DEFAULTS = yaml.safe_load((ROOT / "chart/values.yaml").read_text())


@pytest.mark.parametrize(
    ("content", "values"),
    [
        (b"# replicas: 5\n", {}),
        ("replicas: 5\r\n".encode("utf-16"), {"replicas": 5}),
        (b"raft: {a: 1}\n---\nraft: {b: 2}\n---\n", {"raft": {"a": 1, "b": 2}}),
    ],
)
def test_files_that_helm_reads_are_read(content, values):
    assert parse(content, "mine.yaml") == values


@pytest.mark.parametrize(
    ("content", "fix"), [(b"raft:\n\ta: 1", "line 2"), (b"# a\xf1o", "UTF-8"), (b"- 1", "mapping")]
)
def test_error_names_the_setting_and_the_file(content, fix):
    with pytest.raises(RefusalError, match=f"lab_chart_values: mine.yaml .*{fix}"):
        parse(content, "mine.yaml")


def test_only_the_edits_of_a_copy_count():
    copy = DEFAULTS | {"storage": DEFAULTS["storage"] | {"size": "4Gi"}, "resources": None, "typo": {}}

    assert changed_values(copy, DEFAULTS) == {"storage": {"size": "4Gi"}, "resources": None, "typo": {}}


def test_default_that_stands_alone_is_meant():
    values = {"replicas": 3, "image": {"pullPolicy": "Always"}, "client": {"args": DEFAULTS["client"]["args"]}}

    assert changed_values(values, DEFAULTS) == values
    assert changed_values({"image": DEFAULTS["image"]}, DEFAULTS) == {"image": {}}


def test_another_image_keeps_its_pull_policy():
    values = {"image": {"tag": "dev", "pullPolicy": "Always"}}

    assert changed_values(values, DEFAULTS) == values


@pytest.mark.parametrize(
    ("values", "raft", "nodes", "count"),
    [
        ({"replicas": 5}, "", 3, 0),
        ({"replicas": 5}, "", 5, 0),
        ({"replicas": 5}, "", 7, 1),
        ({"image": {"tag": "0.6.0"}}, "", 3, 0),
        ({"image": {"tag": "0.6.0"}}, "mine.py", 3, 1),
        ({"image": {"registry": "mirror"}}, "mine.py", 5, 0),
    ],
)
def test_value_conflicts_only_with_a_changed_setting(values, raft, nodes, count):
    assert len(list(conflicts(values, DEFAULTS, raft, nodes))) == count


def test_verdict_expects_what_the_settings_or_the_values_ask_for():
    assert requested({}, "", 3) == {"raft": "built-in", "nodes": 3}
    assert requested({"extraEnv": [{}]}, "week2/mine.py", 1) == {"raft": "mine.py", "nodes": 1}
    assert requested({"replicas": 5, "image": {"tag": "dev"}}, "", 3) == {"raft": "", "nodes": 5}


def test_local_nodes_take_only_the_log_level():
    values = {"raft": {"log_level": "info"}, "storage": {"size": "4Gi"}}

    assert (local_log_level(values), local_log_level({})) == ("info", "debug")
    assert ignored_locally(values) == ["storage.size"]
