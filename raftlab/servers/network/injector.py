"""Carry out an experiment's network faults in the switch or the proxy."""

from collections.abc import Callable, Sequence
from typing import ClassVar, Literal, assert_never, cast, get_args

from raftlab.experiments.plan.experiment_format import seconds
from raftlab.experiments.plan.targets import Effect, Link, TargetedFault
from raftlab.servers.network.bypasses import Shortcut
from raftlab.servers.network.faults import Carrier
from raftlab.verdict.words import counted, listed

_DID = {"partition": "blocked", "delay": "delayed", "drop": "dropped packets from"}

# A platform passes an injector only the actions that it declares, so the casts to this type are safe.
NetworkAction = Literal["partition", "delay", "drop"]


class NetworkFaults:
    """Blocks, delays and drops the messages that pass through the switch or the proxy."""

    actions: ClassVar[frozenset[str]] = frozenset(get_args(NetworkAction))

    def __init__(self, proxy: Carrier, find_shortcuts: Callable[[], Sequence[Shortcut]]) -> None:
        self._proxy = proxy
        self._find_shortcuts = find_shortcuts
        self._active: list[TargetedFault] = []
        self._before: dict[int, dict[str, int]] = {}  # affected message counts at the start of each fault

    def begin(self, fault: TargetedFault) -> str:
        self._before[id(fault)] = self._proxy.broken()
        self._active.append(fault)
        self._change()
        return ""

    def end(self, fault: TargetedFault) -> Effect:
        """Clear the fault, leaving other active faults in place, and count the messages that it affected."""
        shortcuts = self._find_shortcuts()
        self._active.remove(fault)
        self._change()
        before = self._before.pop(id(fault))
        after = self._proxy.broken()
        count = sum(after[pair] - before.get(pair, 0) for pair in after if _concerns(fault, *pair.split(">")))
        if past := next((link for link in shortcuts if _concerns(fault, link.sender, link.to)), None):
            return Effect("skipped", str(past))
        if not count:
            return Effect("skipped", f"{listed(fault.nodes)} exchanged no messages with other nodes")
        return Effect(
            "installed", f"{_DID[fault.step.action]} {counted(count, 'message')} involving {listed(fault.nodes)}"
        )

    def _change(self) -> None:
        links: list[Link] = []
        delays_s: dict[str, float] = {}
        losses: dict[str, float] = {}
        for fault in self._active:
            match action := cast(NetworkAction, fault.step.action):
                case "partition":
                    links += fault.links
                case "delay":
                    delays_s |= dict.fromkeys(fault.nodes, seconds(fault.step.latency))
                case "drop":
                    losses |= dict.fromkeys(fault.nodes, fault.step.share)
                case _:
                    assert_never(action)
        self._proxy.change(links, delays_s, losses)


def _concerns(fault: TargetedFault, sender: str, to: str) -> bool:
    """Whether the fault affects messages between these nodes."""
    return bool(fault.links & {(sender, to), (to, sender)}) if fault.links else sender in fault.nodes
