"""Lesson 2: log replication (§5.3), and the election restriction (§5.4.1)."""

from msgspec.structs import replace

from raftlab.base.texts import Text
from raftlab.learning import AppendEntries, AppendReply, RequestVote, VoteReply
from raftlab.learning.lessons import advice
from raftlab.learning.lessons.cluster import ELECTION_S, LessonCluster
from raftlab.learning.lessons.figure_2 import LOG, NEWER, OLDER, TERM, Case, cases, check_all, may_ignore
from raftlab.learning.lessons.lab import Lab
from raftlab.learning.lessons.solo import CALL_FAILS_S, COPY_S, HEARTBEAT_S, REACTION_S, ScriptedFollower, Solo, append
from raftlab.learning.runtime.failure import (
    NotApplicableError,
    TooManyMessagesError,
    expect,
    expect_progress,
    only_safety,
)

AGREEMENT_CALLS_MAX = 200  # for ten entries
IDLE_CALLS_MAX = 200  # in one second
COMMANDS = 30
_COMMAND_BYTES = 5_000
COPIES_MAX = 10  # per command and follower, because a leader may resend recent entries
FAR_BEHIND_ENTRIES = 260  # more than the usual limits on a batch or a window, such as 100 or 256
CONFLICTS = 20  # entries that only some servers have

NEVER_DECREASES = (
    "Figure 2, volatile state: commit_index never decreases, even if the formula in step 5 gives a lower value.",
    "A late or short request can end before commit_index. Use max(commit_index, min(leader_commit, index of the last "
    "new entry)).",
)

# -- a follower --------------------------------------------------------------------------------------------------------


def consistency_check(lab: Lab) -> None:
    """AppendEntries, step 2 (§5.3): reject the request if the log has no entry at prev_log_index with prev_log_term.

    Hint: Check every request, even if it has no entries. Reject it if your log ends before prev_log_index, or has
    another term there.
    """
    _check_appends(lab, "rejects")


def _expected(case: Case) -> tuple[str, AppendReply, list[int]]:
    """What Figure 2 does with the request, its reply, and the terms in its log afterwards."""
    follower = ScriptedFollower(case.log)
    reply = follower.copy(case.message)
    log = follower.terms[1:]
    if not reply.success:
        return "rejects", reply, log
    keeps_entries = tuple(log[: len(case.log)]) == case.log
    return "keeps" if keeps_entries else "overwrites", reply, log


def _check_appends(lab: Lab, effect: str, *more: Case) -> None:
    selected = (case for case in cases(AppendEntries, TERM, NEWER) if _expected(case)[0] == effect)
    check_all(lab, [*selected, *more], _appends, needs_log=True)


def _appends(server: Solo, case: Case) -> None:
    _, reply, log = _expected(case)
    previous = case.message.prev_log_index
    if reply.success:
        because = Text(t"the request verifies the log up to entry {reply.match_index}")
        with advice.hinting(advice.ACCEPTS_MATCH):
            server.replies(because, success=True)
        with advice.hinting(advice.ACKNOWLEDGES_VERIFIED):
            server.replies(because, match_index=reply.match_index)
        server.ends_with_log("a follower appends new entries and deletes only from the first conflict on", log)
    else:
        because = Text(t"n1 has no entry {previous} from term {case.message.prev_log_term}")
        server.replies(because, success=False)
        server.ends_with_log("n1 rejected the request", log, log[: previous - 1])  # it may delete the conflict now


def conflicting_entries(lab: Lab) -> None:
    """AppendEntries, step 3 (§5.3): if an entry conflicts with a new one, delete it and all that follow it.

    Hint: Two entries conflict if they have the same index but different terms.
    """
    _check_appends(lab, "overwrites")


def late_request(lab: Lab) -> None:
    """AppendEntries, steps 3 and 4 (§5.3): keep the entries that match, and append only the new ones.

    Hint: Messages may arrive late or twice. Skip the entries that you already have: do not append them again, and do
    not truncate the log.
    """
    log = (TERM, TERM, TERM)  # unlike in the table, the entries are from the sender's own term
    requests = (append(TERM, (1, TERM), TERM), append(TERM, (1, TERM)))
    _check_appends(lab, "keeps", *(Case("follower", None, log, request) for request in requests))


def follower_commits(lab: Lab) -> None:
    """AppendEntries, step 5 (§5.3): advance commit_index to min(leader_commit, index of the last new entry).

    Hint: Entries beyond the end of this request may still conflict with the leader's. commit_index never decreases.
    """
    selected = (case for case in cases(AppendEntries, TERM) if not case.vote)
    committing = (case._replace(message=replace(case.message, leader_commit=5)) for case in selected)
    # Even a leader that always sends the rest of its log sends these. Only the first one matches LOG.
    heartbeats = (Case("follower", None, LOG, append(TERM, (4, term), commit=3)) for term in (3, 2))
    check_all(lab, [*committing, *heartbeats], _commits, needs_log=True)

    server = lab.server(1, 1, 1, term=2, has_leader=True)
    server.receive("n2", append(2, (1, 1), 2, 2, commit=2))
    _has_committed(server, Text("the leader has committed entry 2"), 2, too_little=advice.FOLLOWS_COMMIT)

    server.receive("n2", append(2, (1, 1), commit=1))
    _stays_committed(server, 2)
    server.is_now("the request arrived late, and entry 2 remains committed", commit_index=2)

    server.receive("n2", append(2, (1, 1), commit=3))
    _stays_committed(server, 2)
    if server.raft.commit_index != 3:  # that is safe too, because entry 3 is from this leader's term
        server.is_now("the request only verified entry 1, but entry 2 remains committed", commit_index=2)


def _stays_committed(server: Solo, index: int) -> None:
    found = server.raft.commit_index
    problem = t"n1's commit index decreased from {index} to {found}."
    expect_progress(found >= index, problem, decided="commit_index", rule=NEVER_DECREASES)


def _commits(server: Solo, case: Case) -> None:
    _, reply, log = _expected(case)
    verified = reply.match_index if reply.success else 0
    expected = min(case.message.leader_commit, verified)
    if server.raft.commit_index > expected or tuple(log) != case.log:  # without a new entry, it may wait
        because = Text(t"the request verifies the log up to entry {verified}")
        if expected < verified:
            because = Text(t"the leader has committed entry {expected}")
        _has_committed(server, because, expected, too_little=advice.FOLLOWS_COMMIT)


def _has_committed(server: Solo, because: str, index: int, *, too_little: str) -> None:
    """Check the commit index. The scenario's hint is for a server that has committed too much."""
    with advice.hinting(too_little if server.raft.commit_index < index else ""):
        server.is_now(because, commit_index=index)


def up_to_date_log(lab: Lab) -> None:
    """RequestVote, step 2 (§5.4.1): vote only for a candidate whose log is at least as up-to-date as your own.

    Hint: Compare the terms of the last entries first. Log length matters only if those terms are equal.
    """
    # NEWER comes first: a server that passes those cases compares logs correctly.
    selected = (case for case in cases(RequestVote, NEWER, TERM) if case.log)
    check_all(lab, (case for case in selected if case.message.term > TERM or not case.vote), _compares, needs_log=True)


def _compares(server: Solo, case: Case) -> None:
    request = case.message
    index = len(case.log)
    term = case.log[-1]
    because = Text(t"n1's log ends with entry {index} from term {term}")
    if (request.last_log_term, request.last_log_index) < (term, index):
        server.refuses_vote(because)
    elif request.term > case.term and not may_ignore(server, case):
        server.replies(because, vote_granted=True)
    elif not case.vote:
        with advice.checking(advice.VOTE_STAYS_FREE):
            server.replies(Text(t"n1 has not voted in term {case.term} yet"), vote_granted=True)


def follower_copies_log(lab: Lab) -> None:
    """§5.3: a follower accepts the leader's entries and applies them once they are committed.

    Hint: In this cluster, n1 and n2 run the built-in Raft and your class runs as n3. The node applies the entries for
    you.
    """
    cluster = lab.cluster(3, built_in=("n1", "n2"))
    cluster.some(3, servers=3)
    cluster.disconnect("n3")
    cluster.some(3, servers=2)
    cluster.connect("n3")
    cluster.one(3)


# -- a leader ----------------------------------------------------------------------------------------------------------


def append_command(lab: Lab) -> None:
    """Rules for Servers, Leaders (§5.3): append each client command to the log and replicate it to the followers.

    Hint: next_index starts at the leader's last index + 1. prev_log_index is next_index - 1.
    """
    server = lab.server(1, 1, term=1)
    expect(not server.command(), "n1 is a follower, but on_command did not return False.", rule=advice.ONLY_LEADERS)

    server.elect()
    term = server.raft.current_term
    own_entries = [term] * len(server.raft.log[3:])  # such as a no-op
    with advice.hinting(advice.KEEPS_OWN_LOG):
        Solo.ends_with_log(server, "a leader never deletes its entries", [1, 1, *own_entries])

    last = server.raft.log[-1]
    server.follow("n2", "n3", terms=(1, 1))
    expect_progress(server.command(b"x"), "n1 is the leader, but on_command returned False.")
    new = server.raft.log[-1]
    wrong_end = Text(
        t"The log ends with entry {new.index} from term {new.term}; expected entry {last.index + 1} from term {term}."
    )
    expect_progress(new != last, server.missing_entry(wrong_end))
    expect_progress((new.index, new.term) == (last.index + 1, term), wrong_end)
    for peer in ("n2", "n3"):
        server.copies_log(peer, Text(t"n1 does not send the command to {peer} within {COPY_S} s."))

    server = lab.server()
    server.time_out()
    server.command()
    problem = "n1 appends a client's command to its log even though it is only a candidate."
    expect(not server.raft.log[-1].index, problem, decided="log", rule=advice.ONLY_LEADERS, unsafe=True)


def majority_commits(lab: Lab) -> None:
    """Rules for Servers, Leaders (§5.3): commit an entry as soon as a majority of the servers has it.

    Hint: Commit an index only if more than half of all servers have it. Count a follower only if its match_index is at
    least that index.
    """
    try:
        _plurality_commits_nothing(lab)
    except NotApplicableError as error:  # the remaining checks may still apply
        lab.skipped.append(error)
    if isinstance(lab, Lab):  # only its servers are checked after every call
        with only_safety():
            _rejection_commits_nothing(lab)

    server = lab.server(servers=5)
    _lead_through(server, 3)
    server.acknowledge("n3", 3)
    _lead_again(server, 2)
    server.acknowledge("n2", 2)
    server.acknowledge("n2", 2)
    with advice.checking(advice.FORGETS_PROGRESS):
        server.is_now("only 2 of 5 servers (n1 and n2) have the entries", commit_index=0)

    server.command()
    server.wait(CALL_FAILS_S)  # so that n3 acknowledges more entries than n2 in a single reply
    server.heartbeat()
    announced = server.message("n2", AppendEntries).leader_commit
    problem = t"n1 sends leader_commit={announced}, but nothing is committed."
    expect(not announced, problem, decided="sent", rule=advice.ANNOUNCES_COMMIT, unsafe=True)
    server.acknowledge("n3", 3)
    because = "3 of 5 servers (n1, n2 and n3) have entry 2, and only n1 and n3 have entry 3"
    _has_committed(server, because, 2, too_little=advice.OWN_COPY)

    server = lab.server(servers=4).lead("n2")
    on_half = "n1 commits an entry that only 2 of 4 servers have. That is safe only while the members never change."
    expect(not server.raft.commit_index, on_half, decided="commit_index")
    newer = server.raft.current_term + 6
    server.receive("n3", AppendReply(newer, False))  # unlike in StepDown, the request had entries
    with advice.checking(advice.NEWER_TERM):
        server.is_now(Text(t"n3 is in term {newer}"), current_term=newer, role="follower")


def _plurality_commits_nothing(lab: Lab) -> None:
    """Give each follower a different match_index, so that the most common log length is not that of a majority."""
    server = lab.server(servers=5)
    server.elect()
    for index, peer in enumerate(("n4", "n3", "n2"), 1):
        if server.raft.log[-1].index < index:  # entry 1 may be a no-op
            server.command()
        if server.raft.log[-1].index < index:
            return  # AppendCommand reports why
        server.acknowledge(peer, index)

    commits = server.wait(HEARTBEAT_S, lambda: server.raft.commit_index >= 3)
    problem = "n1 commits entry 3, but only 2 of 5 servers (n1 and n2) have it."
    expect(not commits, problem, decided="commit_index", unsafe=True)


def _rejection_commits_nothing(lab: Lab) -> None:
    """Lose the first requests of a leader that may send ahead, so that a follower with stale entries rejects the next.

    Only the class knows what its hint means, so it plays both servers. Each sees the other as n2.
    """
    follower = lab.server(1, 1, 1, term=1)
    leader = lab.server(1, term=1)
    _lead_through(leader, 2)
    leader.acknowledge("n2", 1)
    for _ in range(3):
        leader.command()
        leader.wait(REACTION_S)

    leader.heartbeat()
    follower.receive("n2", leader.message("n2", AppendEntries))
    leader.receive("n2", follower.message("n2", AppendReply))
    leader.acknowledge("n3", 1)  # a class may count the copies only after a successful reply
    leader.wait(HEARTBEAT_S)


def _lead_through(server: Solo, index: int) -> None:
    """Elect n1 and fill its log through this index, whether or not it adds a no-op."""
    server.elect()
    for _ in range(index - server.raft.log[-1].index):
        server.command()


def _lead_again(server: Solo, index: int) -> None:
    """The leader of the next term overwrites all of n1's entries, and n1 wins a later one."""
    term = server.raft.current_term + 1
    server.receive("n5", append(term, (0, 0), term))
    server.wait(COPY_S, lambda: server.raft.role == "follower")
    _lead_through(server, index)


def try_earlier_entries(lab: Lab) -> None:
    """Rules for Servers, Leaders (§5.3): if a follower rejects the entries, decrement next_index and retry.

    Hint: Lower next_index after each rejection. It must be able to reach 1, but never drops below 1, because entry 0
    matches in every log.
    """
    server = lab.server(1, 1, 2, 2, term=2)
    server.elect()
    server.follow("n2", terms=())
    server.follow("n3", terms=(1, 1, 1, 1, 1))
    copied = server.followers["n2"].terms
    if server.wait(COPY_S, lambda: copied[1:]):
        with advice.hinting(advice.ENTRIES_KEEP_TERM):
            expect(copied[1] == 1, t"n1 sends entry 1 with term {copied[1]}, but it is from term 1.", unsafe=True)
    server.copies_log("n2", Text(t"n2's log is empty, but n1 does not send it all the entries within {COPY_S} s."))

    server.wait(REACTION_S)  # for the last acknowledgment
    for _ in range(2):
        server.receive("n2", AppendReply(server.raft.current_term, False, 0))  # arrives late
    server.command()
    for peer in ("n2", "n3"):
        server.copies_log(peer, Text(t"n1 does not send the command to {peer} within {COPY_S} s."))

    if isinstance(lab, Lab):  # an MIT solution needs a copy of itself for each reply
        _repairs_log_from_earlier_leadership(lab)
        _reaches_follower_far_behind(lab)


def _repairs_log_from_earlier_leadership(lab: Lab) -> None:
    server = lab.server(servers=5)
    _lead_through(server, 3)
    server.acknowledge("n3", 3)
    overwritten = [entry.term for entry in server.raft.log[1:]]
    _lead_again(server, 2)

    server.follow("n2", "n3", terms=overwritten)
    with advice.checking(advice.FORGETS_PROGRESS):
        server.copies_log("n3", Text(t"n1 does not send the command to n3 within {COPY_S} s."))


def _reaches_follower_far_behind(lab: Lab) -> None:
    """The first entry is enough, and the leader may go back by only one entry per heartbeat."""
    server = lab.server(*[1] * FAR_BEHIND_ENTRIES, voted_for=None)
    server.elect()
    server.command()
    server.follow("n2", terms=())
    terms = server.followers["n2"].terms
    limit_s = FAR_BEHIND_ENTRIES * HEARTBEAT_S
    calls_max = limit_s * IDLE_CALLS_MAX  # ends an endless exchange of rejections, which is slow to simulate
    server.wait(limit_s, lambda: terms[1:] or len(server.sent) > calls_max)
    with advice.hinting(advice.SENDS_A_BATCH):
        problem = t"n2 lacks {FAR_BEHIND_ENTRIES} entries, but n1 sends it none of them."
        expect(len(terms) > 1, problem, decided="sent", stalls=server.raft.role == "leader")


def late_replies(lab: Lab) -> None:
    """§5.3: match_index never decreases, and a leader ignores replies from earlier terms.

    Hint: Replies may arrive late or out of order, even from an earlier term.
    """
    server = lab.server(servers=5)
    _lead_through(server, 3)
    deliver_late_reply = server.delay_acknowledgment("n4", 3)
    _lead_again(server, 3)

    server.acknowledge("n2", 3)
    server.acknowledge("n2", 1)
    deliver_late_reply()
    with advice.hinting(advice.IGNORES_OLD_REPLY):
        server.is_now("n4's reply is from an earlier term, and those entries have been overwritten", commit_index=0)

    server.receive("n5", VoteReply(server.raft.current_term, True))
    server.acknowledge("n3", 3)
    with advice.hinting(advice.KEEPS_PROGRESS):
        server.is_now("3 of 5 servers (n1, n2 and n3) have the entries", commit_index=3)

    because = "no follower has acknowledged an entry in this term"
    with advice.hinting(advice.IGNORES_OLD_REPLY):
        check_all(lab, cases(AppendReply, OLDER, TERM), lambda server, _: server.is_now(because, commit_index=0))


# -- clusters: the scenarios of the MIT 6.5840 labs, part 3B -----------------------------------------------------------


def rpc_bytes(lab: Lab) -> None:
    """§5.3: all servers apply the commands, and the leader does not keep resending its whole log.

    Hint: Advance next_index after a successful reply. Followers learn the commit index from the next AppendEntries.
    """
    cluster = lab.cluster(3)
    cluster.one(3)
    before_bytes = cluster.sent_bytes()
    for number in range(COMMANDS):
        cluster.one(3, f"{number}".encode().rjust(_COMMAND_BYTES))
    spent_bytes = cluster.sent_bytes() - before_bytes
    needed_bytes = COMMANDS * _COMMAND_BYTES * 2  # for two followers
    problem = t"The servers sent {spent_bytes:,} bytes to replicate {needed_bytes:,} bytes of commands."
    expect(spent_bytes <= COPIES_MAX * needed_bytes, problem)


def fail_no_agree(lab: Lab) -> None:
    """§5.3: two of five servers cannot commit anything; the cluster resumes when the other three reconnect.

    Hint: Resend AppendEntries with every heartbeat until the follower replies.
    """
    cluster = lab.cluster(5)
    cluster.one(5)
    leader = cluster.leader()
    away = cluster.others(leader)[:3]
    cluster.disconnect(*away)
    with advice.hinting(advice.MORE_THAN_HALF):
        _stays_uncommitted(cluster, leader)
    cluster.connect(*away)
    cluster.one(5)


def concurrent_starts(lab: Lab) -> None:
    """§5.3: the leader accepts new commands while earlier ones are uncommitted, and gives each its own index.

    Hint: on_command appends the command and returns at once, however many entries are still uncommitted.
    """
    cluster = lab.cluster(3)
    leader = cluster.leader()
    cluster.one(3)
    commands = [cluster.command() for _ in range(5)]
    indexes = [cluster.start(leader, command) for command in commands]
    expect_progress(
        len(set(indexes) - {0}) == 5,
        t"Five commands were assigned the indexes {indexes}; expected five different indexes.",
    )

    cluster.one(3)
    for index, command in zip(indexes, commands, strict=True):
        problem = t"The command at index {index} was not applied by all servers."
        expect_progress(cluster.agreed(index, command) == 3, problem)


def backup(lab: Lab) -> None:
    """§5.3: a server that rejoins receives the entries it missed, and its conflicting entries are overwritten.

    Hint: When it rejects a request, a follower can report where the logs may match, so the leader can skip a whole term
    at a time.
    """
    _shorter_log_wins(lab)

    cluster = lab.cluster(5)
    cluster.one(5)

    first = cluster.leader()
    (partner, *trio) = cluster.others(first)
    cluster.disconnect(*trio)
    lost = [cluster.command() for _ in range(2 * CONFLICTS)]
    for command in lost[:CONFLICTS]:
        cluster.start(first, command)
    cluster.wait(ELECTION_S / 2)

    cluster.disconnect(first, partner)
    cluster.connect(*trio)
    cluster.some(CONFLICTS, servers=3)

    second = cluster.leader()
    other = next(name for name in trio if name != second)
    cluster.disconnect(other)
    for command in lost[CONFLICTS:]:
        cluster.start(second, command)
    cluster.wait(ELECTION_S / 2)

    cluster.disconnect(*cluster.names)
    cluster.connect(first, partner, other)
    cluster.one(3)
    cluster.connect()
    cluster.one(5)

    problem = "A command sent to a disconnected leader was committed."
    with advice.hinting(advice.MORE_THAN_HALF):
        expect(not set(lost) & set(cluster.committed_commands()), problem, unsafe=True)


def _shorter_log_wins(lab: Lab) -> None:
    """Leave a former leader with a server whose log is shorter, but from a later term. Only that server can win."""
    cluster = lab.cluster(3)
    cluster.one(3)
    first = cluster.leader()
    cluster.disconnect(first)
    for _ in range(5):
        cluster.start(first)
    cluster.one(2)

    cluster.disconnect(cluster.leader())
    cluster.connect(first)
    cluster.one(2)


def count(lab: Lab) -> None:
    """§5.3: traffic stays low: at most 200 requests for ten commands, and 200 per second when idle.

    Hint: A successful reply needs no follow-up message. Send the next heartbeat only when the timer expires.
    """
    cluster = lab.cluster(3)
    leader = cluster.leader()
    with advice.hinting(advice.SENDS_ENTRIES[1]):
        cluster.one(3)

    before = cluster.calls()
    for _ in range(10):
        cluster.start(leader)
    cluster.wait_applied(leader)
    calls = cluster.calls() - before
    if calls > AGREEMENT_CALLS_MAX:
        raise TooManyMessagesError(Text(t"Replicating ten commands took {calls} requests."))

    before = cluster.calls()
    cluster.wait(1.0)
    calls = cluster.calls() - before
    if calls > IDLE_CALLS_MAX:
        raise TooManyMessagesError(Text(t"The servers sent {calls} requests in one second while idle."))


def _stays_uncommitted(cluster: LessonCluster, leader: str) -> None:
    """Check that a leader without a majority does not commit a command that it accepts."""
    command = cluster.command()
    index = cluster.start(leader, command)
    cluster.wait(2 * ELECTION_S)
    problem = t"{leader} committed entry {index} without a majority."
    expect(not (index and cluster.agreed(index, command)), problem, unsafe=True)
