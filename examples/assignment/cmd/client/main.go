// A client that finds the leader, writes a value and reads it back.
//
//	client HOST:PORT HOST:PORT HOST:PORT
package main

import (
	"errors"
	"log"
	"net"
	"net/rpc"
	"os"
	"time"

	"assignment/internal/api"
)

const (
	totalTimeout = 30 * time.Second
	callTimeout  = 2 * time.Second
	retryDelay   = 200 * time.Millisecond
)

func call(address string, request api.TipoOperacion) (string, error) {
	connection, err := net.DialTimeout("tcp", address, callTimeout)
	if err != nil {
		return "", err
	}
	connection.SetDeadline(time.Now().Add(callTimeout))
	server := rpc.NewClient(connection)
	defer server.Close()

	var response api.ResultadoRemoto
	if err := server.Call(api.Submit, request, &response); err != nil {
		return "", err
	}
	if !response.EsLider {
		return "", errors.New("not the leader")
	}
	return response.ValorADevolver, nil
}

// submit tries the nodes in turn. Repeating a write is safe here, because nobody else writes this key.
func submit(addresses []string, deadline time.Time, request api.TipoOperacion) string {
	for attempt := 0; ; attempt++ {
		address := addresses[attempt%len(addresses)]
		value, err := call(address, request)
		if err == nil {
			log.Printf("%s is the leader", address)
			return value
		}
		log.Printf("%s: %v", address, err)
		if time.Now().After(deadline) {
			log.Fatalf("no leader responded within %v", totalTimeout)
		}
		time.Sleep(retryDelay)
	}
}

func main() {
	addresses := os.Args[1:]
	if len(addresses) == 0 {
		log.Fatal("usage: client HOST:PORT...")
	}
	deadline := time.Now().Add(totalTimeout)
	key, value := "greeting", "hello at "+time.Now().Format(time.TimeOnly)

	submit(addresses, deadline, api.TipoOperacion{Operacion: api.Write, Clave: key, Valor: value})
	log.Printf("wrote %s = %q", key, value)

	read := submit(addresses, deadline, api.TipoOperacion{Operacion: api.Read, Clave: key})
	log.Printf("read %s = %q", key, read)
	if read != value {
		log.Fatal("the value differs from the one that was written")
	}
}
