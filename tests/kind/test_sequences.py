"""No procedure of docs/operate undoes a promise, whichever came before it. RAFT_SEED chooses another order."""

import os
import secrets

import pytest

from tests.kind.images import newest_image
from tests.kind.sequences.admin import Admin
from tests.kind.sequences.machines import three_machines
from tests.kind.sequences.procedures import install
from tests.kind.sequences.sequence import draw, perform
from tests.support.commands import run

pytestmark = [pytest.mark.nightly, pytest.mark.alone, pytest.mark.timeout(3600)]

SEED = 13  # retires keys in all three ways before a reinstallation, a failed upgrade and a lost namespace


@pytest.fixture
def cluster(tmp_path, monkeypatch):
    """The name of a new cluster, which is also the tag of the lab's images in it."""
    name = f"seq-{secrets.token_hex(3)}"
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "kubeconfig"))
    images = {target: f"raft-zmq-{target}:{name}" for target in ("server", "client")}
    for target, image in images.items():
        run("docker", "tag", newest_image(target), image)

    try:
        with three_machines(name, list(images.values())):
            yield name
    finally:
        run("docker", "image", "rm", *images.values())


def test_promises_hold_after_each_procedure(cluster, tmp_path):
    seed = int(os.environ.get("RAFT_SEED", SEED))
    admin = Admin(f"kind-{cluster}", tmp_path, seed)
    install(admin, tag=cluster)

    perform(admin, draw(seed))
