"""The images, as the engine describes them and as their containers behave."""

import json
import shutil
import subprocess

import pytest

from raft_zmq import version
from tests.ansible.conftest import PLAYBOOK_COMMAND, write_playbook
from tests.infra.conftest import run

pytestmark = pytest.mark.kind

LABELS = ("title", "description", "version", "revision", "base.name")
BYTES_ABOVE_BASE_MAX = 40_000_000  # the base image is not ours to slim


def start(image, *arguments):
    """Run the image's own entry point with nothing it could lean on."""
    limits = ("--rm", "--read-only", "--network=none", "--cap-drop=ALL", "--user=10001:10001")
    command = ["docker", "run", *limits, image.name, *arguments]
    return subprocess.run(command, capture_output=True, text=True, timeout=180)


def test_the_user_is_a_number_and_not_root(image):
    assert image.config["User"] == "10001:10001"


def test_the_entry_point_is_the_program_itself(image):
    server, client = ["raft-node"], ["python", "-m", "client"]
    assert image.config["Entrypoint"] == (server if "server" in image.name else client)


def test_client_runs_the_scenario_by_default(image):
    assert image.config.get("Cmd") == (None if "server" in image.name else ["run"])


def test_ports_and_volume_are_declared(image):
    server = "server" in image.name
    assert set(image.config["ExposedPorts"]) == ({"6000/tcp", "6001/tcp", "8080/tcp"} if server else {"8081/tcp"})
    assert set(image.config.get("Volumes") or ()) == ({"/var/lib/raft"} if server else set())


def test_labels_say_what_it_is(image):
    labels = image.config["Labels"]
    assert all(labels.get(f"org.opencontainers.image.{name}") for name in LABELS)
    assert labels["org.opencontainers.image.version"] == version.release()


def test_our_files_stay_small(container):
    """Measured inside, because the size that Docker reports depends on its image store."""
    byte_code = "find /usr/local/lib -name '*.pyc' -not -path '*/site-packages/*' -printf '%s\\n'"
    programs = "find /opt/raft $(ls -d /app 2>/dev/null) -type f -printf '%s\\n'"

    sizes_bytes = container.check_output(f"{byte_code} && {programs}").split()

    assert 0 < sum(map(int, sizes_bytes)) <= BYTES_ABOVE_BASE_MAX


def test_help_needs_no_network_rights_or_disk(image):
    done = start(image, "--help")
    assert done.returncode == 0, done.stderr
    assert "Usage:" in done.stdout


def test_a_wrong_option_is_bad_usage(image):
    assert start(image, "--no-such-option").returncode == 2


def test_image_has_no_installer_and_no_compiler(container):
    for module in ("pip", "setuptools"):
        assert container.run(f"python -c 'import {module}'").failed, module
    for program in ("gcc", "cc", "make"):
        assert not container.exists(program), program


def test_its_user_owns_nothing_of_the_program(container):
    folders = " ".join(folder for folder in ("/opt/raft", "/app") if container.file(folder).exists)
    assert folders
    assert container.check_output(f"find {folders} ! -type l '(' -user 10001 -o -group 10001 -o -perm /022 ')'") == ""


def test_every_module_is_compiled_already(container):
    """Python could not write a .pyc at run time, so a missing one would be compiled anew at every start."""
    code = (
        "import importlib.util as u, pathlib; "
        "print([str(p) for top in ('/opt/raft/lib', '/app') for p in pathlib.Path(top).rglob('*.py') "
        "if not pathlib.Path(u.cache_from_source(str(p))).exists()])"
    )
    assert container.check_output("python -c %s", code) == "[]"


def test_tests_of_the_dependencies_are_left_out(container):
    assert container.check_output("find /opt/raft -type d -name tests") == ""


def test_there_are_no_keys_in_it(container):
    assert container.check_output("find /opt/raft /app /var/lib/raft /etc -name '*.secret' 2>/dev/null || true") == ""


def test_image_has_the_versions_of_the_wheel(container):
    imported = "raft_zmq, msgspec, yaml, xxhash, zlib_ng"
    done = container.run(f"python -c 'import zmq; assert zmq.has(\"curve\"); import {imported}'")
    assert done.succeeded, done.stderr


def prepare_wheelhouse(folder):
    """The checkout has none if the lab's images already existed."""
    task = {"ansible.builtin.include_role": {"name": "images", "tasks_from": "wheelhouse"}}
    architecture = run("docker", "version", "--format={{.Server.Arch}}").strip()
    settings = {"lab_build_dir": str(folder / "build"), "images_architecture": architecture}

    run(PLAYBOOK_COMMAND, write_playbook(folder, [task]), f"--extra-vars={json.dumps(settings)}", text="")


@pytest.mark.timeout(300)
@pytest.mark.slow
def test_client_image_of_private_checkout_is_readable(tmp_path):
    """Under umask 027 a checkout has files that only their owner may read; the container's user is another one."""
    root = version.ROOT
    shutil.copytree(root / "client", tmp_path / "client", ignore=shutil.ignore_patterns("__pycache__"))
    prepare_wheelhouse(tmp_path)
    shutil.copy(root / "Dockerfile", tmp_path)
    for path in tmp_path.rglob("*"):
        path.chmod(0o750 if path.is_dir() else 0o640)
    image = "raft-test-private-checkout"
    run("docker", "build", f"--tag={image}", "--target=client", str(tmp_path), timeout_s=280)
    try:
        look = ["docker", "run", "--rm", "--network=none", "--entrypoint=cat", image, "/app/client/cli.py"]
        assert subprocess.run(look, capture_output=True, text=True, timeout=180).returncode == 0
    finally:
        subprocess.run(["docker", "image", "rm", image], capture_output=True, timeout=180)
