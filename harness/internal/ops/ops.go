// Package ops holds what the clients share: the formats of operations and their results, and the
// keys under which stores keep the workloads' objects.
package ops

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"rift/harness/history"
)

// ErrDidNotHappen marks a definite failure. Package harness exports and documents it.
var ErrDidNotHappen = errors.New("did not happen")

// Prefixes of the keys of objects.
const (
	BankPrefix     = "bank/"
	IDPrefix       = "id/"
	QueuePrefix    = "queue/"
	LockPrefix     = "lock/"
	FencePrefix    = "fence/"
	ElectionPrefix = "election/"
	RevisedPrefix  = "revised/"
)

// SetPrefix returns the prefix of a set's elements, which have one key each.
func SetPrefix(set string) string {
	if set == "" {
		return "set/"
	}
	return "set/" + set + "/"
}

// AsJSON returns a value that the workload wrote, which is JSON. The workload never wrote anything
// else, so other values are returned as JSON strings.
func AsJSON(value string) json.RawMessage {
	var compact bytes.Buffer
	if json.Compact(&compact, []byte(value)) == nil {
		return compact.Bytes()
	}
	quoted, _ := json.Marshal(value)
	return quoted
}

// Unusable returns the error for an operation whose value has the wrong format.
func Unusable(op history.Op, wanted string) error {
	return fmt.Errorf("%s: invalid value %s: must be %s (%w)", op.F, op.Value, wanted, ErrDidNotHappen)
}

// ChangedNothing marks err as a definite failure: the operation had no effect.
func ChangedNothing(err error) error {
	if err == nil || errors.Is(err, ErrDidNotHappen) {
		return err
	}
	return fmt.Errorf("%w (%w)", err, ErrDidNotHappen)
}

// WithoutOutcome returns an error's message without the mark of [ChangedNothing].
func WithoutOutcome(err error) string {
	return strings.ReplaceAll(err.Error(), " ("+ErrDidNotHappen.Error()+")", "")
}

// Unconfirmed is the error of an operation that a node has executed, but not confirmed. Its outcome
// is unknown, even if the system file lists the message as a definite failure.
type Unconfirmed string

// Error returns the message.
func (e Unconfirmed) Error() string { return string(e) }

// TTL returns the arguments of a "put-ttl".
func TTL(op history.Op) (value json.RawMessage, ttl history.Duration, err error) {
	var pair [2]json.RawMessage
	if json.Unmarshal(op.Value, &pair) != nil || json.Unmarshal(pair[1], &ttl) != nil {
		return nil, 0, Unusable(op, "[value, duration]")
	}
	return pair[0], ttl, nil
}

// Misconfigured is an error that retrying will not fix, such as a wrong password.
type Misconfigured struct {
	Err error
	Fix string // what to change in the system file
	// Doubtful reports whether a store may also return the error briefly during startup.
	Doubtful bool
}

// Error returns the error with its fix.
func (e Misconfigured) Error() string { return e.Err.Error() + "; " + e.Fix }

// Unwrap returns the error without its fix.
func (e Misconfigured) Unwrap() error { return e.Err }

// Change is a change of a key, in the format of the workloads.
type Change struct {
	Key      string          `json:"key"`
	Value    json.RawMessage `json:"value"`
	Revision uint64          `json:"revision"`
	Version  uint64          `json:"version"`
}

// Changes has the changes from one revision to another, or all keys at one revision.
type Changes struct {
	From uint64   `json:"from,omitempty"`
	To   uint64   `json:"to"`
	Told []Change `json:"told"`
}

// Revise returns the arguments of a "revise".
func Revise(op history.Op) (keys []string, value json.RawMessage, err error) {
	var asked struct {
		Keys  []string
		Value json.RawMessage
	}
	if err := json.Unmarshal(op.Value, &asked); err != nil || len(asked.Keys) == 0 {
		return nil, nil, Unusable(op, "an object with keys and a value")
	}
	return asked.Keys, asked.Value, nil
}

// Back returns the revision that the operation names: n before the newest one that the client
// knows, but at least 1.
func Back(op history.Op, newest uint64) (uint64, error) {
	n, err := strconv.ParseUint(string(op.Value), 10, 64)
	switch {
	case err != nil:
		return 0, Unusable(op, "a number of revisions")
	case newest == 0:
		return 0, fmt.Errorf("%s: this client knows no revision yet (%w)", op.F, ErrDidNotHappen)
	}
	return newest - min(n, newest-1), nil
}

// Argument decodes the argument of an operation.
func Argument[T any](op history.Op) (argument T, err error) {
	if err := json.Unmarshal(op.Value, &argument); err != nil {
		return argument, fmt.Errorf("%s: invalid value %.200s: %w (%w)", op.F, op.Value, err, ErrDidNotHappen)
	}
	return argument, nil
}
