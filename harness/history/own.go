package history

import (
	"encoding/json"
	"time"
)

// The workloads that a system file defines. Each is also the name of the function that its system
// claims to have.
const (
	OwnWorkload       = "operations" // the file's own operations
	TemplatesWorkload = "templates"  // the commands of Antithesis test templates
)

// An OwnOperation describes how to generate an operation that a system file defines. The value of
// its invocation is an object with its arguments.
type OwnOperation struct {
	Name   string
	Weight int // its relative frequency
	// Retry means that the same request may be sent again, and must then have no further effect.
	Retry     bool       `json:",omitempty"`
	Arguments []Argument `json:",omitempty"`
}

// An Argument describes how to generate one argument of an [OwnOperation].
type Argument struct {
	Name      string
	Kind      ArgumentKind
	Low, High int64    `json:",omitempty"` // of ArgumentRange, inclusive
	Values    []string `json:",omitempty"` // of ArgumentChoice, as JSON
	// Of ArgumentEarlier: the operation, and its argument or else its result.
	Operation, Argument string `json:",omitempty"`
}

// An ArgumentKind is a way to generate an [Argument].
type ArgumentKind string

// The kinds of argument.
const (
	ArgumentUnique  ArgumentKind = "unique"  // a number that no other request has
	ArgumentUUID    ArgumentKind = "uuid"    // the same as a UUID
	ArgumentRange   ArgumentKind = "range"   // any whole number in a range
	ArgumentChoice  ArgumentKind = "choice"  // one of some values
	ArgumentEarlier ArgumentKind = "earlier" // from a recent operation that was acknowledged
)

// A Check is an invariant that a system file defines.
type Check struct {
	Name string    `json:"name"`
	Kind CheckKind `json:"kind"`
	// when it must hold: always, eventually or end; empty for a model
	When CheckTime `json:"when,omitempty"`
	// how long it may take to hold, once the system has recovered
	Within Duration `json:"within,omitzero"`
	// the operation whose effects it counts
	Operation string `json:"operation,omitempty"`
	// the argument that identifies such a request; of a model, the one that selects the object
	Argument string `json:"argument,omitempty"`
	// the expected sum; empty: the same as before the first operation
	Total string `json:"total,omitempty"`
	// the sequential model, in Starlark
	Model string `json:"model,omitempty"`
	// the query, request or command with which it reads, for reports
	Reads string `json:"reads,omitempty"`
}

// A CheckKind says what a [Check] expects.
type CheckKind string

// The kinds of check. All but the last two judge a list of values that they read.
const (
	CheckOnce        CheckKind = "once"          // it has each acknowledged request once
	CheckAtLeastOnce CheckKind = "at-least-once" // likewise, or more often
	CheckAtMostOnce  CheckKind = "at-most-once"  // likewise, or not at all
	CheckTotal       CheckKind = "total"         // its sum is constant
	CheckEmpty       CheckKind = "empty"         // it is empty
	CheckCommand     CheckKind = "command"       // a command prints its own verdict
	CheckModel       CheckKind = "model"         // the history is linearizable
)

// A CheckTime says when a [Check] must hold.
type CheckTime string

// The times of a check.
const (
	Always     CheckTime = "always"     // throughout the run
	Eventually CheckTime = "eventually" // some time after the faults have healed
	AtEnd      CheckTime = "end"        // after all other checks
)

// An Observation is what a [Check] has read or concluded at one time. It is one line of
// checks.jsonl.
type Observation struct {
	Check string `json:"check"`
	// the phase: set-up, main or final
	Phase string `json:"phase"`
	Node  string `json:"node,omitempty"` // that was asked
	// when it began, in nanoseconds since the start of the run
	Start time.Duration `json:"start"`
	End   time.Duration `json:"end"` // when it ended
	// for how many nanoseconds the check had been repeated without progress
	Waited time.Duration `json:"waited,omitempty"`
	// what it has read
	Values []json.RawMessage `json:"values,omitempty"`
	// the violation that a command has reported
	Violation string `json:"violation,omitempty"`
	// why nothing could be observed
	Error string `json:"error,omitempty"`
}

// SetUpPhase is the name of the phase in which the cluster is started.
const SetUpPhase = "set-up"

// A CommandResult is the value with which a command of a test template completes.
type CommandResult struct {
	Exit   int    `json:"exit"`
	Output string `json:"output,omitempty"` // its last lines, unless Exit is 0
}

// A RequestCount says how often nodes sent a kind of request to each other, and which faults hit
// it. A list of them is the content of requests.json.
type RequestCount struct {
	// the statement, command or route, without its values: "INSERT INTO orders VALUES (?)"
	Name  string `json:"name"`
	Count int    `json:"count"` // over all nodes
	// it seems to change nothing
	Reads bool `json:"reads,omitempty"`
	// how many faults took effect at it, by event and kind: "response close-connections"
	Tried   map[string]int `json:"tried,omitempty"`
	Callers []string       `json:"callers,omitempty"` // the nodes that have sent it
	// OnlyAtStart means that all of them were sent before the main phase.
	OnlyAtStart bool `json:"only_at_start,omitempty"`
}

// RequestTry returns the key in [RequestCount.Tried] for an event and a kind of fault.
func RequestTry(on, kind string) string { return on + " " + kind }
