"""The evidence that a rotation waits for: which secrets each member has, and which keys the clients use."""

from collections.abc import Callable, Sequence

import click

from raft_zmq.cli.context import GlobalOptions
from raft_zmq.cli.node_config import config_with_keys
from raft_zmq.client.client import RaftClient
from raft_zmq.client.survey import Surveyed, surveys_until_one_responds
from raft_zmq.errors import NotDoneError, RaftLabError
from raft_zmq.keys import key_folder, rotation
from raft_zmq.keys.key_folder import Secrets
from raft_zmq.keys.pairs import OLD_KEY_SHOWN_S, ClientKeys, node_pair, secret_ids
from raft_zmq.settings import Settings

_POLL_S = 1.0
_SILENT_S = 5.0  # enough for the other nodes to notice that a silent one runs with another secret

Nodes = Sequence[Surveyed]


class RotatingNodes:
    """Asks all members for their status, with the keys of the secrets that they should have."""

    def __init__(self, control: GlobalOptions, settings: Settings, secrets: Secrets) -> None:
        public_keys = key_folder.node_public_keys(secrets)
        config = config_with_keys(settings, ClientKeys(node_pair(secrets.used), public_keys))
        self._secrets = secrets
        self._expected_ids = secret_ids(public_keys)
        self._control = control
        self._client = RaftClient(config, timeout_s=control.timeout_s, host=control.host)
        click.get_current_context().call_on_close(self._client.close)

    def wait_until_all_have_them(self, timeout_s: float) -> None:
        """Raise NotDoneError with the nodes that do not have the secrets in time."""
        nodes = self._poll(self._lacking, timeout_s, "Waiting for")
        _check_none_lacks(self._lacking(nodes), "Nothing was changed.")

    def wait_and_report(self, timeout_s: float) -> None:
        """The same, but after the last step, a minority that is down is only named: no further step depends on it."""
        excused_at_s = self._control.host.now_s() + min(_SILENT_S, timeout_s)

        def awaited(nodes: Nodes) -> list[str]:
            may_excuse = not rotation.is_rotating(self._secrets) and self._control.host.now_s() >= excused_at_s
            return self._lacking(_without_stopped_minority(nodes) if may_excuse else nodes)

        nodes = self._poll(awaited, timeout_s, "Waiting for")
        _check_none_lacks(awaited(nodes), "To wait longer, run the step `wait`.")

        responding = [node.name for node in nodes if node.status]
        click.echo(f"The nodes {', '.join(responding)} {rotation.describe(self._secrets)}", err=True)
        if silent := [node.name for node in nodes if not node.status]:
            advice = "Until they have the current cluster.secret, they may accept old keys. Check with the step `wait`."
            click.echo(f"Warning: no response from {', '.join(silent)}. {advice}", err=True)

    def wait_for_new_keys(self, timeout_s: float) -> None:
        """Raise RaftLabError with the accepted clients that no node has seen with a new key."""
        label = "Waiting until these clients have used a new key:"
        if names := _without_new_keys(self._poll(_without_new_keys, timeout_s, label)):
            raise RaftLabError(
                f"These clients have not used a new key yet: {', '.join(names)}. Nothing was changed. Give each a new "
                "configuration, and let it send a request, as `raftctl --config FILE status` does. Revoke a client "
                "that you no longer need, or add --force to lock them out."
            )

    def wait_for_old_keys(self, timeout_s: float) -> None:
        """Raise RaftLabError with the clients that keep using an old key."""
        label = f"Waiting until these clients have not used an old key for {OLD_KEY_SHOWN_S:g} s:"
        if names := _with_old_keys(self._poll(_with_old_keys, timeout_s, label)):
            raise RaftLabError(
                f"These clients still use an old key: {', '.join(names)}. Nothing was changed. Give them new "
                "configurations, or add --force to lock them out. A running client reads its file again."
            )

    def _poll(self, awaited: Callable[[Nodes], list[str]], timeout_s: float, label: str) -> Nodes:
        """Ask until nothing is awaited or the time is up, and return the last responses."""
        host = self._control.host
        until_s = host.now_s() + timeout_s
        shown: list[str] = []

        while True:
            *_, surveyed = surveys_until_one_responds(self._client.engine, self._control.timeout_s)
            nodes = _without_former_members(surveyed)
            names = awaited(nodes)
            if not names or host.now_s() >= until_s:
                return nodes

            if names != shown:
                click.echo(f"{label} {', '.join(names)} …", err=True)
                shown = names
            host.sleep(_POLL_S)

    def _lacking(self, nodes: Nodes) -> list[str]:
        return [f"{node.name} ({reason})" for node in nodes if (reason := self._reason(node))]

    def _reason(self, node: Surveyed) -> str:
        """Why the node does not count yet; "" if it has the secrets."""
        if node.status is None:
            return "down, or without this secret"
        if node.status.secret_ids == self._expected_ids:
            return ""
        return "invalid keys directory" if node.status.invalid_keys else "another cluster.secret"


def _check_none_lacks(lacking: list[str], advice: str) -> None:
    if lacking:
        raise NotDoneError(
            f"These nodes do not have the current secret: {', '.join(lacking)}. Check that they run, and that their "
            f"cluster.secret is up to date. {advice}"
        )


def _without_former_members(nodes: Nodes) -> Nodes:
    """Leave out a silent node that only the setting `members` still lists."""
    members = {name for node in nodes if node.status for name in (*node.status.every_voter(), *node.status.learners)}
    return [node for node in nodes if node.status or not members or node.node_id in members]


def _without_stopped_minority(nodes: Nodes) -> Nodes:
    """Leave out the silent nodes if a quorum responds, except those that it has seen running with other keys."""
    statuses = [node.status for node in nodes if node.status]
    responding = {status.node_id for status in statuses}
    if not statuses or any(status.spare_voters(responding) < 0 for status in statuses):
        return nodes

    running = responding | {name for status in statuses for name in status.other_keys}
    return [node for node in nodes if node.node_id in running]


def _with_old_keys(nodes: Nodes) -> list[str]:
    return sorted({name for node in nodes if node.status for name in node.status.clients_with_old_keys})


def _without_new_keys(nodes: Nodes) -> list[str]:
    """A client may connect to only one of the nodes."""
    reports = [report for node in nodes if node.status for report in node.status.new_key_used.items()]
    revoked = {name for node in nodes if node.status for name in node.status.revoked.recorded}
    return sorted({name for name, _ in reports} - {name for name, is_used in reports if is_used} - revoked)
