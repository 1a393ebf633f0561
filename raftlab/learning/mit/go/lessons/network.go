//go:build go1.25

package main

import (
	"slices"
	"time"
)

const (
	// A call without a reply fails after a random delay of up to these limits, as in the course's network.
	lostFailsS        = 0.1
	unreachableFailsS = 1.0
)

// conditions apply to each request and to each reply.
type conditions struct {
	Cut                   [][2]int // from, to
	Loss                  float64
	DelaySMin, DelaySMax  float64
	Straggler, StragglerS float64
}

type network struct {
	conditions   conditions
	members      map[int]*instance // the newest instance of each server
	calls, bytes int
}

func (w *world) send(from *instance, to int, method string, args []byte) ([]byte, bool) {
	w.mu.Lock()
	w.calls++
	receiver := w.members[to]
	w.mu.Unlock()
	if !w.carry(from, receiver, args) {
		return nil, false
	}
	reply := receiver.peer().Handle(method, args)
	receiver.observeSoon()
	return reply, w.carry(receiver, from, reply)
}

// carry waits for a message's latency, or for its call to time out, and reports whether the message arrives.
func (w *world) carry(from, to *instance, message []byte) bool {
	w.mu.Lock()
	w.bytes += len(message)
	c := w.conditions
	w.mu.Unlock()
	if w.reaches(from, to) {
		if w.uniform(0, 1) < c.Loss {
			time.Sleep(seconds(w.uniform(c.DelaySMin, lostFailsS)))
			return false
		}
		delayS := w.uniform(c.DelaySMin, c.DelaySMax)
		if w.uniform(0, 1) < c.Straggler {
			delayS += w.uniform(0, c.StragglerS)
		}
		time.Sleep(seconds(delayS))
		if w.reaches(from, to) {
			return true
		}
	}
	time.Sleep(seconds(w.uniform(c.DelaySMin, unreachableFailsS)))
	return false
}

func (w *world) reaches(from, to *instance) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return from != nil && to != nil && !from.isDead && !to.isDead &&
		!slices.Contains(w.conditions.Cut, [2]int{from.me, to.me})
}
