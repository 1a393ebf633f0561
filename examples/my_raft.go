// Raft in one program, meant to be read alongside Figure 2 of the paper (https://raft.github.io/raft.pdf).
//
// It reads one event per line and responds with one line of JSON. docs/reference/json-protocol.md describes both.
package main

import (
	"bufio"
	"encoding/json"
	"maps"
	"os"
	"slices"
)

const (
	electionTimeoutMin = 0.25 // seconds
	electionTimeoutMax = 0.5
	heartbeatInterval  = 0.075
)

// Entry is a log entry. Its command is a string, or an object that lists the cluster's members.
type Entry struct {
	Index   int             `json:"index"`
	Term    int             `json:"term"`
	Command json.RawMessage `json:"command"`
}

// Message has the fields of all four messages of Figure 2.
type Message struct {
	Type         string  `json:"type"`
	Term         int     `json:"term"`
	LastLogIndex int     `json:"last_log_index"`
	LastLogTerm  int     `json:"last_log_term"`
	VoteGranted  bool    `json:"vote_granted"`
	PrevLogIndex int     `json:"prev_log_index"`
	PrevLogTerm  int     `json:"prev_log_term"`
	Entries      []Entry `json:"entries"`
	LeaderCommit int     `json:"leader_commit"`
	Success      bool    `json:"success"`
	MatchIndex   int     `json:"match_index"`
	Round        int     `json:"round"`
}

// Event is one line of input.
type Event struct {
	Type        string          `json:"type"`
	Random      float64         `json:"random"`
	Me          string          `json:"me"`
	Peers       []string        `json:"peers"`
	CurrentTerm int             `json:"current_term"`
	VotedFor    string          `json:"voted_for"`
	Log         []Entry         `json:"log"`
	Sender      string          `json:"sender"`
	Message     Message         `json:"message"`
	Command     json.RawMessage `json:"command"`
	Read        int             `json:"read"`
	Last        Entry           `json:"last"`
}

// Action is something that the node must do.
type Action struct {
	Type    string   `json:"type"`
	To      string   `json:"to,omitempty"`
	Message *Message `json:"message,omitempty"`
	Seconds float64  `json:"seconds"`
	Read    int      `json:"read"`
}

// Raft is one server. Its exported fields make up one line of output.
type Raft struct {
	Role        string   `json:"role"`
	CurrentTerm int      `json:"current_term"`
	VotedFor    string   `json:"voted_for"`
	CommitIndex int      `json:"commit_index"`
	Peers       []string `json:"peers"`
	Append      []Entry  `json:"append"`
	Log         []Entry  `json:"log"`
	Accepted    bool     `json:"accepted"`
	Actions     []Action `json:"actions"`
	Handles     []string `json:"handles"`

	me                 string
	random             float64
	log                []Entry // log[0] is a sentinel that precedes the first entry
	members            []string
	configurationIndex int
	votes              map[string]bool
	nextIndex          map[string]int
	matchIndex         map[string]int
	round              int            // number of the latest round of AppendEntries
	lastRound          map[string]int // the latest round that each follower has replied to
	reads              []waitingRead
}

type waitingRead struct{ read, round int }

func main() {
	input, output := json.NewDecoder(bufio.NewReader(os.Stdin)), json.NewEncoder(os.Stdout)
	raft := &Raft{}
	for {
		var event Event
		if input.Decode(&event) != nil {
			return
		}
		raft.handle(event)
		if err := output.Encode(raft); err != nil {
			panic(err)
		}
	}
}

func (r *Raft) handle(event Event) {
	r.random = event.Random
	r.Append, r.Log, r.Actions, r.Accepted = []Entry{}, nil, []Action{}, true
	switch event.Type {
	case "start":
		r.start(event)
	case "timer":
		r.onTimer()
	case "message":
		r.onMessage(event.Sender, event.Message)
	case "command":
		r.Accepted = r.onCommand(event.Command)
	case "read":
		r.onRead(event.Read)
	case "snapshot":
		r.onSnapshot(event.Last)
	}
}

func (r *Raft) start(event Event) {
	*r = Raft{me: event.Me, random: event.Random, Role: "follower", Accepted: true, Append: []Entry{},
		Actions: []Action{}, Handles: []string{"read", "snapshot"}}
	r.CurrentTerm, r.VotedFor, r.log = event.CurrentTerm, event.VotedFor, event.Log
	r.CommitIndex = r.log[0].Index
	r.useLatestConfiguration()
	r.restartElectionTimer()
}

// -- what the node does ------------------------------------------------------------------------------------------------

func (r *Raft) save() { r.Actions = append(r.Actions, Action{Type: "save"}) }

func (r *Raft) setTimer(seconds float64) {
	r.Actions = append(r.Actions, Action{Type: "timer", Seconds: seconds})
}

func (r *Raft) send(to string, message Message) {
	message.Term = r.CurrentTerm
	if message.Entries == nil {
		message.Entries = []Entry{}
	}
	r.Actions = append(r.Actions, Action{Type: "send", To: to, Message: &message})
}

// -- rules for servers -------------------------------------------------------------------------------------------------

// Leaders send heartbeats; followers and candidates start an election (§5.2).
func (r *Raft) onTimer() {
	if r.Role == "leader" {
		r.sendToAll()
	} else {
		r.startElection()
	}
}

// A message with a higher term makes this server a follower (§5.1).
func (r *Raft) onMessage(sender string, message Message) {
	if message.Term > r.CurrentTerm {
		r.CurrentTerm, r.VotedFor = message.Term, ""
		r.save()
		r.becomeFollower()
	}
	switch message.Type {
	case "RequestVote":
		r.onRequestVote(sender, message)
	case "VoteReply":
		if r.Role == "candidate" && message.Term == r.CurrentTerm && message.VoteGranted {
			r.votes[sender] = true
			r.countVotes()
		}
	case "AppendEntries":
		r.onAppendEntries(sender, message)
	case "AppendReply":
		r.onAppendReply(sender, message)
	}
}

func (r *Raft) becomeFollower() {
	if r.Role == "leader" {
		r.restartElectionTimer() // until now, the timer was used for heartbeats
	}
	r.Role = "follower"
}

// Random timeouts make split votes rare (§5.2).
func (r *Raft) restartElectionTimer() {
	r.setTimer(electionTimeoutMin + r.random*(electionTimeoutMax-electionTimeoutMin))
}

// -- elections (§5.2, §5.4.1) ------------------------------------------------------------------------------------------

func (r *Raft) startElection() {
	r.restartElectionTimer()
	if !slices.Contains(r.members, r.me) && r.configurationIndex <= r.CommitIndex {
		return // this server was removed (§6)
	}
	r.Role, r.VotedFor = "candidate", r.me
	r.CurrentTerm++
	r.votes = map[string]bool{r.me: true}
	r.save()
	for _, peer := range r.Peers {
		r.send(peer, Message{Type: "RequestVote", LastLogIndex: r.last().Index, LastLogTerm: r.last().Term})
	}
	r.countVotes()
}

func (r *Raft) onRequestVote(candidate string, request Message) {
	last := r.last()
	upToDate := request.LastLogTerm > last.Term ||
		request.LastLogTerm == last.Term && request.LastLogIndex >= last.Index
	granted := request.Term == r.CurrentTerm && (r.VotedFor == "" || r.VotedFor == candidate) && upToDate
	if granted {
		r.VotedFor = candidate
		r.save()
		r.restartElectionTimer()
	}
	r.send(candidate, Message{Type: "VoteReply", VoteGranted: granted})
}

// Become leader once a majority has voted. A no-op entry commits the entries from earlier terms (§8).
func (r *Raft) countVotes() {
	if r.isMajority(func(server string) bool { return r.votes[server] }) {
		r.Role = "leader"
		r.nextIndex, r.matchIndex, r.lastRound = map[string]int{}, map[string]int{}, map[string]int{}
		r.reads = nil
		r.appendAsLeader(json.RawMessage(`""`))
	}
}

// Whether the set contains a majority of the members.
func (r *Raft) isMajority(contains func(string) bool) bool {
	count := 0
	for _, member := range r.members {
		if contains(member) {
			count++
		}
	}
	return 2*count > len(r.members)
}

// -- log replication: followers (§5.3) ---------------------------------------------------------------------------------

func (r *Raft) onAppendEntries(leader string, request Message) {
	reply := Message{Type: "AppendReply", Round: request.Round}
	if request.Term < r.CurrentTerm {
		r.send(leader, Message{Type: "AppendReply"})
		return
	}
	r.becomeFollower()
	r.restartElectionTimer()
	if !r.matches(request.PrevLogIndex, request.PrevLogTerm) {
		reply.MatchIndex = r.lastPossibleMatch(request.PrevLogIndex)
		r.send(leader, reply)
		return
	}
	for _, entry := range request.Entries {
		if !r.matches(entry.Index, entry.Term) {
			r.append(entry)
		}
	}
	reply.Success, reply.MatchIndex = true, request.PrevLogIndex+len(request.Entries)
	r.CommitIndex = max(r.CommitIndex, min(request.LeaderCommit, reply.MatchIndex))
	r.save()
	r.send(leader, reply)
}

// Whether the log contains this entry. Compacted entries are committed, so they always match (§7).
func (r *Raft) matches(index, term int) bool {
	return index < r.log[0].Index || r.termAt(index) == term
}

// Skip all entries of the conflicting term, so that the leader needs only one retry per term (§5.3).
func (r *Raft) lastPossibleMatch(prevLogIndex int) int {
	if prevLogIndex > r.last().Index {
		return r.last().Index
	}
	index, conflictingTerm := prevLogIndex, r.termAt(prevLogIndex)
	for index > r.log[0].Index && r.termAt(index) == conflictingTerm {
		index--
	}
	return index
}

// -- log replication: leaders (§5.3, §5.4.2) ---------------------------------------------------------------------------

func (r *Raft) onCommand(command json.RawMessage) bool {
	if r.Role != "leader" || !r.mayChange(membersIn(command)) {
		return false
	}
	r.appendAsLeader(command)
	return true
}

func (r *Raft) appendAsLeader(command json.RawMessage) {
	r.append(Entry{r.last().Index + 1, r.CurrentTerm, command})
	r.save()
	r.sendToAll()
	r.advanceCommitIndex()
}

// Send each follower the entries that it may be missing, or a heartbeat.
func (r *Raft) sendToAll() {
	r.round++
	r.setTimer(heartbeatInterval)
	for _, peer := range r.Peers {
		r.sendEntries(peer)
	}
}

// Send the entries from nextIndex on, or a snapshot if they have been compacted (§7).
func (r *Raft) sendEntries(peer string) {
	if r.nextIndex[peer] == 0 {
		r.nextIndex[peer] = r.last().Index // the last entry is from this term
	}
	start := r.nextIndex[peer] - r.log[0].Index
	if start <= 0 {
		r.Actions = append(r.Actions, Action{Type: "snapshot", To: peer})
		return
	}
	previous := r.log[start-1]
	r.send(peer, Message{Type: "AppendEntries", PrevLogIndex: previous.Index, PrevLogTerm: previous.Term,
		Entries: r.log[start:], LeaderCommit: r.CommitIndex, Round: r.round})
}

func (r *Raft) onAppendReply(peer string, reply Message) {
	if r.Role != "leader" || reply.Term != r.CurrentTerm {
		return
	}
	if !slices.Contains(r.members, peer) {
		return // a late reply must not bring back the progress of a removed server (§6)
	}
	r.lastRound[peer] = max(r.lastRound[peer], reply.Round)
	r.respondToReads()
	match := max(r.matchIndex[peer], reply.MatchIndex)
	if reply.Success {
		r.matchIndex[peer], r.nextIndex[peer] = match, match+1
		r.advanceCommitIndex()
	} else if reply.MatchIndex+1 < r.nextIndex[peer] {
		r.nextIndex[peer] = match + 1
		r.sendEntries(peer)
	}
}

// Commit entries stored on a majority, counting replicas only for the current term (§5.4.2, Figure 8).
func (r *Raft) advanceCommitIndex() {
	for index := r.last().Index; index > r.CommitIndex && r.termAt(index) == r.CurrentTerm; index-- {
		if r.isMajority(func(server string) bool { return server == r.me || r.matchIndex[server] >= index }) {
			r.CommitIndex = index
		}
	}
	if !slices.Contains(r.members, r.me) && r.configurationIndex <= r.CommitIndex {
		r.becomeFollower() // this server has committed its own removal (§6)
	}
}

// -- the log -----------------------------------------------------------------------------------------------------------

func (r *Raft) last() Entry { return r.log[len(r.log)-1] }

// The term of an entry; -1 if it is not in the log.
func (r *Raft) termAt(index int) int {
	position := index - r.log[0].Index
	if position < 0 || position >= len(r.log) {
		return -1
	}
	return r.log[position].Term
}

// Add an entry, replacing any entries at or after its index.
func (r *Raft) append(entry Entry) {
	r.log = append(r.log[:entry.Index-r.log[0].Index], entry)
	for len(r.Append) > 0 && entry.Index <= r.Append[len(r.Append)-1].Index {
		r.Append = r.Append[:len(r.Append)-1]
	}
	r.Append = append(r.Append, entry)
	r.useLatestConfiguration()
}

// -- linearizable reads (§8) -------------------------------------------------------------------------------------------

// Before a read is served, a majority must confirm that this server is still the leader.
func (r *Raft) onRead(read int) {
	if r.Role == "leader" {
		r.sendToAll()
		r.reads = append(r.reads, waitingRead{read, r.round})
		r.respondToReads()
	}
}

// Serve the reads whose round a majority has acknowledged, once an entry from this term is committed.
func (r *Raft) respondToReads() {
	if r.termAt(r.CommitIndex) != r.CurrentTerm {
		return
	}
	r.reads = slices.DeleteFunc(r.reads, func(waiting waitingRead) bool {
		confirmed := r.isMajority(func(server string) bool {
			return server == r.me || r.lastRound[server] >= waiting.round
		})
		if confirmed {
			r.Actions = append(r.Actions, Action{Type: "read", Read: waiting.read})
		}
		return confirmed
	})
}

// -- snapshots (§7) ----------------------------------------------------------------------------------------------------

// Keep only the entries after `last`, where the node's snapshot ends (Figure 13, steps 6 and 7).
func (r *Raft) onSnapshot(last Entry) {
	kept := []Entry{}
	if r.termAt(last.Index) == last.Term {
		kept = r.log[last.Index-r.log[0].Index+1:]
	}
	r.log = append([]Entry{last}, kept...)
	r.Log = r.log
	r.CommitIndex = max(r.CommitIndex, last.Index)
	r.useLatestConfiguration()
	r.save()
}

// -- membership changes (§6, one server at a time) ---------------------------------------------------------------------

// The members listed in a configuration entry, or nil for a client command.
func membersIn(command json.RawMessage) []string {
	var configuration struct{ Members []string }
	if len(command) > 0 && command[0] == '{' && json.Unmarshal(command, &configuration) == nil {
		return configuration.Members
	}
	return nil
}

// A server uses the latest configuration in its log, committed or not.
func (r *Raft) useLatestConfiguration() {
	for position := len(r.log) - 1; position >= 0; position-- {
		if members := membersIn(r.log[position].Command); members != nil {
			r.configurationIndex, r.members = r.log[position].Index, members
			break
		}
	}
	r.Peers = slices.DeleteFunc(slices.Clone(r.members), func(member string) bool { return member == r.me })
	removed := func(server string, _ int) bool { return !slices.Contains(r.members, server) }
	maps.DeleteFunc(r.nextIndex, removed) // it may rejoin with an empty log
	maps.DeleteFunc(r.matchIndex, removed)
}

// Change one server at a time, and only after the previous change and an entry from this term are committed.
func (r *Raft) mayChange(members []string) bool {
	changes := len(r.members)
	for _, member := range members {
		if slices.Contains(r.members, member) {
			changes--
		} else {
			changes++
		}
	}
	return members == nil ||
		changes <= 1 && r.configurationIndex <= r.CommitIndex && r.termAt(r.CommitIndex) == r.CurrentTerm
}
