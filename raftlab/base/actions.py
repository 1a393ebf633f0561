"""The actions that experiments can perform, with their descriptions and options.

Injectors carry them out: on simulated nodes (experiments/our_nodes/simulated_faults.py), on this project's nodes
(experiments/our_nodes/raft_nodes.py), or on any server's nodes (experiments/fault_injectors.py).
"""

from typing import Literal, NamedTuple

# mypy reports every injector that does not handle a new name.
ActionName = Literal[
    "kill",
    "pause",
    "restart",
    "partition",
    "delay",
    "drop",
    "duplicate",
    "slow_disk",
    "full_disk",
    "failing_disk",
    "lose_disk",
    "power_failure",
    "clock_skew",
    "transfer_leadership",
    "add_member",
    "remove_member",
    "snapshot",
    "drop_vote_requests",
    "delete_pod",
]


class Action(NamedTuple):
    """What an action does during its step, and the options it takes besides `at` and `duration`.

    `done` completes the sentence "n1 and n2 were …"; it is "" if the checker's fault_words.py has its own.
    """

    meaning: str
    done: str
    options: tuple[str, ...] = ("target",)
    ends_process: bool = False
    suspends: bool = False
    may_crash: bool = False  # a correct node may exit
    wipes: bool = False
    loses_unsynced: bool = False
    cuts_links: bool = False
    hands_over: bool = False  # a leader gives up its role
    added_members: int = 0
    stream: Literal["process", "network", "disk"] = "process"  # random steps of one stream never overlap

    @property
    def stops(self) -> bool:
        """Whether the target executes nothing during the step."""
        return self.ends_process or self.suspends

    @property
    def isolates(self) -> bool:
        """Whether the other nodes must do without the target."""
        return self.stops or self.cuts_links


ACTIONS: dict[ActionName, Action] = {
    "kill": Action("Kill the process (SIGKILL), and restart it at the end of the step.", "killed", ends_process=True),
    "pause": Action("Suspend the process.", "paused", suspends=True),
    "restart": Action(
        "Shut down the process gracefully, and restart it at the end of the step.", "restarted", ends_process=True
    ),
    "partition": Action(
        "Partition the target from the other nodes.", "", ("target", "direction"), cuts_links=True, stream="network"
    ),
    "delay": Action(
        "Delay all messages that the target sends.",
        "affected by network latency",
        ("target", "latency"),
        stream="network",
    ),
    "drop": Action(
        "Drop messages that the target sends.",
        "affected by message loss",
        ("target", "share"),
        stream="network",
    ),
    "duplicate": Action(
        "Duplicate messages that the target sends.",
        "affected by message duplication",
        ("target", "share"),
        stream="network",
    ),
    "slow_disk": Action(
        "Add latency to each disk sync on the target.", "affected by disk latency", ("target", "latency"), stream="disk"
    ),
    "full_disk": Action("Fill the target's disk.", "out of disk space", stream="disk"),
    "failing_disk": Action(
        "Make every disk sync on the target fail. If the process exits, restart it at the end of the step.",
        "affected by disk errors",
        may_crash=True,
    ),
    "lose_disk": Action(
        "Kill the process, delete its data, and restart it at the end of the step.",
        "killed and wiped",
        ends_process=True,
        wipes=True,
    ),
    "power_failure": Action(
        "Kill the process, discard its unsynced writes, and restart it at the end of the step.",
        "without power",
        ends_process=True,
        loses_unsynced=True,
    ),
    "clock_skew": Action(
        "Set the target's clock forward at the start of the step.", "affected by a clock jump", ("target", "offset")
    ),
    "transfer_leadership": Action("Ask the leader to transfer leadership.", "", (), hands_over=True),
    "add_member": Action("Start a new node and add it to the cluster.", "added to the cluster", (), added_members=1),
    "remove_member": Action(
        "Remove the target from the cluster.", "removed from the cluster", hands_over=True, added_members=-1
    ),
    "snapshot": Action("Make the target write a snapshot.", "asked to write a snapshot"),
    "drop_vote_requests": Action(
        "Drop the target's vote requests, so that it can vote but cannot be elected.",
        "unable to request votes",
        stream="network",
    ),
    "delete_pod": Action(
        "Delete the pod, which Kubernetes recreates at once. The simulator restarts the node.",
        "deleted and recreated",
        ends_process=True,
    ),
}


def action_named(name: str) -> Action:
    """The action of a recorded fault, which may come from a newer version or from another tool."""
    return ACTIONS[name] if name in ACTIONS else Action("", name)
