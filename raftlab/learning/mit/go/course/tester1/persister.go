package tester

import (
	"bytes"
	"sync"
)

// Persister stands in for the course's type if a solution does not include it. It covers every edition.
type Persister struct {
	mu                  sync.Mutex
	raftstate, snapshot []byte
}

func (p *Persister) Save(state, snapshot []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.raftstate, p.snapshot = bytes.Clone(state), bytes.Clone(snapshot)
}

func (p *Persister) SaveStateAndSnapshot(state, snapshot []byte) {
	p.Save(state, snapshot)
}

func (p *Persister) SaveRaftState(state []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.raftstate = bytes.Clone(state)
}

func (p *Persister) ReadRaftState() []byte { return p.read(&p.raftstate) }
func (p *Persister) ReadSnapshot() []byte  { return p.read(&p.snapshot) }
func (p *Persister) RaftStateSize() int    { return len(p.ReadRaftState()) }
func (p *Persister) SnapshotSize() int     { return len(p.ReadSnapshot()) }

func (p *Persister) read(part *[]byte) []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	return append([]byte{}, *part...)
}
