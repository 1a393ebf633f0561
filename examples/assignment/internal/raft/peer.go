package raft

import (
	"net"
	"net/rpc"
	"time"
)

const callTimeout = time.Second

// peer is the connection to another node. Only that node's goroutine uses it.
type peer struct {
	address string
	client  *rpc.Client
}

// call returns nil if it fails. The next call then dials again, because a new pod has a new IP address.
func (p *peer) call(method string, args any) *Reply {
	if p.client == nil {
		connection, err := net.DialTimeout("tcp", p.address, callTimeout)
		if err != nil {
			return nil
		}
		p.client = rpc.NewClient(connection)
	}

	client := p.client
	timeout := time.AfterFunc(callTimeout, func() { client.Close() })
	defer timeout.Stop()

	var reply Reply
	if client.Call("Raft."+method, args, &reply) != nil {
		client.Close()
		p.client = nil
		return nil
	}
	return &reply
}
