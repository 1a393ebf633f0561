// Package raftapi stands in for the course's package if a solution comes without it.
package raftapi

// Raft has only the methods that the lab required in every year.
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
