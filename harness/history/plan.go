package history

import (
	"encoding/json"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"time"
)

// Duration is a time.Duration that is written in JSON as a string, such as "1.5s".
type Duration time.Duration

// MarshalText formats the duration like [time.Duration.String].
func (d Duration) MarshalText() ([]byte, error) { return []byte(time.Duration(d).String()), nil }

// UnmarshalText parses a duration with [time.ParseDuration].
func (d *Duration) UnmarshalText(b []byte) error {
	v, err := time.ParseDuration(string(b))
	if err != nil {
		return err
	}
	*d = Duration(v)
	return nil
}

// String formats the duration like [time.Duration.String].
func (d Duration) String() string { return time.Duration(d).String() }

// A Plan is everything that a run will do, generated from the seed before anything starts. The same
// test produces the same plan, byte for byte.
type Plan struct {
	Version int            `json:"version"` // of this format: 1
	Seed    int64          `json:"seed"`
	Streams []Stream       `json:"streams"`
	Faults  []PlannedFault `json:"faults"` // ordered by phase, At, then ID
	// the nodes that stay healthy in the liveness phase, if there is one
	Core []string `json:"core,omitempty"`
}

// A Stream describes one stream of operations. They are not listed, since the generator and the
// seed determine them. Digest is the SHA-256 of the first Digested operations as JSON lines:
// another build with the same digest generates the same operations.
type Stream struct {
	Phase    string            `json:"phase"` // main, final
	Doc      string            `json:"doc"`
	Digest   string            `json:"digest"`
	Digested int               `json:"digested"`
	First    []json.RawMessage `json:"first"` // the first few operations, as examples
}

// A PlannedFault is one fault of a plan. A target such as "leader" is resolved when the fault is
// injected. Random choices at that time come from Seed.
type PlannedFault struct {
	ID int `json:"id"` // unique in the plan, from 1
	// the phase in which the fault is injected: "" for the main phase, or LivenessPhase
	Phase  string            `json:"phase,omitempty"`
	Lane   string            `json:"lane"` // faults of one lane never overlap
	Kind   string            `json:"kind"` // kill, pause, partition, clock, ...
	Target string            `json:"target,omitempty"`
	Args   map[string]string `json:"args,omitempty"` // specific to the kind: offset, rate, ...
	At     Duration          `json:"at"`             // since the start of the phase
	For    Duration          `json:"for"`            // until it is healed
	Seed   int64             `json:"seed"`
	// the event that the fault waits for, from At on; nil if it is injected at At
	Trigger *Trigger `json:"trigger,omitempty"`
	// halfway through For, the plan waits until the cluster has replaced the fault's nodes
	UntilFailover bool `json:"until_failover,omitempty"`
	// it is healed early when the next fault of its lane, which has Then, is injected
	UntilNext bool `json:"until_next,omitempty"`
}

// MeasureNoFailover is a measure of the heal of a fault with [PlannedFault.UntilFailover]. It says
// for how many milliseconds the fault waited in vain.
const MeasureNoFailover = "no_failover_ms"

// String describes the fault: "partition isolate-leader at 5s for 4s".
func (f PlannedFault) String() string {
	what := f.Kind
	if f.Target != "" {
		what += " " + f.Target
	}
	if f.Phase != "" {
		return fmt.Sprintf("%s for the %s phase, %s", what, f.Phase, f.For)
	}
	length := f.For.String()
	if f.UntilFailover {
		length += " until failover"
	}
	if f.Trigger != nil {
		return fmt.Sprintf("%s %s, from %s, for %s", what, f.Trigger, f.At, length)
	}
	return fmt.Sprintf("%s at %s for %s", what, f.At, length)
}

// Rand returns the named random stream for a seed. Every consumer has its own stream, so that using
// more numbers in one does not change the others.
func Rand(seed int64, stream string) *rand.Rand {
	h := fnv.New64a()
	h.Write([]byte(stream))
	return rand.New(rand.NewPCG(uint64(seed), h.Sum64()))
}
