//go:build go1.25

package main

import (
	"runtime/debug"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	pulseInterval = 100 * time.Millisecond // on both clocks
	stalledCPUMax = 2 * time.Second
)

// A watchdog kills the process if the solution computes without ever letting the simulated clock advance.
type watchdog struct {
	pulses atomic.Int64
}

func (d *watchdog) pulse() {
	d.pulses.Add(1)
}

// pulseForever runs on the simulated clock.
func (d *watchdog) pulseForever() {
	for range time.Tick(pulseInterval) {
		d.pulse()
	}
}

// watch runs on the real clock. It counts CPU time, so that load on the machine does not affect results.
func (d *watchdog) watch() {
	pulses, since := d.pulses.Load(), cpuTime()
	for range time.Tick(pulseInterval) {
		if now := d.pulses.Load(); now != pulses {
			pulses, since = now, cpuTime()
		} else if cpuTime()-since > stalledCPUMax {
			debug.SetTraceback("all")
			panic("the simulated clock stopped")
		}
	}
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
