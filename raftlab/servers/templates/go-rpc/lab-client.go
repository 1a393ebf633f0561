//go:build ignore

// The lab's client for a net/rpc server: one line of JSON in, one line out.
package main

import (
	"encoding/json"
	"net/rpc"
	"os"
)

// Change these types, the method name and the two operation names to match your server.
type Operation struct{ Operacion, Clave, Valor string }
type Result struct {
	ValorADevolver string
	EsLider        bool
	EstadoParcial  struct{ EsLider bool } // some servers embed this type
}

func execute(node, op, key, value string) (any, error) {
	server, err := rpc.Dial("tcp", node)
	if err != nil {
		return map[string]any{"ok": false, "refused": true}, nil // nothing was sent
	}
	defer server.Close()
	operation := Operation{"escribir", key, value}
	if op == "get" {
		operation = Operation{"leer", key, ""}
	}
	var result Result
	err = server.Call("NodoRaft.SometerOperacionRaft", operation, &result)
	return map[string]any{"ok": result.EsLider || result.EstadoParcial.EsLider, "value": result.ValorADevolver}, err
}

func main() {
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	var line struct{ Node, Op, Key, Value string }
	for input.Decode(&line) == nil {
		answer, err := execute(line.Node, line.Op, line.Key, line.Value)
		if err != nil {
			answer = map[string]any{"error": err.Error()} // outcome unknown
		}
		output.Encode(answer)
		line.Value = ""
	}
}
