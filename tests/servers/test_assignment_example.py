"""examples/assignment and its mistakes, as far as they can be tested without a cluster."""

import subprocess

import msgspec
import pytest

from raftlab.foreign.description.server_format import RunningServer
from tests.servers.assignment import EXAMPLE, copy_example


def test_lab_client_is_the_template():
    template = EXAMPLE.parents[1] / "raftlab/foreign/templates/go-rpc/lab-client.go"
    assert (EXAMPLE / "lab-client.go").read_text() == template.read_text()


@pytest.mark.go
def test_build_commands_make_what_the_dockerfiles_copy(tmp_path):
    server = msgspec.yaml.decode(copy_example(tmp_path).read_text(), type=RunningServer)

    assert len(server.images) == 2
    for image in server.images.values():
        subprocess.run(["sh", "-c", image.build], cwd=tmp_path, check=True)
        directory = tmp_path / image.directory
        assert f"COPY {directory.name} " in (directory / "Dockerfile").read_text()
        assert (directory / directory.name).is_file()
