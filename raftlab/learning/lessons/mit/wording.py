"""Replacements for messages and hints that mention this project's API and would confuse authors of MIT solutions."""

import re

from raftlab.base.texts import Text
from raftlab.learning.lessons import advice

OUR_INTERFACE = re.compile(r"\bnode\b|\bon_[a-z]+\b|__init__|[Yy]our class")

PROBLEMS = {
    "n1 votes for {0}, but its persisted vote is {1}. After a crash, it could vote again in the same term.": Text(
        "n1 votes for {0}, but votes again after a restart. Either it does not persist the vote, or Make loses it."
    ),
    "n1 does not start an election within {0} s. Call node.set_timer at startup and in each election.": Text(
        "n1 does not start an election within {0} s."
    ),
    "n1 does not start a second election within {0} s. Call node.set_timer in each election.": Text(
        "n1 does not start a second election within {0} s."
    ),
    "n1 is a follower, but on_command did not return False.": Text(
        "n1 is a follower, but Start returned isLeader=true."
    ),
    "n1 is the leader, but on_command returned False.": Text("n1 is the leader, but Start rejected the command."),
}

NEVER_SENT = Text("This costs only one point, because your leader was not seen to send a request that makes it unsafe.")
PERSIST = Text("Call persist() after every change to currentTerm, votedFor or the log, before you release the lock.")
RANDOM_TIMEOUT = Text("Choose a new random election timeout for each election, so that split votes are resolved.")
RESEND = Text(
    "If the entry at nextIndex has been compacted, send InstallSnapshot, and retry until the follower replies."
)
AFTER_SNAPSHOT = Text("When a follower has installed a snapshot, advance its matchIndex and nextIndex.")
HINTS = {
    "NewerTerm": Text("Compare the term of every request and reply with currentTerm. A new term resets votedFor."),
    "StartElection": Text("Keep the election timer running while the server is a candidate."),
    "Heartbeats": Text(
        "Send each heartbeat in its own goroutine, so that an unresponsive peer does not delay the others."
    ),
    "InitialElection": RANDOM_TIMEOUT,
    "ConcurrentStarts": Text("Start must return without waiting for replies."),
    "UseStoredState": Text("Call readPersist in Make, and do not overwrite the restored values afterwards."),
    "Compact": Text(
        "Snapshot must discard the entries through its index, keep the rest, and save the state and the snapshot "
        "together."
    ),
    "SendSnapshot": RESEND,
    "SnapshotInstall": RESEND,
    "SnapshotInit": Text("Pass the current snapshot to every call of Save, including after a restart."),
}


def deadlock(method: str, server: str, limit_s: float) -> Text:
    return Text(t"{method} does not return on {server} within {limit_s} s. Look for a deadlock.")


def problem(text: str) -> str:
    if isinstance(text, Text) and text.template in PROBLEMS:
        return Text(PROBLEMS[text.template], **text.parts)
    return text


def hint(text: str, scenario: str) -> str:
    if text == advice.SNAPSHOT_REPLY[1]:  # the scenario's hint is for a leader that sends too few snapshots
        return AFTER_SNAPSHOT
    if "node.save" in text and scenario not in HINTS:
        return PERSIST
    return HINTS.get(scenario, "") if OUR_INTERFACE.search(text) else text
