"""The whole lab from a wheel, on a machine that differs from ours. test_readme.py runs it from a fresh clone."""

from pathlib import Path

import pytest
import uv

from tests import ROOT
from tests.conftest import succeeds
from tests.machines.conftest import LIKE_MACOS, OWN_SETTINGS, PYTHONS, check_passed_run, installed_pythons, shell

pytestmark = pytest.mark.timeout(900)

CONVERGING = "-e lab_platform=local -e lab_converge=true"

# Every node gets the same list of peers, so the proxy has to find out who has opened a connection.
SAME_LIST = """node: LISTEN={listen} python3 {folder}/node.py {i} none {cluster}
client:
  put: {method: PUT, url: "http://{node}/{key}", body: "{value}"}
  get: {url: "http://{node}/{key}"}
  not_done: [421]
"""


def run(script: str, folder: Path) -> str:
    """Run commands in the environment beside the folder, as on macOS and with a user's own settings."""
    return shell(f"source ../env/bin/activate; {script}", folder, **OWN_SETTINGS, **LIKE_MACOS, LC_ALL="C.UTF-8")


@pytest.fixture
def lab(wheel: Path, tmp_path: Path) -> Path:
    """The folder of `raftlab init`, beside an environment from uv with the newest Python."""
    shell(f"{uv.find_uv_bin()} venv --python {installed_pythons()[-1]} env", tmp_path)
    shell(f"{uv.find_uv_bin()} pip install --python env pip '{wheel}[lab]'", tmp_path)
    # Unlike uv, pip compiles the package's Python files, including templates.
    shell(f"env/bin/pip install --force-reinstall --no-deps {wheel}", tmp_path)
    for kind in ("nats", "openraft", "redis", "zookeeper"):
        shell(f"env/bin/raftlab server new --like {kind} templates/{kind}/server.yaml", tmp_path)

    assert "  cd lab\n  ansible-playbook site.yml" in shell("source env/bin/activate; raftlab init lab", tmp_path)
    return tmp_path / "lab"


@pytest.mark.nightly
def test_lab_from_a_wheel_passes_with_the_code_in_its_directory_and_converges(lab: Path) -> None:
    run("echo '# edited' >> raft_zmq/core/raft.py", lab)
    edited_version = run("python -m raft_zmq.cli.node --version", lab).split()[-1]

    try:
        run(f"ansible-playbook playbooks/deploy.yml {CONVERGING}", lab)
        shown = run(f"ansible-playbook site.yml {CONVERGING}", lab)  # the nodes are up to date, but have not passed yet
        repeated = run(f"ansible-playbook site.yml {CONVERGING} --skip-tags=simulate", lab)
        run(f"{uv.find_uv_bin()} pip install -r requirements.txt", lab)
    finally:
        removed = run("ansible-playbook playbooks/destroy.yml -e lab_platform=local", lab)

    check_passed_run(lab)
    assert any(edited_version in log.read_text() for log in lab.glob("artifacts/latest/*.log"))
    assert "VERDICT: passed" in shown
    assert "ansible-playbook playbooks/destroy.yml" in shown
    assert ".venv" not in shown
    assert "changed=0" in repeated
    assert "DEPRECATION" not in shown + removed

    check_own_server(lab.with_name("server"))


def check_own_server(folder: Path) -> None:
    node = (ROOT / "tests" / "raftlab" / "servers" / "samples" / "small_raft.py").read_text()
    own_address = 'raft.peers[raft.number].split(":")'
    assert own_address in node

    folder.mkdir()
    (folder / "node.py").write_text(node.replace(own_address, 'os.environ["LISTEN"].split(":")'))
    (folder / "server.yaml").write_text(SAME_LIST)
    run("raftlab server check server.yaml", folder)


def test_newest_python_is_among_those_tested() -> None:
    """With CI=true, the skip is a failure."""
    if not succeeds(f"python{PYTHONS[-1]}", "--version"):
        pytest.skip(f"needs python{PYTHONS[-1]} on PATH; the other tests use {installed_pythons()[-1]}")
    assert installed_pythons()[-1].endswith(PYTHONS[-1])
