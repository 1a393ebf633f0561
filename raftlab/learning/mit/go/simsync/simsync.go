// Package sync replaces the standard package in a solution that runs on a simulated clock.
//
// The clock of testing/synctest stops while a goroutine waits for a sync.Mutex. A solution that sleeps or calls a peer
// while it holds its lock would hang. The clock does advance during sync.Cond.Wait, so these locks wait there.
package sync

import "sync"

type (
	Cond      = sync.Cond
	Locker    = sync.Locker
	Map       = sync.Map
	Once      = sync.Once
	Pool      = sync.Pool
	WaitGroup = sync.WaitGroup
)

var (
	NewCond  = sync.NewCond
	OnceFunc = sync.OnceFunc
)

// Mutex has the same zero value and methods as the standard type.
type Mutex struct {
	lock RWMutex
}

func (m *Mutex) Lock()         { m.lock.Lock() }
func (m *Mutex) TryLock() bool { return m.lock.TryLock() }
func (m *Mutex) Unlock()       { m.lock.Unlock() }

// RWMutex has the same zero value and methods as the standard type.
type RWMutex struct {
	guard    sync.Mutex
	released sync.Cond
	holders  int // the number of readers, or writer
}

const writer = -1

func (m *RWMutex) Lock()          { m.acquire(writer, true) }
func (m *RWMutex) TryLock() bool  { return m.acquire(writer, false) }
func (m *RWMutex) Unlock()        { m.release(writer) }
func (m *RWMutex) RLock()         { m.acquire(1, true) }
func (m *RWMutex) TryRLock() bool { return m.acquire(1, false) }
func (m *RWMutex) RUnlock()       { m.release(1) }

func (m *RWMutex) RLocker() Locker { return readLocker{m} }

type readLocker struct{ *RWMutex }

func (l readLocker) Lock()   { l.RLock() }
func (l readLocker) Unlock() { l.RUnlock() }

func (m *RWMutex) acquire(holder int, waits bool) bool {
	m.guard.Lock()
	defer m.guard.Unlock()
	m.released.L = &m.guard
	for m.holders == writer || (holder == writer && m.holders > 0) {
		if !waits {
			return false
		}
		m.released.Wait()
	}
	m.holders += holder
	return true
}

func (m *RWMutex) release(holder int) {
	m.guard.Lock()
	defer m.guard.Unlock()
	if m.holders*holder <= 0 {
		panic("sync: unlock of unlocked mutex")
	}
	m.holders -= holder
	m.released.Broadcast()
}
