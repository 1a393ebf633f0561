"""The random runs keep bringing a class into the states that rare mistakes need. `pytest -s` prints how often."""

import math
from collections import Counter
from unittest.mock import patch

import pytest

from raftlab.learning import AppendEntries, AppendReply, Configuration
from raftlab.learning.lessons.checks.every_call import Checked
from raftlab.learning.lessons.checks.state import latest_members
from raftlab.safety import own_raft
from raftlab.safety.run import outcome_of
from raftlab.safety.scenario import Outcome
from tests.simulation.designs import SOLUTION
from tests.simulation.planting import scenarios_in_this_process

pytestmark = pytest.mark.grader

REPEATED = "a repeated request within a tick of its entries"
OLD_REPLY = "a reply from an earlier leadership"
OLD_MATCH = "a rejection of entries that were acknowledged in an earlier leadership"
IN_FLIGHT = "commands in flight when a change commits"
LEAVING = "commands in flight when the leader's removal commits"
TWO = "a commit with two members"
ONE = "a commit with one member"
REPLACED = "a snapshot that replaces an uncommitted configuration"
BEYOND = "a snapshot that replaces a configuration with a higher index"
LOADED = "entries that replace one that was loaded at a restart"
LOADED_CHANGE = "entries that replace a configuration that was loaded at a restart"
LOADED_REPLACED = "a snapshot that replaces a configuration that was loaded at a restart"
STATES = {REPEATED, OLD_REPLY, OLD_MATCH, IN_FLIGHT, LEAVING, TWO, ONE, REPLACED, BEYOND}
STATES |= {LOADED, LOADED_CHANGE, LOADED_REPLACED}
TICK_S = 0.01
RUNS_MIN = 3


class Watched(Checked):
    """A server that adds the states in which it is called to `reached`."""

    reached: set[str]

    def __init__(self, *arguments, **state):
        self.appended_s = -math.inf
        self.acknowledged = {}  # by peer: the term and the index
        self.loaded = []
        super().__init__(*arguments, **state)
        self.loaded = self.log[1:]

    def on_message(self, sender, message):
        end, committed, was_leader = self.log[-1], self.commit_index, self.role == "leader"
        if was_leader and isinstance(message, AppendReply):
            self.reached.update(self.states_of_reply(sender, message))

        super().on_message(sender, message)

        if isinstance(message, AppendEntries):
            self.reached.update(self.states_of_request(message, end))
            self.reached.update(self.states_of_loss())
        elif was_leader and self.commit_index > committed:
            self.reached.update(self.states_of_commit(committed))

    def states_of_request(self, request, end):
        if self.log[-1] != end:
            self.appended_s = self._node.now_s
        elif end in request.entries and self._node.now_s < self.appended_s + TICK_S:
            yield REPEATED

    def states_of_loss(self):
        for entry in self.loaded:
            if entry.index > self.log[0].index and entry not in self.log:
                yield LOADED_CHANGE if isinstance(entry.command, Configuration) else LOADED

    def states_of_reply(self, sender, reply):
        term, index = self.acknowledged.get(sender, (0, 0))
        if reply.success and reply.term < self.current_term:
            yield OLD_REPLY
        elif reply.success:
            self.acknowledged[sender] = reply.term, reply.match_index
        elif term < reply.term == self.current_term and reply.round and reply.match_index < index:
            yield OLD_MATCH

    def states_of_commit(self, committed_before):
        members = latest_members(self.log)
        if len(members) <= 2:
            yield TWO if len(members) == 2 else ONE
        if committed_before < self.configuration_index() <= self.commit_index < self.log[-1].index:
            yield IN_FLIGHT
            if self._me not in members:
                yield LEAVING

    def on_snapshot(self, last):
        is_replaced = all((entry.index, entry.term) != (last.index, last.term) for entry in self.log)
        differs = latest_members(self.log) != latest_members([last])
        if is_replaced and differs and self.configuration_index() > self.commit_index:
            self.reached.add(REPLACED)
            if self.configuration_index() > last.index:
                self.reached.add(BEYOND)
            if self.log[self.configuration_index() - self.log[0].index] in self.loaded:
                self.reached.add(LOADED_REPLACED)
        self.loaded = [] if is_replaced else self.loaded
        super().on_snapshot(last)

    def configuration_index(self):
        return max(entry.index for entry in self.log if isinstance(entry.command, Configuration))


def runs_by_state(*prefixes):
    """In how many of these safety tests the example reaches each state."""
    counts = Counter()
    with patch.object(own_raft, "Checked", Watched), scenarios_in_this_process(SOLUTION) as scenarios:
        for scenario in (each for each in scenarios if each.name.startswith(prefixes)):
            Watched.reached = set()
            assert outcome_of(scenario) == Outcome(scenario.name)
            counts.update(Watched.reached)
    return counts


@pytest.mark.nightly
def test_several_default_seeds_reach_each_precondition():
    counts = runs_by_state("MixedFaults", "LostEntries")

    print(*(f"\n{counts[state]:4} {state}" for state in sorted(STATES)))
    assert {state for state, count in counts.items() if count >= RUNS_MIN} == STATES
