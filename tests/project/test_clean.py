"""`make clean`, in an empty directory."""

import subprocess

import pytest

from tests import ROOT

MAKEFILE = ROOT / "Makefile"


@pytest.mark.parametrize("backups", [[], ["a.backup", "b.volumes.tar.gz"]])
def test_only_backups_are_kept(tmp_path, backups):
    artifacts = tmp_path / "artifacts"
    (artifacts / "run").mkdir(parents=True)
    (artifacts / "latest").symlink_to("run")
    for name in ("run/raft-0.log", *backups):
        (artifacts / name).touch()

    printed = subprocess.check_output(["make", "-f", MAKEFILE, "clean"], cwd=tmp_path, text=True)

    assert sorted(path.name for path in artifacts.rglob("*")) == backups
    assert artifacts.exists() == ("Kept the backups" in printed) == bool(backups)


@pytest.mark.parametrize("has_nodes", [False, True])
def test_local_nodes_are_left_for_destroy_to_save(tmp_path, has_nodes):
    (tmp_path / "build" / "wheelhouse").mkdir(parents=True)
    if has_nodes:
        (tmp_path / "build" / "local").mkdir()

    printed = subprocess.check_output(["make", "-f", MAKEFILE, "clean"], cwd=tmp_path, text=True)

    assert sorted(path.name for path in tmp_path.rglob("*")) == (["build", "local"] if has_nodes else [])
    assert ("make destroy" in printed) == has_nodes
