package server

import (
	"bytes"
	"encoding/json"
	"fmt"
)

// A call is one of Rift's functions with its arguments. Values are stored as their JSON.
type call struct {
	keys   []string
	writes bool
	run    func(Txn) (result []byte, err error)

	blind bool   // it only sets its one key to value
	value []byte // nil: it deletes the key
}

func parse(function, key string, value []byte) (call, error) {
	switch function {
	case "read":
		return call{keys: []string{key}, run: func(t Txn) ([]byte, error) { return t.Get(key) }}, nil
	case "write":
		return set(key, value), nil
	case "delete":
		return set(key, nil), nil
	case "cas":
		var pair [2]json.RawMessage
		if err := json.Unmarshal(value, &pair); err != nil {
			return call{}, err
		}
		return write(key, func(t Txn) error { return swap(t, key, pair[0], pair[1]) }), nil
	case "add":
		return set(key+"/"+string(value), value), nil
	case "list":
		return call{run: func(t Txn) ([]byte, error) {
			values, err := t.Scan(key + "/")
			for i, v := range values {
				values[i] = asJSON(v)
			}
			return array(values), err
		}}, nil
	case "scan":
		return parseScan(value)
	case "txn":
		return parseTxn(value)
	}
	return call{}, fmt.Errorf("unknown function %q", function)
}

// write returns a call that changes one key.
func write(key string, f func(Txn) error) call {
	return call{keys: []string{key}, writes: true, run: func(t Txn) ([]byte, error) { return []byte("true"), f(t) }}
}

// set returns a call that writes a key, or deletes it if the value is nil.
func set(key string, value []byte) call {
	c := write(key, func(t Txn) error {
		if value == nil {
			return t.Delete(key)
		}
		return t.Put(key, value)
	})
	c.blind, c.value = true, value
	return c
}

func swap(t Txn, key string, old, value []byte) error {
	switch found, err := t.Get(key); {
	case err != nil:
		return err
	case !bytes.Equal(asJSON(found), old):
		return errMismatch
	}
	return t.Put(key, value)
}

// parseTxn parses a list of steps such as ["r", 3, null], ["w", 3, 7] and ["append", 3, 7].
func parseTxn(text []byte) (c call, err error) {
	var steps [][3]json.RawMessage
	if err := json.Unmarshal(text, &steps); err != nil {
		return c, err
	}
	for _, s := range steps {
		c.keys, c.writes = append(c.keys, "txn:"+string(s[1])), c.writes || string(s[0]) != `"r"`
	}
	c.run = func(t Txn) ([]byte, error) {
		done := make([][]byte, len(steps))
		for i, s := range steps {
			value, err := step(t, string(s[0]), c.keys[i], s[2])
			if err != nil {
				return nil, err
			}
			done[i] = array([][]byte{s[0], s[1], asJSON(value)})
		}
		return array(done), nil
	}
	return c, nil
}

// step runs one step of a transaction, and returns the value to report for it.
func step(t Txn, kind, key string, value []byte) ([]byte, error) {
	if kind == `"w"` {
		return value, t.Put(key, value)
	}
	old, err := t.Get(key)
	switch {
	case err != nil || kind == `"r"`:
		return old, err
	case len(old) < len("[]"):
		return value, t.Put(key, array([][]byte{value}))
	}
	return value, t.Put(key, array([][]byte{old[1 : len(old)-1], value}))
}
