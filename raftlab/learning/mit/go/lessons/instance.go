//go:build go1.25

package main

import (
	"bytes"
	"encoding/json"
	"path/filepath"
	"runtime"
	"time"

	"lab/labrpc"
	"lab/peer"
)

// An instance is one server from its start to its crash. Its RPCs go over the network, or it is scripted: the lessons
// see each call and decide the reply.
type instance struct {
	world     *world
	id, me    int
	networked bool
	made      chan struct{} // closed when Make has returned
	node      *peer.Peer
	poked     chan struct{}
	disk      peer.Disk
	isDead    bool
}

func (w *world) make(r request) {
	// Many solutions seed their generator with the time, so no two may start in the same nanosecond.
	time.Sleep(seconds(w.uniform(1e-6, 1e-4)))
	self := &instance{
		world: w, id: r.Instance, me: r.Me, networked: r.Networked, disk: r.Disk,
		made: make(chan struct{}), poked: make(chan struct{}, 1),
	}
	w.mu.Lock()
	w.instances[self.id] = self
	if self.networked {
		w.members[self.me] = self
	}
	w.mu.Unlock()
	var transports []labrpc.Transport
	for to := range r.Count {
		transports = append(transports, func(method string, args []byte) ([]byte, bool) {
			return self.call(to, method, args)
		})
	}
	if len(r.Disk.Snapshot) > 0 {
		self.restore(r.Disk.Snapshot)
	}
	go func() {
		self.node = peer.Make(transports, self.me, r.Disk, self.save)
		close(self.made)
		go self.observe()
		self.node.Apply(func(message peer.Applied) { self.apply(message, r.SnapshotEntries) })
	}()
}

func (i *instance) peer() *peer.Peer {
	<-i.made
	return i.node
}

func (i *instance) dead() bool {
	i.world.mu.Lock()
	defer i.world.mu.Unlock()
	return i.isDead
}

// emit attaches the disk to each event of a scripted instance, to show what it had saved at that moment.
func (i *instance) emit(kind string, fields event) {
	w := i.world
	w.mu.Lock()
	defer w.mu.Unlock()
	if i.isDead {
		return
	}
	fields["type"], fields["instance"], fields["at_s"] = kind, i.id, w.nowS()
	if !i.networked || kind == "disk" {
		fields["disk"] = event{"state": append([]byte{}, i.disk.State...), "snapshot": append([]byte{}, i.disk.Snapshot...)}
	}
	w.events = append(w.events, fields)
	signal(w.hasEvents)
}

func (i *instance) kill() {
	i.emit("disk", event{})
	i.world.mu.Lock()
	i.isDead = true
	delete(i.world.instances, i.id)
	i.world.mu.Unlock()
	go func() { i.peer().Kill() }()
}

// save never returns after a crash. That also stops most goroutines of a solution that has no Kill.
func (i *instance) save(disk peer.Disk) {
	if i.dead() {
		select {}
	}
	i.world.mu.Lock()
	defer i.world.mu.Unlock()
	i.disk = peer.Disk{State: bytes.Clone(disk.State), Snapshot: bytes.Clone(disk.Snapshot)}
}

func (i *instance) observeSoon() {
	signal(i.poked)
}

// observe runs in its own goroutine, because GetState blocks while the solution holds its lock.
func (i *instance) observe() {
	lastTerm, wasLeader, isFirst := 0, false, true
	for range i.poked {
		if i.dead() {
			return
		}
		if term, isLeader := i.node.GetState(); isFirst || term != lastTerm || isLeader != wasLeader {
			lastTerm, wasLeader, isFirst = term, isLeader, false
			i.emit("state", event{"term": term, "is_leader": isLeader})
		}
	}
}

func (i *instance) start(command string) {
	index, term, isLeader := i.peer().Start(command)
	i.emit("started", event{"index": index, "term": term, "is_leader": isLeader})
}

func (i *instance) apply(message peer.Applied, snapshotEntries int) {
	if message.IsSnapshot {
		i.emit("restored", event{"index": message.Index, "content_index": contentIndex(message.Snapshot)})
		return
	}
	command, _ := message.Command.(string)
	i.emit("applied", event{"index": message.Index, "command": command})
	// A busy service shows whether a snapshot can overtake commands. The lab of 2021 allowed that.
	if _, mayOvertake := i.node.Raft.(peer.ConditionalInstaller); !i.networked && !mayOvertake {
		time.Sleep(time.Millisecond)
	}
	if snapshotEntries > 0 && message.Index > 0 && message.Index%snapshotEntries == 0 && !i.dead() {
		i.snapshot(message.Index)
	}
}

func (i *instance) snapshot(index int) {
	i.peer().Snapshot(index, peer.EncodeSnapshot(index, nil))
}

// restore does what the course's tester does after a restart: the service reads the snapshot itself.
func (i *instance) restore(snapshot []byte) {
	index := contentIndex(snapshot)
	i.emit("restored", event{"index": max(index, 0), "content_index": index})
}

// contentIndex returns -1 for bytes that the service did not write.
func contentIndex(snapshot []byte) int {
	index, _, err := peer.DecodeSnapshot(snapshot)
	if err != nil {
		return -1
	}
	return index
}

func (i *instance) call(to int, method string, args []byte) ([]byte, bool) {
	i.observeSoon()
	if i.dead() {
		time.Sleep(time.Second)
		return nil, false
	}
	if i.networked {
		return i.world.send(i, to, method, args)
	}
	return i.callScript(to, method, args)
}

// handle runs an RPC handler with arguments from the lessons.
func (i *instance) handle(method string, body json.RawMessage) {
	args, reply := i.peer().NewMessages(method)
	checkJSON(json.Unmarshal(body, args))
	labrpc.Decode(i.node.Handle(method, labrpc.Encode(args)), reply)
	file, line := i.node.Definition(method)
	i.emit("replied", event{"reply": reply, "lines": [][]any{{file, line}}})
}

func (i *instance) callScript(to int, method string, encoded []byte) ([]byte, bool) {
	args, reply := i.peer().NewMessages(method)
	labrpc.Decode(encoded, args)
	w, replied := i.world, make(chan json.RawMessage, 1)
	w.mu.Lock()
	number := len(w.openCalls)
	w.openCalls = append(w.openCalls, replied)
	w.mu.Unlock()
	i.emit("called", event{"number": number, "to": to, "method": method, "args": args, "lines": solutionLines()})
	body := <-replied
	if string(body) == "null" {
		return nil, false
	}
	checkJSON(json.Unmarshal(body, reply))
	return labrpc.Encode(reply), true
}

// solutionLines returns the callers in the solution. The build gives only its files absolute paths.
func solutionLines() [][]any {
	lines := [][]any{}
	counters := make([]uintptr, 16)
	frames := runtime.CallersFrames(counters[:runtime.Callers(0, counters)])
	for more := true; more; {
		var frame runtime.Frame
		if frame, more = frames.Next(); filepath.IsAbs(frame.File) {
			lines = append(lines, []any{frame.File, frame.Line})
		}
	}
	return lines
}
