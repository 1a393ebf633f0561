package main

import (
	"bytes"
	"encoding/gob"
	"errors"
	"io/fs"
	"log"
	"os"

	"lab/labrpc"
	"lab/peer"
)

const stateFileName = "raft-state"

// A stateFile holds state and snapshot together, so that a crash never separates them.
type stateFile struct {
	saved peer.Disk
}

func openStateFile() *stateFile {
	file := &stateFile{}
	content, err := os.ReadFile(stateFileName)
	if errors.Is(err, fs.ErrNotExist) {
		return file
	}
	check(err)
	if err := gob.NewDecoder(bytes.NewReader(content)).Decode(&file.saved); err != nil {
		log.Fatalf("%s is damaged: %v", stateFileName, err)
	}
	return file
}

// save exits on an error, because the course's Save cannot report one and Raft would rely on the write.
func (file *stateFile) save(disk peer.Disk) {
	if bytes.Equal(disk.State, file.saved.State) && bytes.Equal(disk.Snapshot, file.saved.Snapshot) {
		return // many solutions save on every heartbeat
	}
	next, err := os.Create(stateFileName + ".new")
	check(err)
	_, err = next.Write(labrpc.Encode(disk))
	check(err)
	syncAndClose(next)
	check(os.Rename(next.Name(), stateFileName))
	directory, err := os.Open(".")
	check(err)
	syncAndClose(directory)
	file.saved = peer.Disk{State: bytes.Clone(disk.State), Snapshot: bytes.Clone(disk.Snapshot)}
}

func syncAndClose(file *os.File) {
	check(file.Sync())
	check(file.Close())
}
