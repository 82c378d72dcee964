package custom

import (
	"context"
	"encoding/json"
	"hash/fnv"
	"net/http"
	"slices"
	"sync"

	"rift/harness"
	"rift/harness/gen"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/systemfile"
)

// ownClient performs the file's own operations, and leaves all others to the file's client.
type ownClient struct{ *actor }

// Invoke executes one operation.
func (c ownClient) Invoke(ctx context.Context, op history.Op) (json.RawMessage, error) {
	o, own := c.operation(op.F)
	if !own || c.test.Workload != history.OwnWorkload && slices.Contains(c.driver.Functions(), op.F) {
		if c.program == nil {
			var err error
			if c.program, err = c.driver.Open(ctx, c.home, c.test); err != nil {
				return nil, err
			}
		}
		return c.program.Invoke(ctx, op)
	}
	result, err := c.perform(ctx, o.Name, o.Action, op.Value)
	if err != nil {
		return nil, err
	}
	if c.earlier.add(c.file, op, result); string(result) == "null" && o.HTTP.Method != http.MethodGet {
		return nil, nil // it was merely acknowledged
	}
	return result, nil
}

// Close closes the connections.
func (c ownClient) Close() error { return c.close() }

var _ harness.Client = ownClient{}

func (s *System) operation(name string) (systemfile.OwnOperation, bool) {
	return lists.Find(s.file.Operations, func(o systemfile.OwnOperation) bool { return o.Name == name })
}

// recentOperations is among how many of the latest acknowledged operations Bind picks, so that
// several clients meet at the same object.
const recentOperations = 8

// earlierOperations holds the acknowledged operations from which others take arguments.
type earlierOperations struct {
	mu     sync.Mutex
	recent map[string][]earlierOperation // by name
	known  map[earlierValue]bool
	picked map[earlierValue]earlierOperation // for the values that Bind has replaced; Argument is empty
}

// An earlierOperation has the arguments of one by their names, and its result under "".
type earlierOperation map[string]json.RawMessage

// An earlierValue is an argument or the result of an operation, as JSON.
type earlierValue struct{ operation, argument, value string }

func (e *earlierOperations) reset() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.recent, e.known, e.picked = nil, nil, nil
}

// add notes an acknowledged operation, if another takes arguments from it.
func (e *earlierOperations) add(f systemfile.File, op history.Op, result json.RawMessage) {
	isSource := func(a history.Argument) bool { return a.Operation == op.F }
	if !slices.ContainsFunc(f.Operations, func(o systemfile.OwnOperation) bool { return slices.ContainsFunc(o.Arguments, isSource) }) {
		return
	}
	values := make(earlierOperation)
	_ = json.Unmarshal(op.Value, &values) // or it has no arguments
	if string(result) != "null" {
		values[""] = result
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.known == nil {
		e.known, e.picked = make(map[earlierValue]bool), make(map[earlierValue]earlierOperation)
	}
	recent := e.recent[op.F]
	e.recent = with(e.recent, op.F, append(recent[max(0, len(recent)+1-recentOperations):], values))
	for name, value := range values {
		e.known[earlierValue{op.F, name, string(value)}] = true
	}
}

// resolve returns the value of an argument that comes from an earlier operation, or nil if there is
// none yet. It keeps a value that this run has seen. It replaces any other, and always with the
// same one: that is a generator's placeholder, or an ID from the run that is being repeated.
func (e *earlierOperations) resolve(a history.Argument, given json.RawMessage) json.RawMessage {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.known[earlierValue{a.Operation, a.Argument, string(given)}] {
		return given
	}
	key := earlierValue{operation: a.Operation, value: string(given)}
	if recent := e.recent[a.Operation]; e.picked[key] == nil && len(recent) > 0 {
		h := fnv.New64a()
		h.Write(given)
		e.picked[key] = recent[gen.Below(gen.Draw(int64(h.Sum64()), 0), len(recent))]
	}
	return e.picked[key][a.Argument]
}

// Bind fills in the arguments that an own operation takes from earlier ones. It returns false if
// there are none yet.
func (s *System) Bind(op gen.Op) (gen.Op, bool) {
	o, _ := s.operation(op.F)
	var arguments map[string]json.RawMessage
	for _, a := range o.Arguments {
		if a.Kind != history.ArgumentEarlier || arguments == nil && (json.Unmarshal(op.Value, &arguments) != nil || arguments == nil) {
			continue
		}
		if arguments[a.Name] = s.earlier.resolve(a, arguments[a.Name]); arguments[a.Name] == nil {
			return op, false
		}
		op.Value, _ = json.Marshal(arguments) // they were JSON before
	}
	return op, true
}
