package history

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Duration is a time.Duration that people can read in JSON: "1.5s".
type Duration time.Duration

// MarshalText writes the duration as time.Duration prints it.
func (d Duration) MarshalText() ([]byte, error) { return []byte(time.Duration(d).String()), nil }

// UnmarshalText reads what time.ParseDuration reads.
func (d *Duration) UnmarshalText(b []byte) error {
	v, err := time.ParseDuration(string(b))
	if err != nil {
		return err
	}
	*d = Duration(v)
	return nil
}

// String returns the duration as time.Duration prints it.
func (d Duration) String() string { return time.Duration(d).String() }

// Simulated is the Cluster of a test whose run is a simulation.
const Simulated = "sim"

// Test describes a run that the user asked for. The plan follows from it alone, so the same test
// can be run again. It is in test.json, where the run adds Started and the versions.
type Test struct {
	// names the folder below store/; default: the workload
	Name   string `json:"name"`
	System string `json:"system"` // the system under test
	// path of the file that describes the system; empty: Rift knows it by its name
	SystemFile string `json:"system_file,omitempty"`
	Workload   string `json:"workload"` //
	Cluster    string `json:"cluster"`  // as --cluster names it, or sim
	Nodes      int    `json:"nodes"`    // of all roles
	// the machines of the cluster ssh
	Hosts []string `json:"hosts,omitempty"`
	// where the cluster kubernetes is
	Namespace Namespace `json:"namespace,omitzero"`
	// the role of each node, n1 first, of a system with several kinds of node
	Roles []string `json:"roles,omitempty"`
	// the roles whose nodes are replicas of each other, in a sharded system
	Groups []string `json:"groups,omitempty"`
	// further nodes that membership faults may add
	Spares      int `json:"spares,omitempty"`
	Concurrency int `json:"concurrency"` // workers, one connection each
	// operations a second over all workers; 0: as fast as they go
	Rate float64  `json:"rate"`
	Time Duration `json:"time"` // length of the main phase
	// after this time without an answer, an operation is indeterminate
	OpTimeout Duration `json:"op_timeout"`
	Nemesis   []string `json:"nemesis"` // fault kinds; empty: none
	// faults as the text of a plan, in place of Nemesis
	Plan string `json:"plan,omitempty"`
	// the main phase's operations, one by one, in place of those that the workload draws
	Ops []TimedOp `json:"ops,omitempty"`
	// the program, image or version that fault upgrade gives the nodes
	Upgrade string `json:"upgrade,omitempty"`
	// model of the lossy file system under each node's data (one of lossyfs.Models); empty: the
	// machine's own disk
	Disk string `json:"disk,omitempty"`
	// after this time, data on a lossy disk are safe even without a sync; 0: never
	DurableAfter Duration `json:"durable_after,omitzero"`
	// the seed chooses some of the kinds in Nemesis, and how often they come
	Swarm bool `json:"swarm,omitempty"`
	// faults always leave a majority of the nodes untouched
	KeepQuorum bool `json:"keep_quorum,omitempty"`
	// how long the system gets to recover between generated faults
	Pace Pace `json:"pace,omitempty"`
	// kinds of fault that a swarm left out because they cannot be injected here, with the reasons
	Unable map[string]string `json:"unable,omitempty"`
	// after the main phase, faults leave a majority untouched, which must make progress within this
	// time; 0: no such phase
	Liveness Duration `json:"liveness,omitempty"`
	Bugs     []string `json:"bugs,omitempty"` // bugs switched on in the system
	// the workload's and the system's own
	Options map[string]string `json:"options,omitempty"`
	// the level of isolation that transactions are held to; empty: that of the workload
	Promises string `json:"promises,omitempty"`
	// what the workload's checkers are told about the system, as with --model-arg
	Model map[string]string `json:"model,omitempty"`
	// regular expressions of panics that are expected while a node's disk or resources fail
	Stops []string `json:"stops,omitempty"`
	// regular expressions of lines that no node may log; nil: the defaults
	Fatal []string `json:"fatal,omitzero"`
	// an assertion of the system's own code that has to hold at least once does so in each run
	MustHit bool `json:"must_hit,omitempty"`
	// functions of the workload that the system's client does not have, and that were not tested
	Without []string `json:"without,omitempty"`
	// in a simulation, the order in which ready goroutines run: seeded or fifo
	Schedule string `json:"schedule,omitempty"`
	Seed     int64  `json:"seed"`
	// the command line that repeats the run
	Command string `json:"command,omitempty"`
	// the command line that repeats the faults as they ran, on the same nodes
	Replay  string    `json:"replay,omitempty"`
	Started time.Time `json:"started,omitzero"`
	Version string    `json:"version,omitempty"` // of rift
	// facts about the system: version, image digest, ...
	Subject map[string]string `json:"subject,omitempty"`
	// the program that was tested instead of the system's default one; nil: the default one
	Program *Program `json:"program,omitempty"`
	// the time in which the system promises to serve again after a fault is healed; 0: no promise
	Recovery Duration `json:"recovery,omitempty"`
	// the kinds of fault that the system promises to survive
	Survives []string `json:"survives,omitempty"`
	// further kinds after which its nodes must start again, in whatever time
	Restarts []string `json:"restarts,omitempty"`
}

// Role is a node's role; empty if it has none.
func (t Test) Role(node string) string {
	number, err := strconv.Atoi(strings.TrimPrefix(node, "n"))
	if err != nil || number < 1 || number > len(t.Roles) {
		return ""
	}
	return t.Roles[number-1]
}

// Label is a node's name with its role, if it has one, for people: "n4 (postgres)".
func (t Test) Label(node string) string {
	if role := t.Role(node); role != "" {
		return node + " (" + role + ")"
	}
	return node
}

// Program is a program that the user gave to a test. ProgramFile is a copy of it, unless the
// program is large and on another file system than the run's folder.
type Program struct {
	Path   string `json:"path"`
	SHA256 string `json:"sha256"` // of its content, in hexadecimal
}

// Plan is everything that a run will do, drawn from the seed before anything starts. The same test
// gives the same plan, byte for byte.
type Plan struct {
	Version int            `json:"version"` // of this format: 1
	Seed    int64          `json:"seed"`
	Streams []Stream       `json:"streams"`
	Faults  []PlannedFault `json:"faults"` // ordered by phase, At, then ID
	// the nodes that faults leave untouched in the liveness phase, if there is one
	Core []string `json:"core,omitempty"`
}

// Stream describes one stream of operations. The generator and the seed determine the operations,
// so they are not listed. Digest is the SHA-256 of the first Digested operations as JSON lines: if
// it is the same in another build, that build draws the same operations.
type Stream struct {
	Phase    string            `json:"phase"` // main, final
	Doc      string            `json:"doc"`
	Digest   string            `json:"digest"`
	Digested int               `json:"digested"`
	First    []json.RawMessage `json:"first"` // the first few operations, as examples
}

// PlannedFault is one fault of a plan. A target such as "leader" is resolved when the fault runs.
// Random choices that it makes then come from Seed.
type PlannedFault struct {
	ID int `json:"id"` // unique in the plan, from 1
	// the phase in which the fault is put in: "" is the main phase, else LivenessPhase
	Phase  string            `json:"phase,omitempty"`
	Lane   string            `json:"lane"` // faults of one lane never overlap
	Kind   string            `json:"kind"` // kill, pause, partition, clock, ...
	Target string            `json:"target,omitempty"`
	Args   map[string]string `json:"args,omitempty"` // the kind's own: shape, offset, rate, ...
	At     Duration          `json:"at"`             // since the start of the phase
	For    Duration          `json:"for"`            // until it is healed
	Seed   int64             `json:"seed"`
}

// String returns the fault as plans spell it: "partition isolate-leader at 5s for 4s".
func (f PlannedFault) String() string {
	what := f.Kind
	if f.Target != "" {
		what += " " + f.Target
	}
	if f.Phase != "" {
		return fmt.Sprintf("%s for the %s phase, %s", what, f.Phase, f.For)
	}
	return fmt.Sprintf("%s at %s for %s", what, f.At, f.For)
}
