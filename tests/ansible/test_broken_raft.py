"""`ansible-playbook site.yml` fails if one line of the engine is wrong, and names the broken guarantee."""

import json
import shutil
from typing import NamedTuple

import pytest

from tests.ansible.conftest import ROOT


class Bug(NamedTuple):
    file: str
    correct: str
    wrong: str
    guarantee: str


# The tutorial commits without a majority, and tests/machines/test_readme.py runs it.
BUGS = {
    "no election restriction": Bug(
        file="raft_zmq/core/log.py",
        correct="(last_term, last_index) >= (self.last_term, self.last_index)",
        wrong="True",
        guarantee="Leader Completeness",
    ),
    "no fsync": Bug(
        file="raft_zmq/storage/wal.py",
        correct="self._disk.fdatasync(self._descriptor)",
        wrong="pass",
        guarantee="State survives restarts",
    ),
    "unconfirmed reads": Bug(
        file="raft_zmq/core/reads.py",
        correct="elif lease_holds(state):",
        wrong="elif True:",
        guarantee="Linearizability",
    ),
}


@pytest.mark.slow
@pytest.mark.timeout(300)
@pytest.mark.parametrize("bug", BUGS.values(), ids=BUGS)
def test_lab_names_the_broken_guarantee(play, tmp_path, bug):
    checkout = tmp_path / "checkout"
    shutil.copytree(ROOT, checkout, ignore=shutil.ignore_patterns(".*", "build", "artifacts", "tests"))
    source = (checkout / bug.file).read_text()
    assert bug.correct in source
    (checkout / bug.file).write_text(source.replace(bug.correct, bug.wrong))

    own_settings = {"ANSIBLE_CONFIG": str(checkout / "ansible.cfg")}  # `make` sets those of the original
    done = play("site.yml", checkout=checkout, environment=own_settings, lab_platform="local")

    assert done.returncode == 2, done.output
    verdict = json.loads((checkout / "artifacts/latest/verdict.json").read_text())
    failed = [check["name"] for check in verdict["checks"] if check["status"] == "fail"]
    assert bug.guarantee in failed, done.output
