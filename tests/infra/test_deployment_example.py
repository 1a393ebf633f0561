"""The steps of "Connect a Deployment" in docs/operate/kubernetes.md lead to a replica that holds a lock."""

import os
import re
import secrets
import shutil
import subprocess

import pytest

from tests.conftest import LAB_CONTEXT
from tests.infra.conftest import run
from tests.infra.named_tests import ROOT
from tests.infra.releases import CHART, Releases, wait_for

pytestmark = [pytest.mark.kind, pytest.mark.slow, pytest.mark.timeout(900)]

TTL_S = 30  # of the example


@pytest.fixture
def namespaces():
    found = {name: Releases(LAB_CONTEXT, f"{name}-{secrets.token_hex(3)}") for name in ("raft", "store")}
    try:
        found["raft"].helm("install", "raft", CHART, "--create-namespace", "--set=client.enabled=false", "--wait")
        yield found
    finally:
        found["raft"].kubectl("delete", "namespace", "--ignore-not-found", *(each.namespace for each in found.values()))


def follow_the_page(namespaces, folder):
    def renamed(text):
        return re.sub(
            r"(-n|namespace|metadata\.name:) (raft|store)\b", lambda m: f"{m[1]} {namespaces[m[2]].namespace}", text
        )

    (folder / "chart").symlink_to(CHART)
    for file in shutil.copytree(ROOT / "examples/kubernetes", folder / "examples/kubernetes").glob("*.yaml"):
        file.write_text(renamed(file.read_text()))
    (folder / "config").write_text(
        run("kubectl", "config", "view", "--minify", "--flatten", f"--context={LAB_CONTEXT}")
    )
    section = (
        (ROOT / "docs/operate/kubernetes.md").read_text().partition("## Connect a Deployment\n")[2].partition("\n##")[0]
    )
    script = renamed("\n".join(re.findall("(?m)^ {7}(.+)$", section)))
    subprocess.run(["bash", "-euxc", script], cwd=folder, env={**os.environ, "KUBECONFIG": "config"}, check=True)


def invoices(store):
    lines = store.kubectl("logs", "--selector=app=shop", "--prefix", "--tail=-1", "--ignore-errors")
    return re.findall(r"(?m)^\[pod/([^/]+)/\S+ invoice \d+ with token (\d+)$", lines)


def selected(home, peer):
    """The pods that a NetworkPolicy peer selects, for network plugins that do not enforce it."""
    (namespace,) = peer["namespaceSelector"]["matchLabels"].values()
    labels = ",".join(map("=".join, peer["podSelector"]["matchLabels"].items()))
    return home.kubectl("get", "pods", f"--namespace={namespace}", f"--selector={labels}", "--output=name").split()


def test_one_replica_works_and_hands_over_its_lock(namespaces, tmp_path):
    follow_the_page(namespaces, tmp_path)
    raft, store = namespaces.values()
    assert len(selected(raft, raft.get("networkpolicy", "raft")["spec"]["ingress"][1]["from"][-1])) == 2
    assert len(selected(store, store.get("networkpolicy", "shop")["spec"]["egress"][0]["to"][0])) == 3
    wait_for(lambda: len(invoices(store)) >= 3, 180, "invoices")
    ((pod, token),) = set(invoices(store))
    store.kubectl("delete", "pod", pod, "--wait=false")
    wait_for(lambda: any(int(new) > int(token) for _, new in invoices(store)), TTL_S * 0.6, "a handover before expiry")
