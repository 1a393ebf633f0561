package raft

import (
	"bytes"
	"encoding/json"
	"errors"
	"log"
	"os"
	"path/filepath"
)

// record is one line of the file. Its entries replace everything after the first Keep entries of the log.
type record struct {
	Term, Vote, Keep int
	Entries          []Entry
}

// storage holds the state that must survive a restart. Every change appends one record to a file.
type storage struct {
	file       *os.File
	term, vote int
	log        []Entry // the entry with index 1 is log[0]
}

func openStorage(directory string) (*storage, error) {
	if err := os.MkdirAll(directory, 0o755); err != nil {
		return nil, err
	}
	path := filepath.Join(directory, "raft.jsonl")
	file, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}

	// A crash can leave an incomplete last line. It was never acknowledged, so it is safe to drop.
	content = content[:bytes.LastIndexByte(content, '\n')+1]
	s := &storage{file: file, vote: nobody}
	for decoder := json.NewDecoder(bytes.NewReader(content)); decoder.More(); {
		var change record
		if err := decoder.Decode(&change); err != nil {
			return nil, err
		}
		s.load(change)
	}
	return s, errors.Join(file.Truncate(int64(len(content))), file.Sync(), syncDirectory(directory))
}

// syncDirectory makes the name of a new file durable.
func syncDirectory(path string) error {
	directory, err := os.Open(path)
	if err != nil {
		return err
	}
	defer directory.Close()
	return directory.Sync()
}

func (s *storage) saveVote(term, vote int) {
	s.save(record{Term: term, Vote: vote, Keep: len(s.log)})
}

func (s *storage) saveEntries(keep int, entries ...Entry) {
	s.save(record{Term: s.term, Vote: s.vote, Keep: keep, Entries: entries})
}

// save returns when the change is on disk. A node that cannot write must not respond, so it exits.
func (s *storage) save(change record) {
	if err := errors.Join(json.NewEncoder(s.file).Encode(change), s.file.Sync()); err != nil {
		log.Fatal(err)
	}
	s.load(change)
}

func (s *storage) load(change record) {
	s.term, s.vote = change.Term, change.Vote
	s.log = append(s.log[:change.Keep], change.Entries...)
}

// termAt returns 0 if the log has no entry at this index.
func (s *storage) termAt(index int) int {
	if index < 1 || index > len(s.log) {
		return 0
	}
	return s.log[index-1].Term
}
