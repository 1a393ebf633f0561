package tester

// The build adds this file, the field raftlabSave and the calls to raftlabSaved to the solution's own Persister, so
// that any methods a student has added or changed keep working.

func (p *Persister) RaftlabOpen(state, snapshot []byte, save func(state, snapshot []byte)) {
	p.raftstate, p.snapshot, p.raftlabSave = state, snapshot, save
}

func (p *Persister) raftlabSaved() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.raftlabSave != nil {
		p.raftlabSave(p.raftstate, p.snapshot)
	}
}
