// Package raft is a key-value store that is replicated with Raft. It has no snapshots.
package raft

import (
	"errors"
	"log"
	"sync"
	"time"
)

const (
	tick            = 10 * time.Millisecond
	heartbeat       = 50 * time.Millisecond
	electionTimeout = time.Second // the minimum; each timeout is up to twice as long
	maxBatch        = 500         // entries per request
	nobody          = -1
)

var (
	ErrNotLeader = errors.New("this node is not the leader")
	ErrUnknown   = errors.New("the leader changed, and the operation may still be committed")
)

type role int

const (
	follower role = iota
	candidate
	leader
)

// Command is a read or a write. Reads also go through the log, so they are never stale.
type Command struct {
	Write      bool
	Key, Value string
}

type Entry struct {
	Term    int
	Command Command
}

// Reply answers both RPCs. After AppendEntries, the leader continues with the entry after End.
type Reply struct {
	Term, End int
	Ok        bool
}

type Node struct {
	mutex sync.Mutex // guards all fields
	*storage
	me, size int
	role     role

	electionAt time.Time
	heardAt    time.Time    // the last request from a leader
	votes      map[int]bool // the nodes that voted for this candidate

	sent, match []int // per node: the index that the next request follows, and the last index known to be stored
	commit      int
	data        map[string]string
	waiting     map[int]chan string // the clients, by the index of their entry
}

// Start restores node number `me` from the directory and runs it. The addresses include its own.
func Start(me int, addresses []string, directory string) (*Node, error) {
	stored, err := openStorage(directory)
	if err != nil {
		return nil, err
	}
	log.Printf("node %d starts in term %d with %d entries", me, stored.term, len(stored.log))

	n := &Node{storage: stored, me: me, size: len(addresses), data: map[string]string{}, waiting: map[int]chan string{}}
	n.delayElection()
	go n.watchLeader()
	for id, address := range addresses {
		if id != me {
			go n.talk(id, &peer{address: address})
		}
	}
	return n, nil
}

// Submit waits until the command is committed, and returns the value of its key.
func (n *Node) Submit(command Command) (string, error) {
	n.mutex.Lock()
	if n.role != leader {
		n.mutex.Unlock()
		return "", ErrNotLeader
	}
	done := make(chan string, 1)
	n.waiting[len(n.log)+1] = done
	n.propose(command)
	n.mutex.Unlock()

	if value, committed := <-done; committed {
		return value, nil
	}
	return "", ErrUnknown
}

// talk sends all requests for one other node, one at a time.
func (n *Node) talk(id int, to *peer) {
	var lastRequest time.Time
	for range time.Tick(tick) {
		n.mutex.Lock()
		due := time.Since(lastRequest) >= heartbeat
		if n.role == leader && (due || n.match[id] < len(n.log)) {
			lastRequest = time.Now()
			n.replicate(id, to)
		} else if n.role == candidate && due && !n.votes[id] {
			lastRequest = time.Now()
			n.askForVote(id, to)
		}
		n.mutex.Unlock()
	}
}

// request releases the mutex during the call. It returns nil if the call fails or the reply is outdated.
func (n *Node) request(to *peer, method string, args any) *Reply {
	term, role := n.term, n.role
	n.mutex.Unlock()
	reply := to.call(method, args)
	n.mutex.Lock()

	if reply != nil {
		n.observeTerm(reply.Term)
	}
	if n.term != term || n.role != role {
		return nil
	}
	return reply
}

// observeTerm makes this node a follower if the term is newer than its own.
func (n *Node) observeTerm(term int) {
	if term <= n.term {
		return
	}
	if n.role == leader {
		log.Printf("no longer the leader in term %d", term)
		n.delayElection()
	}
	n.role = follower
	n.saveVote(term, nobody)
	for index, done := range n.waiting {
		close(done)
		delete(n.waiting, index)
	}
}

// apply executes the entries up to the commit index and responds to their clients.
func (n *Node) apply(commit int) {
	for ; n.commit < commit; n.commit++ {
		command := n.log[n.commit].Command
		if command.Write {
			n.data[command.Key] = command.Value
		}
		if done, ok := n.waiting[n.commit+1]; ok {
			done <- n.data[command.Key]
			delete(n.waiting, n.commit+1)
		}
	}
}
