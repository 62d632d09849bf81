// Judges whether a history is linearizable, key by key. It reads one call a line, as clients.mjs writes them, and prints the
// keys that are not, and those for which it could not tell in time.
package main

import (
	"encoding/json"
	"log"
	"math"
	"os"
	"time"

	"github.com/anishathalye/porcupine"
)

// Values are positive numbers, 0 is "nothing there", and truth is 1 or 0.
type call struct {
	Key, Op                 string
	Value, Expected, Result int64
	Began, Ended            int64
	Unknown                 bool // it may take effect at any time from its beginning on, or never
}

type state struct {
	value int64
	token int64 // the last one that a lock gave
}

func truth(b bool) int64 {
	if b {
		return 1
	}
	return 0
}

// What a single server answers, and has afterwards.
func apply(s state, c call) (int64, state) {
	switch c.Op {
	case "read":
		return s.value, s
	case "put":
		return 0, state{value: c.Value}
	case "patch":
		return truth(s.value != 0), state{value: c.Value * truth(s.value != 0)}
	case "delete":
		return truth(s.value != 0), state{token: s.token}
	case "increment":
		return s.value + c.Value, state{value: s.value + c.Value}
	case "compare":
		if s.value != c.Expected {
			return 0, s
		}
		return 1, state{value: c.Value}
	case "lock":
		if s.value != 0 {
			return 0, s
		}
		token := max(c.Result, s.token+1) // any that is larger will do
		return token, state{value: 1, token: token}
	}
	log.Fatalf("no such operation: %s", c.Op)
	return 0, s
}

var model = porcupine.Model{
	Init: func() any { return state{} },
	Step: func(s, input, _ any) (bool, any) {
		c := input.(call)
		result, next := apply(s.(state), c)
		return c.Unknown || result == c.Result, next
	},
}

func main() {
	keys := map[string][]porcupine.Operation{}
	for in := json.NewDecoder(os.Stdin); in.More(); {
		var c call
		if err := in.Decode(&c); err != nil {
			log.Fatal(err)
		}
		if c.Unknown {
			c.Ended = math.MaxInt64
		}
		keys[c.Key] = append(keys[c.Key], porcupine.Operation{Input: c, Call: c.Began, Return: c.Ended})
	}
	verdicts := map[porcupine.CheckResult][]string{porcupine.Ok: {}, porcupine.Illegal: {}, porcupine.Unknown: {}}
	for key, calls := range keys {
		verdict := porcupine.CheckOperationsTimeout(model, calls, time.Minute)
		verdicts[verdict] = append(verdicts[verdict], key)
	}
	if err := json.NewEncoder(os.Stdout).Encode(verdicts); err != nil {
		log.Fatal(err)
	}
}
