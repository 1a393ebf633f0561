"""The commands in the lab guide work, in the order of the guide."""

import re

import pytest

from tests import ROOT
from tests.docs.lab_guide import GUIDE, RESTART, SPANISH_GUIDE, blocks, check, to_run
from tests.support.sampling import nightly

pytestmark = pytest.mark.processes


def test_spanish_guide_has_the_same_commands():
    assert blocks(SPANISH_GUIDE) == blocks(GUIDE)


@pytest.mark.parametrize(
    "lines",
    [nightly(lines) if "experiment run" in lines[0] else lines for lines in to_run(needs_kubernetes=False)],
    ids=lambda lines: lines[0],
)
def test_exercise_commands(lines, tmp_path):
    (tmp_path / "examples").symlink_to(ROOT / "examples")
    for line in lines:
        check(line, tmp_path)


def without_docker(line: str) -> str:
    """Apply the guide's table of replacements."""
    for old, new in re.findall(r"^\| `(.+)` \| `(.+)` \|$", GUIDE.read_text(encoding="utf-8"), re.MULTILINE):
        line = line.replace(old, new)
    return line


@pytest.mark.nightly
@pytest.mark.timeout(300)
def test_six_tests_without_docker(tmp_path):
    lines = [without_docker(line) for block in blocks(GUIDE) for line in block]
    first = next(number for number, line in enumerate(lines) if line.startswith(RESTART))
    end = lines.index("ansible-playbook playbooks/scenario.yml")
    config = str(tmp_path / "build/local/client.yaml")

    try:
        check(f"{RESTART} --names raft-0,raft-1,raft-2 --set log_level=debug", tmp_path)  # as `make lab` does
        check("raftctl local down --dir build/local", tmp_path)
        shown = {line: check(line, tmp_path, RAFTCTL_CONFIG=config) for line in lines[first:end]}
    finally:
        check("raftctl local down --dir build/local", tmp_path)

    assert "put x=1" in shown["raftctl log raft-2 --limit 15"]
    assert shown["raftctl get counter"].strip() == "5"
