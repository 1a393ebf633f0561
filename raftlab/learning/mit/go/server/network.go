package main

import (
	"net"
	"net/rpc"
	"sync"
	"time"

	"lab/peer"
)

const (
	dialTimeout = 200 * time.Millisecond
	callTimeout = time.Second
	// Solutions retry a failed call immediately, because the course's network never fails instantly.
	failureDelay = 50 * time.Millisecond
)

// Request is exported for net/rpc.
type Request struct {
	Method string
	Args   []byte
}

type handler struct {
	node *peer.Peer
}

func (h handler) Call(request Request, reply *[]byte) error {
	*reply = h.node.Handle(request.Method, request.Args)
	return nil
}

func servePeers(address string, node *peer.Peer) {
	listener, err := net.Listen("tcp", address)
	check(err)
	check(rpc.RegisterName("Peer", handler{node}))
	go rpc.Accept(listener)
}

// A connection links to one peer and reconnects after an error.
type connection struct {
	address string
	mu      sync.Mutex
	client  *rpc.Client
}

func (c *connection) call(method string, args []byte) ([]byte, bool) {
	replied := make(chan []byte, 1)
	go func() {
		if reply, err := c.send(Request{method, args}); err == nil {
			replied <- reply
		} else {
			time.Sleep(failureDelay)
			close(replied)
		}
	}()
	select {
	case reply, ok := <-replied:
		return reply, ok
	case <-time.After(callTimeout):
		return nil, false
	}
}

func (c *connection) send(request Request) (reply []byte, err error) {
	client, err := c.connect()
	if err != nil {
		return nil, err
	}
	if err = client.Call("Peer.Call", request, &reply); err != nil {
		c.drop(client)
	}
	return reply, err
}

func (c *connection) connect() (*rpc.Client, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.client == nil {
		socket, err := net.DialTimeout("tcp", c.address, dialTimeout)
		if err != nil {
			return nil, err
		}
		c.client = rpc.NewClient(socket)
	}
	return c.client, nil
}

func (c *connection) drop(client *rpc.Client) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.client == client {
		c.client = nil
		client.Close()
	}
}
