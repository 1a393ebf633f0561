"""What the role `registry` advises if its container does not start."""

import pytest

from tests.ansible.conftest import fake_docker, write_playbook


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
    docker = fake_docker(tmp_path, f'[ "$1" != start ] || {{ echo "{error}" >&2; exit 1; }}')
    playbook = write_playbook(tmp_path, [{"ansible.builtin.include_role": {"name": "registry"}}])

    done = play(playbook, environment=docker, registry_name="any", registry_port="5001")

    said = " ".join(done.output.split())
    assert f"found: {error}." in said
    assert ("Free the port" in said) == is_port
