"""Helm reads the YAML that the lab writes as it was meant, although its parser knows more numbers and booleans."""

import json
import subprocess

from raftlab.base import portable_yaml

AMBIGUOUS = [
    "1234e56",
    "0123489",
    "1e-5",
    "0o17",
    "-0x1F",
    "+1_000",
    ".5e3",
    "y",
    "N",
    "no",
    "1:30",
    "2027-01-04",
    "~",
    "",
]


def test_helm_reads_each_string_as_a_string(helm, tmp_path):
    values = {
        "list": [*AMBIGUOUS, "text", "/path", "--flag", "-.Inf", 5, True, None],
        "keys": dict.fromkeys(AMBIGUOUS, 1),
    }
    (tmp_path / "Chart.yaml").write_text("{apiVersion: v2, name: echo, version: 1.0.0}")
    (tmp_path / "values.yaml").write_text(portable_yaml.dump(values))
    (tmp_path / "templates").mkdir()
    (tmp_path / "templates" / "values.yaml").write_text("{{ toJson .Values }}")

    rendered = subprocess.check_output([helm, "template", tmp_path], text=True, timeout=180)

    assert json.loads(rendered.strip().splitlines()[-1]) == values
