package peer

import (
	"bytes"
	"encoding/gob"
)

// EncodeSnapshot begins with the index, as the course's tester does, because some solutions read it from there.
func EncodeSnapshot(index int, content []byte) []byte {
	var buffer bytes.Buffer
	encoder := gob.NewEncoder(&buffer)
	for _, part := range []any{index, content} {
		if err := encoder.Encode(part); err != nil {
			panic(err)
		}
	}
	return buffer.Bytes()
}

// DecodeSnapshot returns an error for bytes that EncodeSnapshot did not write.
func DecodeSnapshot(snapshot []byte) (index int, content []byte, err error) {
	decoder := gob.NewDecoder(bytes.NewReader(snapshot))
	if err = decoder.Decode(&index); err == nil {
		err = decoder.Decode(&content)
	}
	return index, content, err
}
