"""The ways in which a pod loses its data."""

from tests.kind.release import Release, wait_for


def empty_disk(release: Release, pod: str) -> None:
    """Start the pod with a new volume."""
    release.kubectl("delete", f"pvc/data-{pod}", f"pod/{pod}")
    wait_for(lambda: release.in_pod("test", "-d", "data", pod=pod).returncode == 0, 120, f"a running node in {pod}")


def lose_volume(release: Release, pod: str) -> None:
    """Delete the volume behind the pod's claim, so that the pod cannot start."""
    volume = release.get("pvc", f"data-{pod}")["spec"]["volumeName"]
    release.kubectl("delete", "pv", volume, "--wait=false")
    release.kubectl("patch", "pv", volume, '--patch={"metadata": {"finalizers": null}}')
    release.kubectl("delete", "pod", pod)
    release.kubectl("wait", "--for=create", f"pod/{pod}", "--timeout=120s")  # the manual deletes it by name


def corrupt_disk(release: Release, pod: str) -> None:
    """Replace the data directory with a file, so that the node keeps crashing. It would repair damaged files."""
    release.kubectl("exec", pod, "--", "sh", "-c", "mv data lost && touch data")
    release.kubectl("delete", "pod", pod)
    release.wait_for_crash(pod, 120)
