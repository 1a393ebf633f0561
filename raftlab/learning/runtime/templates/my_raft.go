// My Raft. Keep Figure 2 of the paper handy: https://raft.github.io/raft.pdf
//
// Add one rule at a time, and test it with: raftlab grade my_raft.go
package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"os"
	"runtime"
)

// Raft is one server in the cluster. The scenarios read the exported fields, so leave your own unexported.
type Raft struct {
	me    string   // this server's name
	Peers []string `json:"peers"` // the names of the other servers
	Role  string   `json:"role"`  // follower, candidate or leader

	// Figure 2, persistent state on all servers
	CurrentTerm int     `json:"current_term"`
	VotedFor    string  `json:"voted_for"` // "" if no vote has been cast
	log         []Entry // log[0] is a sentinel that precedes the first entry

	// Figure 2, volatile state on all servers. The node applies the entries up to CommitIndex.
	CommitIndex int `json:"commit_index"`

	line
}

// start is called once at startup, after the persisted state has been loaded.
func (r *Raft) start() {
}

// onTimer is called when the timer set by setTimer expires (Figure 2, Rules for Servers; section 5.2).
func (r *Raft) onTimer() {
}

// onMessage handles a message from another server.
func (r *Raft) onMessage(sender string, message Message) {
	switch message.Type {
	case "RequestVote": // Figure 2, RequestVote RPC, receiver. Reply with VoteReply (sections 5.2, 5.4.1).
	case "VoteReply": // Figure 2, Rules for Servers, Candidates (section 5.2).
	case "AppendEntries": // Figure 2, AppendEntries RPC, receiver. Reply with AppendReply (section 5.3).
	case "AppendReply": // Figure 2, Rules for Servers, Leaders (sections 5.3, 5.4.2).
	}
}

// onCommand handles a client command. It returns false if this server is not the leader (section 5.3).
func (r *Raft) onCommand(command json.RawMessage) bool {
	return false
}

// -- What the node does for you ---------------------------------------------------------------------------------------

// send sends a message without blocking, so it needs no goroutine. The message may be lost, delayed or duplicated.
func (r *Raft) send(to string, message Message) {
	message.Entries = append([]Entry{}, message.Entries...) // a slice of the log would change with it
	r.do(Action{Type: "send", To: to, Message: &message})
}

// setTimer calls onTimer after this delay. There is only one timer, so each call resets it.
func (r *Raft) setTimer(seconds float64) { r.do(Action{Type: "timer", Seconds: seconds}) }

// random returns a number between low and high. It is constant within an event. Use no other source of randomness.
func (r *Raft) random(low, high float64) float64 { return low + r.drawn*(high-low) }

// save writes CurrentTerm, VotedFor and the log to disk. Required from lesson 3 on.
func (r *Raft) save() { r.do(Action{Type: "save"}) }

// append adds an entry to the log, replacing any entries at or after its index.
// Always change the log through this method, or the node will not see the change.
func (r *Raft) append(entry Entry) {
	if entry.Index <= r.log[0].Index || entry.Index > r.log[0].Index+len(r.log) {
		panic("append: the entry's Index must be above that of log[0], and at most the last index plus 1")
	}
	r.log = append(r.log[:entry.Index-r.log[0].Index], entry)
	for len(r.Append) > 0 && entry.Index <= r.Append[len(r.Append)-1].Index {
		r.Append = r.Append[:len(r.Append)-1]
	}
	r.Append = append(r.Append, entry)
}

// -- Messages ---------------------------------------------------------------------------------------------------------

// Entry is a log entry (section 5.3). Treat its command as opaque. An entry without a command is a no-op.
type Entry struct {
	Index   int             `json:"index"`
	Term    int             `json:"term"`
	Command json.RawMessage `json:"command"`
}

// Message is a request or reply from Figure 2. Type is one of the names in the comments below.
type Message struct {
	Type string `json:"type"`
	Term int    `json:"term"`
	// RequestVote
	LastLogIndex int `json:"last_log_index"`
	LastLogTerm  int `json:"last_log_term"`
	// VoteReply
	VoteGranted bool `json:"vote_granted"`
	// AppendEntries
	PrevLogIndex int     `json:"prev_log_index"`
	PrevLogTerm  int     `json:"prev_log_term"`
	Entries      []Entry `json:"entries"`
	LeaderCommit int     `json:"leader_commit"`
	// AppendReply. MatchIndex is the last index at which the logs match
	Success    bool `json:"success"`
	MatchIndex int  `json:"match_index"`
}

// -- JSON lines: one response for each event from the node ------------------------------------------------------------

type event struct {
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
}

// Action is something that the node must do.
type Action struct {
	Type    string   `json:"type"`
	To      string   `json:"to,omitempty"`
	Message *Message `json:"message,omitempty"`
	Seconds float64  `json:"seconds"`
}

type line struct {
	drawn    float64
	Append   []Entry  `json:"append"`
	Accepted bool     `json:"accepted"`
	Actions  []Action `json:"actions"`
}

func (l *line) do(action Action) {
	refuseGoroutines()
	l.Actions = append(l.Actions, action)
}

// refuseGoroutines panics if a goroutine is running, because its actions could miss the response.
func refuseGoroutines() {
	if runtime.NumGoroutine() > 1 {
		panic("do not start goroutines: send does not block, and setTimer replaces sleeping")
	}
}

// MarshalJSON encodes an empty command as a no-op.
func (e Entry) MarshalJSON() ([]byte, error) {
	if len(e.Command) == 0 {
		e.Command = json.RawMessage(`""`)
	}
	if !json.Valid(e.Command) {
		return nil, errors.New("store each command as you received it; for a no-op, leave Command nil")
	}
	type fields Entry // without this method
	return json.Marshal(fields(e))
}

// UnmarshalJSON decodes the command of a no-op as nil, so that all copies of an entry are equal.
func (e *Entry) UnmarshalJSON(data []byte) error {
	type fields Entry // without this method
	err := json.Unmarshal(data, (*fields)(e))
	if string(e.Command) == `""` {
		e.Command = nil
	}
	return err
}

func main() {
	input, output := json.NewDecoder(bufio.NewReader(os.Stdin)), json.NewEncoder(os.Stdout)
	os.Stdout = os.Stderr // keeps what you print out of the responses
	raft := &Raft{}
	for {
		var received event
		if err := input.Decode(&received); err == io.EOF {
			return
		} else if err != nil {
			panic(err)
		}
		raft.line = line{drawn: received.Random, Append: []Entry{}, Accepted: true, Actions: []Action{}}
		switch received.Type {
		case "start":
			raft.me, raft.Peers, raft.Role = received.Me, received.Peers, "follower"
			raft.CurrentTerm, raft.VotedFor, raft.log = received.CurrentTerm, received.VotedFor, received.Log
			raft.start()
		case "timer":
			raft.onTimer()
		case "message":
			raft.onMessage(received.Sender, received.Message)
		case "command":
			raft.Accepted = raft.onCommand(received.Command)
		}
		refuseGoroutines()
		if err := output.Encode(raft); err != nil {
			panic(err)
		}
	}
}
