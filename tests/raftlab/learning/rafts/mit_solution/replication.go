package raft

import (
	"slices"
	"time"
)

type AppendEntriesArgs struct {
	Term, LeaderId, PrevLogIndex, PrevLogTerm, LeaderCommit int
	Entries                                                 []Entry
}

type AppendEntriesReply struct {
	Term    int
	Success bool
	Next    int // where the leader should continue
}

func (rf *Raft) AppendEntries(args *AppendEntriesArgs, reply *AppendEntriesReply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	isCurrent := rf.follow(args.Term)
	reply.Term, reply.Next = rf.currentTerm, rf.commitIndex+1
	if !isCurrent || args.PrevLogIndex < rf.base || args.PrevLogIndex > rf.lastIndex() {
		return
	}
	if rf.termAt(args.PrevLogIndex) != args.PrevLogTerm {
		return
	}
	for offset, entry := range args.Entries {
		if index := args.PrevLogIndex + 1 + offset; index > rf.lastIndex() || rf.termAt(index) != entry.Term {
			rf.log = append(rf.log[:index-rf.base], args.Entries[offset:]...)
			rf.persist() // the new entries
			break
		}
	}
	verified := args.PrevLogIndex + len(args.Entries)
	rf.commit(min(args.LeaderCommit, verified))
	reply.Success, reply.Next = true, verified+1
}

func (rf *Raft) broadcast() {
	rf.deadline = time.Now().Add(heartbeat)
	for peer := range rf.peers {
		if peer != rf.me {
			rf.replicate(peer)
		}
	}
}

func (rf *Raft) replicate(peer int) {
	previous := rf.nextIndex[peer] - 1
	if previous < rf.base {
		go rf.sendSnapshot(peer, InstallSnapshotArgs{rf.currentTerm, rf.me, rf.base, rf.log[0].Term, rf.snapshot})
		return
	}
	entries := slices.Clone(rf.log[previous+1-rf.base:])
	go rf.sendEntries(peer, AppendEntriesArgs{rf.currentTerm, rf.me, previous, rf.termAt(previous), rf.commitIndex, entries})
}

func (rf *Raft) sendEntries(peer int, args AppendEntriesArgs) {
	var reply AppendEntriesReply
	if !rf.peers[peer].Call("Raft.AppendEntries", &args, &reply) {
		return
	}
	rf.mu.Lock()
	defer rf.mu.Unlock()
	rf.observeTerm(reply.Term) // of a follower
	if rf.currentTerm != args.Term {
		return
	}
	if reply.Success {
		rf.acknowledge(peer, reply.Next-1)
	} else {
		rf.nextIndex[peer] = min(max(reply.Next, rf.matchIndex[peer]+1), rf.lastIndex()+1)
	}
}

func (rf *Raft) acknowledge(peer, index int) {
	rf.matchIndex[peer] = max(rf.matchIndex[peer], index)
	rf.nextIndex[peer] = rf.matchIndex[peer] + 1
	rf.matchIndex[rf.me] = rf.lastIndex()
	sorted := slices.Clone(rf.matchIndex)
	slices.Sort(sorted)
	stored := sorted[(len(sorted)-1)/2]
	if stored > rf.commitIndex && rf.termAt(stored) == rf.currentTerm {
		rf.commit(stored)
	}
}
