"""The role that saves data before the lab deletes it."""

import json

import pytest

from tests.ansible.conftest import ROOT

pytestmark = pytest.mark.backups


@pytest.mark.smoke
def test_saving_only_a_part_ends_the_run(play, tmp_path):
    (tmp_path / "raftlab.py").write_text("print('Saved one release.')\nraise SystemExit('Cannot save the other.')\n")
    playbook = tmp_path / "save.yml"
    role = str(ROOT / "roles" / "last_backup")
    playbook.write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "roles": [role]}]))

    done = play(str(playbook), "--skip-tags=cluster", checkout=tmp_path, last_backup_context="none")

    assert done.returncode == 2
    assert "Cannot save the other. Nothing was deleted." in done.text()
    assert "`--skip-tags=cluster,backup`" in done.text(), "with `make`, a second list would replace the first"
