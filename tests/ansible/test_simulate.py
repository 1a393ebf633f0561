"""The step `simulate`."""

import json
import signal
import subprocess

import pytest

from tests import ROOT
from tests.ansible.conftest import PLAYBOOK_COMMAND
from tests.ansible.processes import processes_in
from tests.support.waiting import wait_until

pytestmark = pytest.mark.slow


@pytest.fixture
def lab(tmp_path):
    """A lab whose Raft does not save its vote, with the logs of an earlier run."""
    raft = tmp_path / "unsaved.py"
    example = (ROOT / "examples" / "my_raft.py").read_text()
    raft.write_text(example.replace("= candidate\n            self.node.save()", "= candidate"))

    local = tmp_path / "build" / "local"
    local.mkdir(parents=True)
    (local / "cluster.yaml").touch()
    (local / "raft-0.log").touch()
    folders = {"lab_build_dir": str(tmp_path / "build"), "lab_artifacts_dir": str(tmp_path / "artifacts")}
    return {"lab_platform": "local", "lab_raft": str(raft), **folders}


@pytest.mark.nightly
def test_failure_is_shown_at_once_and_joins_only_its_own_run(play, lab, tmp_path):
    latest = tmp_path / "artifacts" / "latest"

    done = play("site.yml", "--tags=simulate,collect_logs,validate", **lab)

    assert "Look at on_request_vote() in unsaved.py" in done.output
    first = json.loads((latest / "verdict.json").read_text())["violations"][0]
    assert (first["rule_id"], first["simulated"]) == ("promise_is_durable", True)

    assert play("site.yml", "--tags=collect_logs", lab_run_id="later", **lab).returncode == 0
    assert not (latest / "safety-tests.json").exists()


@pytest.mark.nightly
def test_step_on_its_own_fails_and_changes_nothing(play, lab):
    done = play("playbooks/simulate.yml", **lab)

    assert done.error() == "The safety tests did not pass."
    assert "changed=0" in done.output


def test_interrupt_leaves_no_process(lab, tmp_path):
    started = tmp_path / "started"
    (tmp_path / "unsaved.py").write_text(f"import time\nopen({str(started)!r}, 'w').close()\ntime.sleep(600)\n")
    command = [PLAYBOOK_COMMAND, "playbooks/simulate.yml", "--extra-vars", json.dumps(lab)]

    with subprocess.Popen(command, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as playbook:
        wait_until(started.exists)
        assert processes_in(tmp_path)
        playbook.send_signal(signal.SIGINT)

    wait_until(lambda: not processes_in(tmp_path))
