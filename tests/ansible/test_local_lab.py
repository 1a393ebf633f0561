"""The whole lab on the local platform: real node processes, the real client, and the checker on the gathered logs.

It runs on a machine as people have them: odd paths, folders of Windows, proxies, locales that are not installed, and no
home folder.
"""

import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.ansible.conftest import ROOT, Play

Run = Callable[..., Play]
NOT_COPIED = shutil.ignore_patterns(".*", "build", "artifacts", "docs", "tests", "*.egg-info", "__pycache__")


def processes_in(folder: Path) -> list[str]:
    """Command lines of processes that name the folder."""
    found = []
    for process in Path("/proc").iterdir():  # `glob` fails if a process ends
        try:
            words = (process / "cmdline").read_bytes().decode(errors="replace").split("\0")
        except OSError:  # it has ended meanwhile, or is no process
            continue
        if any(str(folder) in word for word in words):
            found.append(" ".join(words))
    return found


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    """A copy of the project in a folder with an odd name, to which all users may write."""
    copy = Path(shutil.copytree(ROOT, tmp_path / "it's an odd place, here", ignore=NOT_COPIED))
    install(copy / ".venv")
    copy.chmod(0o777)
    return copy


def install(venv: Path) -> None:
    """Make a virtual environment with the packages of this one, and with programs that start its own Python."""
    shutil.copytree(ROOT / ".venv" / "bin", venv / "bin", symlinks=True)
    shutil.copy(ROOT / ".venv" / "pyvenv.cfg", venv)
    (venv / "lib").symlink_to(ROOT / ".venv" / "lib")
    for name in ("ansible-playbook", "raftctl"):
        program = (venv / "bin" / name).read_text().partition("\n")[2]
        start = f"#!/bin/sh\n'''exec' \"{venv}/bin/python\" \"$0\" \"$@\"\n' '''\n"  # as pip writes it for such a path
        (venv / "bin" / name).write_text(start + program)
    (venv / "installed").touch()


@pytest.fixture
def lab(tmp_path: Path) -> dict[str, str]:
    """A lab with folders of its own, so that one that stands in the checkout is left alone."""
    return {
        "lab_platform": "local",
        "lab_build_dir": str(tmp_path / "build"),
        "lab_artifacts_dir": str(tmp_path / "artifacts"),
    }


@pytest.mark.slow
@pytest.mark.timeout(1200)
def test_lab_runs_and_leaves_no_processes(play: Run, checkout: Path) -> None:
    proxies = dict.fromkeys(("http_proxy", "https_proxy", "HTTP_PROXY", "HTTPS_PROXY"), "http://127.0.0.1:9")
    odd = {**os.environ, **proxies, "LANG": "xx_XX.UTF-8", "HOME": "/proc/none", "LAB_PLATFORM": "local"}
    for name in ("LC_ALL", "no_proxy", "NO_PROXY", "ANSIBLE_CONFIG"):
        odd.pop(name, None)
    command = ["make", "--old-file=.venv/installed", "lab"]  # the installation counts as done
    done = subprocess.run(command, cwd=checkout, env=odd, umask=0o077, capture_output=True, text=True, timeout=380)
    assert done.returncode == 0, done.stdout[-4000:] + done.stderr[-2000:]
    assert "VERDICT: passed" in done.stdout
    assert re.search(r"1: find the leader +[0-9.]+ m?s", done.stdout)
    assert "RESULT: passed" not in done.stdout, "the whole log of the client is in its file"
    assert [line for line in done.stdout.splitlines() if len(line) > 80] == []
    gathered = checkout / "artifacts" / "latest"
    first = gathered.readlink()
    assert {path.name for path in gathered.iterdir()} >= {
        *(f"{name}.log" for name in ("raft-0", "raft-1", "raft-2", "client")),
        *("history.jsonl", "verdict.json", "report.html", "cluster"),
    }
    assert all(path.stat().st_size > 0 for path in gathered.iterdir() if path.is_file())
    assert json.loads((gathered / "verdict.json").read_text())
    assert processes_in(checkout / "build") == []

    def replay(playbook: str, run_id: str = "later") -> Play:
        environment = {"ANSIBLE_CONFIG": f"{checkout}/ansible.cfg"}
        return play(playbook, checkout=checkout, environment=environment, lab_platform="local", lab_run_id=run_id)

    story = (checkout / "build" / "local" / "client.log").read_bytes()
    ended = replay("playbooks/scenario.yml")
    assert ended.returncode == 2
    assert "expected running nodes in" in ended.error()
    assert (checkout / "build" / "local" / "client.log").read_bytes() == story

    for playbook in ("site.yml", "playbooks/collect_logs.yml"):
        mixed = replay(playbook, first.name)
        assert mixed.returncode == 2
        assert "lab_run_id: expected a name that no earlier run has, found" in mixed.error()
        assert "changed=0" in mixed.output

    again = replay("playbooks/collect_logs.yml")
    assert again.returncode == 0, again.output
    assert gathered.readlink() == Path("later")
    assert (gathered / "raft-1.log").read_bytes() == (gathered.parent / first / "raft-1.log").read_bytes()

    assert replay("playbooks/destroy.yml").returncode == 0
    assert {path.name for path in (checkout / "build").iterdir()} <= {"ansible.log"}


@pytest.mark.slow
def test_failed_client_fails_the_run_after_log_collection(play: Run, lab: dict[str, str], tmp_path: Path) -> None:
    started = play("playbooks/deploy.yml", lab_nodes="3", **lab)
    assert started.returncode == 0, started.output
    config = tmp_path / "build" / "local" / "client.yaml"
    config.write_text("endpoints: 7\n")  # a client that cannot even start

    steps = [f"playbooks/{step}.yml" for step in ("scenario", "collect_logs", "validate")]
    done = play(*steps, scenario_fail_now="false", scenario_timeout_s="150", **lab)
    assert done.returncode == 2
    assert "The client failed with exit code 2." in done.error()
    assert (tmp_path / "artifacts" / "latest" / "raft-0.log").exists()
    assert processes_in(tmp_path / "build") == []


def test_scenario_without_nodes_is_rejected(play: Run, lab: dict[str, str]) -> None:
    done = play("playbooks/scenario.yml", **lab)
    assert done.returncode == 2
    assert "expected running nodes in" in done.error()


def test_log_collection_without_a_run_is_rejected(play: Run, lab: dict[str, str], tmp_path: Path) -> None:
    done = play("playbooks/collect_logs.yml", **lab)
    assert done.returncode == 2
    assert "found none" in done.error()
    assert list(tmp_path.iterdir()) == []


def test_users_own_ansible_settings_do_not_matter(play: Run, lab: dict[str, str], tmp_path: Path) -> None:
    """Their inventory reaches localhost by SSH, and one of their roles has the name of one of ours."""
    (tmp_path / "hosts").write_text("[lab]\nlocalhost ansible_connection=ssh ansible_ssh_executable=/bin/false\n")
    (tmp_path / "roles" / "lab_platform" / "tasks").mkdir(parents=True)
    (tmp_path / "roles" / "lab_platform" / "tasks" / "main.yml").write_text("- fail: {msg: the user's role}\n")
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


@pytest.mark.slow
def test_converging_run_changes_nothing_and_keeps_the_data(play: Run, lab: dict[str, str], tmp_path: Path) -> None:
    folder = tmp_path / "build" / "local"

    def raftctl(*arguments: str) -> str:
        command = [sys.executable, "-m", "raft_zmq.cli.ctl", f"--config={folder}/client.yaml", *arguments]
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip()

    def converge(*options: str) -> str:
        done = play("site.yml", *options, lab_converge="true", lab_nodes="1", **lab)
        assert done.returncode == 0, done.output
        return done.output

    try:
        assert "changed=1" in converge("--tags=deploy")
        raftctl("put", "key", "kept")
        assert "changed=0" in converge()
        raftctl("local", "down", f"--dir={folder}")
        assert "changed=1" in converge("--tags=deploy")
        assert raftctl("get", "key") == "kept"
        fresh = play("playbooks/deploy.yml", "--check", **lab)
        assert "Would delete the data of the nodes in" in fresh.output
        assert raftctl("get", "key") == "kept"
    finally:
        raftctl("local", "down", f"--dir={folder}")


def copy_build_files(folder: Path) -> None:
    (folder / "chart").mkdir()
    for name in ("Makefile", "requirements.txt", "pyproject.toml", "chart/Chart.yaml"):
        shutil.copy(ROOT / name, folder / name)


def test_unusable_environment_is_replaced(tmp_path: Path) -> None:
    """The programs of a virtual environment contain its path. An interrupted installation lacks some of them."""
    copy_build_files(tmp_path)
    installed = tmp_path / ".venv" / "installed"
    installed.parent.mkdir()

    def planned(path: str) -> str:
        installed.write_text(f"{path}\n")
        return subprocess.run(["make", "--dry-run", ".venv"], cwd=tmp_path, capture_output=True, text=True).stdout

    assert "-m venv --clear .venv" in planned("/elsewhere")
    assert "-m venv" not in planned(str(tmp_path))
    assert "-m venv --clear .venv" in planned("")


PYTHON = """#!/bin/sh
case "$2" in
  venv) mkdir -p .venv/bin; for name in python raftctl raft-node; do cp "$0" .venv/bin/$name; done ;;
  pip)
    printf 'Collecting a==1 (from -r requirements.txt)\\nCollecting b\\n  Using cached b.whl\\n'
    read -r seen
    echo 'Installing collected packages: a, b' ;;
esac
"""


@pytest.mark.parametrize(
    ("open_output", "first", "second"),
    [(os.pipe, "  Downloading\n", "  Unpacking\n"), (os.openpty, "  Downloading b", "  Unpacking 2 packages")],
    ids=["file", "terminal"],
)
@pytest.mark.timeout(60)
def test_installation_shows_at_once_what_it_does(tmp_path: Path, open_output, first: str, second: str) -> None:
    """It takes minutes. The stand-in for pip goes on only after its first lines were on the screen."""
    copy_build_files(tmp_path)
    (tmp_path / "python").write_text(PYTHON)
    (tmp_path / "python").chmod(0o755)
    screen, output = open_output()

    def wait_for(text: str) -> None:
        shown = b""
        while text.encode() not in shown:
            shown += os.read(screen, 1)

    command = ["make", ".venv", "PYTHON=./python"]
    with subprocess.Popen(command, cwd=tmp_path, stdin=subprocess.PIPE, stdout=output) as make:
        wait_for(first)
        make.communicate(b"seen\n")
        wait_for(second)
    os.close(screen)
    os.close(output)
    assert make.returncode == 0


def test_lab_that_continues_to_run_is_named(tmp_path: Path) -> None:
    """`make test` leaves a cluster and a registry in the container engine."""
    command = ["make", "--no-print-directory", f"--file={ROOT}/Makefile", "--eval", "try: ; @$(NAME_LAB)", "try"]

    def shown() -> str:
        return subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=60, check=True).stdout

    assert shown() == ""
    (tmp_path / "build").mkdir()
    (tmp_path / "build" / "kind.yaml").touch()
    assert "`make destroy` removes both" in shown()
