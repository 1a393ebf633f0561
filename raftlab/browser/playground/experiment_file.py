"""Export a visitor's actions as an experiment file for `raftlab experiment run`."""

from collections.abc import Sequence

from raftlab.browser.playground.plan import PlaygroundPlan

SECONDS_MIN = 0.1  # shorter steps would have no effect on real nodes
EMPTY_DISK_S = 1.0  # downtime before a server restarts with an empty disk

# By the action that starts a step: the step's name and the action that ends it. `slow_disk` and `lose_messages` toggle.
ENDS = {
    "cut": ("partition", "heal"),
    "kill": ("kill", "start"),
    "pause": ("pause", "resume"),
    "slow_disk": ("slow_disk", "slow_disk"),
    "lose_messages": ("drop", "lose_messages"),
    "lose_disk": ("lose_disk", ""),
}


def experiment_file(plan: PlaygroundPlan, end_s: float, leaders: Sequence[str]) -> str:
    """The file's contents. Actions that no step can reproduce become comments.

    `leaders` holds the leader at the time of each action, because a different server may be leader when the file is
    run. A server that is the target of several steps is referred to by name.
    """
    targets = [action.servers for action in plan.actions if action.name in ENDS]
    steps, others = [], []
    first_s = plan.actions[0].at_s if plan.actions else 0.0
    ended: set[int] = set()
    for number, action in enumerate(plan.actions):
        if number in ended:
            continue
        if action.name not in ENDS or len(action.servers) > 1:
            others.append(f"#   {action.at_s - first_s:.1f} s: {' '.join((action.name, *action.servers))}")
            continue
        name, _ = ENDS[action.name]
        until_s = action.at_s + EMPTY_DISK_S if name == "lose_disk" else end_s
        if later := _end(plan, number):
            ended.add(later)
            until_s = plan.actions[later].at_s
        target = action.servers[0] if action.servers else "all"
        target = "leader" if target == leaders[number] and targets.count(action.servers) == 1 else target
        share = ", share: 0.3" if name == "drop" else ""
        duration_s = max(SECONDS_MIN, until_s - action.at_s)
        at = f"at: {action.at_s - first_s:.1f}s, duration: {duration_s:.1f}s"
        steps.append(f"  - {{action: {name}, target: {target}, {at}{share}}}")
    return "\n".join(
        [
            "# Run it with: raftlab experiment run FILE" + (f" --bug {plan.bug.replace('_', '-')}" if plan.bug else ""),
            *(["# These actions have no equivalent experiment step:", *others] if others else []),
            "name: my-experiment",
            "lesson: What happens after these faults?",
            f"nodes: {plan.servers}",
            "steps:" if steps else "steps: []",
            *steps,
            "expect: {lost_writes: 0, linearizable: true}",
            "",
        ]
    )


def _end(plan: PlaygroundPlan, number: int) -> int:
    """The index of the later action that ends this one, or 0 if there is none."""
    begun = plan.actions[number]
    end = ENDS[begun.name][1]
    later = enumerate(plan.actions[number + 1 :], number + 1)
    return next((at for at, action in later if action.name == end and action.servers in (begun.servers, ())), 0)
