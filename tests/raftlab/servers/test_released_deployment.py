"""The server.yaml that 0.5.0 drafted for a folder with manifests still describes the same deployment."""

from raftlab.servers.own_deployment.folder_checks import read_deployment
from tests.released import extract


def test_released_server_file_is_read(tmp_path):
    deployment = read_deployment(extract("0.5.0-files", tmp_path) / "assignment" / "server.yaml")

    assert deployment.nodes == 3
    assert (deployment.server.pods, deployment.server.port) == ("app=raft", 6000)
    assert {image.directory for image in deployment.server.images.values()} == {"cmd/server", "cmd/client"}
