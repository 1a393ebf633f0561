"""The whole lab from a fresh clone, on machines that differ from ours."""

import json
import os
import re
import shutil
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest
import uv

from tests.ansible.processes import processes_in
from tests.conftest import succeeds
from tests.infra.named_tests import ROOT
from tests.machines.conftest import LIKE_MACOS, OWN_SETTINGS, PYTHONS, clone, installed_pythons, shell

pytestmark = pytest.mark.timeout(1200)

DEBIAN = "/usr/bin/python3"
NOBODY = 65534
SHOW_MODULE = "import raftlab; print(raftlab.__file__)"
PROXIES = dict.fromkeys(("http_proxy", "https_proxy", "HTTP_PROXY", "HTTPS_PROXY"), "http://127.0.0.1:9")
# Every node gets the same list of peers, so the proxy has to find out who has opened a connection.
SAME_LIST = """node: LISTEN={listen} python3 {folder}/node.py {i} none {cluster}
client:
  put: {method: PUT, url: "http://{node}/{key}", body: "{value}"}
  get: {url: "http://{node}/{key}"}
  not_done: [421]
"""


@pytest.fixture
def odd_checkout() -> Iterator[Path]:
    """A world-writable folder with an odd name, as under WSL. Other users cannot enter `tmp_path`."""
    with tempfile.TemporaryDirectory(prefix="raft-machine-") as place:
        Path(place).chmod(0o755)
        checkout = clone(Path(place) / "it's an odd place, here")
        checkout.chmod(0o777)
        yield checkout


def check_results(checkout: Path) -> None:
    gathered = checkout / "artifacts" / "latest"
    assert {path.name for path in gathered.iterdir()} >= {
        *(f"{name}.log" for name in ("raft-0", "raft-1", "raft-2", "client")),
        *("history.jsonl", "verdict.json", "report.html", "cluster"),
    }
    assert all(path.stat().st_size > 0 for path in gathered.iterdir() if path.is_file())
    assert json.loads((gathered / "verdict.json").read_text())["ok"]
    assert processes_in(checkout / "build") == []


def test_make_lab_with_the_system_python_as_an_unprivileged_user(odd_checkout: Path) -> None:
    if not succeeds(DEBIAN, "-c", "import ensurepip, sys; assert sys.version_info >= (3, 11)"):
        pytest.skip(f"needs {DEBIAN}, version 3.11 or newer, with the module venv")
    user = NOBODY if os.geteuid() == 0 else None
    if user:
        for path in odd_checkout.rglob("*"):
            shutil.chown(path, user, user)
    settings = {**OWN_SETTINGS, "PIP_TARGET": "/proc/none", "LANG": "xx_XX.UTF-8", "HOME": "/proc/none"}
    shell("make .venv", odd_checkout, user, **settings)
    assert not (odd_checkout / ".venv" / "bin" / "ruff").exists()

    offline = {**settings, **PROXIES, "no_proxy": "", "NO_PROXY": ""}
    shown = shell("umask 077; make lab LAB_PLATFORM=local", odd_checkout, user, **offline)
    check_results(odd_checkout)
    assert "VERDICT: passed" in shown
    assert re.search(r"1: find the leader +[0-9.]+ m?s", shown)
    assert "RESULT: passed" not in shown, "the whole log of the client is in its file"
    assert "source .venv/bin/activate" in shown
    assert [line for line in shown.splitlines() if len(line) > 80] == []

    if LIKE_MACOS:  # only Linux copies its Python into pods
        python = "copy/loader --library-path copy/lib copy/bin/python -I"
        script = f".venv/bin/python -m raftlab.foreign.portable copy; {python} -c '{SHOW_MODULE}'"
        assert shell(script, odd_checkout, user).startswith(f"{odd_checkout}/copy/")


def test_ansible_playbook_with_uv_and_the_newest_python_on_macos(tmp_path: Path) -> None:
    checkout, installer = clone(tmp_path / "clone"), uv.find_uv_bin()
    shell(f"{installer} venv --python {installed_pythons()[-1]} ../env", checkout)
    activate = "source ../env/bin/activate"
    shell(f"{activate}; {installer} pip install -r requirements.txt", checkout)

    settings = {**OWN_SETTINGS, **LIKE_MACOS, "LC_ALL": "C.UTF-8"}
    shown = shell(f"{activate}; ansible-playbook site.yml -e lab_platform=local", checkout, **settings)
    check_results(checkout)
    assert "ansible-playbook playbooks/destroy.yml" in shown
    assert ".venv" not in shown
    assert "DEPRECATION" not in shown

    node = (ROOT / "tests" / "servers" / "small_raft.py").read_text()
    own_address = 'raft.peers[raft.number].split(":")'
    assert own_address in node
    (tmp_path / "node.py").write_text(node.replace(own_address, 'os.environ["LISTEN"].split(":")'))
    (tmp_path / "server.yaml").write_text(SAME_LIST)
    shell("source env/bin/activate; raftlab server check server.yaml", tmp_path, **settings)


def test_newest_python_is_among_those_tested() -> None:
    """With CI=true, the skip is a failure."""
    if not succeeds(f"python{PYTHONS[-1]}", "--version"):
        pytest.skip(f"needs python{PYTHONS[-1]} on PATH; the other tests use {installed_pythons()[-1]}")
    assert installed_pythons()[-1].endswith(PYTHONS[-1])
