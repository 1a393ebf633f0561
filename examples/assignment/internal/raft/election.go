package raft

import (
	"log"
	"math/rand/v2"
	"time"
)

type VoteArgs struct{ Term, Candidate, LastIndex, LastTerm int }

// RequestVote is the RPC that a candidate calls.
func (n *Node) RequestVote(args VoteArgs, reply *Reply) error {
	n.mutex.Lock()
	defer n.mutex.Unlock()

	// A new pod gets no heartbeats until DNS has its address. It must not depose a working leader meanwhile.
	if n.role == leader || time.Since(n.heardAt) < electionTimeout {
		reply.Term = n.term
		return nil
	}

	n.observeTerm(args.Term)
	lastTerm := n.termAt(len(n.log))
	upToDate := args.LastTerm > lastTerm || args.LastTerm == lastTerm && args.LastIndex >= len(n.log)
	if args.Term == n.term && (n.vote == nobody || n.vote == args.Candidate) && upToDate {
		n.saveVote(n.term, args.Candidate)
		n.delayElection()
		reply.Ok = true
	}
	reply.Term = n.term
	return nil
}

func (n *Node) delayElection() {
	n.electionAt = time.Now().Add(electionTimeout + rand.N(electionTimeout))
}

// watchLeader starts an election whenever the timeout expires.
func (n *Node) watchLeader() {
	for range time.Tick(tick) {
		n.mutex.Lock()
		if n.role != leader && time.Now().After(n.electionAt) {
			n.saveVote(n.term+1, n.me)
			log.Printf("candidate in term %d", n.term)
			n.role, n.votes = candidate, map[int]bool{}
			n.delayElection()
			n.countVote(n.me)
		}
		n.mutex.Unlock()
	}
}

func (n *Node) askForVote(id int, to *peer) {
	args := VoteArgs{Term: n.term, Candidate: n.me, LastIndex: len(n.log), LastTerm: n.termAt(len(n.log))}
	if reply := n.request(to, "RequestVote", args); reply != nil && reply.Ok {
		n.countVote(id)
	}
}

func (n *Node) countVote(id int) {
	n.votes[id] = true
	if len(n.votes) <= n.size/2 {
		return
	}

	log.Printf("leader in term %d", n.term)
	n.role, n.sent, n.match = leader, make([]int, n.size), make([]int, n.size)
	for other := range n.sent {
		n.sent[other] = len(n.log)
	}
	n.propose(Command{}) // entries of earlier terms are committed only with one of this term
}
