"""The role that saves data before the lab deletes it."""

import json

import pytest

pytestmark = pytest.mark.backups


@pytest.mark.smoke
def test_saving_only_a_part_ends_the_run(play, tmp_path):
    (tmp_path / "raftlab.py").write_text("print('Saved one release.')\nraise SystemExit('Cannot save the other.')\n")
    playbook = tmp_path / "save.yml"
    playbook.write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "roles": ["last_backup"]}]))

    done = play(str(playbook), last_backup_source_dir=str(tmp_path), last_backup_context="none")

    assert done.returncode == 2
    assert "Cannot save the other. Nothing was deleted." in " ".join(done.output.split())
