"""The images that the lab has built last."""

from tests.support.commands import run


def newest_image(target: str) -> str:
    """Return the name of the newest image of a target of the Dockerfile."""
    listing = ("docker", "image", "ls", f"--filter=reference=*/raft-zmq-{target}", "--format={{.Repository}}:{{.Tag}}")
    names = run(*listing).split()

    assert names, f"expected an image raft-zmq-{target}, found none; `ansible-playbook playbooks/build.yml` builds it"
    return names[0]
