"""Create a cluster on request, with the initial configuration as the first log entry.

A server with an empty disk cannot know whether it is new or has lost its data (rule 15). It therefore never creates a
cluster by itself. It sends Hello to the initial members in its settings, and waits until a leader sends it a log.

The input `Bootstrap` asks one such server to create a cluster. When a majority of the initial members is running with
empty disks, they elect this server. It appends the initial configuration as entry 1, together with a random bootstrap
id. Nodes with different bootstrap ids reject each other's messages. docs/develop/decisions/0009 has the safety
argument.

The first start of n1, n2 and n3, while n3 is down:

1. n1 and n2 send Hello to each other, and so learn each other's incarnation.
2. n1 receives Bootstrap. It waits GRACE_S for n3, and then asks for votes.
3. n1 leads term 1 and sends entry 1, with the voters n1 and n2 and their incarnations, and n3 without one.
4. n2 acknowledges entry 1, which is then committed: the cluster exists.
5. n3 starts and gets the log. The leader adds its incarnation to the configuration, so that its vote counts.

A server that loses its disk between steps 1 and 4 has a new incarnation, and so no vote in entry 1. It stores this
entry only after the commit (`is_premature`).
"""

from raft_zmq.core import configuration, elections, rules
from raft_zmq.core import membership as memberships
from raft_zmq.core.inputs import Bootstrap
from raft_zmq.core.interface import Role
from raft_zmq.core.membership import Member, Membership
from raft_zmq.core.messages import AppendEntries, Entry, EntryKind, Hello, InstallSnapshot, JoinRequest, PeerMessage
from raft_zmq.core.quorum import majority
from raft_zmq.core.state import BootstrapAttempt, State
from raft_zmq.events import ForeignCluster

GRACE_S = 1.0  # time for the remaining initial members to report existing cluster data
ATTEMPT_S = 60.0  # a later start needs a new request, as nodes may have lost their disks meanwhile


def request(state: State, asked: Bootstrap) -> None:
    """Start bootstrapping, or reject the request if a cluster already exists."""
    if state.membership.voters or state.bootstrap or state.is_installing:
        detail = (
            "this node is already creating a cluster" if state.bootstrap else "this node already belongs to a cluster"
        )
        state.reject(asked.ticket, "already_formed", detail)
    elif not any(state.is_self(member) for member in state.config.initial_members):
        detail = "this node is not one of the initial members in its settings; send the request to one of them"
        state.reject(asked.ticket, "invalid", detail)
    else:
        state.bootstrap = BootstrapAttempt(asked.ticket, asked.bootstrap_id, asked.protocol_version, state.now_s)
        state.hello_due_s = state.now_s
        _hold_election(state)


def tick(state: State) -> None:
    """Contact the initial members, to find a cluster or to create one."""
    state.hello_due_s = state.now_s + 2 * state.config.heartbeat_interval_s
    if state.bootstrap is not None and state.now_s - state.bootstrap.since_s >= ATTEMPT_S:
        give_up(state, "too few initial members responded in time; try again", "not_ready")
    members = state.config.initial_members
    if any(map(state.is_self, members)):
        for member in members:
            if not state.is_self(member):
                _send_hello(state, member.node_id)
        _hold_election(state)
    else:
        for member in members:
            _ask_to_join(state, member.node_id)


def _ask_to_join(state: State, to: str) -> None:
    own = state.config.own_record
    if own is None:
        return
    request = JoinRequest(
        term=0,  # others may forward it, regardless of their terms
        node_id=own.node_id,
        peer_address=own.peer_address,
        client_address=own.client_address,
        incarnation=own.incarnation,
    )
    state.send(to, request)


def handle_join_request(state: State, sender: str, request: JoinRequest) -> None:
    """Add the server as a learner, or forward its request to the leader."""
    if state.role is Role.LEADER:
        member = Member(request.node_id, request.peer_address, request.client_address, request.incarnation)
        configuration.add_joining_server(state, member)
    elif state.leader_id and sender == request.node_id:
        state.send(state.leader_id, request)


def handle_hello(state: State, sender: str, incarnation: str, hello: Hello) -> None:
    """Record an initial member without data, or tell a new server that this one has data.

    A new server asks to join: it may have been removed from the cluster before it got its new disk.
    """
    if hello.has_data:
        state.without_data.pop(sender, None)
    if not state.is_new:
        if not hello.has_data:
            _send_hello(state, sender)
    elif not hello.has_data:
        state.without_data[sender] = incarnation
        _hold_election(state)
    elif not state.bootstrap:
        _ask_to_join(state, sender)
    else:
        give_up(state, f"{sender} holds data from a cluster; this node will join that cluster once it has a leader")


def _send_hello(state: State, to: str) -> None:
    state.send_after_sync(to, Hello(term=state.current_term, has_data=not state.is_new))


def give_up(state: State, detail: str, reason: str = "already_formed") -> None:
    """Stop creating a cluster, and wait for the leader of another one or for a new request."""
    assert state.bootstrap is not None
    state.reject(state.bootstrap.ticket, reason, detail)
    state.bootstrap = None
    state.memberships = [(0, Membership())]
    rules.become_follower(state, state.current_term, leader_id="")


def _hold_election(state: State) -> None:
    """Start an election when all initial members are running, or a majority of them after GRACE_S."""
    attempt = state.bootstrap
    if attempt is None or state.role is not Role.FOLLOWER or state.membership.voters:
        return
    members = state.config.initial_members
    present = [member for member in members if state.is_self(member) or member.node_id in state.without_data]
    waited = state.now_s - attempt.since_s >= GRACE_S
    if len(present) == len(members) or (waited and len(present) >= majority(len(members))):
        use_first_membership(state)
        elections.election_timed_out(state)


def use_first_membership(state: State) -> None:
    """Use the initial members with their current incarnations. A member that is not running yet has no vote."""
    assert state.bootstrap is not None
    found = {**state.without_data, state.config.node_id: state.config.incarnation}
    voters = tuple(
        Member(member.node_id, member.peer_address, member.client_address, found.get(member.node_id, ""))
        for member in state.config.initial_members
    )
    attempt = state.bootstrap
    first = Membership(voters, bootstrap_id=attempt.bootstrap_id, protocol_version=attempt.protocol_version)
    state.memberships = [(0, first)]


def admit(state: State, sender: str, bootstrap_id: str, message: PeerMessage) -> bool:
    """Whether to handle a message. It may belong to another cluster, or to an unfinished attempt to create one."""
    if bootstrap_id == state.bootstrap_id:
        return not is_premature(state, message)
    if is_foreign(state, sender, bootstrap_id) or is_premature(state, message):
        return False
    drop_unfinished(state, bootstrap_id, message)
    return True


def is_premature(state: State, message: PeerMessage) -> bool:
    """Whether a leader sends the first configuration, uncommitted, to a server without a vote in it.

    If this leader failed, the server would have the only copy. It could not be elected, and its data would prevent
    another bootstrap. A server has no vote in that entry if it lost its disk or started late.
    """
    if not isinstance(message, AppendEntries) or message.leader_commit:
        return False
    match message.entries:
        case (Entry(index=1, kind=EntryKind.CONFIGURATION, data=data), *_):
            return not memberships.decode(data).is_voter(state.config.node_id, state.config.incarnation)
        case _:
            return False


def drop_unfinished(state: State, bootstrap_id: str, message: PeerMessage) -> None:
    """Drop the uncommitted log of another attempt to create the cluster.

    If a disk is lost during the creation, two attempts may use the same term. Their entries can then have the same
    terms but different contents.
    """
    is_append = isinstance(message, AppendEntries | InstallSnapshot) and message.term >= state.current_term
    if is_append and state.role is not Role.LEADER and bootstrap_id and state.bootstrap_id not in ("", bootstrap_id):
        rules.truncate(state, 1)
        state.evidence.acknowledged = ()


def _has_commands(state: State) -> bool:
    return any(entry.kind is EntryKind.COMMAND for entry in state.log.entries(1, state.log.last_index))


def is_foreign(state: State, sender: str, bootstrap_id: str) -> bool:
    """Whether the sender belongs to another cluster, which is reported once.

    Without a commit and without commands in its log, this server may still join the sender's cluster. After a restart,
    it may not know yet that a command was committed.
    """
    if bootstrap_id in ("", state.bootstrap_id) or not (state.commit_index or _has_commands(state)):
        return False
    if state.foreign.get(sender) != bootstrap_id:
        state.foreign[sender] = bootstrap_id
        state.report(ForeignCluster(term=state.current_term, peer=sender, own=state.bootstrap_id, found=bootstrap_id))
    return True
