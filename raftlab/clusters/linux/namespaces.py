"""Give each node its own network namespace and address, inside one unprivileged user namespace (Linux).

    python -m raftlab.clusters.linux.namespaces      # prints why this system does not allow that

The calling process moves to a further network namespace, the hub, which has a veth link to each node and none to the
host. Programs in the hub reach every node, but the kernel forwards nothing between nodes: the lab's switch does.
The namespaces have no names, so Linux deletes them with their last process.
"""

import os
import shlex
import shutil
import socket
import struct
import subprocess
import sys
from collections.abc import Mapping
from functools import cache
from pathlib import Path

from raftlab.clusters.linux.netlink import CREATE, NEW_ADDRESS, NEW_LINK, NO_ARP, attribute, bring_up, request

HUB = "hub"
ADDRESS, PREFIX_BITS = "10.77.0.{}", 24  # by node number
HUB_ADDRESS = ADDRESS.format(254)
DEVICE = "eth0"  # in a node's namespace; the other end has the node's name
# Without ARP, a device sends to its own MAC address, so all share one. With ARP, a partition would not be silent:
# connections would fail with "no route to host".
MAC = bytes.fromhex("020000000001")
PACKET = 17  # the socket family that the switch needs; `socket` defines it only on Linux
NOBODY = 65534
LINK_MAC, LINK_NAME, LINK_INFO, LINK_NAMESPACE = 1, 3, 18, 28  # linux/if_link.h
INFO_KIND, INFO_DATA, VETH_PEER = 1, 2, 1
REMOTE, LOCAL = 1, 2  # linux/if_addr.h
ALLOWING = {  # the value that forbids user namespaces, and one that allows them
    "kernel.apparmor_restrict_unprivileged_userns": ("1", "0"),
    "kernel.unprivileged_userns_clone": ("0", "1"),
    "user.max_user_namespaces": ("0", "10000"),
    "user.max_net_namespaces": ("0", "10000"),
}
SETTINGS = Path("/proc/sys")


@cache
def problem() -> str:
    """Why nodes cannot have network namespaces here, with the fix; "" if they can. Finds out by creating one."""
    if not Path("/proc/self/ns").exists():
        return "network namespaces need Linux"
    if not shutil.which("nsenter"):
        return "nsenter is not on PATH. Install util-linux"
    done = subprocess.run([sys.executable, "-P", "-m", __name__], capture_output=True, text=True, check=False)
    return f"this system does not allow network namespaces ({done.stderr.strip()}). {_fix()}" if done.returncode else ""


def _fix() -> str:
    for name, (forbids, allows) in ALLOWING.items():
        path = SETTINGS / name.replace(".", "/")
        if path.exists() and path.read_text(encoding="utf-8").strip() == forbids:
            return f"To allow them, run `sudo sysctl {name}={allows}`"
    return "They need the veth module and, in a container, the `unshare` system call and a writable /proc/sys"


def create(hosts: Mapping[str, str]) -> dict[str, list[str]]:
    """Create the namespaces for the nodes with these addresses. The process must have only one thread.

    Returns the words that run a command in each node's namespace and in HUB, while this process lives. Raises OSError.
    """
    _new_user_namespace()
    networks = {HUB: _new_network()}
    (SETTINGS / "net/ipv4/ip_forward").write_text("0", encoding="utf-8")  # inherited from the host
    for name, host in hosts.items():
        networks[name] = _new_network()
        _add_link(name, networks[HUB])
        _configure(DEVICE, host, host, PREFIX_BITS)
        os.setns(networks[HUB], os.CLONE_NEWNET)  # type: ignore[attr-defined]  # mypy checks for macOS
        _configure(name, HUB_ADDRESS, host, 32)
    own = f"/proc/{os.getpid()}"
    # HTTP libraries bypass a web proxy for 127.0.0.1, but not for these addresses.
    direct = [f"-u{name}" for name in os.environ if name.lower() in ("http_proxy", "https_proxy", "all_proxy")]
    enter = ["env", *direct, "nsenter", "--preserve-credentials", f"--user={own}/ns/user"]
    return {name: [*enter, f"--net={own}/fd/{network}", "--"] for name, network in networks.items()}


def _new_user_namespace() -> None:
    """Move this process into a new user namespace in which it is not root.

    Databases refuse to run as root, and other users lose their capabilities with `exec`.
    """
    user, group = os.geteuid(), os.getegid()
    os.unshare(os.CLONE_NEWUSER)  # type: ignore[attr-defined]  # mypy checks for macOS
    files = {"setgroups": "deny", "uid_map": f"{user or NOBODY} {user} 1", "gid_map": f"{group or NOBODY} {group} 1"}
    for name, text in files.items():
        Path("/proc/self", name).write_text(text, encoding="utf-8")


def _new_network() -> int:
    """Move to a new network namespace, and return a descriptor that keeps it alive."""
    os.unshare(os.CLONE_NEWNET)  # type: ignore[attr-defined]  # mypy checks for macOS
    bring_up("lo")
    (SETTINGS / "net/ipv4/ip_unprivileged_port_start").write_text("0", encoding="utf-8")  # for ports such as 443
    return os.open("/proc/self/ns/net", os.O_RDONLY)


def _add_link(name: str, hub: int) -> None:
    def end(device: str) -> bytes:
        return bytes(16) + attribute(LINK_NAME, device.encode() + b"\0") + attribute(LINK_MAC, MAC)

    peer = attribute(VETH_PEER, end(name) + attribute(LINK_NAMESPACE, struct.pack("=I", hub)))
    info = attribute(INFO_KIND, b"veth") + attribute(INFO_DATA, peer)
    request(NEW_LINK, CREATE, end(DEVICE) + attribute(LINK_INFO, info))


def _configure(device: str, local: str, remote: str, prefix_bits: int) -> None:
    """Give the device the address `local`, and a route to the network of `remote`."""
    header = struct.pack("=4BI", socket.AF_INET, prefix_bits, 0, 0, socket.if_nametoindex(device))
    addresses = attribute(LOCAL, socket.inet_aton(local)) + attribute(REMOTE, socket.inet_aton(remote))
    request(NEW_ADDRESS, CREATE, header + addresses)
    bring_up(device, NO_ARP)


def _try() -> int:
    """Create a namespace, and enter it from a shell that stayed outside. Returns the exit code."""
    with subprocess.Popen(["sh"], stdin=subprocess.PIPE, text=True) as outside:
        outside.communicate(shlex.join([*create({"n1": ADDRESS.format(1)})["n1"], "true"]))
    socket.socket(PACKET, socket.SOCK_RAW).close()
    return outside.returncode


if __name__ == "__main__":
    try:
        sys.exit(_try())
    except OSError as error:
        sys.exit(error.strerror)
