package raft

type RequestVoteArgs struct {
	Term, CandidateId, LastLogIndex, LastLogTerm int
}

type RequestVoteReply struct {
	Term        int
	VoteGranted bool
}

func (rf *Raft) RequestVote(args *RequestVoteArgs, reply *RequestVoteReply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	rf.observeTerm(args.Term)
	reply.Term = rf.currentTerm
	lastTerm := rf.termAt(rf.lastIndex())
	isUpToDate := args.LastLogTerm > lastTerm || args.LastLogTerm == lastTerm && args.LastLogIndex >= rf.lastIndex()
	isFree := rf.votedFor == nobody || rf.votedFor == args.CandidateId
	if args.Term == rf.currentTerm && isFree && isUpToDate {
		rf.votedFor, reply.VoteGranted = args.CandidateId, true
		rf.persist() // the vote
		rf.resetTimer()
	}
}

func (rf *Raft) campaign() {
	rf.currentTerm, rf.votedFor, rf.role = rf.currentTerm+1, rf.me, candidate
	rf.persist()
	rf.resetTimer()
	args := RequestVoteArgs{rf.currentTerm, rf.me, rf.lastIndex(), rf.termAt(rf.lastIndex())}
	votes := 1
	for peer := range rf.peers {
		if peer != rf.me {
			go rf.askForVote(peer, args, &votes)
		}
	}
}

func (rf *Raft) askForVote(peer int, args RequestVoteArgs, votes *int) {
	var reply RequestVoteReply
	if !rf.peers[peer].Call("Raft.RequestVote", &args, &reply) {
		return
	}
	rf.mu.Lock()
	defer rf.mu.Unlock()
	rf.observeTerm(reply.Term)
	if reply.VoteGranted && rf.role == candidate && rf.currentTerm == args.Term {
		if *votes++; 2**votes > len(rf.peers) {
			rf.lead()
		}
	}
}

func (rf *Raft) lead() {
	rf.role = leader
	rf.nextIndex, rf.matchIndex = make([]int, len(rf.peers)), make([]int, len(rf.peers))
	for peer := range rf.peers {
		rf.nextIndex[peer] = rf.lastIndex() + 1
	}
	rf.broadcast()
}
