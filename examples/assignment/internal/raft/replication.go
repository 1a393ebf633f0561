package raft

import (
	"slices"
	"time"
)

type AppendArgs struct {
	Term, PrevIndex, PrevTerm, Commit int
	Entries                           []Entry
}

// AppendEntries is the RPC that the leader calls.
func (n *Node) AppendEntries(args AppendArgs, reply *Reply) error {
	n.mutex.Lock()
	defer n.mutex.Unlock()

	n.observeTerm(args.Term)
	reply.Term = n.term
	if args.Term < n.term {
		return nil
	}
	n.role, n.heardAt = follower, time.Now()
	n.delayElection()

	if n.termAt(args.PrevIndex) != args.PrevTerm {
		reply.End = max(0, min(len(n.log), args.PrevIndex-maxBatch)) // going back too far is harmless
		return nil
	}

	// Keep the entries that match: a delayed request must not shorten the log.
	for offset, entry := range args.Entries {
		if keep := args.PrevIndex + offset; n.termAt(keep+1) != entry.Term {
			n.saveEntries(keep, args.Entries[offset:]...)
			break
		}
	}
	reply.Ok, reply.End = true, args.PrevIndex+len(args.Entries)
	n.apply(min(args.Commit, reply.End))
	return nil
}

func (n *Node) propose(command Command) {
	n.saveEntries(len(n.log), Entry{Term: n.term, Command: command})
	n.match[n.me] = len(n.log)
	n.advanceCommit()
}

func (n *Node) replicate(id int, to *peer) {
	previous := n.sent[id]
	entries := slices.Clone(n.log[previous:min(len(n.log), previous+maxBatch)])
	args := AppendArgs{Term: n.term, PrevIndex: previous, PrevTerm: n.termAt(previous), Commit: n.commit, Entries: entries}
	reply := n.request(to, "AppendEntries", args)
	if reply == nil {
		return
	}

	n.sent[id] = reply.End
	if reply.Ok {
		n.match[id] = reply.End
		n.advanceCommit()
	}
}

// advanceCommit commits the last entry that a majority has stored, if it is from this term.
func (n *Node) advanceCommit() {
	majority := n.size/2 + 1
	stored := slices.Clone(n.match)
	slices.Sort(stored)
	if index := stored[n.size-majority]; n.termAt(index) == n.term {
		n.apply(index)
	}
}
