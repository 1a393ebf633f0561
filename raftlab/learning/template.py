"""My Raft. Keep Figure 2 of the paper handy: https://raft.github.io/raft.pdf

Add one rule at a time; the grader tells you which one is next. Each RPC in Figure 2 is two messages here:

    RequestVote(term, last_log_index, last_log_term)
    VoteReply(term, vote_granted)
    AppendEntries(term, prev_log_index, prev_log_term, entries, leader_commit, round)
    AppendReply(term, success, match_index, round)

match_index is the last index at which the logs match. You can omit round until lesson 5. From then on, a reply echoes
it, unless the request is from an older term.

A log entry is Entry(index, term, command). See raftlab.learning for these types and the node's methods.
"""

from raftlab.learning import AppendEntries, AppendReply, Entry, Message, Node, RequestVote, VoteReply


class MyRaft:
    """One server in the cluster. The scenarios read these attributes, so do not rename them."""

    def __init__(
        self,
        me: str,
        peers: list[str],
        node: Node,
        current_term: int = 0,
        voted_for: str | None = None,
        log: list[Entry] | None = None,
    ) -> None:
        self.me = me  # this server's name
        self.peers = peers  # the names of the other servers
        self.node = node  # send(to, message), set_timer(seconds), random(low, high)
        self.role = "follower"  # follower, candidate or leader

        # Figure 2, persistent state on all servers
        self.current_term = current_term
        self.voted_for = voted_for
        self.log = log or [Entry(0, 0)]  # log[0] is a sentinel; real entries start at log[1]

        # Figure 2, volatile state on all servers. The node applies the entries up to commit_index.
        self.commit_index = self.log[0].index  # 0 until there are snapshots

    def on_timer(self) -> None:
        """Called when the timer set by node.set_timer expires (Figure 2, Rules for Servers; section 5.2)."""

    def on_message(self, sender: str, message: Message) -> None:
        """Handle a message from another server."""
        match message:
            case RequestVote():
                """Figure 2, RequestVote RPC, receiver. Reply with VoteReply (sections 5.2, 5.4.1)."""
            case VoteReply():
                """Figure 2, Rules for Servers, Candidates (section 5.2)."""
            case AppendEntries():
                """Figure 2, AppendEntries RPC, receiver. Reply with AppendReply (section 5.3)."""
            case AppendReply():
                """Figure 2, Rules for Servers, Leaders (sections 5.3, 5.4.2)."""

    def on_command(self, command: bytes) -> bool:
        """Handle a client command. Return False if this server is not the leader (section 5.3)."""
        return False
