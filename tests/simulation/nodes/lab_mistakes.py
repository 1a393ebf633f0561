"""Mistakes for the fault scenario to find, each as replacements in the example's source."""

from pathlib import Path

import examples.my_raft

_UP_TO_DATE = "(request.last_log_term, request.last_log_index) >= (self.log[-1].term, self.log[-1].index)"
_COMMIT_QUORUM = "self.is_majority({self.me} | {peer for peer, match in self.match_index.items() if match >= index})"
_REJECTION = "            self.node.send(leader, AppendReply(self.current_term, False, 0))\n            return\n"

MISTAKES = {
    "commits alone": {_COMMIT_QUORUM: "True"},
    "commits on half": {
        _COMMIT_QUORUM: "1 + sum(match >= index for match in self.match_index.values()) >= len(self.members) // 2"
    },
    "longer log wins": {_UP_TO_DATE: "request.last_log_index >= self.log[-1].index"},
    "last term alone wins": {_UP_TO_DATE: "request.last_log_term >= self.log[-1].term"},
    "needs the later term and the longer log": {
        _UP_TO_DATE: "request.last_log_term >= self.log[-1].term and request.last_log_index >= self.log[-1].index"
    },
    "skips the consistency check": {
        "if not self.matches(request.prev_log_index, request.prev_log_term):": (
            "if request.prev_log_index > self.log[-1].index:"
        )
    },
    "commits before it repairs": {
        "        if not self.matches(request.prev_log_index": (
            "        self.commit_index = max(self.commit_index, min(request.leader_commit, self.log[-1].index))\n"
            "        if not self.matches(request.prev_log_index"
        )
    },
    "reads without a quorum": {
        "self.is_majority({self.me} | {peer for peer, last in self.last_round.items() if last >= round_})": "True"
    },
    "adopts older terms": {_REJECTION: "            self.current_term = request.term\n"},
    "truncates before it checks the term": {
        _REJECTION: f"            self.truncate(request.prev_log_index + 1)\n            self.node.save()\n{_REJECTION}"
    },
    "votes twice": {"self.voted_for in (None, candidate) and ": ""},
    "needs no votes": {"self.is_majority(self.votes)": "self.votes"},
    "never saves": {"self.node.save()": "pass"},
}


def example_with(replacements):
    """The example's class after these replacements."""
    source = Path(examples.my_raft.__file__).read_text(encoding="utf-8")
    for correct, wrong in replacements.items():
        assert correct in source, correct
        source = source.replace(correct, wrong)

    names = {}
    exec(source, names)
    return names["MyRaft"]
