//go:build go1.25

package main

import (
	"encoding/json"
	"math/rand"
	"sync"
	"testing/synctest"
	"time"

	"lab/peer"
)

// A request sets only the fields that its operation needs.
type request struct {
	Op       string
	Instance int

	Me, Count       int
	Disk            peer.Disk
	Networked       bool
	SnapshotEntries int

	Method     string
	Body       json.RawMessage
	Call       int
	Command    string
	Index      int
	Conditions conditions
	Seconds    float64
	UntilEvent bool
}

type event = map[string]any

type response struct {
	NowS   float64 `json:"now_s"`
	Events []event `json:"events"`
	Calls  int     `json:"calls"`
	Bytes  int     `json:"bytes"`
}

type world struct {
	began     time.Time
	hasEvents chan struct{}

	mu        sync.Mutex // guards all fields below and the mutable fields of instances
	random    *rand.Rand
	instances map[int]*instance
	events    []event
	network
	openCalls []chan json.RawMessage // calls made by scripted instances, by call number
}

func newWorld(seed int64) *world {
	return &world{
		began:     time.Now(),
		hasEvents: make(chan struct{}, 1),
		random:    rand.New(rand.NewSource(seed)),
		instances: map[int]*instance{},
		network:   network{members: map[int]*instance{}},
	}
}

// execute returns when every goroutine is blocked, so the response includes all immediate effects of the request.
func (w *world) execute(r request) response {
	target := w.instances[r.Instance]
	switch r.Op {
	case "make":
		w.make(r)
	case "kill":
		target.kill()
	case "request":
		go target.handle(r.Method, r.Body)
	case "reply":
		w.openCalls[r.Call] <- r.Body
	case "start":
		go target.start(r.Command)
	case "snapshot":
		go target.snapshot(r.Index)
	case "disk":
		target.emit("disk", event{})
	case "conditions":
		w.conditions = r.Conditions
	case "run":
		w.run(seconds(r.Seconds), r.UntilEvent)
	default:
		panic("unknown operation " + r.Op)
	}
	synctest.Wait()
	for _, each := range w.instances {
		each.observeSoon()
	}
	synctest.Wait()
	return w.respond()
}

func (w *world) run(duration time.Duration, untilEvent bool) {
	var interrupt chan struct{}
	if untilEvent {
		interrupt = w.hasEvents
	}
	select {
	case <-time.After(duration):
	case <-interrupt:
	}
}

func (w *world) respond() response {
	w.mu.Lock()
	defer w.mu.Unlock()
	events := append([]event{}, w.events...)
	w.events = nil
	select {
	case <-w.hasEvents:
	default:
	}
	return response{w.nowS(), events, w.calls, w.bytes}
}

func (w *world) nowS() float64 {
	return time.Since(w.began).Seconds()
}

func (w *world) uniform(low, high float64) float64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return low + w.random.Float64()*(high-low)
}

func seconds(count float64) time.Duration {
	return time.Duration(count * float64(time.Second))
}

func signal(channel chan struct{}) {
	select {
	case channel <- struct{}{}:
	default:
	}
}
