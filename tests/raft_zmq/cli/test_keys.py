"""`raftctl keys client NAME > client.yaml` must not leave a key that everyone can read."""

import contextlib
import stat

import pytest

from raft_zmq.cli import keys


@pytest.mark.parametrize(("before", "after"), [(0o644, 0o600), (0o640, 0o640)])
def test_redirected_configuration_is_private(tmp_path, before, after):
    (tmp_path / "cluster.secret").touch(0o600)
    (tmp_path / "cluster.secret").write_text("0123456789abcdefghijklmnopqrstuvwxyz")
    (tmp_path / "clients.yaml").write_text("ops: {role: admin}")
    (tmp_path / "node.yaml").write_text(f"members: n1=127.0.0.1:6001:6000\nkeys_dir: {tmp_path}")
    file = tmp_path / "client.yaml"

    with file.open("w") as output, contextlib.redirect_stdout(output):
        file.chmod(before)
        keys.client.main(["ops", f"--settings={tmp_path}/node.yaml"], standalone_mode=False)

    assert "secret" in file.read_text()
    assert stat.S_IMODE(file.stat().st_mode) == after
