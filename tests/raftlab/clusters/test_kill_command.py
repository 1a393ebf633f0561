"""`raftlab kill` sends one command to each pod."""

import pytest
from click.testing import CliRunner

from raft_zmq.errors import RaftLabError
from raftlab.clusters.kubernetes import release
from raftlab.clusters.kubernetes.release import kill
from tests.support.kubectl import Exit


def test_kill_runs_raftctl_in_the_pod(kubectl):
    kubectl.replies[" exec "] = ""
    done = CliRunner().invoke(kill, ["raft-0", "raft-1", "--context", "lab"])
    assert (
        done.output == "Target: pods raft-0, raft-1 in namespace raft of context lab\nKilled raft-0.\nKilled raft-1.\n"
    )
    command = "kubectl --context=lab --namespace=raft exec {0} --container=raft -- raftctl fault {0} kill"
    assert [call.line for call in kubectl.calls] == [command.format("raft-0"), command.format("raft-1")]


def test_kill_succeeds_if_raftctl_ends_with_the_container(kubectl):
    """Kubernetes kills every process in a container that ends, raftctl too."""
    kubectl.replies[" exec "] = Exit("command terminated with exit code 137", 137, "Fault kill started.")
    assert CliRunner().invoke(kill, ["raft-0"]).output.endswith("\nKilled raft-0.\n")


def test_own_lab_is_the_default_context(kubectl, tmp_path, monkeypatch):
    """Another checkout's lab can be the current context of kubectl."""
    monkeypatch.setattr(release, "KIND", tmp_path / "kind.yaml")
    kubectl.replies[" exec "] = ""
    CliRunner().invoke(kill, ["raft-0"])
    release.KIND.write_text("kind: Cluster\nname: raft-lab-2\n")
    CliRunner().invoke(kill, ["raft-0"])
    assert [call.options.get("context") for call in kubectl.calls if "exec" in call.words] == [None, "kind-raft-lab-2"]


@pytest.mark.parametrize(
    ("stderr", "error"),
    [
        ("raftctl: fault_injection is disabled on this node.", "value raft.fault_injection to true"),
        ('Error from server (NotFound): pods "raft-9" not found', 'pods "raft-9" not found'),
    ],
)
def test_kill_explains_what_kubectl_rejects(kubectl, stderr, error):
    kubectl.replies[" exec "] = Exit(f"{stderr}\ncommand terminated with exit code 2", 2)
    done = CliRunner().invoke(kill, ["raft-9"])
    assert isinstance(done.exception, RaftLabError)
    assert error in str(done.exception)
