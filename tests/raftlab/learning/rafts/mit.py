"""The solution in mit_solution/, in the layouts of the course and with injected bugs."""

from pathlib import Path
from typing import NamedTuple

SOLUTION = Path(__file__).with_name("mit_solution")
BUG_VARIABLE = "INJECTED_BUG"  # the names of the active bugs, joined with "+"

Sources = dict[str, str]


class Bug(NamedTuple):
    """`wrong` replaces `correct`. In it, BUG is true if the environment selects this bug, so one build has them all."""

    name: str
    correct: str
    wrong: str
    scenario: str
    problem: str


def skipping(statement: str) -> tuple[str, str]:
    return statement, f"if !BUG {{ {statement.partition(' //')[0]} }}"


def adding(before: str, statement: str) -> tuple[str, str]:
    return before, f"if BUG {{ {statement} }}; {before}"


BUGS = [
    Bug("votes twice", "&& isFree", "&& (isFree || BUG)", "OneVote", "vote_granted=True; expected False"),
    Bug(
        "forgets its vote when it steps down",
        *adding("rf.role = follower\n", "rf.votedFor = nobody"),
        "OneVote",
        "n1 receives AppendEntries as a follower in term 9: n1 replies vote_granted=True",
    ),
    Bug(
        "restarts its timer for an old leader",
        *adding("reply.Term, reply.Next = rf.currentTerm", "rf.resetTimer()"),
        "ElectionTimer",
        "even though n2 is a stale leader",
    ),
    Bug(
        "counts votes of an earlier term",
        "&& rf.currentTerm == args.Term {\n\t\tif *votes",
        "&& (rf.currentTerm == args.Term || BUG) {\n\t\tif *votes",
        "CountVotes",
        "role is 'leader'; expected 'candidate'",
    ),
    Bug(
        "ignores the term of a reply",
        *skipping("rf.observeTerm(reply.Term) // of a follower"),
        "StepDown",
        "AppendReply as a leader",
    ),
    Bug("starts no election", *skipping("go rf.tick()"), "InitialElection", "did not elect a leader within 10 s"),
    Bug(
        "starts no second election",
        "else if isDue {",
        "else if isDue && !(BUG && rf.role == candidate) {",
        "StartElection",
        "n1 does not start a second election within 10 s.",
    ),
    Bug("needs no votes", *adding("votes := 1", "rf.lead()"), "ManyElections", "are leaders in term"),
    Bug(
        "votes for a stale log",
        "&& isUpToDate",
        "&& (isUpToDate || BUG)",
        "UpToDateLog",
        "ends with entry 4 from term 3",
    ),
    Bug(
        "does not compare the previous term",
        "!= args.PrevLogTerm {",
        "!= args.PrevLogTerm && !BUG {",
        "ConsistencyCheck",
        "success=True; expected False",
    ),
    Bug(
        "truncates on every request",
        *adding("for offset, entry := range", "rf.log = rf.log[:args.PrevLogIndex+1-rf.base]"),
        "LateRequest",
        "n1's log ends with entry 2 from term 9; expected entry 3 from term 9",
    ),
    Bug(
        "commits beyond the last new entry",
        *adding("rf.commit(min(args.LeaderCommit, verified))", "rf.commit(min(args.LeaderCommit, rf.lastIndex()))"),
        "FollowerCommits",
        "commit_index is 4; expected 0",
    ),
    Bug(
        "commits with a minority",
        *adding("if stored > rf.commitIndex", "stored = sorted[len(sorted)-2]"),
        "MajorityCommits",
        "2 of 5 servers",
    ),
    Bug(
        "never goes back",
        *skipping("rf.nextIndex[peer] = min(max(reply.Next, rf.matchIndex[peer]+1), rf.lastIndex()+1)"),
        "TryEarlierEntries",
        "does not send it all the entries",
    ),
    Bug(
        "commits alone",
        *adding("return rf.lastIndex(), rf.currentTerm, true", "rf.commit(rf.lastIndex())"),
        "Backup",
        "where n",
    ),
    Bug(
        "skips an index",
        *adding("rf.lastApplied++", "rf.lastApplied = rf.commitIndex - 1"),
        "ConcurrentStarts",
        "after index",
    ),
    Bug(
        "sends the whole log",
        *adding("if previous < rf.base {", "previous = rf.base"),
        "RPCBytes",
        "bytes to replicate 300,000 bytes of commands",
    ),
    Bug(
        "deadlocks in Start",
        *adding("rf.log = append(rf.log, Entry{rf.currentTerm, command})", "rf.GetState()"),
        "ConcurrentStarts",
        "Start does not return",
    ),
    Bug("restores nothing", *skipping("rf.restore()"), "UseStoredState", "current_term is 0; expected 5"),
    Bug("does not save its vote", *skipping("rf.persist() // the vote"), "SaveVote", "votes again after a restart"),
    Bug("does not save entries", *skipping("rf.persist() // the new entries"), "SaveEntries", "acknowledges entry 6"),
    Bug(
        "does not save its copy", *skipping("rf.persist() // the leader's own copy"), "SaveAsLeader", "ends at entry 0"
    ),
    Bug(
        "commits entries of earlier terms",
        "&& rf.termAt(stored) == rf.currentTerm",
        "&& (rf.termAt(stored) == rf.currentTerm || BUG)",
        "CommitOwnTerm",
        "as in Figure 8",
    ),
    Bug(
        "keeps entries that conflict with a snapshot",
        "&& rf.termAt(index) == term",
        "&& (rf.termAt(index) == term || BUG)",
        "Install",
        "ends with entry 6 from term 1; expected entry 5 from term 3",
    ),
    Bug(
        "sends no snapshot",
        *adding("go rf.sendSnapshot(", "return"),
        "SendSnapshot",
        "does not send it a snapshot",
    ),
    Bug(
        "keeps its whole log",
        "if index > rf.base {",
        "if index > rf.base && !BUG {",
        "SnapshotBasic",
        "a snapshot is taken every 10 entries",
    ),
    Bug(
        "damages the snapshot",
        *adding("rf.log, rf.base, rf.snapshot = log", 'snapshot = []byte("?")'),
        "SnapshotAllCrash",
        "did not take that snapshot at that index",
    ),
    Bug(
        "stays leader if the consistency check fails",
        *adding(
            "isCurrent := rf.follow",
            "if rf.role == leader && args.PrevLogIndex > rf.lastIndex() { defer func() { rf.role = leader }() }",
        ),
        "StepDown",
        "n1 receives AppendEntries as a leader in term 9: role is 'leader'",
    ),
    Bug("clears its vote in Make", *adding("go rf.apply(", "rf.votedFor = nobody"), "SaveVote", "or Make loses it"),
    Bug(
        "votes in a stale term",
        "if args.Term == rf.currentTerm",
        "if (args.Term == rf.currentTerm || BUG)",
        "OlderTerm",
        "vote_granted=True",
    ),
    Bug(
        "discards its log for every snapshot",
        *adding("rf.compact(args.LastIncludedIndex", "rf.log = rf.log[:1]"),
        "Install",
        "ends with entry 5 from term 3; expected entry 7",
    ),
    Bug(
        "applies commands and snapshots from two goroutines",
        *adding(
            "rf.mu.Unlock()\n\t\tapplyCh <- message",
            "if message.CommandValid { batch := []raftapi.ApplyMsg{message}; for rf.lastApplied < rf.commitIndex { "
            "rf.lastApplied++; message.CommandIndex = rf.lastApplied; "
            "message.Command = rf.log[rf.lastApplied-rf.base].Command; batch = append(batch, message) }; "
            "go func() { for _, each := range batch { applyCh <- each } }(); rf.mu.Unlock(); continue }",
        ),
        "Install",
        "after index 5",
    ),
    Bug(
        "commits entries of earlier terms that it had to send",
        *adding("rf.matchIndex[peer] = max(", "if index >= rf.nextIndex[peer] && peer == 2 { rf.commit(index) }"),
        "CommitOwnTerm",
        "as in Figure 8",
    ),
    Bug(
        "commits too much and then panics",
        *adding(
            "reply.Success, reply.Next = true",
            "_ = rf.log[verified-rf.commitIndex]; rf.commit(min(args.LeaderCommit, rf.lastIndex()))",
        ),
        "FollowerCommits",
        "commit_index is 4; expected 0",
    ),
    Bug(
        "does not save the leader's snapshot",
        *adding("if rf.follow(args.Term) &&", "defer rf.persister.Save(rf.persister.ReadRaftState(), rf.snapshot)"),
        "Install",
        "does not persist it",
    ),
    Bug(
        "ignores the term of a snapshot",
        *adding("if rf.follow(args.Term) &&", "args.Term = rf.currentTerm"),
        "Install",
        "current_term is 3; expected 4",
    ),
    Bug(
        "counts replies of an earlier term",
        "if rf.currentTerm != args.Term {",
        "if rf.currentTerm != args.Term && !(BUG && rf.role == leader) {",
        "MajorityCommits",
        "commit_index is 3; expected 0",
    ),
    Bug(
        "counts only equal match indexes",
        *adding("rf.commit(stored)", "if sorted[len(sorted)-2] != stored { return }"),
        "MajorityCommits",
        "3 of 5 servers",
    ),
    Bug(
        "keeps its vote when AppendEntries raises the term",
        *adding("isCurrent := rf.follow", "defer func(vote int) { rf.votedFor = vote }(rf.votedFor)"),
        "NewerTerm",
        "has not voted in term 11",
    ),
    Bug(
        "sees a higher term only in replies to heartbeats",
        'var reply AppendEntriesReply\n\tif !rf.peers[peer].Call("Raft.AppendEntries", &args, &reply)',
        'var reply AppendEntriesReply\n\tif !rf.peers[peer].Call("Raft.AppendEntries", &args, &reply) '
        "|| BUG && len(args.Entries) > 0 && reply.Term > args.Term",
        "MajorityCommits",
        "n3 is in term 7",
    ),
    Bug(
        "does not restart its long timer for a vote",
        *adding(
            "lastTerm := rf.termAt",
            "old := rf.deadline; if rf.nextIndex == nil { rf.nextIndex, old = []int{}, old.Add(20 * heartbeat) }; "
            "defer func() { rf.deadline = old }()",
        ),
        "ElectionTimer",
        "granted a vote only",
    ),
]

SELECTOR = f"""package raft

import ("os"; "slices"; "strings")

func bug(name string) bool {{ return slices.Contains(strings.Split(os.Getenv("{BUG_VARIABLE}"), "+"), name) }}
"""

# As a student may have extended it: a snapshot of nil keeps the old one.
OWN_PERSISTER = """package raft

import "sync"

type Persister struct {
	mu sync.Mutex
	raftstate, snapshot []byte
}

func (ps *Persister) SaveBoth(state, snapshot []byte) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	ps.raftstate = state
	if snapshot != nil {
		ps.snapshot = snapshot
	}
}

func (ps *Persister) ReadRaftState() []byte { return ps.raftstate }
func (ps *Persister) ReadSnapshot() []byte { return ps.snapshot }

type ApplyMsg struct {
	CommandValid bool
	Command interface{}
	CommandIndex int
}
"""
TESTER = 'package raft\n\nimport "testing"\n\ntype config struct { t *testing.T; net *labrpc.Network }\n'


def sources() -> Sources:
    return {file.name: file.read_text() for file in SOLUTION.glob("*.go")}


def edited(files: Sources, old: str, new: str) -> Sources:
    assert any(old in text for text in files.values()), f"the solution no longer has: {old}"
    return {name: text.replace(old, new) for name, text in files.items()}


def write(folder: Path, files: Sources) -> Path:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return folder


def with_bugs(*bugs: Bug) -> Sources:
    files = sources()
    for bug in bugs:
        assert sum(text.count(bug.correct) for text in files.values()) == 1, bug.name
        files = edited(files, bug.correct, bug.wrong.replace("BUG", f'bug("{bug.name}")'))
    return files | {"bug.go": SELECTOR}


def before_2025() -> Sources:
    """A repository of that layout, with a solution of parts A to C that has its own names and its own Persister."""
    files = {name: text for name, text in sources().items() if name != "snapshot.go"}
    raft, replication = files["raft.go"], files["replication.go"]
    for old, new in (
        (raft[raft.index("\t\tif rf.lastApplied < rf.base") : raft.index("\t\t\trf.lastApplied++")], "{\n"),
        (replication[replication.index("\tif previous < rf.base") : replication.index("\tentries := ")], ""),
        ('\t"6.5840/raftapi"\n\ttester "6.5840/tester1"\n', '\t"6.5840/own/timeouts"\n'),
        ("100 * time.Millisecond", "timeouts.Heartbeat * time.Millisecond"),
        ("raftapi.Raft", "*Raft"),
        ("raftapi.", ""),
        ("tester.", ""),
        ("persister.Save(", "persister.SaveBoth("),
        ("6.5840/", "6.824/"),
        ("AppendEntries", "Replicate"),
        ("LeaderCommit", "CommittedIdx"),
        ("VoteGranted", "Granted"),
    ):
        files = edited(files, old, new)
    files |= {"persister.go": OWN_PERSISTER, "config.go": TESTER}
    return {f"src/raft/{name}": text for name, text in files.items()} | {
        "src/go.mod": "module 6.824\n\ngo 1.15\n",
        "src/own/timeouts/timeouts.go": "package timeouts\n\nconst Heartbeat = 100\n",
        "src/main/mrworker.go": "package main\n\nfunc main() {}\n",
    }
