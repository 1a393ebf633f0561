"""What a message claims must be true. These rules find a mistake even if the run does not go on to show its damage."""

from raft_zmq.core.messages import AppendEntries, AppendReply, PeerMessage, VoteRequest
from raftlab import rules
from raftlab.simulator.invariants import is_pre_vote, is_vote
from raftlab.simulator.server import Server
from raftlab.simulator.violated import violated
from raftlab.simulator.world import World


class Claims:
    """Compares each message with its sender's disk. Raises ViolationError."""

    def __init__(self, world: World) -> None:
        self._seen = world.checker.seen
        self._candidates: dict[tuple[str, int], tuple[int, int]] = {}  # (name, term) -> the end of its log
        self._acknowledged: dict[tuple[str, int], int] = {}  # (incarnation, term) -> the highest index
        world.watchers.append(self._keeps_acknowledged_entries)

    def check(self, sender: Server, to: str, message: PeerMessage) -> None:
        term = message.term
        if term != sender.disk.hard_state.current_term:
            return  # it has waited in an outbox, so it describes an earlier state

        leader = self._seen.leaders.get(term)
        if leader is None:  # until then, no log changes in this term
            self._check_election(sender, to, message)
        elif isinstance(message, AppendEntries) and sender.node_id != leader:
            what = f"{sender.node_id} sent AppendEntries in term {term}, whose leader is {leader}."
            raise violated(rules.ELECTION_SAFETY, what)
        elif isinstance(message, AppendReply) and message.ok and to == leader:
            self._check_acknowledgment(sender, message)

    def _check_election(self, sender: Server, to: str, message: PeerMessage) -> None:
        log = sender.disk.log
        end = (log.term_at(log.last_index) or 0, log.last_index)
        if isinstance(message, VoteRequest) and not is_pre_vote(message):
            self._candidates[sender.node_id, message.term] = end
        elif is_vote(message) and (theirs := self._candidates.get((to, message.term), end)) < end:
            what = (
                f"{sender.node_id} voted for {to}, whose log ends with entry {theirs[1]} from term {theirs[0]}. "
                f"Its own log ends with entry {end[1]} from term {end[0]}."
            )
            raise violated(rules.ELECTION_RESTRICTION, what)

    def _check_acknowledgment(self, sender: Server, reply: AppendReply) -> None:
        index = reply.match_index
        entry_term = sender.disk.log.term_at(index)
        if entry_term and self._seen.leader_lacks(reply.term, index, entry_term):
            what = (
                f"{sender.node_id} acknowledged its entry {index} from term {entry_term}, which the leader of term "
                f"{reply.term} does not have."
            )
            raise violated(rules.LOG_MATCHING, what)

        key = (sender.disk.incarnation, reply.term)
        self._acknowledged[key] = max(index, self._acknowledged.get(key, 0))

    def _keeps_acknowledged_entries(self, server: Server) -> None:
        disk = server.disk
        term = disk.hard_state.current_term
        index = self._acknowledged.get((disk.incarnation, term), 0)
        if disk.log.last_index < index:
            what = f"{server.node_id} acknowledged entry {index} in term {term}, and deleted it in the same term."
            raise violated(rules.TRUNCATES_ONLY_A_CONFLICT, what)
