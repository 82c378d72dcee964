package linear

import (
	"errors"
	"slices"
	"strings"

	"rift/checker/internal/decode"
	"rift/harness/history"
)

// Queue returns the model of a FIFO queue: "enqueue" takes a value, and "dequeue" returns the
// oldest one, or null if the queue is empty.
func Queue() Model {
	return Model{
		Name: "queue",
		Doc:  "A dequeue returns the oldest value.",
		Init: items(""), Decode: decodeTake("enqueue", "dequeue"), Step: stepQueue,
		Describe:  func(state any) string { return state.(items).describe("queue") },
		shortcuts: []shortcut{fifoOrder}, footprint: containerFootprint("enqueue", "dequeue"), simplify: withoutRepeats,
	}
}

// Stack returns the model of a stack: "push" takes a value, and "pop" returns the newest one, or
// null if the stack is empty.
func Stack() Model {
	return Model{
		Name: "stack",
		Doc:  "A pop returns the newest value.",
		Init: items(""), Decode: decodeTake("push", "pop"), Step: stepStack,
		Describe:  func(state any) string { return state.(items).describe("stack") },
		shortcuts: []shortcut{lifo.decide}, footprint: containerFootprint("push", "pop"), simplify: withoutRepeats,
	}
}

// UnorderedQueue returns the model of a queue that dequeues values in any order. A dequeue from an
// empty queue must fail. A pending dequeue is dropped, since nothing can show that it removed a
// value.
func UnorderedQueue() Model {
	read := decodeTake("enqueue", "dequeue")
	return Model{
		Name: "unordered-queue",
		Doc:  "A dequeue returns a value that is in the queue.",
		Init: items(""), Step: stepUnordered,
		Decode: func(o history.Operation) (Call, error) {
			c, err := read(o)
			if err == nil && c.F == "dequeue" && c.Out == decode.Null && o.Type == history.OK {
				err = errors.New("invalid value null: a dequeue from an empty queue must fail")
			}
			c.Pure = c.F == "dequeue" && o.Pending()
			return c, err
		},
		Describe:  func(state any) string { return state.(items).describe("queue") },
		shortcuts: []shortcut{bagOrder}, footprint: containerFootprint("enqueue", "dequeue"),
	}
}

// decodeTake returns a decoder for operations that insert and remove values.
func decodeTake(put, take string) func(o history.Operation) (Call, error) {
	return func(o history.Operation) (Call, error) {
		switch o.F {
		case put:
			return Call{F: o.F, In: decode.Text(o.Input)}, nil
		case take:
			return Call{F: o.F, Out: decode.Text(o.Output)}, nil
		}
		return Call{}, decode.UnknownFunction(o.F, put, take)
	}
}

// mayReturn reports whether the call may have returned v. Null means that nothing was there.
func mayReturn(c Call, v string) bool { return c.Pending || c.Out == v }

func stepQueue(state any, c Call) (any, bool) {
	s := state.(items)
	if c.F == "enqueue" {
		return s.with(c.In.(string)), true
	}
	if s == "" {
		return s, mayReturn(c, decode.Null)
	}
	first, rest, _ := strings.Cut(string(s), "\n")
	return items(rest), mayReturn(c, first)
}

func stepStack(state any, c Call) (any, bool) {
	s := state.(items)
	if c.F == "push" {
		return s.with(c.In.(string)), true
	}
	if s == "" {
		return s, mayReturn(c, decode.Null)
	}
	at := strings.LastIndexByte(string(s), '\n')
	return s[:max(at, 0)], mayReturn(c, string(s[at+1:]))
}

func stepUnordered(state any, c Call) (any, bool) {
	all := state.(items).split()
	if c.F == "enqueue" {
		at, _ := slices.BinarySearch(all, c.In.(string))
		return join(slices.Insert(all, at, c.In.(string))), true
	}
	at, found := slices.BinarySearch(all, c.Out.(string))
	if !found {
		return state, false
	}
	return join(slices.Delete(all, at, at+1)), true
}
