"""The actions that experiments can perform, with their descriptions and options.

Injectors carry them out: on simulated nodes (experiments/simulated_faults.py), on this project's nodes
(experiments/raft_nodes.py), or on any server's nodes (experiments/injectors.py).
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
]


class Action(NamedTuple):
    """What an action does during its step, and the options it takes besides `at` and `duration`.

    `done` completes the sentence "n1 and n2 were …"; it is "" if checker/fault_words.py has a special sentence.
    """

    meaning: str
    done: str
    options: tuple[str, ...] = ("target",)


ACTIONS: dict[ActionName, Action] = {
    "kill": Action("Kill the process (SIGKILL), and restart it at the end of the step.", "killed"),
    "pause": Action("Suspend the process.", "paused"),
    "restart": Action("Shut down the process gracefully, and restart it at the end of the step.", "restarted"),
    "partition": Action("Partition the target from the other nodes.", "", ("target", "direction")),
    "delay": Action("Delay all messages that the target sends.", "affected by network latency", ("target", "latency")),
    "drop": Action(
        "Drop messages that the target sends.",
        "affected by message loss",
        ("target", "share"),
    ),
    "duplicate": Action(
        "Duplicate messages that the target sends.", "affected by message duplication", ("target", "share")
    ),
    "slow_disk": Action(
        "Add latency to each disk sync on the target.", "affected by disk latency", ("target", "latency")
    ),
    "full_disk": Action("Fill the target's disk.", "out of disk space"),
    "failing_disk": Action(
        "Make every disk sync on the target fail. If the process exits, restart it at the end of the step.",
        "affected by disk errors",
    ),
    "lose_disk": Action(
        "Kill the process, delete its data, and restart it at the end of the step.", "killed and wiped"
    ),
    "power_failure": Action(
        "Kill the process, discard its unsynced writes, and restart it at the end of the step.", "without power"
    ),
    "clock_skew": Action(
        "Set the target's clock forward at the start of the step.", "affected by a clock jump", ("target", "offset")
    ),
    "transfer_leadership": Action("Ask the leader to transfer leadership.", "", ()),
    "add_member": Action("Start a new node and add it to the cluster.", "added to the cluster", ()),
    "remove_member": Action("Remove the target from the cluster.", "removed from the cluster"),
    "snapshot": Action("Make the target write a snapshot.", "asked to write a snapshot"),
}
ENDS_PROCESS = ("kill", "restart", "lose_disk", "power_failure")  # actions that terminate the process …
STOPS = (*ENDS_PROCESS, "pause")  # … or suspend it
# If one of these affects the leader, another node must take over.
UNSEATING = (*STOPS, "partition", "transfer_leadership", "remove_member")
PERMANENT = ("lose_disk", "add_member", "remove_member")  # not undone when the step ends
