"""tools/image.py gives the images what pip would install from the wheel."""

import os
import subprocess
import sys
import zipfile
from importlib.metadata import distributions

import pytest
from packaging.requirements import Requirement

from raft_zmq.version import ROOT, release

NOT_IN_IMAGES = ("raftlab/lab_files/", "raftlab/site/docs/", f"raft_zmq-{release()}.dist-info/WHEEL")


def python(*arguments):
    return subprocess.check_output([sys.executable, *arguments], cwd=ROOT, text=True)


@pytest.fixture(scope="module")
def root(tmp_path_factory):
    root = tmp_path_factory.mktemp("image")
    python("tools/image.py", "install", root)
    return root


def test_every_library_is_pinned():
    requirements = [Requirement(line) for line in python("tools/image.py", "requirements").splitlines()]
    pinned = {requirement.name for requirement in requirements if "==" in str(requirement.specifier)}

    assert pinned == {requirement.name for requirement in requirements}
    assert "pyzmq" in pinned
    assert "ansible-core" not in pinned


def test_installed_command_knows_its_version(root):
    (command,), (packages,) = root.rglob("bin/raft-node"), root.rglob("site-packages")
    environment = os.environ | {"PYTHONPATH": str(packages)}

    assert release() in subprocess.check_output([sys.executable, command, "--version"], env=environment, text=True)


def test_base_image_with_an_old_python_is_refused(tmp_path):
    program = "import runpy, sys; sys.version_info = (3, 13, 9); runpy.run_path('tools/image.py', run_name='__main__')"

    done = subprocess.run([sys.executable, "-c", program, "install", tmp_path], cwd=ROOT, capture_output=True)

    assert (done.returncode, list(tmp_path.iterdir())) == (1, [])
    assert b"needs Python 3.14 or newer" in done.stderr


@pytest.mark.slow
@pytest.mark.packaging
def test_installation_has_the_files_and_entry_points_of_the_wheel(root, tmp_path):
    python("-m", "hatchling", "build", "--target=wheel", f"--directory={tmp_path}")
    (archive,) = tmp_path.glob("*.whl")
    with zipfile.ZipFile(archive) as opened:
        opened.extractall(tmp_path)

    (wheel,) = distributions(path=[str(tmp_path)])
    (installed,) = distributions(path=map(str, root.rglob("site-packages")))

    assert (installed.name, installed.version) == (wheel.name, wheel.version)
    needed = {Requirement(text) for text in wheel.requires if "extra ==" not in text}
    assert set(map(Requirement, installed.requires)) == needed
    assert set(installed.entry_points) == set(wheel.entry_points)
    assert {file for file in wheel.files if not str(file).startswith(NOT_IN_IMAGES)} <= set(installed.files)


@pytest.mark.parametrize("file", ["Chart.yaml", "leader-killed.yaml"])
def test_installation_has_the_chart_and_the_experiments(root, file):
    assert list(root.rglob(file))
