// One node of the store. The number at the end of its name is its position among the addresses.
//
//	server [-listen :6000] [-data /data] raft-0 HOST:PORT HOST:PORT HOST:PORT
package main

import (
	"errors"
	"flag"
	"fmt"
	"log"
	"net"
	"net/rpc"
	"strconv"
	"strings"

	"assignment/internal/api"
	"assignment/internal/raft"
)

type store struct{ node *raft.Node }

// SometerOperacionRaft executes an operation, if this node is the leader.
func (s store) SometerOperacionRaft(request api.TipoOperacion, response *api.ResultadoRemoto) error {
	if request.Operacion != api.Read && request.Operacion != api.Write {
		return fmt.Errorf("unknown operation %q", request.Operacion)
	}
	command := raft.Command{Write: request.Operacion == api.Write, Key: request.Clave, Value: request.Valor}
	value, err := s.node.Submit(command)
	if errors.Is(err, raft.ErrNotLeader) {
		return nil
	}
	*response = api.ResultadoRemoto{ValorADevolver: value, EsLider: true}
	return err
}

func main() {
	listen := flag.String("listen", ":6000", "the address for clients and other nodes")
	data := flag.String("data", "/data", "the directory for the term, the vote and the log")
	flag.Parse()
	name := flag.Arg(0)
	me, err := strconv.Atoi(name[strings.LastIndex(name, "-")+1:])
	if err != nil || me >= flag.NArg()-1 {
		log.Fatal("usage: server [-listen ADDRESS] [-data DIRECTORY] NAME-NUMBER HOST:PORT...")
	}

	node, err := raft.Start(me, flag.Args()[1:], *data)
	check(err)
	check(rpc.RegisterName("Raft", node))
	check(rpc.RegisterName(api.Service, store{node}))

	listener, err := net.Listen("tcp", *listen)
	check(err)
	rpc.Accept(listener)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
