"""Read a file from a volume of a kind cluster through Docker, which needs no pod and changes nothing."""

import io
import json
import subprocess
import tarfile
from contextlib import suppress
from pathlib import PurePosixPath

from raftlab.clusters.kubernetes.objects import field_of
from raftlab.clusters.kubernetes.release import TIMEOUT_S, Release

VOLUMES = "/var/local-path-provisioner"  # of kind's storage class, on each machine


def read_from_claim(release: Release, claim: str, path: PurePosixPath) -> str:
    """Return the text of the file at this path in the claim's volume; "" if it is out of reach."""
    described, error = release.capture("get", "persistentvolumeclaim", claim, "--output=json")
    found = {} if error else json.loads(described)
    machine = field_of(found, "metadata", "annotations", "volume.kubernetes.io/selected-node")
    volume = field_of(found, "spec", "volumeName")  # it has the claim's UID, so no other cluster has this directory
    if not machine or not volume:
        return ""

    return copy_text(f"{machine}:{VOLUMES}/{volume}_{release.namespace}_{claim}/{path}")


def copy_text(source: str) -> str:
    """Return the text of CONTAINER:PATH, or "". Unlike `docker exec`, this also works with a stopped container."""
    with suppress(OSError, subprocess.SubprocessError, tarfile.TarError):
        copied = subprocess.run(["docker", "cp", source, "-"], capture_output=True, timeout=TIMEOUT_S, check=True)
        with tarfile.open(fileobj=io.BytesIO(copied.stdout)) as archive:
            member = archive.next()
            if member and member.isfile() and (content := archive.extractfile(member)):
                return content.read().decode(errors="replace")
    return ""
