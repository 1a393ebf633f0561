// A key-value server on top of a solution, with TCP between the nodes and a file as the Persister.
//
//	mit-node ME CLIENT_ADDRESS PEER_ADDRESS...
package main

import (
	"log"
	"net/http"
	"os"
	"strconv"

	"lab/labrpc"
	"lab/peer"
)

func main() {
	log.SetFlags(0)
	const usage = "usage: mit-node ME CLIENT_ADDRESS PEER_ADDRESS..."
	if len(os.Args) < 4 {
		log.Fatal(usage)
	}
	clientAddress, addresses := os.Args[2], os.Args[3:]
	me, err := strconv.Atoi(os.Args[1])
	if err != nil || me < 0 || me >= len(addresses) {
		log.Fatal(usage)
	}
	var transports []labrpc.Transport
	for _, address := range addresses {
		transports = append(transports, (&connection{address: address}).call)
	}
	file := openStateFile()
	disk := file.saved
	node := peer.Make(transports, me, disk, file.save)
	service := newStore(node, disk.Snapshot)
	go node.Apply(service.apply)
	servePeers(addresses[me], node)
	check(http.ListenAndServe(clientAddress, service))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
