"""`helm install raft ./chart` in a cluster of the lab: what works without options, and what an upgrade repairs.

All tests share two releases in a namespace of their own: `raft`, and `raft2` from an older version of the chart. The
namespace has a quota for everything that a container can request.
"""

import re
import secrets
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from tests.conftest import LAB_CONTEXT
from tests.infra.conftest import QUOTA, run
from tests.infra.named_tests import ROOT
from tests.infra.releases import CHART, SMALL, Releases, wait_for

pytestmark = [pytest.mark.kind, pytest.mark.slow, pytest.mark.timeout(600)]

REASON_S = 280.0  # on a busy machine, a process needs minutes to use more than 16 MiB
MEMORY_LIMIT = "--set=resources.limits.memory"
OBSTACLES = [  # an option, Helm's error, and an event
    ("image.client.repository=missing", "pull-images", 'Failed to pull image "localhost:5001/missing:'),
    ("storage.className=missing", r"pod stopped-\w+-raft-client failed", '"missing" not found'),
    ("storage.size=2Ti", "post-install", "exceeded quota: all"),
    ("auth.existingSecret=missing", "post-install", 'secret "missing" not found'),
    ("priorityClassName=missing", "no PriorityClass with name missing", ""),
]


@pytest.fixture(scope="module")
def releases(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Releases]:
    """`raft`, installed with the default values, and `raft2` with the default values of an older chart."""
    releases = Releases(LAB_CONTEXT, f"install-{secrets.token_hex(3)}")
    older = tmp_path_factory.mktemp("older") / "raft"
    shutil.copytree(CHART, older)
    shutil.copy(ROOT / "tests" / "chart" / "older_values.yaml", older / "values.yaml")
    try:
        releases.kubectl("create", "namespace", releases.namespace)
        releases.kubectl("create", "quota", "all", QUOTA)
        releases.helm("install", "raft", CHART, "--wait", "--timeout=180s")
        options = "replicas=1,client.name=client2,image.registry=localhost:5001,image.pullPolicy=Always"
        options += ",resources.limits.cpu=2,client.resources.limits.cpu=1"
        releases.helm("install", "raft2", str(older), f"--set={options}")
        yield releases
    finally:
        run("kubectl", f"--context={LAB_CONTEXT}", "delete", "namespace", releases.namespace, timeout_s=240)


def test_two_releases_run_under_one_quota(releases: Releases) -> None:
    for release, client in (("raft", "client"), ("raft2", "client2")):
        releases.wait_until_ready(release)
        releases.kubectl("wait", f"pod/{client}", "--for=jsonpath={.status.phase}=Succeeded", "--timeout=180s")


def test_upgrade_from_an_older_chart_waits_for_no_finished_client(releases: Releases) -> None:
    releases.helm("upgrade", "raft2", CHART, "--reuse-values", "--wait", "--timeout=60s")


@pytest.mark.parametrize("target", ["service/service-raft", "pod/raft-0", "pod/raft-1", "pod/raft-2"])
def test_client_outside_the_cluster_needs_one_port(releases: Releases, target: str, tmp_path: Path) -> None:
    """One of the pods is the leader, and the others forward the requests."""
    with releases.forwarded(target, tmp_path) as config:
        raftctl = [sys.executable, "-m", "raft_zmq.cli.ctl", f"--config={config}"]
        run(*raftctl, "put", "target", target)
        assert run(*raftctl, "get", "target") == f"{target}\n"


def test_backup_is_saved_and_restored_from_outside_the_cluster(releases: Releases, tmp_path: Path) -> None:
    raftctl = (sys.executable, "-m", "raft_zmq.cli.ctl", "--timeout-s=60")
    file, pod = str(tmp_path / "release.backup"), "restored-raft-0"
    assert releases.in_pod("raftctl", "put", "color", "blue").returncode == 0
    with releases.forwarded("pod/raft-0", tmp_path) as config:
        run(*raftctl, f"--config={config}", "backup", file)

    releases.helm("install", "restored", CHART, f"--set={SMALL},client.enabled=false,startCluster=false")
    wait_for(lambda: releases.in_pod("raftctl", "status", "--json", pod=pod).stdout.count('"role"') == 3, 120, "nodes")
    with releases.forwarded(f"pod/{pod}", tmp_path, "restored-raft") as config:
        command = (*raftctl, f"--config={config}", "restore", file)
        done = subprocess.run(command, capture_output=True, text=True, timeout=120)
        assert "data is restored" in done.stdout, done  # kubectl can exit when the node restarts

    wait_for(lambda: "3 of 3 voters respond" in releases.in_pod("raftctl", "status", pod=pod).stdout, 60, "voters")
    assert releases.in_pod("raftctl", "get", "color", pod=pod).stdout == "blue\n"
    releases.helm("uninstall", "restored")
    wait_for(lambda: not releases.pods("restored"), 60, "the deletion of the pods")


def test_scaled_pods_join_and_stay(releases: Releases) -> None:
    before = releases.pods()
    releases.kubectl("scale", "statefulset/raft", "--replicas=5")
    releases.upgrade("raft", "--set=client.enabled=false")
    wait_for(lambda: len(releases.voters()) == 5, 90, "five voters")
    with pytest.raises(AssertionError, match="raftctl members remove raft-1 raft-2 raft-3 raft-4"):
        releases.upgrade("raft", "--set=replicas=1")
    assert before.items() <= releases.pods().items(), "no pod restarts"


def change_members(releases: Releases, *change: str, voters: int) -> None:
    """raftctl sends a change only once, so an administrator repeats one that an election has interrupted."""

    def has_changed() -> bool:
        print(releases.in_pod("raftctl", "members", *change).stderr)
        return len(releases.voters()) == voters

    wait_for(has_changed, 60, f"{voters} voters")


def test_voters_without_a_pod_are_shown(releases: Releases) -> None:
    """The release has five voters now. First two pods run, and then three."""
    releases.kubectl("scale", "statefulset/raft", "--replicas=2")
    releases.wait_for_status("No majority: 2 of 5 voters responding; 1 more must respond")
    status = releases.in_pod("raftctl", "status").stdout
    assert "Start raft-2 or raft-3 or raft-4" in status
    assert re.findall(r"^(raft-\d) +(?:follower|pre_candidate|candidate)", status, re.MULTILINE) == ["raft-0", "raft-1"]
    releases.kubectl("scale", "statefulset/raft", "--replicas=3")
    releases.wait_for_status("3 of 5 voters responding. The cluster tolerates no failures. Start raft-3 and raft-4")
    assert "there is no pod for raft-3, raft-4" in releases.upgrade("raft")
    pages = [f"/api/v1/namespaces/{releases.namespace}/pods/{pod}:8080/proxy/metrics" for pod in releases.pods("raft")]
    wait_for(lambda: any("raft_voters_silent 2.0" in releases.kubectl("get", "--raw", page) for page in pages), 30, "2")
    change_members(releases, "remove", "raft-3", "raft-4", voters=3)
    releases.wait_for_status("3 of 3 voters respond")


def test_removed_pod_waits_to_be_added_again(releases: Releases) -> None:
    """A pod joins by itself with an empty volume only."""
    removed = releases.in_pod("raftctl", "members", "remove", "raft-2")
    assert removed.returncode == 0, removed.stderr

    releases.kubectl("delete", "pod", "raft-2")
    waits = "not a member of its cluster"
    page = "import http.client as h; c = h.HTTPConnection('localhost', 8080); c.request('GET', '/readyz')"
    read = ("python", "-c", f"{page}; print(c.getresponse().read())")
    wait_for(lambda: waits in releases.in_pod(*read, pod="raft-2").stdout, 60, waits)
    assert waits.capitalize() in releases.kubectl("logs", "raft-2")
    address = f"raft-2.raft-headless.{releases.namespace}.svc"
    change_members(releases, "add", f"raft-2={address}:6001:6000", voters=3)
    releases.wait_for_status("3 of 3 voters respond")


def test_what_stops_an_install_is_visible(releases: Releases) -> None:
    with ThreadPoolExecutor(len(OBSTACLES)) as pool:  # Helm only waits
        installs = [pool.submit(check_stopped_install, releases, *obstacle) for obstacle in OBSTACLES]
    for install in installs:
        install.result()


def check_stopped_install(releases: Releases, option: str, error: str, event: str) -> None:
    """If Helm cannot name the cause itself, an event does."""
    name = f"stopped-{secrets.token_hex(2)}"
    timeout = ["--timeout=40s"] if error == "post-install" else []  # these may heal, so the chart adds nothing
    with pytest.raises(AssertionError, match=error):
        releases.helm("install", name, CHART, f"--set={SMALL},replicas=1,{option}", *timeout)
    assert event in releases.kubectl("events")
    releases.helm("uninstall", name, "--ignore-not-found")


@pytest.mark.parametrize("interrupt", [signal.SIGINT, signal.SIGKILL], ids=["SIGINT", "SIGKILL"])
def test_an_interrupted_install_can_be_repeated(releases: Releases, interrupt: signal.Signals) -> None:
    """Helm keeps the release as `failed` or `pending-install`. Uninstall it and install at once, without options."""
    install = ("install", "repeated", CHART, f"--set={SMALL},replicas=1")
    pods = ("get", "pods", "--output=name")
    waiting = "--set=client.args={follow,/history/never-written}"
    with subprocess.Popen([*releases.helm_command(), *install, "--wait", waiting]) as running:
        wait_for(lambda: "pod/repeated-raft-client" in releases.kubectl(*pods).split(), 60, "the client's pod")
        running.send_signal(interrupt)
    assert running.returncode != 0, "Helm was interrupted"
    with pytest.raises(AssertionError, match="a name that is still in use"):
        releases.helm(*install)
    releases.helm("uninstall", "repeated")
    releases.helm(*install)
    releases.wait_until_ready("repeated-raft")
    written = releases.in_pod("raftctl", "put", "key", "value", pod="repeated-raft-0")
    assert written.returncode == 0, written.stderr
    releases.kubectl("wait", "pod/repeated-raft-client", "--for=jsonpath={.status.phase}=Succeeded", "--timeout=230s")
    releases.helm("uninstall", "repeated")
    releases.kubectl("delete", "pod/repeated-raft-client")  # Helm keeps it, and the next case would take it for its own
    releases.kubectl("wait", "pod/repeated-raft-0", "--for=delete", "--timeout=60s")


def wait_for_a_crash(releases: Releases, pod: str) -> None:
    """Events may not show it, because the kubelet drops a pod's warnings after 25 failed probes."""
    restarts = (
        "get",
        "pod",
        pod,
        "--ignore-not-found",
        "--output=jsonpath={.status.containerStatuses[0].restartCount}",
    )
    wait_for(lambda: int(releases.kubectl(*restarts) or 0) > 0, REASON_S, f"a crash of {pod}")


def test_upgrade_repairs_an_install_whose_nodes_never_started(releases: Releases) -> None:
    """A node needs 23 MiB. A rolling update would wait for the first new pod, which needs the others."""
    requests = "resources.requests.memory=16Mi,resources.requests.cpu=10m"  # all releases must fit on two CPUs
    with pytest.raises(AssertionError, match="pod small-raft-client failed"):
        releases.helm("install", "small-raft", CHART, f"{MEMORY_LIMIT}=16Mi,{requests}")
    wait_for_a_crash(releases, "small-raft-0")
    releases.upgrade("small-raft", f"{MEMORY_LIMIT}=256Mi")
    releases.wait_until_ready("small-raft")
    releases.helm("uninstall", "small-raft")


def test_upgrade_repairs_a_cluster_that_lost_its_majority(releases: Releases) -> None:
    """The update with a limit that is too low waits for its first pod. Then the other pods restart with this limit."""
    releases.in_pod("raftctl", "put", "kept", "value")
    releases.upgrade("raft", f"{MEMORY_LIMIT}=16Mi", "--set=resources.requests.memory=16Mi")
    wait_for_a_crash(releases, "raft-2")
    releases.kubectl("delete", "pod", "raft-0", "raft-1")
    wait_for_a_crash(releases, "raft-0")
    releases.upgrade("raft", f"{MEMORY_LIMIT}=1Gi")
    releases.wait_until_ready()
    assert releases.in_pod("raftctl", "get", "kept").stdout == "value\n"


def test_rollout_finishes_if_it_starts_while_the_first_pod_is_down(releases: Releases) -> None:
    releases.wait_until_ready()

    releases.kubectl("delete", "pod", "raft-0")
    releases.kubectl("rollout", "restart", "statefulset/raft")

    releases.wait_until_ready()
    releases.wait_for_status("3 of 3 voters respond")


def test_null_restores_the_default_of_a_setting(releases: Releases) -> None:
    """With --reuse-values, Helm would show the change and keep the old value."""
    releases.wait_until_ready()
    for value in ("warning", "null"):
        releases.upgrade("raft", f"--set=raft.log_level={value}")
        settings = releases.kubectl("get", "configmap", "raft", r"--output=jsonpath={.data.raft\.yaml}")
        assert ("log_level" in settings) == (value != "null")
    releases.wait_until_ready()


def test_gitops_can_change_the_encryption(releases: Releases) -> None:
    """Without access to the cluster, the chart cannot know that old and new pods use different keys."""

    def apply(*values: str) -> None:
        fixed = "fullnameOverride=gitops,client.enabled=false,resources.requests.cpu=10m"  # all must fit on two CPUs
        options = [f"--set={value}" for value in (fixed, *values)]
        manifests = releases.helm("template", "gitops", CHART, "--skip-tests", *options)
        releases.kubectl("apply", "--filename=-", text=manifests)
        releases.wait_until_ready("gitops")

    releases.kubectl("create", "secret", "generic", "keys", f"--from-literal=cluster.secret={secrets.token_hex(32)}")
    apply("auth.existingSecret=keys")
    releases.in_pod("raftctl", "put", "kept", "value", pod="gitops-0")
    apply("auth.mode=none", "startCluster=false")
    assert releases.in_pod("raftctl", "get", "kept", pod="gitops-0").stdout == "value\n"
    releases.kubectl("delete", "statefulset,pvc", "--selector=app.kubernetes.io/instance=gitops")


def test_enabling_the_client_without_a_majority_restarts_no_node(releases: Releases) -> None:
    """The lab runs this upgrade while readiness still lags behind its last fault."""
    releases.upgrade("raft", "--set=client.enabled=false")
    releases.wait_until_ready()
    releases.kubectl("exec", "raft-0", "--", "raftctl", "put", "key", "value")
    releases.kubectl("scale", "statefulset/raft", "--replicas=1")
    releases.wait_for_status("No majority: 1 of 3 voters responding; 1 more must respond")
    assert "Start raft-1 or raft-2" in releases.in_pod("raftctl", "status").stdout
    releases.kubectl("wait", "statefulset/raft", "--for=jsonpath={.status.availableReplicas}=0", "--timeout=120s")
    read_template = ("get", "statefulset/raft", "--output=jsonpath={.spec.template}")
    before = releases.kubectl(*read_template)

    releases.upgrade("raft", "--set=client.enabled=true", "--no-hooks")

    assert releases.kubectl(*read_template) == before
    releases.kubectl("scale", "statefulset/raft", "--replicas=3")
    releases.wait_until_ready()
    assert releases.in_pod("raftctl", "get", "key").stdout == "value\n"
