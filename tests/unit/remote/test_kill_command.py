"""`raftlab kill`, with a script instead of kubectl."""

import pytest
from click.testing import CliRunner

from raft_zmq.errors import RaftLabError
from raftlab.remote.kubernetes import release
from raftlab.remote.kubernetes.release import kill


def test_kill_runs_raftctl_in_the_pod(install_kubectl, tmp_path):
    install_kubectl(f'echo "$@" >> {tmp_path}/calls')
    done = CliRunner().invoke(kill, ["raft-0", "raft-1", "--context", "lab"])
    assert (
        done.output == "Target: pods raft-0, raft-1 in namespace raft of context lab\nKilled raft-0.\nKilled raft-1.\n"
    )
    command = "--context=lab --namespace=raft exec {0} --container=raft -- raftctl fault {0} kill\n"
    assert (tmp_path / "calls").read_text() == command.format("raft-0") + command.format("raft-1")


def test_kill_succeeds_if_raftctl_ends_with_the_container(install_kubectl):
    """Kubernetes kills every process in a container that ends, raftctl too."""
    install_kubectl("echo 'Fault kill started.'; echo 'command terminated with exit code 137' >&2; exit 137")
    assert CliRunner().invoke(kill, ["raft-0"]).output.endswith("\nKilled raft-0.\n")


def test_own_lab_is_the_default_context(install_kubectl, tmp_path, monkeypatch):
    """Another checkout's lab can be the current context of kubectl."""
    monkeypatch.setattr(release, "KIND", tmp_path / "kind.yaml")
    install_kubectl(f'echo "$1" >> {tmp_path}/calls')
    CliRunner().invoke(kill, ["raft-0"])
    release.KIND.write_text("kind: Cluster\nname: raft-lab-2\n")
    CliRunner().invoke(kill, ["raft-0"])
    assert (tmp_path / "calls").read_text() == "config\n--namespace=raft\n--context=kind-raft-lab-2\n"


@pytest.mark.parametrize(
    ("stderr", "error"),
    [
        ("raftctl: fault_injection is disabled on this node.", "value raft.fault_injection to true"),
        ('Error from server (NotFound): pods "raft-9" not found', 'pods "raft-9" not found'),
    ],
)
def test_kill_explains_what_kubectl_rejects(install_kubectl, stderr, error):
    install_kubectl(f"echo '{stderr}' >&2; echo 'command terminated with exit code 2' >&2; exit 2")
    done = CliRunner().invoke(kill, ["raft-9"])
    assert isinstance(done.exception, RaftLabError)
    assert error in str(done.exception)
