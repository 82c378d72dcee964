package history

import "time"

// A Sibling makes a [Branch] a run to compare with: it keeps all faults, and records its
// activities. If the branch's seed is 0, it also keeps the run's timing.
type Sibling struct {
	// Since is when the recording begins, at the latest at the branch's time.
	Since Duration `json:"since"`
	// Until is the earliest end of the main phase, even if its operations are done.
	Until Duration `json:"until,omitempty"`
	// Fault is the ID of the one planned fault that Change applies to, or 0.
	Fault  int         `json:"fault,omitempty"`
	Change FaultChange `json:"change,omitzero"`
	// NoHolds means that no thread is held from the branch's time on.
	NoHolds bool `json:"no_holds,omitempty"`
}

// A FaultChange says how a sibling's fault differs from the planned one.
type FaultChange struct {
	Omit  bool     `json:"omit,omitempty"`
	Later Duration `json:"later,omitempty"` // how much later it begins
	For   Duration `json:"for,omitempty"`   // replaces its duration, unless it is 0
	Kind  string   `json:"kind,omitempty"`  // replaces its kind and arguments, unless it is empty
}

// The kinds of [Activity].
const (
	RanCode    = "code"
	HeldThread = "hold"
	LoggedLine = "log"
	CalledFile = "file"
)

// An Activity is something that a node of a [Sibling] did at least once. They are stored in
// [ActivitiesFile], in the order in which they first occurred.
type Activity struct {
	Kind string `json:"kind"`
	// What is the template of a log line, or a file call such as "sync wal/#.log".
	What string `json:"what,omitempty"`
	// Outcome is the error of a file call, such as EIO, or [UnsyncedWrite].
	Outcome string `json:"outcome,omitempty"`
	// Frames has the code that ran, or the program's innermost calls that led to a file call.
	Frames []Frame `json:"frames,omitempty"`
	// Entry means that the code is the start of its function, and not one of its branches.
	Entry bool `json:"entry,omitempty"`

	// These describe the first occurrence.
	Time time.Duration `json:"time"`
	Node string        `json:"node"`
	Line string        `json:"line,omitempty"` // of a log
}

// UnsyncedWrite is the outcome of a write that had not been synced when its node lost power.
const UnsyncedWrite = "unsynced"
