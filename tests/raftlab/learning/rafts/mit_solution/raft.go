// Package raft is a solution for the interface of the MIT 6.5840 lab since 2025, written for these tests.
package raft

import (
	"bytes"
	"math/rand"
	"sync"
	"time"

	"6.5840/labgob"
	"6.5840/labrpc"
	"6.5840/raftapi"
	tester "6.5840/tester1"
)

const (
	follower = iota
	candidate
	leader

	nobody    = -1
	heartbeat = 100 * time.Millisecond
)

type Entry struct {
	Term    int
	Command any
}

type Raft struct {
	mu        sync.Mutex
	committed *sync.Cond
	peers     []*labrpc.ClientEnd
	persister *tester.Persister
	me        int

	currentTerm int
	votedFor    int
	log         []Entry // log[0] is the last entry of the snapshot
	base        int     // the index of log[0]
	snapshot    []byte

	role                     int
	deadline                 time.Time // of the election timer, or of the next heartbeat
	commitIndex, lastApplied int
	nextIndex, matchIndex    []int
}

func Make(peers []*labrpc.ClientEnd, me int, persister *tester.Persister, applyCh chan raftapi.ApplyMsg) raftapi.Raft {
	rf := &Raft{peers: peers, persister: persister, me: me, votedFor: nobody, log: []Entry{{}}}
	rf.committed = sync.NewCond(&rf.mu)
	rf.restore()
	rf.commitIndex, rf.lastApplied = rf.base, rf.base
	rf.resetTimer()
	go rf.tick()
	go rf.apply(applyCh)
	return rf
}

func (rf *Raft) GetState() (int, bool) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	return rf.currentTerm, rf.role == leader
}

func (rf *Raft) Start(command any) (int, int, bool) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if rf.role != leader {
		return 0, rf.currentTerm, false
	}
	rf.log = append(rf.log, Entry{rf.currentTerm, command})
	rf.persist() // the leader's own copy
	rf.broadcast()
	return rf.lastIndex(), rf.currentTerm, true
}

func (rf *Raft) lastIndex() int       { return rf.base + len(rf.log) - 1 }
func (rf *Raft) termAt(index int) int { return rf.log[index-rf.base].Term }

func (rf *Raft) persist() {
	var state bytes.Buffer
	encoder := labgob.NewEncoder(&state)
	for _, part := range []any{rf.currentTerm, rf.votedFor, rf.base, rf.log} {
		encoder.Encode(part)
	}
	rf.persister.Save(state.Bytes(), rf.snapshot)
}

func (rf *Raft) restore() {
	decoder := labgob.NewDecoder(bytes.NewReader(rf.persister.ReadRaftState()))
	for _, part := range []any{&rf.currentTerm, &rf.votedFor, &rf.base, &rf.log} {
		decoder.Decode(part)
	}
	rf.snapshot = rf.persister.ReadSnapshot()
}

func (rf *Raft) resetTimer() {
	rf.deadline = time.Now().Add(time.Duration(300+rand.Intn(300)) * time.Millisecond)
}

func (rf *Raft) observeTerm(term int) {
	if term <= rf.currentTerm {
		return
	}
	if rf.role == leader {
		rf.resetTimer()
	}
	rf.currentTerm, rf.votedFor, rf.role = term, nobody, follower
	rf.persist()
}

// follow returns whether a request is from the leader of the current term.
func (rf *Raft) follow(term int) bool {
	rf.observeTerm(term)
	if term < rf.currentTerm {
		return false
	}
	rf.role = follower
	rf.resetTimer()
	return true
}

func (rf *Raft) tick() {
	for {
		time.Sleep(20 * time.Millisecond)
		rf.mu.Lock()
		if isDue := time.Now().After(rf.deadline); isDue && rf.role == leader {
			rf.broadcast()
		} else if isDue {
			rf.campaign()
		}
		rf.mu.Unlock()
	}
}

func (rf *Raft) apply(applyCh chan raftapi.ApplyMsg) {
	for {
		rf.mu.Lock()
		for rf.lastApplied >= rf.commitIndex {
			rf.committed.Wait()
		}
		var message raftapi.ApplyMsg
		if rf.lastApplied < rf.base {
			rf.lastApplied = rf.base
			message.SnapshotValid, message.Snapshot = true, rf.snapshot
			message.SnapshotIndex, message.SnapshotTerm = rf.base, rf.log[0].Term
		} else {
			rf.lastApplied++
			message.CommandValid, message.CommandIndex = true, rf.lastApplied
			message.Command = rf.log[rf.lastApplied-rf.base].Command
		}
		rf.mu.Unlock()
		applyCh <- message
	}
}

func (rf *Raft) commit(index int) {
	if index > rf.commitIndex {
		rf.commitIndex = index
		rf.committed.Signal()
	}
}
