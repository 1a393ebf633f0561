package main

import (
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"io"
	"log"
	"net/http"
	"slices"
	"sync"
	"time"

	"lab/peer"
)

const (
	snapshotEntries = 50 // small, so that a node that was down for a second needs a snapshot
	commitTimeout   = 2 * time.Second
	valueBytesMax   = 1 << 20
)

// An operation is a command in the log. Reads go through the log too, as in the course's key-value lab.
type operation struct {
	ID, Method, Key, Value string
	Expected               []string // one value for a compare-and-swap
}

type response struct {
	status int
	body   string
}

// A store is the state machine. Only the goroutine that reads the apply channel uses index and values.
type store struct {
	node    *peer.Peer
	index   int
	values  map[string]string
	waiting sync.Map // operation ID -> chan response
}

func newStore(node *peer.Peer, snapshot []byte) *store {
	s := &store{node: node, values: map[string]string{}}
	if len(snapshot) > 0 {
		s.restore(snapshot)
	}
	return s
}

func (s *store) restore(snapshot []byte) {
	index, content, err := peer.DecodeSnapshot(snapshot)
	if err != nil {
		log.Fatalf("Raft returned a snapshot of %d bytes that the service did not write: %v", len(snapshot), err)
	}
	s.index, s.values = index, map[string]string{}
	check(json.Unmarshal(content, &s.values))
}

func (s *store) apply(message peer.Applied) {
	if message.Index <= s.index {
		return
	}
	if message.IsSnapshot {
		s.restore(message.Snapshot)
		log.Printf("the service installed a snapshot up to index %d", s.index)
		return
	}
	s.index = message.Index
	var op operation
	// Anything else is a no-op entry added by the solution.
	if command, _ := message.Command.(string); json.Unmarshal([]byte(command), &op) == nil {
		result := s.execute(op)
		if client, ok := s.waiting.LoadAndDelete(op.ID); ok {
			client.(chan response) <- result
		}
	}
	if s.index%snapshotEntries == 0 {
		content, err := json.Marshal(s.values)
		check(err)
		s.node.Snapshot(s.index, peer.EncodeSnapshot(s.index, content))
	}
}

func (s *store) execute(op operation) response {
	value, exists := s.values[op.Key]
	switch {
	case op.Method == http.MethodGet && exists:
		return response{http.StatusOK, value}
	case op.Method == http.MethodGet:
		return response{http.StatusNotFound, "no such key"}
	case op.Method == http.MethodPost:
		s.values[op.Key] += op.Value
	case len(op.Expected) > 0 && (!exists || value != op.Expected[0]):
		return response{http.StatusPreconditionFailed, "the key has a different value"}
	default:
		s.values[op.Key] = op.Value
	}
	return response{http.StatusOK, ""}
}

func (s *store) ServeHTTP(writer http.ResponseWriter, request *http.Request) {
	result := response{http.StatusMethodNotAllowed, "use GET, PUT or POST"}
	if value, err := io.ReadAll(http.MaxBytesReader(writer, request.Body, valueBytesMax)); err != nil {
		result = response{http.StatusBadRequest, err.Error()}
	} else if slices.Contains([]string{http.MethodGet, http.MethodPut, http.MethodPost}, request.Method) {
		expected := request.URL.Query()["expected"]
		result = s.submit(operation{newID(), request.Method, request.URL.Path, string(value), expected})
	}
	writer.WriteHeader(result.status)
	io.WriteString(writer, result.body)
}

func (s *store) submit(op operation) response {
	applied := make(chan response, 1)
	s.waiting.Store(op.ID, applied)
	defer s.waiting.Delete(op.ID)
	command, err := json.Marshal(op)
	check(err)
	if _, _, isLeader := s.node.Start(string(command)); !isLeader {
		return response{http.StatusMisdirectedRequest, "not leader"}
	}
	select {
	case result := <-applied:
		return result
	case <-time.After(commitTimeout):
		return response{http.StatusGatewayTimeout, "not committed in time"}
	}
}

// newID avoids math/rand, which a solution may seed with a constant.
func newID() string {
	id := make([]byte, 8)
	_, err := rand.Read(id)
	check(err)
	return hex.EncodeToString(id)
}
