package history

import "time"

// A View is what one node reported about itself and its leader. It is one line of views.jsonl.
type View struct {
	// when the response arrived, in nanoseconds since the start of the run
	Time time.Duration `json:"time"`
	Node string        `json:"node"`
	// leader, follower, candidate, or "no member"; "unreachable" if it did not respond; "retired"
	// if it refuses to start on damaged data
	State     string   `json:"state"`
	Leader    string   `json:"leader,omitempty"`
	Term      uint64   `json:"term,omitempty"`
	Commit    uint64   `json:"commit,omitempty"`
	Applied   uint64   `json:"applied,omitempty"`
	Revision  uint64   `json:"revision,omitempty"`
	StateHash string   `json:"state_hash,omitempty"`
	Snapshot  uint64   `json:"snapshot,omitempty"`
	Voters    []string `json:"voters,omitempty"`
	// the fields that the response had, although their values above are 0 or empty
	Blank []ViewField `json:"blank,omitempty"`
	// it is a witness, or clients do not use its role, so it does not count towards the verdict
	Internal bool `json:"internal,omitempty"`
	// it is Internal, but the nodes that clients use name it as their leader
	Named bool `json:"named,omitempty"`
	// Deprecated: Rift ignores it. A system declares its [Design] instead.
	Elects bool `json:"elects,omitempty"`
	// for how many nanoseconds no node had made progress, without faults and without requests; set
	// only if Rift has given up waiting for the nodes to reach the same revision
	Stalled time.Duration `json:"stalled,omitempty"`
	// the size of its log file in bytes, used to date log lines
	Logged int64 `json:"logged,omitempty"`
	// the line is no response, but records that the node is being started again; if Wiped, without
	// its data
	Started bool `json:"started,omitempty"`
	Wiped   bool `json:"wiped,omitempty"`
	// in a sharded system, the replica group that the node is compared with
	Group string `json:"group,omitempty"`
}

// A ViewField is something that a node may report in its view.
type ViewField string

// The fields of a view.
const (
	LeaderField   ViewField = "leader"
	TermField     ViewField = "term"
	RevisionField ViewField = "revision"
	HashField     ViewField = "hash"
)

// Unreachable is the [View.State] of a node that did not respond.
const Unreachable = "unreachable"

// Up is the [View.State] of a node that responds, but does not report whether it is the leader.
const Up = "up"

// NoMember is the [View.State] of a spare node that is not a member. Nothing runs on it.
const NoMember = "no member"

// Retired is the [View.State] of a node that stays down for the rest of the run, because it
// correctly refuses to start with data that a fault has damaged.
const Retired = "retired"

// CatchUpTime is how long a lagging node may make no progress once all faults are healed and writes
// have stopped. After that, it counts as left behind.
const CatchUpTime = 20 * time.Second

// Counts reports whether the node counts towards the verdict: it is a member, is not retired, and
// serves clients.
func (v View) Counts() bool { return v.State != NoMember && v.State != Retired && !v.Internal }

// GroupViews returns the views of a group's members, as if the group were a cluster by itself.
func GroupViews(views []View, group string) []View {
	var members []View
	for _, v := range views {
		if v.Group == group {
			v.Group, v.Internal = "", false
			members = append(members, v)
		}
	}
	return members
}

// A ClockSample compares one node's clocks with the host's at one instant. It is one line of
// clocks.jsonl. Until the node's next sample, its clocks run at the rates given here.
type ClockSample struct {
	Time time.Duration `json:"time"` // nanoseconds since the run's start
	Node string        `json:"node"`
	// the node has no process, and so no clock
	Down bool `json:"down,omitempty"`
	// the node's wall clock minus the host's, in nanoseconds
	Wall time.Duration `json:"wall,omitempty"`
	// seconds that the node's wall clock advances in one real second
	WallRate float64 `json:"wall_rate,omitempty"`
	// with a strobe fault, the wall clock jumps between Wall-Swing and Wall+Swing
	Swing time.Duration `json:"swing,omitempty"`
	// like Wall, for the monotonic clock
	Monotonic     time.Duration `json:"monotonic,omitempty"`
	MonotonicRate float64       `json:"monotonic_rate,omitempty"` // like WallRate
}

// After returns the expected sample after the given time, if nothing changes the clocks.
func (s ClockSample) After(passed time.Duration) ClockSample {
	if s.Time += passed; !s.Down {
		s.Wall += time.Duration((s.WallRate - 1) * float64(passed))
		s.Monotonic += time.Duration((s.MonotonicRate - 1) * float64(passed))
	}
	return s
}

// Foretells reports whether a later sample matches what [ClockSample.After] predicts for its time.
// The clocks may differ by a thousandth of their offset, or by 50 µs if that is more.
func (s ClockSample) Foretells(later ClockSample) bool {
	want := s.After(later.Time - s.Time)
	near := func(a, b time.Duration) bool { return (a - b).Abs() <= max(50*time.Microsecond, b.Abs()/1000) }
	return want.Down == later.Down && want.Swing == later.Swing && want.WallRate == later.WallRate && want.MonotonicRate == later.MonotonicRate &&
		near(want.Wall, later.Wall) && near(want.Monotonic, later.Monotonic)
}

// A MetricSample holds one node's resource usage and its own metrics at one instant. It is one line
// of metrics.jsonl.
type MetricSample struct {
	Time time.Duration `json:"time"` // nanoseconds since the run's start
	Node string        `json:"node"`
	Down bool          `json:"down,omitempty"` // from now on, the node has no process
	// each name ends with its unit: "memory_bytes"
	Values map[string]float64 `json:"values,omitempty"`
}

// Metrics that are measured for every node of every system.
const (
	// average CPU cores in use since the previous sample
	MetricCPU    = "cpu_cores"
	MetricMemory = "memory_bytes" // resident memory
)

// A ClusterEvent is something that Kubernetes did to a node. It is one line of cluster.jsonl.
type ClusterEvent struct {
	// when the harness learned of it, in nanoseconds since the start of the run
	Time    time.Duration `json:"time"`
	Node    string        `json:"node"`
	Kind    string        `json:"kind"`
	Summary string        `json:"summary"` // what happened, in a sentence
}

// The kinds of ClusterEvent.
const (
	EventRestart     = "restart"      // the kubelet restarted the node's container
	EventProbeKill   = "probe-kill"   // the kubelet killed the container after a failed probe
	EventOOMKill     = "oom-kill"     // the container exceeded its memory limit
	EventBackOff     = "back-off"     // the kubelet delays the next restart
	EventNewPod      = "new-pod"      // a new pod replaced the node's
	EventNewAddress  = "new-address"  // the node's address changed
	EventMachineLost = "machine-lost" // Kubernetes marked the node's machine as not ready
)
