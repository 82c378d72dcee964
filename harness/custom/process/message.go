package process

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/systemfile"
)

// appendRequest appends an operation as a line for the client.
func appendRequest(line []byte, op history.Op) []byte {
	line = append(line, `{"f":`...)
	line = history.AppendString(line, op.F)
	if op.Key != "" {
		line = append(line, `,"key":`...)
		line = history.AppendString(line, op.Key)
	}
	if op.Value != nil {
		line = append(line, `,"value":`...)
		line = append(line, op.Value...)
	}
	return append(line, "}\n"...)
}

// answer is one response line from the client.
type answer struct {
	Type  string          `json:"type"`
	Value json.RawMessage `json:"value"`
	// the value as the store has returned it, from a client that cannot tell whether that is JSON
	Base64 *[]byte `json:"base64"`
	Error  string  `json:"error"`
	Node   string  `json:"node"` // the node that served it, if the client was redirected
}

// telling lists the functions whose response carries a result. A client that forgets the value must
// not appear to have read null.
var telling = []string{
	"read", "txn", "list", "get", "balances", "dequeue", "abandon", "pop", "drain", "generate", "read-at", "watch", "campaign", "leader", view,
	"change", "scan", "read-watches", "guarded-write", "guarded-read",
	"send", "poll", "read-log", "committed", "predicate-txn", "replica-txn",
}

// parse parses the response to an operation. The error describes what is wrong with it.
func parse(line []byte, f string) (a answer, err error) {
	if err := json.Unmarshal(line, &a); err != nil {
		return a, errors.New("which is not a JSON object; use standard output only for responses, and standard error for everything else")
	}
	if a.Base64 != nil {
		a.Value = valueOf(*a.Base64)
	}
	switch a.Type {
	case "ok":
		if a.Value == nil && slices.Contains(telling, f) {
			return a, fmt.Errorf(`which has no "value"; a response to %s needs one, even if it is null`, f)
		}
	case "fail", "mismatch", "info":
	default:
		return a, fmt.Errorf(`whose "type" is %q: must be ok, fail, mismatch or info`, a.Type)
	}
	return a, nil
}

// valueOf returns the JSON value in some bytes. If they are damaged, it returns a string that no
// workload writes.
func valueOf(stored []byte) json.RawMessage {
	var compact bytes.Buffer
	if utf8.Valid(stored) && json.Compact(&compact, stored) == nil {
		return compact.Bytes()
	}
	quoted, _ := json.Marshal("not JSON: " + string(stored)) // cannot fail for a string
	return quoted
}

// outcome converts a response into the result of Invoke.
func (a answer) outcome(op history.Op, refuses systemfile.Patterns) (json.RawMessage, error) {
	text := cmp.Or(a.Error, "the client gave no reason")
	switch {
	case a.Type == "ok" && (a.Value == nil || string(a.Value) == "null" && !slices.Contains(telling, op.F)):
		return op.Value, nil
	case a.Type == "ok":
		return a.Value, nil
	case a.Type == "mismatch":
		return op.Value, harness.ErrMismatch
	case a.Type == "fail" || refuses.Match(a.Error):
		return nil, fmt.Errorf("%s (%w)", text, harness.ErrDidNotHappen)
	}
	return nil, errors.New(text)
}

// quote quotes the beginning of what a client wrote.
func quote(line []byte) string {
	const limit = 200
	if len(line) > limit {
		return fmt.Sprintf("%q...", line[:limit])
	}
	return fmt.Sprintf("%q", line)
}
