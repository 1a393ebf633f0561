// Package raftapi stands in for the course's package if a solution does not include it.
package raftapi

// Raft lists only the methods that every edition of the lab requires.
type Raft interface {
	GetState() (term int, isLeader bool)
	Start(command any) (index int, term int, isLeader bool)
}

type ApplyMsg struct {
	CommandValid, SnapshotValid               bool
	CommandIndex, SnapshotIndex, SnapshotTerm int
	Command                                   any
	Snapshot                                  []byte
}
