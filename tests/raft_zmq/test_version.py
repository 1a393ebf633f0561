"""The release number has one source, and two builds report the same version only if they have the same code."""

import re
import shutil
import subprocess
import sys

import yaml

from raft_zmq import version
from raft_zmq.node.status import VERSION


def test_chart_and_package_have_the_same_release():
    chart = yaml.safe_load((version.ROOT / "chart" / "Chart.yaml").read_text())
    assert chart["version"] == chart["appVersion"] == version.release()


def test_edited_code_has_another_version(tmp_path):
    for folder in ("raft_zmq", "chart"):
        shutil.copytree(version.ROOT / folder, tmp_path / folder)

    def reported():
        command = [sys.executable, "-m", "raft_zmq.cli.ctl", "--version"]
        return subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=True).stdout

    assert reported() == f"raftctl, version {VERSION}\n", "the folder does not count"
    with (tmp_path / "raft_zmq" / "errors.py").open("a") as file:
        file.write("# edited\n")
    edited = reported().split()[-1]
    assert edited != VERSION
    assert re.fullmatch(rf"{version.release()}\+[0-9a-f]{{8}}", edited)


def test_version_is_shown_without_importing_the_client():
    """These imports would take as long as everything else, and a count of modules does not depend on the load."""
    command = [sys.executable, "-X", "importtime", "-m", "raft_zmq.cli.ctl", "--version"]
    imported = set(subprocess.run(command, capture_output=True, text=True, check=True).stderr.split())
    assert "click" in imported
    assert imported & {"zmq", "raft_zmq.client.client", "raft_zmq.core", "raft_zmq.wire"} == set()
