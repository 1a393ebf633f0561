// A server like those that students of a course write: Raft over net/rpc, and nothing on disk.
//
//	srvraft raft-0 HOST:PORT HOST:PORT HOST:PORT
package main

import (
	"errors"
	"fmt"
	"math/rand"
	"net"
	"net/rpc"
	"os"
	"sort"
	"strconv"
	"strings"
	"sync"
	"time"
)

const (
	heartbeat = 50 * time.Millisecond
	limit     = 500 * time.Millisecond // for a call to another node
)

type TipoOperacion struct{ Operacion, Clave, Valor string }
type EstadoParcial struct {
	Mandato int
	EsLider bool
	IdLider int
}
type ResultadoRemoto struct {
	ValorADevolver string
	IndiceRegistro int
	EstadoParcial
}
type Entry struct {
	Term      int
	Operation TipoOperacion
}
type VoteArgs struct{ Term, Candidate, LastTerm, Length int }
type AppendArgs struct {
	Term, Leader, Start, Before, Commit int
	Entries                             []Entry
}
type Reply struct {
	Term, End int
	Ok        bool
}

type NodoRaft struct {
	mutex                  sync.Mutex
	me, term, vote, leader int // vote and leader are -1 if there is none
	role                   string
	log                    []Entry
	commit                 int
	data                   map[string]string
	waiting                map[int]chan string // by index of the entry
	votes                  int
	next, match            []int
	peers                  []string
	electionAt             time.Time
}

// SometerOperacionRaft executes an operation, if this node is the leader.
func (n *NodoRaft) SometerOperacionRaft(operation TipoOperacion, result *ResultadoRemoto) error {
	n.mutex.Lock()
	*result = ResultadoRemoto{EstadoParcial: EstadoParcial{n.term, n.role == "leader", n.leader}}
	if !result.EsLider {
		n.mutex.Unlock()
		return nil
	}
	n.log = append(n.log, Entry{n.term, operation})
	done := make(chan string, 1)
	n.waiting[len(n.log)] = done
	result.IndiceRegistro = len(n.log)
	n.mutex.Unlock()
	value, ok := <-done
	if !ok {
		return errors.New("another node leads now, and may commit the operation")
	}
	result.ValorADevolver = value
	return nil
}

func (n *NodoRaft) PedirVoto(args VoteArgs, reply *Reply) error {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	n.follow(args.Term)
	lastTerm := n.termAt(len(n.log))
	complete := args.LastTerm > lastTerm || args.LastTerm == lastTerm && args.Length >= len(n.log)
	if args.Term == n.term && (n.vote == -1 || n.vote == args.Candidate) && complete {
		n.vote = args.Candidate
		n.delayElection()
		reply.Ok = true
	}
	reply.Term = n.term
	return nil
}

func (n *NodoRaft) AppendEntries(args AppendArgs, reply *Reply) error {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	n.follow(args.Term)
	*reply = Reply{Term: n.term, End: min(len(n.log), args.Start-1)}
	if args.Term < n.term {
		return nil
	}
	n.role, n.leader = "follower", args.Leader
	n.delayElection()
	if args.Start > len(n.log) || n.termAt(args.Start) != args.Before {
		return nil
	}
	for number, entry := range args.Entries {
		if index := args.Start + number + 1; n.termAt(index) != entry.Term {
			n.log = append(n.log[:index-1], args.Entries[number:]...)
			break
		}
	}
	*reply = Reply{Term: n.term, Ok: true, End: args.Start + len(args.Entries)}
	n.apply(min(args.Commit, reply.End))
	return nil
}

func (n *NodoRaft) termAt(index int) int {
	if index < 1 || index > len(n.log) {
		return 0
	}
	return n.log[index-1].Term
}

func (n *NodoRaft) delayElection() {
	n.electionAt = time.Now().Add(600*time.Millisecond + time.Duration(rand.Intn(600))*time.Millisecond)
}

func (n *NodoRaft) follow(term int) {
	if term > n.term {
		n.term, n.vote, n.role, n.leader = term, -1, "follower", -1
		for index, done := range n.waiting {
			close(done)
			delete(n.waiting, index)
		}
	}
}

func (n *NodoRaft) apply(commit int) {
	for ; n.commit < commit; n.commit++ {
		operation := n.log[n.commit].Operation
		if operation.Operacion == "escribir" {
			n.data[operation.Clave] = operation.Valor
		}
		if done, ok := n.waiting[n.commit+1]; ok {
			done <- n.data[operation.Clave]
			delete(n.waiting, n.commit+1)
		}
	}
}

// talk asks one node for its vote, or sends it entries.
func (n *NodoRaft) talk(peer int) {
	var client *rpc.Client
	for {
		time.Sleep(heartbeat / 10)
		n.mutex.Lock()
		term, role, start := n.term, n.role, n.next[peer]
		var args any = VoteArgs{term, n.me, n.termAt(len(n.log)), len(n.log)}
		method := "NodoRaft.PedirVoto"
		if role == "leader" {
			method = "NodoRaft.AppendEntries"
			args = AppendArgs{term, n.me, start, n.termAt(start), n.commit, append([]Entry{}, n.log[start:]...)}
		}
		n.mutex.Unlock()
		if role == "follower" {
			continue
		}
		var reply Reply
		if client = call(client, n.peers[peer], method, args, &reply); client == nil {
			continue
		}
		n.mutex.Lock()
		n.follow(reply.Term)
		if n.term == term && n.role == role {
			n.count(peer, reply)
		}
		n.mutex.Unlock()
	}
}

func (n *NodoRaft) count(peer int, reply Reply) {
	if n.role == "candidate" {
		if reply.Ok {
			n.votes |= 1 << peer
		}
		if bits := strings.Count(strconv.FormatInt(int64(n.votes), 2), "1"); 2*bits > len(n.peers) {
			fmt.Println("leader of term", n.term)
			n.role, n.leader = "leader", n.me
			n.log = append(n.log, Entry{Term: n.term})
			for peer := range n.peers {
				n.next[peer], n.match[peer] = len(n.log)-1, 0
			}
		}
		return
	}
	n.next[peer] = reply.End
	if reply.Ok {
		n.match[peer], n.match[n.me] = reply.End, len(n.log)
		stored := append([]int{}, n.match...)
		sort.Ints(stored)
		if commit := stored[(len(stored)-1)/2]; n.termAt(commit) == n.term {
			n.apply(commit)
		}
	}
}

// call returns the open connection, or nil if the call failed.
func call(client *rpc.Client, address, method string, args any, reply *Reply) *rpc.Client {
	if client == nil {
		connection, err := net.DialTimeout("tcp", address, limit)
		if err != nil {
			return nil
		}
		client = rpc.NewClient(connection)
	}
	var answer Reply // a late answer must not change the reply of a later call
	select {
	case done := <-client.Go(method, args, &answer, make(chan *rpc.Call, 1)).Done:
		if done.Error == nil {
			*reply = answer
			return client
		}
	case <-time.After(limit):
	}
	client.Close()
	return nil
}

func main() {
	me, err := strconv.Atoi(strings.TrimPrefix(os.Args[1], "raft-"))
	if err != nil {
		panic(err)
	}
	peers := os.Args[2:]
	node := &NodoRaft{
		me: me, peers: peers, vote: -1, leader: -1, role: "follower", data: map[string]string{},
		waiting: map[int]chan string{}, next: make([]int, len(peers)), match: make([]int, len(peers)),
	}
	node.delayElection()
	rpc.Register(node)
	listener, err := net.Listen("tcp", peers[me])
	if err != nil {
		panic(err)
	}
	go rpc.Accept(listener)
	for peer := range peers {
		if peer != me {
			go node.talk(peer)
		}
	}
	for {
		time.Sleep(heartbeat / 5)
		node.mutex.Lock()
		if node.role != "leader" && time.Now().After(node.electionAt) {
			node.term, node.vote, node.role, node.leader, node.votes = node.term+1, me, "candidate", -1, 1<<me
			fmt.Println("candidate of term", node.term)
			node.delayElection()
		}
		node.mutex.Unlock()
	}
}
