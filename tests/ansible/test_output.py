"""What a person sees of a playbook: steps, messages and errors. The rest goes to build/ansible.log."""

import re
import shlex
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from playbooks.output.screen import wrap
from tests import ROOT
from tests.ansible.conftest import PLAYBOOK_COMMAND, fake_docker, write_playbook
from tests.support.waiting import wait_until

LIVE = "build/output.log"  # the callback plugin `lab` shows it
SITE = str(ROOT / "site.yml")
PREFLIGHT = str(ROOT / "playbooks" / "preflight.yml")


@pytest.fixture(autouse=True)
def own_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Playbooks in the same folder share their files in `build`, and the lab on kind runs at the same time."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("ANSIBLE_CONFIG", str(ROOT / "ansible.cfg"))
    monkeypatch.setenv("ANSIBLE_NOCOLOR", "1")


def run(*options: str, playbook: str = PREFLIGHT) -> str:
    """The output of a playbook, by default of the first step of the lab."""
    return subprocess.run([PLAYBOOK_COMMAND, playbook, *options], capture_output=True, text=True, timeout=280).stdout


def test_step_is_one_line_on_screen(tmp_path: Path) -> None:
    assert re.fullmatch(
        r"  Target: local nodes\n✓ Check this machine +[0-9.]+ s\nDone: ok=\d+ changed=0\n",
        run("-e", "lab_platform=local"),
    )
    assert "decide : Say where the step acts]" in (tmp_path / "build" / "ansible.log").read_text()


@pytest.mark.nightly
def test_forced_color_in_a_pipe_has_no_spinner(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("FORCE_COLOR", "1")
    monkeypatch.setenv("TERM", "xterm")

    shown = run(playbook=write_playbook(tmp_path, [{"ansible.builtin.debug": {"msg": "Hello."}}]))

    assert "\x1b[32m✓" in shown
    assert "0:00:00" not in shown, "the spinner's elapsed time"


@pytest.mark.nightly
@pytest.mark.parametrize("verbose", [[], ["-v"]])
def test_run_without_a_task_says_so(verbose: list[str]) -> None:
    command = [PLAYBOOK_COMMAND, str(ROOT / "playbooks" / "deploy.yml"), "--tags=build", *verbose]
    done = subprocess.run(command, capture_output=True, text=True, timeout=280)
    assert "No task matched, so nothing was done." in done.stdout + done.stderr


@pytest.mark.nightly
def test_list_of_tasks_shows_the_work_of_the_roles() -> None:
    listed = set(re.findall(r"(\w+) : ", run("--list-tasks", playbook=SITE)))
    assert listed >= {"tools", "registry", "kind_cluster", "images", "raft_release", "scenario", "logs", "validate"}


@pytest.mark.nightly
def test_unknown_tag_is_rejected() -> None:
    shown = run("--tags=deploy,clutser", playbook=SITE)
    assert shown.startswith("✗")
    assert "Unknown tag: clutser. The valid tags are preflight, build, simulate, cluster," in shown


@pytest.mark.nightly
def test_check_mode_describes_the_changes_and_makes_none(tmp_path: Path) -> None:
    folders = (f"-elab_build_dir={tmp_path}/b", f"-elab_artifacts_dir={tmp_path}/a")
    shown = run("--check", "-elab_platform=local", *folders, playbook=SITE)
    assert "✓" not in shown
    assert re.findall(r"Would (\w+)", shown) == ["start", "inject", "copy", "check"]
    assert re.search(r"\nCheck mode, nothing was changed: ok=\d+ changed=4\n$", shown)
    assert [path.name for path in tmp_path.iterdir()] == ["build"], "only the log of Ansible"


@pytest.mark.nightly
def test_long_message_is_wrapped_between_words(tmp_path: Path) -> None:
    command = "`kubectl label namespace raft used-by=raft-zmq-lab`"
    message = f"{'well-known words ' * 7}then run {command}."
    lines = run(playbook=write_playbook(tmp_path, [{"ansible.builtin.debug": {"msg": message}}])).splitlines()
    assert max(map(len, lines)) <= 80
    assert " ".join(lines[1:-1]).split() == message.split()
    assert lines[-2] == f"  {command}."


def test_command_that_is_longer_than_a_line_stays_whole() -> None:
    command = f"`kubectl {'--option ' * 12}get pods`"

    assert f"  {command}." in wrap(f"  To see them, run {command}.", 80).splitlines()


def test_error_explains_the_failed_step() -> None:
    shown = run("-e", "lab_platform=moon")
    assert re.match(r"✗ Check this machine +[0-9.]+ s\n  lab_platform: expected auto, kind, ", shown)
    assert "found 'moon'" in shown
    assert shown.endswith("\nThe output of all tasks is in build/ansible.log.\n")


def test_error_of_a_loop_is_that_of_its_first_failed_item(tmp_path: Path) -> None:
    task = {"ansible.builtin.assert": {"that": "item == 1", "fail_msg": "Node {{ item }} is down."}, "loop": [1, 2, 3]}
    assert "\n  Node 2 is down.\n" in run(playbook=write_playbook(tmp_path, [task]))


@pytest.mark.nightly
def test_unreachable_machine_fails_the_step(tmp_path: Path) -> None:
    """Ansible calls a machine unreachable, too, if it has no folder for temporary files."""
    show = {"ansible.builtin.debug": {"msg": "The step has begun."}}
    write = {"name": "Write a file", "ansible.builtin.copy": {"content": "", "dest": f"{tmp_path}/file"}}
    playbook = write_playbook(tmp_path, [show, {**write, "loop": [1], "vars": {"ansible_remote_tmp": "/proc/none"}}])
    shown = run(playbook=playbook)
    assert re.match(r"✗ lab +[0-9.]+ s\n  The step has begun.\n  Write a file: ", shown)
    assert "Failed to create temporary" in " ".join(shown.split())


@pytest.mark.nightly
def test_lines_of_a_long_task_appear_at_once(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The task waits for a file, which exists only after its first line was on the screen."""
    work = f"mkdir -p build; {{ echo begun; until [ -e {tmp_path}/seen ]; do sleep 0.1; done; echo done; }} >{LIVE}"
    task = {"name": "Work", "ansible.builtin.shell": {"cmd": work, "chdir": str(tmp_path)}}
    command = [PLAYBOOK_COMMAND, write_playbook(tmp_path, [task])]
    monkeypatch.setenv("PYTHONUNBUFFERED", "1")
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as playbook:
        assert playbook.stdout is not None
        assert playbook.stdout.readline() == "  begun\n"
        (tmp_path / "seen").touch()
        assert playbook.stdout.readline() == "  done\n"


def test_deletion_is_announced_before_it_happens(tmp_path: Path) -> None:
    tasks = [
        {"ansible.builtin.debug": {"msg": "Saved."}},
        {"ansible.builtin.debug": {"msg": "Deleting."}, "vars": {"lab_show_at_once": True}},
        {"ansible.builtin.command": f"cp {tmp_path}/screen {tmp_path}/seen"},
    ]

    with (tmp_path / "screen").open("w") as screen:
        subprocess.run([PLAYBOOK_COMMAND, write_playbook(tmp_path, tasks)], stdout=screen, check=True, timeout=280)

    assert (tmp_path / "seen").read_text() == "  Saved.\n  Deleting.\n"


@pytest.mark.nightly
def test_every_form_of_debug_is_shown(tmp_path: Path) -> None:
    tasks = [
        {"ansible.builtin.debug": {"var": "color"}, "vars": {"color": "turquoise"}},
        {"debug": {"msg": "node {{ item }}"}, "loop": [1, 2, 3], "when": "item != 2"},
        {"debug": {"msg": "password"}, "no_log": True},
    ]

    shown = run(playbook=write_playbook(tmp_path, tasks))

    assert "\n  color: turquoise\n  node 1\n  node 3\n" in shown
    assert "password" not in shown


@pytest.mark.nightly
def test_advice_after_an_interrupt_keeps_the_data(tmp_path: Path) -> None:
    task = {"ansible.builtin.shell": {"cmd": "touch begun; sleep 30", "chdir": str(tmp_path)}}
    command = [PLAYBOOK_COMMAND, write_playbook(tmp_path, [task]), "-elab_converge=true"]

    def accept_interrupts() -> None:  # a background job ignores them
        signal.signal(signal.SIGINT, signal.SIG_DFL)

    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, preexec_fn=accept_interrupts) as playbook:
        try:
            wait_until((tmp_path / "begun").exists, "the task to start")
            playbook.send_signal(signal.SIGINT)
            shown, _ = playbook.communicate(timeout=60)
        finally:
            playbook.kill()

    assert "run the same command with the same options" in shown
    assert "make" not in shown


PRINT_DURING_A_MESSAGE = """
import threading
from ansible.utils.display import Display
from playbooks.callback_plugins.lab import LogFile
from playbooks.output.screen import LOG, Screen

display = Display()
LogFile(LOG)
follower = threading.Thread(target=Screen(is_check=False).print, args=["a line of a long task"])

with display._lock:  # as in Display.display
    follower.start()
    follower.join(timeout=5)
    display.display("User interrupted execution", stderr=True)
"""


def test_line_of_a_task_and_message_of_ansible_do_not_deadlock(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PYTHONPATH", str(ROOT))

    done = subprocess.run([sys.executable, "-c", PRINT_DURING_A_MESSAGE], capture_output=True, text=True, timeout=60)

    assert done.stderr == "User interrupted execution\n"
    assert done.stdout == "  a line of a long task\n"


@pytest.mark.nightly
def test_a_missing_program_is_named(tmp_path: Path) -> None:
    task = {"name": "Read the version", "ansible.builtin.command": {"argv": ["helm-5", "version"]}}
    shown = run(playbook=write_playbook(tmp_path, [task]))
    assert "Read the version: helm-5 is not on PATH. Install it. `make tools` installs" in " ".join(shown.split())


@pytest.mark.nightly
def test_folder_that_cannot_be_written_is_one_line(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """For example, the folder of another user. A file in place of the folder `build` also stops root."""
    (tmp_path / "build").touch()
    monkeypatch.setenv("COLUMNS", "400")
    command = [PLAYBOOK_COMMAND, PREFLIGHT, "-e", "lab_platform=local"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=280)
    assert done.returncode == 1
    (line,) = done.stderr.strip().splitlines()
    assert line.startswith(f"[ERROR]: Cannot write {tmp_path}/build/ansible.log: ")


def next_steps(*settings: str, after: tuple[str, ...] = ()) -> str:
    """The output of validate.yml for the logs of a simulated run, after other playbooks."""
    subprocess.run([sys.executable, "-m", "raftlab", "experiment", "run", "three-writes"], check=True)
    (logs,) = {history.parent.resolve() for history in Path.cwd().rglob("history.jsonl")}
    Path("latest").symlink_to(logs)

    first, *others = [str(ROOT / "playbooks" / f"{name}.yml") for name in (*after, "validate")]
    options = [f"--extra-vars={setting}" for setting in ("lab_artifacts_dir=.", *settings)]
    return run(*others, *options, playbook=first)


@pytest.mark.nightly
def test_checking_only_the_logs_advises_nothing_about_the_nodes() -> None:
    """The logs may come from any platform."""
    shown = next_steps()
    assert re.search(r"VERDICT: passed.*\n  Next steps\n", shown)
    assert "Election Safety" not in shown
    assert not re.search("raftctl|helm", shown)


def test_next_step_stays_on_one_line() -> None:
    row = f"    Get the commands  source /{'long-folder/' * 8}.venv/bin/activate"

    assert wrap(row, 80) == row


@pytest.mark.nightly
def test_default_output_of_ansible_has_one_line_for_each_of_the_verdict(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("ANSIBLE_STDOUT_CALLBACK", "default")
    monkeypatch.setenv("ANSIBLE_CALLBACK_RESULT_FORMAT", "json")

    assert re.search(r'(?m)^ +"VERDICT: passed', next_steps())


@pytest.mark.nightly
def test_next_steps_work_in_another_project() -> None:
    """These tests run outside the checkout."""
    Path("my runs").mkdir()
    Path("artifacts").symlink_to("my runs")

    shown = next_steps("lab_platform=local", '{"lab_build_dir": "my lab"}', after=("preflight",))

    rows = re.findall(r"(?m)^    (\w.*?)  +(.*)$", shown.partition("Next steps")[2])
    steps = {label: shlex.split(command) for label, command in rows}
    assert steps["Open the report"][0].startswith("my runs/")
    assert Path(*steps["Open the report"]).is_file()
    assert Path(steps["Read the logs"][2]).is_dir()
    assert Path(steps["Remove the lab"][1]).is_file()
    assert steps["Start the nodes"][-1] == "my lab/local"


@pytest.mark.nightly
def test_next_steps_name_the_release_on_another_cluster(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """tests/machines/test_readme.py runs the commands on kind."""
    monkeypatch.setenv("PATH", fake_docker(tmp_path, "echo amd64")["PATH"])
    place = "lab_platform=kubernetes lab_kube_context=prod lab_registry=hub.test lab_release=shop"

    shown = next_steps(place, after=("cluster",))

    assert "Next steps (Helm release shop in namespace raft)" in shown
    assert "kubectl config use-context prod" in shown
    assert "kubectl exec shop-raft-0 " in shown
    assert "destroy" in shown.splitlines()[-2]
    assert "lab_release=shop" in shown.splitlines()[-2]


@pytest.mark.nightly
def test_modules_read_their_input_with_a_buffer(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Without one, each task that runs a module takes a third longer."""
    record = {"ansible.builtin.shell": f'echo "[$PYTHONUNBUFFERED]" >{tmp_path}/found'}
    monkeypatch.setenv("PYTHONUNBUFFERED", "1")

    decide = {"import_role": {"name": "decide"}, "vars": {"decide_step": "simulate"}}
    run(playbook=write_playbook(tmp_path, [decide, {**record, "environment": "{{ lab.environment }}"}]))

    assert (tmp_path / "found").read_text() == "[]\n"


@pytest.mark.nightly
def test_verbose_run_shows_all_tasks() -> None:
    assert "decide : Say where the step acts]" in run("-v", "-e", "lab_platform=local")
