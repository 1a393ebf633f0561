//go:build go1.25

// Runs instances of a solution on the simulated clock of testing/synctest.
//
// It reads one request per line from the first file descriptor in its arguments, and writes one response to the second.
// Time passes only during the request "run". raftlab/learning/lessons/mit/simulation.py is the other side.
package main

import (
	"encoding/json"
	"math/rand"
	"os"
	"runtime/debug"
	"strconv"
	"testing"
	"testing/synctest"
)

const exitNoJSON = 97

func main() {
	requests, responses := json.NewDecoder(inherited(os.Args[1])), json.NewEncoder(inherited(os.Args[2]))
	check(debug.SetCrashOutput(inherited(os.Args[3]), debug.CrashOptions{}))
	seed, err := strconv.ParseInt(os.Args[4], 10, 64)
	check(err)
	rand.Seed(seed) // for the solution
	var dog watchdog
	go dog.watch()
	serve := func(*testing.T) {
		go dog.pulseForever()
		w := newWorld(seed)
		for {
			var r request
			if requests.Decode(&r) != nil {
				os.Exit(0) // synctest would wait for the solution's goroutines
			}
			dog.pulse()
			checkJSON(responses.Encode(w.execute(r)))
		}
	}
	// Only a test can use the simulated clock.
	os.Args = os.Args[:1]
	testing.Main(nil, []testing.InternalTest{{Name: "Lessons", F: func(t *testing.T) { synctest.Test(t, serve) }}}, nil, nil)
}

func inherited(descriptor string) *os.File {
	number, err := strconv.Atoi(descriptor)
	check(err)
	return os.NewFile(uintptr(number), descriptor)
}

// checkJSON keeps an RPC struct that JSON cannot represent from counting as a crash of the solution.
func checkJSON(err error) {
	if err != nil {
		os.Exit(exitNoJSON)
	}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
