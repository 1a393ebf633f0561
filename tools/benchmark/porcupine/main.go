// Checks a recorded history of puts and gets with porcupine, for the comparison in docs/operate/performance.md.
// Usage: porcupine history.jsonl. Prints whether the history is linearizable.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"log"
	"math"
	"os"

	"github.com/anishathalye/porcupine"
)

type record struct {
	Client string  `json:"client"`
	Op     string  `json:"op"`
	Key    string  `json:"key"`
	Value  string  `json:"value"`
	Call   int64   `json:"call"`
	Return *int64  `json:"return"`
	Output *string `json:"output"`
}

const missing = "\x00" // the value of a key that does not exist

var register = porcupine.Model{
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		keys := map[string][]porcupine.Operation{}
		for _, operation := range history {
			key := operation.Input.(record).Key
			keys[key] = append(keys[key], operation)
		}
		parts := make([][]porcupine.Operation, 0, len(keys))
		for _, part := range keys {
			parts = append(parts, part)
		}
		return parts
	},
	Init: func() any { return missing },
	Step: func(state, input, output any) (bool, any) {
		operation := input.(record)
		if operation.Op == "put" {
			return true, operation.Value
		}
		return output == state, state
	},
}

func main() {
	file, err := os.Open(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	clients := map[string]int{}
	var history []porcupine.Operation
	for lines := bufio.NewScanner(file); lines.Scan(); {
		var one record
		if err := json.Unmarshal(lines.Bytes(), &one); err != nil {
			log.Fatal(err)
		}
		if _, known := clients[one.Client]; !known {
			clients[one.Client] = len(clients)
		}
		output, end := missing, int64(math.MaxInt64) // without a response, it may take effect at any time
		if one.Output != nil {
			output = *one.Output
		}
		if one.Return != nil {
			end = *one.Return
		} else if one.Op == "get" {
			continue
		}
		history = append(history, porcupine.Operation{
			ClientId: clients[one.Client], Input: one, Call: one.Call, Output: output, Return: end,
		})
	}
	fmt.Println(porcupine.CheckOperations(register, history))
}
