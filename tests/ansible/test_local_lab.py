"""The playbooks on the local platform, with real node processes. tests/machines runs the whole lab."""

import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from tests import ROOT
from tests.ansible.conftest import Play, write_playbook
from tests.ansible.processes import processes_in

Run = Callable[..., Play]


@pytest.fixture
def lab(tmp_path: Path) -> dict[str, str]:
    """A lab with folders of its own, so that one that stands in the checkout is left alone."""
    return {
        "lab_platform": "local",
        "lab_build_dir": str(tmp_path / "build"),
        "lab_artifacts_dir": str(tmp_path / "artifacts"),
    }


def raftctl(folder: Path, *arguments: str) -> str:
    command = [sys.executable, "-m", "raft_zmq.cli.ctl", f"--config={folder}/client.yaml", *arguments]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip()


def restore(play: Run, lab: dict[str, str]) -> None:
    """Replace the cluster with one node that starts from the only copy."""
    (copy,) = Path(lab["lab_artifacts_dir"]).glob("*.volumes.tar.gz")
    done = play("playbooks/restore.yml", backup=str(copy), lab_nodes="1", **lab)
    assert done.returncode == 0, done.output


@pytest.mark.nightly
def test_failed_client_fails_the_run_after_log_collection(play: Run, lab: dict[str, str], tmp_path: Path) -> None:
    started = play("playbooks/deploy.yml", lab_nodes="3", **lab)
    assert started.returncode == 0, started.output
    config = tmp_path / "build" / "local" / "client.yaml"
    config.write_text("endpoints: 7\n")  # a client that cannot even start

    done = play("site.yml", "--tags=scenario,collect_logs,validate", **lab)
    assert done.returncode == 2
    assert "The client failed with exit code 2." in done.error()
    assert "Traceback" not in done.error()
    assert (tmp_path / "artifacts" / "latest" / "raft-0.log").exists()
    assert processes_in(tmp_path / "build") == []

    gathered = tmp_path / "artifacts" / "latest"
    first = gathered.readlink()
    for playbook in ("site.yml", "playbooks/collect_logs.yml"):
        mixed = play(playbook, lab_run_id=first.name, **lab)
        assert "already exists from an earlier run. Choose another name, or omit lab_run_id." in mixed.error()
        assert "changed=0" in mixed.output

    again = play("playbooks/collect_logs.yml", lab_run_id="later", **lab)
    assert again.returncode == 0, again.output
    assert gathered.readlink() == Path("later")
    assert (gathered / "raft-1.log").read_bytes().startswith((gathered.parent / first / "raft-1.log").read_bytes())

    assert play("playbooks/destroy.yml", **lab).returncode == 0
    assert list((tmp_path / "build").iterdir()) == []


@pytest.mark.slow
def test_data_stays_until_it_has_a_backup(play: Run, lab: dict[str, str], tmp_path: Path) -> None:
    """The nodes are running, and have lost their majority."""
    folder = tmp_path / "build" / "local"

    def replace(**settings: str) -> Play:
        return play("playbooks/deploy.yml", lab_nodes="1", **lab | settings)

    try:
        raftctl(folder, "local", "up", "--nodes=2", f"--dir={folder}")
        raftctl(folder, "put", "key", "kept")
        raftctl(folder, "local", "kill", f"--dir={folder}", "n2")
        shutil.rmtree(folder / "n2")

        assert "template.py is incomplete" in replace(lab_raft="raftlab/learning/template.py").output

        (tmp_path / "file").touch()  # a file in place of the folder also stops root
        refused = " ".join(replace(lab_artifacts_dir=str(tmp_path / "file")).output.split())
        assert "Cannot save the data in" in refused
        assert "Nothing was deleted. To delete the data without a backup, repeat the command with `" in refused

        assert "Saved a copy" in " ".join(replace().output.split())
        restore(play, lab)
        assert raftctl(folder, "get", "key") == "kept"
        assert "Saved a backup." in replace().output
    finally:
        raftctl(folder, "local", "down", f"--dir={folder}")


@pytest.mark.slow
@pytest.mark.parametrize("can_save", [True, False])
def test_lab_is_removed_only_with_a_backup_or_on_request(
    play: Run, lab: dict[str, str], tmp_path: Path, can_save: bool
) -> None:
    folder, artifacts = tmp_path / "build" / "local", tmp_path / "artifacts"
    raftctl(folder, "local", "up", "--nodes=1", f"--dir={folder}")
    try:
        raftctl(folder, "put", "key", "kept")
        if can_save:
            assert play("playbooks/destroy.yml", **lab).returncode == 0
            assert [b"kept" in backup.read_bytes() for backup in artifacts.glob("*.backup")] == [True]
        else:
            artifacts.touch()  # a file in place of the folder also stops root
            assert "Nothing was deleted" in play("playbooks/destroy.yml", **lab).text()
            assert raftctl(folder, "get", "key") == "kept"
            assert play("playbooks/destroy.yml", "--skip-tags=backup", **lab).returncode == 0
        assert not folder.exists()
    finally:
        if folder.exists():
            raftctl(folder, "local", "down", f"--dir={folder}")


@pytest.mark.slow
def test_restore_does_not_delete_its_own_backup(play: Run, lab: dict[str, str], tmp_path: Path) -> None:
    folder = tmp_path / "build" / "local"
    backup = folder / "monday.backup"
    assert play("playbooks/deploy.yml", lab_nodes="1", **lab).returncode == 0
    try:
        raftctl(folder, "backup", str(backup))
        done = play("playbooks/restore.yml", backup=str(backup), lab_nodes="1", **lab)
        assert backup.exists()
        assert "Move the file to another directory" in done.error()
    finally:
        if (folder / "cluster.yaml").exists():
            raftctl(folder, "local", "down", f"--dir={folder}")


@pytest.mark.nightly
def test_scenario_without_nodes_is_rejected(play: Run, lab: dict[str, str], tmp_path: Path) -> None:
    log = tmp_path / "build" / "local" / "client.log"
    log.parent.mkdir(parents=True)
    log.write_text("an earlier run")
    done = play("playbooks/scenario.yml", **lab)
    assert done.returncode == 2
    assert "expected running nodes in" in done.error()
    assert log.read_text() == "an earlier run"


@pytest.mark.nightly
def test_log_collection_without_a_run_is_rejected(play: Run, lab: dict[str, str], tmp_path: Path) -> None:
    done = play("playbooks/collect_logs.yml", **lab)
    assert done.returncode == 2
    assert "found none" in done.error()
    assert list(tmp_path.iterdir()) == []


def test_failed_check_records_no_pass(play: Run, tmp_path: Path) -> None:
    decided = {"logs_dir": str(tmp_path / "no-logs"), "users_dir": str(tmp_path), "earlier_failure": ""}
    task = {"import_role": {"name": "validate"}, "vars": {"lab": decided | {"records": {f"{tmp_path}/.passed": "a"}}}}

    done = play(write_playbook(tmp_path, [task]))

    assert "The check ended with an error." in done.error()
    assert not (tmp_path / ".passed").exists()


def test_failed_client_fails_a_run_whose_logs_pass(play: Run, tmp_path: Path) -> None:
    subprocess.run([sys.executable, "-m", "raftlab", "experiment", "run", "three-writes"], cwd=tmp_path, check=True)
    (logs,) = {history.parent.resolve() for history in tmp_path.rglob("history.jsonl")}
    (tmp_path / "latest").symlink_to(logs)

    after_the_scenario = {"lab_memory": {"nodes": {"are_tested": True}}, "scenario_failure": "The client failed."}

    done = play("playbooks/validate.yml", lab_artifacts_dir=str(tmp_path), **after_the_scenario)

    assert "VERDICT: passed" in done.output
    assert done.error() == "The client failed."


@pytest.mark.nightly
def test_users_own_ansible_settings_do_not_matter(play: Run, lab: dict[str, str], tmp_path: Path) -> None:
    """Their inventory reaches localhost by SSH, and one of their roles has the name of one of ours."""
    (tmp_path / "hosts").write_text("[lab]\nlocalhost ansible_connection=ssh ansible_ssh_executable=/bin/false\n")
    (tmp_path / "roles" / "decide" / "tasks").mkdir(parents=True)
    (tmp_path / "roles" / "decide" / "tasks" / "main.yml").write_text("- fail: {msg: the user's role}\n")
    (tmp_path / "other.cfg").write_text("[defaults]\nstrategy = mitogen_linear\n")
    own = {
        "ANSIBLE_INVENTORY": f"{tmp_path}/hosts",
        "ANSIBLE_ROLES_PATH": f"{tmp_path}/roles",
        "ANSIBLE_STDOUT_CALLBACK": "yaml",
        "ANSIBLE_CALLBACK_PLUGINS": str(tmp_path),
        "ANSIBLE_BECOME": "true",
        "ANSIBLE_BECOME_USER": "nobody",
        "ANSIBLE_BECOME_EXE": "/bin/false",
    }
    for config in (ROOT / "ansible.cfg", tmp_path / "other.cfg"):
        environment = {**own, "ANSIBLE_CONFIG": str(config)}
        done = play("site.yml", "--tags=scenario", environment=environment, **lab)
        assert "expected running nodes in" in done.error()


@pytest.mark.nightly
@pytest.mark.timeout(900)
def test_converging_run_keeps_the_data(play: Run, lab: dict[str, str], tmp_path: Path) -> None:
    folder = tmp_path / "build" / "local"

    def converge() -> str:
        done = play("playbooks/deploy.yml", lab_converge="true", lab_nodes="1", **lab)
        assert done.returncode == 0, done.output
        return done.output

    try:
        assert "changed=1" in converge()
        raftctl(folder, "put", "key", "kept")
        (tmp_path / "artifacts").mkdir(exist_ok=True)
        (tmp_path / "artifacts" / ".passed").write_text("these processes")
        raftctl(folder, "local", "down", f"--dir={folder}")
        assert "changed=1" in converge()
        assert raftctl(folder, "get", "key") == "kept"
        assert not (tmp_path / "artifacts" / ".passed").exists()  # the pass was for the earlier processes
        fresh = play("playbooks/deploy.yml", "--check", **lab)
        assert "Would delete the nodes' data in" in fresh.output
        assert raftctl(folder, "get", "key") == "kept"

        raftctl(folder, "local", "down", f"--dir={folder}")
        assert "Saved a copy" in play("playbooks/deploy.yml", lab_nodes="1", **lab).output
        restore(play, lab)
        assert raftctl(folder, "get", "key") == "kept"
    finally:
        raftctl(folder, "local", "down", f"--dir={folder}")


@pytest.mark.nightly
@pytest.mark.timeout(900)
def test_converging_run_notices_an_edited_module_of_a_raft(play: Run, lab: dict[str, str], tmp_path: Path) -> None:
    raft, module = tmp_path / "my_raft.py", tmp_path / "limits.py"
    raft.write_text((ROOT / "examples" / "my_raft.py").read_text() + "import limits\n")
    module.write_text("BATCH = 1")
    settings = lab | {"lab_converge": "true", "lab_nodes": "1", "lab_raft": str(raft)}
    folder = tmp_path / "build" / "local"

    def would_restart() -> bool:
        done = play("playbooks/deploy.yml", "--check", **settings)
        assert done.returncode == 0, done.output
        return "Would start" in done.output

    try:
        assert play("playbooks/deploy.yml", **settings).returncode == 0
        assert not would_restart()
        module.write_text("BATCH = 2")
        assert would_restart()
    finally:
        raftctl(folder, "local", "down", f"--dir={folder}")


@pytest.mark.nightly
def test_converging_run_needs_the_list_of_nodes(play: Run, lab: dict[str, str], tmp_path: Path) -> None:
    folder = tmp_path / "build" / "local"
    raftctl(folder, "local", "up", "--nodes=1", f"--dir={folder}")
    moved = (folder / "cluster.yaml").rename(tmp_path / "cluster.yaml")
    try:
        done = play("playbooks/deploy.yml", lab_converge="true", lab_nodes="1", **lab)
    finally:
        moved.rename(folder / "cluster.yaml")
        raftctl(folder, "local", "down", f"--dir={folder}")

    assert "cluster.yaml is missing. Restore that file" in done.error()
