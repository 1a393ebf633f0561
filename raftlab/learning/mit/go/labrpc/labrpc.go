// Package labrpc replaces the course's simulated network. The program that runs a solution supplies the transport.
package labrpc

import (
	"bytes"
	"encoding/gob"
	"fmt"
	"strings"
)

// A Transport sends encoded arguments to a method of one peer. It returns false if no reply arrives.
type Transport func(method string, args []byte) (reply []byte, ok bool)

// A ClientEnd is the connection to one peer.
type ClientEnd struct {
	Transport Transport
}

// Call follows the course's semantics: caller and handler share no memory, and false means that no reply arrived.
func (end *ClientEnd) Call(serviceMethod string, args any, reply any) bool {
	method := serviceMethod[strings.LastIndex(serviceMethod, ".")+1:]
	encoded, ok := end.Transport(method, Encode(args))
	if ok {
		Decode(encoded, reply)
	}
	return ok
}

// Encode panics if gob cannot encode the value.
func Encode(value any) []byte {
	var buffer bytes.Buffer
	if err := gob.NewEncoder(&buffer).Encode(value); err != nil {
		panic(fmt.Sprintf("cannot encode %T: %v", value, err))
	}
	return buffer.Bytes()
}

// Decode panics if the value's type differs from the encoded type.
func Decode(encoded []byte, value any) {
	if err := gob.NewDecoder(bytes.NewReader(encoded)).Decode(value); err != nil {
		panic(fmt.Sprintf("cannot decode %T: %v", value, err))
	}
}
