package history

import (
	"encoding/json"
	"os"
	"path/filepath"
	"time"
)

// Simulation describes a run of the engine [Native]. It is stored in [SimulationFile].
type Simulation struct {
	// Depends holds what the run depends on besides its test: the processor, the kernel, and by its
	// path each program, library and other file that was read, with a version, a hash or a size.
	Depends map[string]string `json:"depends"`
	// Env holds the few environment variables that the harness got, such as PATH.
	Env []string `json:"env"`
	// Paths says where the simulated machines had the system's files. Older runs lack it.
	Paths *GuestPaths `json:"paths,omitempty"`
	// Refused lists the optional system calls and features that the nodes' programs tried, and that
	// the simulation does not have, such as "io_setup (mariadbd)".
	Refused []string `json:"refused,omitempty"`
	// RefusedWith has the message of the error that each of those has returned, if any.
	RefusedWith map[string]string `json:"refused_with,omitempty"`
	// ChildFailed means that a process which a command has started has failed. ChildLogged is the
	// size of the command's log when that last happened.
	ChildFailed bool  `json:"child_failed,omitempty"`
	ChildLogged int64 `json:"child_logged,omitempty"`
	// Features has the bits that CPUID reported: ECX of leaf 1, and EBX of leaf 7.
	Features [2]uint32 `json:"features,omitzero"`
	// Processors is how many processors the nodes' Go and Rust programs saw.
	Processors int `json:"processors,omitempty"`
	// Coverage says which functions of the nodes' programs ran.
	Coverage Coverage `json:"coverage,omitempty"`
	// RareCode lists the rare code that the nodes ran, if faults have waited for such code.
	RareCode []RareCode `json:"rare_code,omitempty"`
	// Readings counts the first readings of the clock by a command's own code, if it had no holds.
	Readings int `json:"readings,omitempty"`
	// Gaps lists the programs that got no holds or no coverage, and why.
	Gaps Gaps `json:"gaps,omitempty"`
	// Work estimates the CPU time of the run from what it did, so it is the same in every replay.
	Work Duration `json:"work,omitempty"`
	// SetUpWork is the part of Work until the end of the set-up. SharedWork is the part until the
	// run left those with which it can share a snapshot.
	SetUpWork  Duration `json:"set_up_work,omitempty"`
	SharedWork Duration `json:"shared_work,omitempty"`
	// CrashState is a digest of the disk and the acknowledged operations after the power failure of
	// a [Brief] run. KnownState means that it was known, so that the run ended there.
	CrashState string `json:"crash_state,omitempty"`
	KnownState bool   `json:"known_state,omitempty"`
	// Losses has the losses that leave different disks at that power failure.
	Losses *Losses `json:"losses,omitempty"`
	// Repeated means that the run was repeated at once. Difference says how the repetition
	// differed, and is empty if it did not.
	Repeated   bool   `json:"repeated,omitempty"`
	Difference string `json:"difference,omitempty"`
}

// GuestPaths are the paths of a system's files in a simulation. A program sees them, so a replay
// uses the same ones, wherever the files are by then.
type GuestPaths struct {
	SystemFile string `json:"system_file,omitempty"`
	Program    string `json:"program,omitempty"` // of a built-in system
	// Commands has the program of each role, and then the words of the client's command. Those that
	// are not files are empty.
	Commands []string `json:"commands,omitempty"`
	// Versions has the programs of [Test.Versions], by the same names.
	Versions map[string]string `json:"versions,omitempty"`
}

// LoadSimulation reads the [SimulationFile] of a run directory. It returns the zero value if that
// is missing or damaged.
func LoadSimulation(dir string) (s Simulation) {
	if b, err := os.ReadFile(filepath.Join(dir, SimulationFile)); err != nil || json.Unmarshal(b, &s) != nil {
		return Simulation{}
	}
	return s
}

// Losses lists values for the argument loss of a power failure, each of which loses something else.
type Losses struct {
	Likely  []string `json:"likely,omitempty"`
	Others  []string `json:"others,omitempty"`
	Partial bool     `json:"partial,omitempty"` // there are more than these
}

// RareCode is a place in a node's code that has run only once faults had begun.
type RareCode struct {
	Name string `json:"name"` // as in a trigger
	// when it first ran, in nanoseconds since the start of the run
	Time time.Duration `json:"time"`
}
