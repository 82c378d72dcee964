package history

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Simulated is the [Test.Cluster] of a simulated run.
const Simulated = "sim"

// The engines of the simulation, for [Test.Engine].
const (
	Wasm   = "wasm"   // runs the reference node, compiled to WebAssembly, on any machine
	Native = "native" // runs unmodified programs, on Linux for x86-64
)

// SimulatedDate is the time at which a run of the engine [Native] begins if it has no [Test.Date].
var SimulatedDate = time.Date(2027, time.January, 1, 0, 0, 0, 0, time.UTC)

// A Test describes the run that the user asked for. It alone determines the plan, so the same test
// can be run again. It is stored in test.json, where the run adds Started and the versions.
type Test struct {
	// names its subdirectory of the results directory; defaults to the workload
	Name   string `json:"name"`
	System string `json:"system"` // the system under test
	// path of the system file; empty for a built-in system
	SystemFile string `json:"system_file,omitempty"`
	Workload   string `json:"workload"`
	// the command that runs in place of nodes and clients, if the workload is CommandWorkload
	Exec    *Exec  `json:"exec,omitempty"`
	Cluster string `json:"cluster"` // the value of --cluster, or sim
	Nodes   int    `json:"nodes"`   // number of nodes, over all roles
	// the machines, with --cluster ssh
	Hosts []string `json:"hosts,omitempty"`
	// the namespace, with --cluster kubernetes
	Namespace Namespace `json:"namespace,omitzero"`
	// each node's role, starting with n1, if the system has roles
	Roles []string `json:"roles,omitempty"`
	// in a sharded system, the roles that are replica groups
	Groups []string `json:"groups,omitempty"`
	// what the system declares about its replication
	Design Design `json:"design,omitzero"`
	// additional nodes that membership faults may add
	Spares      int `json:"spares,omitempty"`
	Concurrency int `json:"concurrency"` // workers, one connection each
	// operations per second over all workers; 0 means no limit
	Rate float64 `json:"rate"`
	// the operations of each such period are issued together; 0 means one by one
	Clump Duration `json:"clump,omitzero"`
	Time  Duration `json:"time"` // length of the main phase
	// an operation without a response after this time is indeterminate
	OpTimeout Duration `json:"op_timeout"`
	Nemesis   []string `json:"nemesis"` // fault kinds; empty: none
	// the text of a plan, used instead of Nemesis
	Plan string `json:"plan,omitempty"`
	// the exact operations of the main phase, used instead of generated ones
	Ops []TimedOp `json:"ops,omitempty"`
	// the crash points that earlier runs have seen and tried; a simulated run picks its own by them
	KnownPoints CrashPoints `json:"known_points,omitempty"`
	// the functions or places to which a simulation limits its holds, or none, or all; empty: the
	// seed decides
	Holds []string `json:"holds,omitempty"`
	// the program, image or version that the upgrade fault switches to
	Upgrade string `json:"upgrade,omitempty"`
	// the older program or image that the nodes start with; an upgrade switches to their own
	UpgradeFrom string `json:"upgrade_from,omitempty"`
	// the local programs among those versions and the plan's, by the names that they have there
	Versions map[string]Program `json:"versions,omitempty"`
	// model of the lossy file system under each node's data (one of lossyfs.Models); empty: the
	// machine's own disk
	Disk string `json:"disk,omitempty"`
	// after this time, data on a lossy disk is durable even without a sync; 0 means never
	DurableAfter Duration `json:"durable_after,omitzero"`
	// the seed picks a subset of the kinds in Nemesis, and their rate
	Swarm bool `json:"swarm,omitempty"`
	// faults always leave a majority of the nodes healthy
	KeepQuorum bool `json:"keep_quorum,omitempty"`
	// --keep-quorum=false has overridden the system file
	MayLoseQuorum bool `json:"may_lose_quorum,omitempty"`
	// a digest of the plan that the user gave; see HasWrittenPlan
	Written string `json:"written,omitempty"`
	// how long the system gets to recover between generated faults
	Pace Pace `json:"pace,omitempty"`
	// kinds of fault that a swarm left out because they cannot be injected here, with the reasons
	Unable map[string]string `json:"unable,omitempty"`
	// after the main phase, a minority stays faulty, and the majority must make progress within
	// this time; 0 means no liveness phase
	Liveness Duration `json:"liveness,omitempty"`
	Bugs     []string `json:"bugs,omitempty"` // planted bugs that are enabled
	// the values of --set, for the workload and the system
	Options map[string]string `json:"options,omitempty"`
	// the isolation level to check transactions against; empty for the workload's default
	Promises string `json:"promises,omitempty"`
	// the values of --model-arg, which describe the system to the checkers
	Model map[string]string `json:"model,omitempty"`
	// regular expressions of panics that are expected while a node's disk or resources fail
	Stops []string `json:"stops,omitempty"`
	// regular expressions of lines that no node may log; nil: the defaults
	Fatal []string `json:"fatal,omitzero"`
	// where the run shows its elections; nil if it was stored without the records that they need
	Invariants *Invariants `json:"invariants,omitempty"`
	// the fields that the system file says a node's view has
	ViewFields []ViewField `json:"view_fields,omitempty"`
	// the system file's own invariants
	Checks []Check `json:"checks,omitempty"`
	// the workload's own functions that only read; see IsRead
	Reads []string `json:"reads,omitempty"`
	// the guarantees that the workload tests, and the feature that it uses
	Guarantees []Guarantee `json:"guarantees,omitempty"`
	Feature    Feature     `json:"feature,omitempty"`
	// the roles that no fault hits
	Exempt []string `json:"exempt,omitempty"`
	// those of them whose links get faults, and the one that is Rift's S3 service
	Dependencies []string `json:"dependencies,omitempty"`
	ObjectStore  string   `json:"object_store,omitempty"`
	// every assertion in the system that must hold at least once has to do so in this run
	MustHit bool `json:"must_hit,omitempty"`
	// workload functions that were not tested, because the system's client lacks them
	Without []string `json:"without,omitempty"`
	// of a simulation: Native, or empty for Wasm
	Engine string `json:"engine,omitempty"`
	// when the clocks of the engine Native begin; zero: at SimulatedDate
	Date time.Time `json:"date,omitzero"`
	// in a simulation, the order in which ready goroutines run: seeded or fifo
	Schedule string `json:"schedule,omitempty"`
	Seed     int64  `json:"seed"`
	// in a simulation, from when on another seed applies; such runs are not stored
	Branch *Branch `json:"branch,omitempty"`
	// what a simulated branch leaves out; such runs are not stored
	Brief Brief `json:"brief,omitzero"`
	// the command line that repeats the run in a checkout, without the run's directory
	Command string `json:"command,omitempty"`
	// this shrunk run is too large for a short line, so Command repeats the run that it came from
	CommandIsUnshrunk bool `json:"command_is_unshrunk,omitempty"`
	// in runs of earlier releases, the command line that replays the faults as they ran
	Replay  string    `json:"replay,omitempty"`
	Started time.Time `json:"started,omitzero"`
	Version string    `json:"version,omitempty"` // of Rift
	Go      string    `json:"go,omitempty"`      // the release of Go that has built Rift
	// facts about the system: version, image digest, ...
	Subject map[string]string `json:"subject,omitempty"`
	// each node's command line, without secrets
	Launches map[string]string `json:"launches,omitempty"`
	// the program under test; nil for the system's default
	Program *Program `json:"program,omitempty"`
	// the system guarantees to serve again within this time after a heal; 0 means no guarantee
	Recovery Duration `json:"recovery,omitempty"`
	// the kinds of fault that the system guarantees to survive
	Survives []string `json:"survives,omitempty"`
	// further kinds after which its nodes must be able to restart, however long that takes
	Restarts []string `json:"restarts,omitempty"`
}

// OnWasm reports whether the test's nodes are simulated as WebAssembly.
func (t Test) OnWasm() bool { return t.Cluster == Simulated && t.Engine != Native }

// CommandDoc says what the test's Command does, in a phrase that begins with a verb.
func (t Test) CommandDoc() string {
	text := "repeats the run in your checkout"
	if t.CommandIsUnshrunk {
		text = "repeats the run as it was before shrinking, in your checkout"
	}
	if t.Cluster != Simulated {
		text += "; on real nodes the timing varies"
	}
	return text
}

// SimulatedStart returns the time at which a run of the engine [Native] begins.
func (t Test) SimulatedStart() time.Time {
	if t.Date.IsZero() {
		return SimulatedDate
	}
	return t.Date
}

// standardReads lists the functions of the client protocol whose responses are observations. The
// IDs of findings depend on it.
var standardReads = []string{"read", "get", "list", "scan", "dequeue", "abandon", "poll", "watch"}

// IsRead reports whether a function observes the system, rather than storing something in it.
func (t Test) IsRead(function string) bool {
	return slices.Contains(t.Reads, function) || slices.Contains(standardReads, function)
}

// Role returns a node's role, or "" if it has none.
func (t Test) Role(node string) string {
	number, err := strconv.Atoi(strings.TrimPrefix(node, "n"))
	if err != nil || number < 1 || number > len(t.Roles) {
		return ""
	}
	return t.Roles[number-1]
}

// IsExempt reports whether faults must leave a node alone.
func (t Test) IsExempt(node string) bool { return slices.Contains(t.Exempt, t.Role(node)) }

// IsDependency reports whether a node is exempt, but its links are not.
func (t Test) IsDependency(node string) bool { return slices.Contains(t.Dependencies, t.Role(node)) }

// IsObjectStore reports whether a node is Rift's S3 service.
func (t Test) IsObjectStore(node string) bool {
	return t.ObjectStore != "" && t.Role(node) == t.ObjectStore
}

// Label returns a node's name for display, with its role if it has one: "n4 (postgres)".
func (t Test) Label(node string) string {
	if role := t.Role(node); role != "" {
		return node + " (" + role + ")"
	}
	return node
}

// A Program is a program that the user supplied for a test. [ProgramFile] is a copy of it, unless
// it is large and on a different file system than the run directory.
type Program struct {
	Path   string `json:"path"`
	SHA256 string `json:"sha256"` // of its content, in hexadecimal
}

// Group returns a node's replica group, or "" if the system has no groups or the node holds no
// data.
func (t Test) Group(node string) string {
	if role := t.Role(node); slices.Contains(t.Groups, role) {
		return role
	}
	return ""
}

// OnHosts returns the arguments for a Rift command that runs the test again, such as replay, with
// the flags that select its hosts or its namespace.
func (t Test) OnHosts(command string, args ...string) []string {
	if t.Cluster == Kubernetes {
		args = append(t.Namespace.Flags(), args...)
	}
	if len(t.Hosts) == 0 {
		return append([]string{command}, args...)
	}
	return append([]string{command, "--hosts", strings.Join(t.Hosts, ",")}, args...)
}

// Kubernetes is the Cluster of a test whose nodes are pods.
const Kubernetes = "kubernetes"

// Namespace identifies the Kubernetes namespace of a run.
type Namespace struct {
	Name    string `json:"name"`
	Context string `json:"context"` // of the kubeconfig
	// Rift's own image; empty for the one that `rift image` builds
	Image string `json:"image,omitempty"`
}

// Flags returns the command-line flags that select the namespace.
func (n Namespace) Flags() []string {
	args := []string{"--context", n.Context, "--namespace", n.Name}
	if n.Image != "" {
		args = append(args, "--image", n.Image)
	}
	return args
}

// Pace says how long a system gets to recover between generated faults. It is [AutoPace], or a
// duration such as "10s". With "" or "0s", faults are injected exactly as planned.
type Pace string

// AutoPace waits until the system has recovered.
const AutoPace Pace = "auto"

// MeasuredPace returns a pace like [AutoPace] for a system that is known to take some time for a
// failover, such as "auto:75s".
func MeasuredPace(failover time.Duration) Pace { return AutoPace + ":" + Pace(failover.String()) }

// Failover returns the time of a [MeasuredPace], or 0 for any other.
func (p Pace) Failover() time.Duration {
	if rest, ok := strings.CutPrefix(string(p), string(AutoPace)+":"); ok {
		return max(0, Pace(rest).Fixed())
	}
	return 0
}

// Check returns an error if the pace is invalid.
func (p Pace) Check() error {
	if d, err := time.ParseDuration(string(p)); p != "" && p != AutoPace && p.Failover() == 0 && (err != nil || d < 0) {
		return fmt.Errorf("invalid pace %q: must be %s, or a duration such as 10s", string(p), AutoPace)
	}
	return nil
}

// Fixed returns the pace's duration, or 0 if it is not a duration.
func (p Pace) Fixed() time.Duration {
	d, _ := time.ParseDuration(string(p))
	return d
}

// An Option is a setting of a workload or a system under test. Users set it with --set NAME=VALUE,
// and [Test.Options] holds their values.
type Option struct {
	Name    string
	Usual   string   // the default
	Allowed []string // the allowed values; empty: any that the workload or system accepts
	Doc     string   // a phrase for `rift list`
}
