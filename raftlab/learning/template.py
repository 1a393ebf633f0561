"""My Raft. The paper is at https://raft.github.io/raft.pdf; keep its Figure 2 beside this file.

Add one rule at a time, and grade it: the result names the next one. A remote call of Figure 2 is two messages here:

    RequestVote(term, last_log_index, last_log_term)
    VoteReply(term, vote_granted)
    AppendEntries(term, prev_log_index, prev_log_term, entries, leader_commit)
    AppendReply(term, success, match_index)  # match_index: up to where the logs are equal

An entry is Entry(index, term, command). The module raftlab.learning defines all of them, and the calls of the node.
"""

from raftlab.learning import AppendEntries, AppendReply, Entry, Message, Node, RequestVote, VoteReply


class MyRaft:
    """One server of the cluster. The scenarios read the attributes, so keep their names."""

    def __init__(
        self,
        me: str,
        peers: list[str],
        node: Node,
        current_term: int = 0,
        voted_for: str | None = None,
        log: list[Entry] | None = None,
    ) -> None:
        self.me = me  # the name of this server
        self.peers = peers  # the names of the others
        self.node = node  # send(to, message), set_timer(seconds), random(low, high)
        self.role = "follower"  # follower, candidate or leader

        # Figure 2, persistent state on all servers
        self.current_term = current_term
        self.voted_for = voted_for
        self.log = log or [Entry(0, 0)]  # log[0] is the entry before the first one

        # Figure 2, volatile state on all servers. The node applies the entries up to commit_index.
        self.commit_index = 0

    def on_timer(self) -> None:
        """The timer of node.set_timer has expired (Figure 2, Rules for Servers; §5.2)."""

    def on_message(self, sender: str, message: Message) -> None:
        """Handle a message from another server."""
        match message:
            case RequestVote():
                """Figure 2, RequestVote RPC, receiver implementation. Reply with VoteReply (§5.2, §5.4.1)."""
            case VoteReply():
                """Figure 2, Rules for Servers, Candidates (§5.2)."""
            case AppendEntries():
                """Figure 2, AppendEntries RPC, receiver implementation. Reply with AppendReply (§5.3)."""
            case AppendReply():
                """Figure 2, Rules for Servers, Leaders (§5.3, §5.4.2)."""

    def on_command(self, command: bytes) -> bool:
        """A client sends a command. Returns False if this server is not the leader (§5.3)."""
        return False
