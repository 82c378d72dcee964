// Package history defines the files of a run: the history of operations, the plan, the evidence
// that faults had an effect, and the folder that holds them.
//
// Running and judging are separate, and these files are all that they share. The harness writes
// them while the run goes on; checkers and reports only read them. So better checkers can judge an
// old run again, and a run whose harness was killed can still be judged up to that moment.
package history

import (
	"encoding/json"
	"fmt"
	"time"
)

// Type says whether an event begins or ends an operation, and how the operation ended.
type Type uint8

// An operation is an Invoke, followed by one OK (it took effect), Fail (it certainly did not) or
// Info (unknown). The zero value is not a valid type.
const (
	Invoke Type = 1 + iota
	OK
	Fail
	Info
)

var typeNames = [...]string{Invoke: "invoke", OK: "ok", Fail: "fail", Info: "info"}

// String returns the type's name in history.jsonl.
func (t Type) String() string {
	if t < Invoke || t > Info {
		return fmt.Sprintf("type(%d)", uint8(t))
	}
	return typeNames[t]
}

// ParseType is the inverse of String.
func ParseType(s string) (Type, error) {
	for t := Invoke; t <= Info; t++ {
		if typeNames[t] == s {
			return t, nil
		}
	}
	return 0, fmt.Errorf("type: %q given, one of invoke, ok, fail, info allowed", s)
}

// MarshalText writes the type's name.
func (t Type) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// UnmarshalText reads the type's name.
func (t *Type) UnmarshalText(b []byte) (err error) {
	*t, err = ParseType(string(b))
	return err
}

// Op is one event of a history: the beginning or the end of an operation, one line of
// history.jsonl.
type Op struct {
	Index   int           `json:"index"`   // position in the history, from 0
	Time    time.Duration `json:"time"`    // nanoseconds since the run's start, monotonic
	Process int           `json:"process"` // clients from 0, nemesis lanes below 0
	Type    Type          `json:"type"`    // invoke, ok, fail or info
	// the function: "read", "write", "cas", "kill", ...
	F string `json:"f"`
	// the independent object that the operation is about; empty: the whole system
	Key string `json:"key,omitempty"`
	// argument or result, in the workload's format
	Value json.RawMessage `json:"value,omitempty"`
	Node  string          `json:"node,omitempty"`  // of the client; in a completion: that served it
	Error string          `json:"error,omitempty"` // why it failed or is indeterminate
}

// Nemesis reports whether the event belongs to a fault, not to a client.
func (o Op) Nemesis() bool { return o.Process < 0 }

// History is the events of a run in real-time order. For events with equal times, their order in
// the history decides.
type History []Op
