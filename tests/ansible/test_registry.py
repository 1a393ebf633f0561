"""What the role `registry` advises if its container does not start."""

import pytest

from tests.ansible.conftest import fake_docker


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("error", "is_port"),
    [
        ("Bind for 127.0.0.1:5001 failed: port is already allocated", True),
        ("failed to bind host port 127.0.0.1:5001/tcp: address already in use", True),
        ("failed to create task for container: no space left on device", False),
    ],
    ids=["port is allocated", "address in use", "full disk"],
)
def test_only_a_used_port_must_be_freed(play, tmp_path, error, is_port):
    cases = f'container) exit 1 ;; start) echo "{error}" >&2; exit 1 ;; rm) touch "$0.removed" ;;'
    docker = fake_docker(tmp_path, f"case $1 in {cases} esac")

    done = play("playbooks/build.yml", environment=docker, lab_platform="kind")

    said = " ".join(done.output.split())
    assert f"found: {error}." in said
    assert ("Free the port" in said) == is_port
    assert (tmp_path / "docker.removed").exists(), "its label would keep the port"


def test_container_of_a_lab_that_started_at_the_same_time_is_left_alone(play, tmp_path):
    cases = 'container) exit 1 ;; create) echo name is already in use >&2; exit 1 ;; rm | start) touch "$0.used" ;;'

    done = play(
        "playbooks/build.yml", environment=fake_docker(tmp_path, f"case $1 in {cases} esac"), lab_platform="kind"
    )

    assert "name is already in use" in done.text()
    assert not (tmp_path / "docker.used").exists()
