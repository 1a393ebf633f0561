// Package peer runs one instance of a solution.
//
// It uses reflection, because the course has moved ApplyMsg and Persister between packages and has added and removed
// methods over the years.
package peer

import (
	"fmt"
	"reflect"
	"runtime"

	"lab/labrpc"
	"lab/raft"
)

// A Disk is the contents of a Persister.
type Disk struct {
	State, Snapshot []byte
}

// Applied is a message on the apply channel: a command, or a snapshot up to Index.
type Applied struct {
	Index      int
	Command    any
	IsSnapshot bool
	Snapshot   []byte
}

// Raft lists the methods that every edition of the lab requires.
type Raft interface {
	Start(command any) (index int, term int, isLeader bool)
	GetState() (term int, isLeader bool)
}

// The build adds this method to the solution's Persister.
type persister interface {
	RaftlabOpen(state, snapshot []byte, saved func(state, snapshot []byte))
}

// A Peer is a running instance.
type Peer struct {
	Raft
	applyCh reflect.Value
}

// Make starts an instance with this disk. Each of the solution's saves blocks until save returns.
func Make(transports []labrpc.Transport, me int, disk Disk, save func(Disk)) *Peer {
	ends := make([]*labrpc.ClientEnd, len(transports))
	for i, transport := range transports {
		ends[i] = &labrpc.ClientEnd{Transport: transport}
	}
	constructor := reflect.ValueOf(raft.Make)
	storage := reflect.New(constructor.Type().In(2).Elem())
	storage.Interface().(persister).RaftlabOpen(disk.State, disk.Snapshot, func(state, snapshot []byte) {
		save(Disk{state, snapshot})
	})
	applyCh := reflect.MakeChan(reflect.ChanOf(reflect.BothDir, constructor.Type().In(3).Elem()), 0)
	made := constructor.Call([]reflect.Value{reflect.ValueOf(ends), reflect.ValueOf(me), storage, applyCh})
	return &Peer{made[0].Interface().(Raft), applyCh}
}

// Apply passes each command and snapshot to the service, until the solution closes the apply channel.
func (p *Peer) Apply(service func(Applied)) {
	for {
		message, isOpen := p.applyCh.Recv()
		if !isOpen {
			return
		}
		if field[bool](message, "SnapshotValid") {
			index, snapshot := field[int](message, "SnapshotIndex"), field[[]byte](message, "Snapshot")
			if p.acceptsSnapshot(field[int](message, "SnapshotTerm"), index, snapshot) {
				service(Applied{Index: index, IsSnapshot: true, Snapshot: snapshot})
			}
		} else if field[bool](message, "CommandValid") {
			service(Applied{Index: field[int](message, "CommandIndex"), Command: field[any](message, "Command")})
		}
	}
}

// field returns the zero value if the solution's ApplyMsg has no such field.
func field[T any](message reflect.Value, name string) (value T) {
	if found := message.FieldByName(name); found.IsValid() {
		value, _ = found.Interface().(T)
	}
	return value
}

// ConditionalInstaller is a Raft of 2021 or 2022, which the service asks before it installs a snapshot.
type ConditionalInstaller interface{ CondInstallSnapshot(int, int, []byte) bool }

func (p *Peer) acceptsSnapshot(term, index int, snapshot []byte) bool {
	asked, ok := p.Raft.(ConditionalInstaller)
	return !ok || asked.CondInstallSnapshot(term, index, snapshot)
}

// Snapshot does nothing if the solution has no snapshots.
func (p *Peer) Snapshot(index int, snapshot []byte) {
	if compacting, ok := p.Raft.(interface{ Snapshot(int, []byte) }); ok {
		compacting.Snapshot(index, snapshot)
	}
}

// Kill does nothing if the solution has no such method, as in the labs since 2026.
func (p *Peer) Kill() {
	if killable, ok := p.Raft.(interface{ Kill() }); ok {
		killable.Kill()
	}
}

// NewMessages returns pointers to empty arguments and an empty reply of an RPC handler.
func (p *Peer) NewMessages(method string) (args, reply any) {
	handler := p.handler(method).Type()
	argsType := handler.In(0)
	if argsType.Kind() == reflect.Pointer {
		argsType = argsType.Elem()
	}
	return reflect.New(argsType).Interface(), reflect.New(handler.In(1).Elem()).Interface()
}

// Handle runs an RPC handler and returns its encoded reply.
func (p *Peer) Handle(method string, encoded []byte) []byte {
	handler := p.handler(method)
	args, reply := p.NewMessages(method)
	labrpc.Decode(encoded, args)
	passed := reflect.ValueOf(args)
	if handler.Type().In(0).Kind() != reflect.Pointer {
		passed = passed.Elem()
	}
	handler.Call([]reflect.Value{passed, reflect.ValueOf(reply)})
	return labrpc.Encode(reply)
}

// Definition returns the first line of a method of the solution.
func (p *Peer) Definition(method string) (file string, line int) {
	found, _ := reflect.TypeOf(p.Raft).MethodByName(method)
	return runtime.FuncForPC(found.Func.Pointer()).FileLine(found.Func.Pointer())
}

func (p *Peer) handler(method string) reflect.Value {
	found := reflect.ValueOf(p.Raft).MethodByName(method)
	if !found.IsValid() || found.Type().NumIn() != 2 {
		panic(fmt.Sprintf("the solution calls the RPC %s, but has no handler %[1]s(args, reply)", method))
	}
	return found
}
