// Package native runs a test on unmodified Linux programs, so that its seed determines every byte.
//
// Three processes take part. [Run] starts a supervisor in new namespaces, which simulates the
// machines, their network and their time. The supervisor starts the harness on one of those
// machines, like any other program. So clients of every kind work unchanged, in virtual time. The
// harness calls [harness.Run] with [Hosts], which ask the supervisor to start nodes and to inject
// faults.
//
// A test with a [history.Exec] has no harness: the supervisor runs its command itself.
//
// The supervisor is the program's own binary, started once more under another name. That process
// never reaches main.
package native

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/debugger"
	"rift/internal/diskmodel"
	"rift/nemesis"
)

// Where the harness finds things on its machine.
const (
	RunDir    = "/rift/run"        // the run directory
	InputFile = "/rift/input.json" // has Job.Input
)

// TestsFile is where a command may write a JUnit report, which its run then keeps.
const TestsFile = "/rift/tests.xml"

// PythonDir has the modules that a command may import from the simulation: [Job.Modules].
const PythonDir = "/rift/python"

// TapeFile is the file of a run with the raw record of messages, file calls and log lines. It may
// have secrets, so [Job.Keep] must not copy it.
const TapeFile = "tape.tmp"

// CommandNode is the name of the machine on which a command runs.
const CommandNode = "command"

// CheckPause is the time before each start of a command's check, during which nothing runs.
const CheckPause = 100 * time.Millisecond

// A Job describes a run.
type Job struct {
	Test history.Test
	// Dir is the run directory. The run records its files in memory, and they are copied there when
	// it has ended.
	Dir string `json:"-"`
	// Keep, if not nil, copies them instead, so that it can leave out their secrets. It gets their
	// directory, which vanishes afterwards. It is called for each attempt at the run.
	Keep func(from string, out Outcome) error `json:"-"`

	// Harness is the command line of the harness. It gets Env, of which the nodes get PATH.
	Harness []string
	Env     []string
	WorkDir string
	Input   []byte
	// Updates are what the harness learns later, through [AwaitUpdate].
	Updates []Update
	// Brief may end the run early. Like the updates, it does not keep runs from sharing a snapshot.
	Brief history.Brief

	// Binds lists files and directories that programs need at other paths than this machine has
	// them, or in its temporary directories, which they do not see otherwise.
	Binds []Bind
	// Earlier names a run whose saved files are used; see [SaveFiles].
	Earlier Earlier
	// Features, unless it is zero, limits the processor to those of an earlier run.
	Features [2]uint32
	// Images holds the nodes' images by their digests.
	Images map[string]Image
	// HarnessImage, if it is one of those, gives the harness its files, beside the Binds.
	HarnessImage string
	// Disk is a directory with the files that the first node starts with. It may be empty.
	Disk string
	// Cache is a directory for what is learned about programs. It may be empty.
	Cache string

	// Faults is the plan of a test that has a command, and therefore no harness.
	Faults []history.PlannedFault
	// Modules has the source of such a command's files in [PythonDir], by their names.
	Modules map[string]string
	// InMemory means that the run of a command writes no files, and returns [Records] instead.
	InMemory bool
	// ListsDisks adds its crash states to those. It must have no faults.
	ListsDisks bool

	// Functions lists those that the plan's faults wait for.
	Functions []string
	RareTraps bool // some of them wait for rare code
	Storm     bool // they are those of a storm

	// Messages, unless it is zero, is the span of the run's time whose messages are recorded.
	Messages [2]time.Duration
	Secret   bool // messages may have secrets, so their bytes are not recorded
	// Taped means that the run saves its [TapeFile]. It does not keep runs from sharing a snapshot.
	Taped bool
	// UsualWork, unless it is 0, is what similar runs have cost. A run of nodes is stopped if it
	// costs far more than that, while simulated time hardly passes.
	UsualWork time.Duration `json:"-"`
	// Stop, if not nil, ends the run early, and saves the state of the nodes.
	Stop *Stop
	// Debug, if not nil, is the process that a debugger follows. OnPause returns its orders. The
	// run may begin at a snapshot before FromTurn.
	Debug    *debugger.Target
	FromTurn uint64                              `json:"-"`
	OnPause  func(debugger.Pause) debugger.Order `json:"-"`
}

// An Update is a part of the harness's input that it gets during the run. Until then, the run does
// not depend on it.
type Update struct {
	// It takes effect After the harness has asked for its first update, but not before the time At
	// of the run.
	After, At time.Duration
	Seed      int64 // replaces the world's, unless it is 0
	Input     []byte
	// Record means that the nodes' activities are recorded from here on, in place of earlier ones.
	Record bool
	// NoHolds means that no thread is held from here on.
	NoHolds bool
	// Outage, unless it is 0, makes it an update that the harness never sees. It takes effect after
	// all others, once the first node has lost its power so often. It only provides a snapshot.
	Outage int
}

// An Image is an unpacked container image.
type Image struct {
	Dir                 string
	Entrypoint, Command []string
	Env, Volumes        []string
	WorkDir, User       string
}

// usualPath is the search path of a container whose image sets none.
const usualPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// Environment returns the variables of a program that runs in the image.
func (i Image) Environment() []string {
	return lastOfEach(append([]string{usualPath, "HOME=/tmp"}, i.Env...))
}

// lastOfEach returns an environment with only the last value of each variable, sorted.
func lastOfEach(env []string) []string {
	last := make(map[string]string)
	for _, v := range env {
		name, _, _ := strings.Cut(v, "=")
		last[name] = v
	}
	return slices.Sorted(maps.Values(last))
}

// Stop says when to stop a run, and where to save the state of its nodes.
type Stop struct {
	At  time.Duration // of the run's time
	Dir string
	// AtFailure means that the run stops just before a process of the Node crashes or exits with an
	// error, if one does so at that time or a moment later.
	AtFailure bool
	Node      string
	// ForDebugger means that only the program of the Node is saved, as a Core without a file.
	ForDebugger bool
}

// Outcome describes a run that has ended.
type Outcome struct {
	Depends     map[string]string  // see history.Simulation
	Refused     []string           // likewise
	RefusedWith map[string]string  // likewise
	ChildFailed bool               // likewise
	ChildLogged int64              // likewise
	Features    [2]uint32          // likewise
	Processors  int                // likewise
	Coverage    history.Coverage   // likewise
	RareCode    []history.RareCode // likewise
	Gaps        history.Gaps       // likewise
	Work        time.Duration      // likewise
	SetUpWork   time.Duration      // likewise
	SharedWork  time.Duration      // likewise
	CrashState  string             // see history.Simulation
	KnownState  bool               // likewise
	Losses      *history.Losses    // likewise
	Readings    []time.Duration    // of the clock by a command; see history.Simulation
	Restored    bool               // it has begun at a snapshot
	Files       Files              // of this machine, as far as the run has used them; see resident
	Stopped     bool               // as Job.Stop has asked
	StoppedAt   time.Duration      // of the run's time
	Debuggee    *debugger.Target   // of a stop for a debugger; nil if its node is down
	Cores       []Core             // of a run that was stopped
	Records     *Records           // of a run in memory
}

// Records are what the run of a command would write to its directory.
type Records struct {
	Executions []history.Execution
	Evidence   []history.Evidence
	Phases     []history.Phase
	Files      map[string][]byte // the logs and the report on tests, by their relative paths
	// Listings has an element for each file call, and one for the exit. It is nil where the disk
	// could not be recorded.
	Listings []*diskmodel.Listing
}

// A Core is the core file of a process.
type Core struct {
	Node    string
	File    string
	Program string // a copy of the process's program
	Root    string // where a debugger finds the libraries; empty if they are this machine's
}

// ErrUnavailable reports that this machine cannot run the engine.
var ErrUnavailable = errors.New("cannot simulate unmodified programs here")

// Relocate returns an error of [Run] that names the real run directory instead of [RunDir].
func Relocate(err error, dir string) error {
	if err == nil || !strings.Contains(err.Error(), RunDir) {
		return err
	}
	return errors.New(strings.ReplaceAll(err.Error(), RunDir, dir))
}

// Kinds returns the kinds of fault that can be simulated, sorted, without a system file's own.
func Kinds() (names []string) {
	for _, k := range slices.Concat(nemesis.Kinds, nemesis.SimulatedKinds) {
		if k.Simulated {
			names = append(names, k.Name)
		}
	}
	slices.Sort(names)
	return names
}

// Check returns an error if a kind of fault, or a choice of --nemesis, cannot be simulated.
func Check(kind string) error {
	if nemesis.Composite(kind) {
		return nil
	}
	if k, _ := nemesis.Find(kind); k.Simulated {
		return nil
	}
	return fmt.Errorf("fault %s cannot be simulated; use `rift run` for it", kind)
}
