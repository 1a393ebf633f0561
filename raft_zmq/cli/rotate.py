"""The `raftctl keys rotate` command."""

import sys
from collections.abc import Callable, Sequence
from pathlib import Path

import click

from raft_zmq.cli.context import Control, check_no_terminal, pass_control
from raft_zmq.cli.node_config import config_with_keys, connection_settings
from raft_zmq.cli.secret_stores import KubernetesSecret, SecretFile
from raft_zmq.client.client import RaftClient
from raft_zmq.client.survey import Surveyed, surveys_until_one_responds
from raft_zmq.errors import NotDoneError, RaftLabError, SettingsError
from raft_zmq.keys import key_folder, rotation
from raft_zmq.keys.key_folder import Secrets
from raft_zmq.keys.pairs import OLD_KEY_SHOWN_S, ClientKeys, node_pair, secret_ids
from raft_zmq.settings import Settings

WAIT_S = 180.0  # the kubelet needs up to two minutes to update a pod's files
_CLIENTS_WAIT_S = OLD_KEY_SHOWN_S + 15  # a client that has just been replaced may still be shutting down
_POLL_S = 1.0
_AFTER_REPLACING = (
    "Writes pause until a majority of the nodes have the new secret, and every client needs a new configuration. "
    "Do not wait for a node that is down: press Ctrl-C."
)


@click.command()
@click.argument("step", type=click.Choice([*rotation.STEPS, "wait"]))
@click.option(
    "--settings",
    "settings_file",
    type=click.Path(path_type=Path),
    envvar="RAFT_CONFIG",
    show_envvar=True,
    help="Settings file of the node on this machine.",
)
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
@click.option("--force", is_flag=True, help="Continue although clients still use an old key.")
@pass_control
def rotate(
    control: Control, step: str, settings_file: Path | None, *, secret_json: bool, wait_s: float, force: bool
) -> None:
    """Perform a step of a rotation of the cluster secret.

    The steps are `add`, `use` and `retire`. After `add`, give every client a new configuration. Each step first waits
    until all nodes have the previous one. Repeating a step is harmless, and one that is out of order is refused.
    The nodes notice an old key only in a client that has sent a request in the last 30 s.

    `replace` revokes all keys at once, even if nodes are down. `wait` only waits until all nodes have the secret as it
    is now. To rotate the key of a single client, add it under a new name, and then revoke the old one.
    """
    settings = _settings_with_keys(settings_file)
    store = _open_store(settings, step, is_piped=secret_json)
    before = store.secrets
    after = before if step == "wait" else rotation.STEPS[step](before)

    if after != before and step != "replace":
        nodes = _Nodes(control, settings, before)
        nodes.wait_for_secrets(wait_s, "Nothing was changed.")
        if step != "add" and not force:
            nodes.wait_for_clients(min(wait_s, _CLIENTS_WAIT_S))

    if step != "wait":
        store.write(after)
        if step == "replace":
            click.echo(_AFTER_REPLACING, err=True)
        if isinstance(store, KubernetesSecret):
            return  # the nodes get the change only after kubectl has applied it
        click.echo(f"Copy {store.path} to every other node.", err=True)

    names = _Nodes(control, settings, after).wait_for_secrets(wait_s, "To wait longer, run the step `wait`.")
    click.echo(f"The nodes {', '.join(names)} {rotation.describe(after)}")


def _settings_with_keys(settings_file: Path | None) -> Settings:
    settings = connection_settings(settings_file)
    if settings.auth != "curve" or not settings.keys_dir:
        raise SettingsError(
            "Expected the settings of a node with `auth: curve` and a keys_dir, found none. Pass them with "
            "`--settings FILE`, or in RAFT_KEYS_DIR, RAFT_MEMBERS and RAFT_CLUSTER_ID."
        )
    return settings


def _open_store(settings: Settings, step: str, *, is_piped: bool) -> SecretFile | KubernetesSecret:
    if not is_piped:
        return SecretFile(Path(settings.keys_dir))

    check_no_terminal(sys.stdin, "kubectl get secret NAME -o json | kubectl exec -i …")
    if step != "wait" and sys.stdout.isatty():
        raise SettingsError("The patch would show the secret on this terminal. Pipe it into `kubectl patch`.")
    return KubernetesSecret(sys.stdin.buffer)


class _Nodes:
    """Asks all members which secrets they have, with the keys of those that they should have."""

    def __init__(self, control: Control, settings: Settings, secrets: Secrets) -> None:
        public_keys = key_folder.node_public_keys(secrets)
        config = config_with_keys(settings, ClientKeys(node_pair(secrets.used), public_keys))
        self._expected_ids = secret_ids(public_keys)
        self._timeout_s = control.timeout_s
        self._client = RaftClient(config, timeout_s=control.timeout_s, host=control.host)
        click.get_current_context().call_on_close(self._client.close)

    def wait_for_secrets(self, timeout_s: float, advice: str) -> list[str]:
        """Return the nodes' names once all have the secrets. Raises NotDoneError with those that do not."""
        nodes = self._wait(self._lacking, timeout_s, "Waiting for")
        if lacking := self._lacking(nodes):
            raise NotDoneError(
                f"These nodes do not have the current secret: {', '.join(lacking)}. Check that they run, and that "
                f"their cluster.secret is up to date. {advice}"
            )
        return [node.name for node in nodes]

    def wait_for_clients(self, timeout_s: float) -> None:
        """Raise RaftLabError with the clients that keep using an old key."""
        if names := _with_old_keys(self._wait(_with_old_keys, timeout_s, "Waiting for clients with an old key:")):
            raise RaftLabError(
                f"These clients still use an old key: {', '.join(names)}. Nothing was changed. Give them new "
                "configurations and restart them, or add --force to lock them out."
            )

    def _wait(self, awaited: Callable[[Sequence[Surveyed]], list[str]], timeout_s: float, label: str) -> list[Surveyed]:
        """Ask until nothing is awaited or the time is up, and return the last responses."""
        host = self._client.host
        until_s = host.now_s() + timeout_s
        shown: list[str] = []

        while True:
            *_, nodes = surveys_until_one_responds(self._client.engine, self._timeout_s)
            names = awaited(nodes)
            if not names or host.now_s() >= until_s:
                return nodes

            if names != shown:
                click.echo(f"{label} {', '.join(names)} …", err=True)
                shown = names
            host.sleep(_POLL_S)

    def _lacking(self, nodes: Sequence[Surveyed]) -> list[str]:
        return [f"{node.name} ({reason})" for node in nodes if (reason := self._reason(node))]

    def _reason(self, node: Surveyed) -> str:
        """Why the node does not count yet; "" if it has the secrets."""
        if node.status is None:
            return "down, or without this secret"
        if not node.status.secret_ids:
            return f"version {node.status.version} cannot report its secrets, so upgrade it"
        if node.status.secret_ids == self._expected_ids:
            return ""
        return "invalid keys directory" if node.status.invalid_keys else "another cluster.secret"


def _with_old_keys(nodes: Sequence[Surveyed]) -> list[str]:
    return sorted({name for node in nodes if node.status for name in node.status.clients_with_old_keys})
