"""The `raftctl keys rotate` command."""

import sys
from pathlib import Path

import click

from raft_zmq.cli.context import GlobalOptions, check_no_terminal, pass_control
from raft_zmq.cli.node_config import connection_settings, settings_option
from raft_zmq.cli.rotating_nodes import RotatingNodes
from raft_zmq.cli.secret_stores import KubernetesSecret, SecretFile
from raft_zmq.errors import SettingsError
from raft_zmq.keys import rotation
from raft_zmq.keys.pairs import OLD_KEY_SHOWN_S
from raft_zmq.settings import Settings

WAIT_S = 180.0  # the kubelet needs up to two minutes to update a pod's files
_CLIENTS_WAIT_S = OLD_KEY_SHOWN_S + 15  # a client that has just been replaced may still be shutting down


@click.command()
@click.argument("step", type=click.Choice([*rotation.STEPS, "wait"]))
@settings_option(help="Settings file of the node on this machine.")
@click.option(
    "--secret-json",
    is_flag=True,
    help="Read a Kubernetes Secret from standard input, and print a patch instead of changing the file.",
)
@click.option(
    "--wait-s",
    type=click.FloatRange(min=0),
    default=WAIT_S,
    help="Maximum time to wait for nodes or clients, in seconds.",
)
@click.option("--force", is_flag=True, help="Continue although clients may still need an old key.")
@pass_control
def rotate(
    control: GlobalOptions, step: str, settings_file: Path | None, *, secret_json: bool, wait_s: float, force: bool
) -> None:
    """Perform a step of a rotation of the cluster secret.

    The steps are `add`, `use` and `retire`. After `add`, give every client a new configuration. Each first waits until
    all nodes have the previous one, is harmless to repeat, and is refused if it is out of order. `use` names each
    client until it has sent a request with its new key, or is revoked. `use` and `retire` also wait until no client has
    used an old key for 30 s.

    `replace` revokes all keys at once, even if nodes are down, and does so again if you repeat it. `wait` only waits
    until the nodes have the secret as it is now. To rotate the key of a single client, add it under a new name, and
    then revoke the old one.
    """
    settings = _settings_with_keys(settings_file)
    if secret_json:
        check_no_terminal(sys.stdin, "kubectl get secret NAME -o json | kubectl exec -i …")
    store = KubernetesSecret(sys.stdin.buffer) if secret_json else SecretFile(Path(settings.keys_dir))
    before = store.secrets
    after = before if step == "wait" else rotation.STEPS[step](before)

    if after != before and step != "replace":
        nodes = RotatingNodes(control, settings, before)
        nodes.wait_until_all_have_them(wait_s)
        if step == "use" and not force:
            nodes.wait_for_new_keys(min(wait_s, _CLIENTS_WAIT_S))
        if step != "add" and not force:
            nodes.wait_for_old_keys(min(wait_s, _CLIENTS_WAIT_S))

    store.write(after)

    # A Secret changes only once kubectl has applied the patch, so its caller has to wait in a second command.
    if step == "wait" or not secret_json:
        RotatingNodes(control, settings, after).wait_and_report(wait_s)


def _settings_with_keys(settings_file: Path | None) -> Settings:
    settings = connection_settings(settings_file)
    if settings.auth != "curve" or not settings.keys_dir:
        raise SettingsError(
            "Expected the settings of a node with `auth: curve` and a keys_dir, found none. Pass them with "
            "`--settings FILE`, or in RAFT_KEYS_DIR, RAFT_MEMBERS and RAFT_CLUSTER_ID."
        )
    return settings
