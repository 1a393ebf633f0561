"""What experiments cannot do with the student's Raft in `--raft`."""

from pathlib import Path

from raftlab.learning.lessons.features import FEATURES, MEMBERSHIP, SNAPSHOTS, absent_in_file
from raftlab.learning.own_copy import copy_around
from raftlab.learning.runtime.adapter import LACKS

# The lesson that an action or a situation needs. The node serves reads and writes snapshots without the class's help.
NEEDED_LESSONS = {"add_member": MEMBERSHIP, "remove_member": MEMBERSHIP, "snapshot_catch_up": SNAPSHOTS}


def unsupported_by(raft: Path) -> dict[str, str]:
    """Return the actions and situations that are impossible with the Raft in this file, each with its reason."""
    reasons = {action: f"{action} requires the built-in Raft. Remove --raft." for action in LACKS}

    with copy_around(raft, raft) as (_, program, folder):
        absent = absent_in_file(program, folder)
    for name, lesson in NEEDED_LESSONS.items():
        if lesson in absent:
            reasons[name] = f"{raft.name} does not implement {FEATURES[lesson]} (lesson {lesson})."
    return reasons
