"""Propose what a new visitor can try next, until the cluster has shown why a leader needs a majority."""

from raft_zmq.core.messages import EntryKind
from raftlab.browser.playground.moment import Moment, Sentence, Sentences, end_of_log, log_of
from raftlab.simulation.core.server import Server


class Proposals:
    """Leads the visitor to isolate the leader, write to it, and watch that write disappear."""

    def __init__(self) -> None:
        self._doomed: tuple[Server, int, int] | None = None  # the write that was to disappear: server, term, index

    def at(self, moment: Moment, has_acted: bool) -> Sentences:
        """The proposal for this moment, if there is one. The moments must come in order."""
        if not moment.leaders:
            return ()
        if not has_acted:
            return (Sentence("try_cut", {"leader": moment.leaders[-1].node_id}),)
        if isolated := next((leader for leader in moment.leaders if _is_isolated(moment, leader)), None):
            name = self._for_isolated(moment, isolated)
            return (Sentence(name, {"leader": isolated.node_id}),) if name else ()
        return (Sentence("try_course"),) if self._has_disappeared() and not moment.cut else ()

    def _for_isolated(self, moment: Moment, leader: Server) -> str:
        if not _has_unreplicated_write(moment, leader):
            return "try_write"
        newest = moment.leaders[-1]
        if newest is leader:
            return "try_wait" if any(map(moment.may_win, moment.running)) else ""
        if not moment.first_lost(leader, newest):
            return ""
        self._doomed = leader, *end_of_log(leader)
        return "try_heal"

    def _has_disappeared(self) -> bool:
        if self._doomed is None:
            return False
        server, term, index = self._doomed
        return log_of(server).term_at(index) != term


def _is_isolated(moment: Moment, leader: Server) -> bool:
    links = [(leader.node_id, other.node_id) for other in moment.servers if other is not leader]
    return bool(links) and moment.cut.issuperset(links)


def _has_unreplicated_write(moment: Moment, leader: Server) -> bool:
    log = leader.core.log
    last = log.entries(max(log.first_index, log.last_index), log.last_index)
    is_write = any(entry.kind is EntryKind.COMMAND for entry in last)
    return is_write and moment.holders(leader, log.last_index) == [leader]
