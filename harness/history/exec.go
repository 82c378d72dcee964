package history

import (
	"slices"
	"time"
)

// CommandWorkload is the [Test.Workload] of a test with an [Exec].
const CommandWorkload = "command"

// An Exec is a command that the simulation runs once, in place of a system's nodes and clients.
type Exec struct {
	Name string   `json:"name"` // of the package or program
	Args []string `json:"args"`
	// the command as the user gave it, which may have built this one among others
	Typed []string `json:"typed"`
	Dir   string   `json:"dir"`  // the working directory
	Path  string   `json:"path"` // of the program, as the command sees it
	// the directory in which the user gave it; empty: Dir
	TypedIn string `json:"typed_in,omitempty"`
	// the file of this machine that is shown at Path, if that is another one
	Program string `json:"program,omitempty"`
	// a script for sh that must succeed after the command, whether or not that has crashed
	Check string `json:"check,omitempty"`
	// the test runner that the program is built with: GoTests, RustTests, or empty
	Runner string   `json:"runner,omitempty"`
	Env    []string `json:"env,omitempty"`
	// the names of further variables, whose values may be secret and come from Rift's environment
	Secrets []string `json:"secrets,omitempty"`
	// the lengths of those values by name, and of the secrets in Args and Check by placeholder
	Lengths map[string]int `json:"lengths,omitempty"`
	// the system file that has the command with its secrets, if there is one
	File string `json:"file,omitempty"`
	UID  uint32 `json:"uid,omitempty"`
	GID  uint32 `json:"gid,omitempty"`
	// the results directory, which the command does not see
	Hidden string `json:"hidden,omitempty"`
	// the command is known to pass under some schedule, apart from the tests listed below
	Passes bool `json:"passes,omitempty"`
	// the tests that are known to fail whatever the schedule, even outside the simulation; an empty
	// name stands for the whole command
	Broken []string `json:"broken,omitempty"`
	// the tests that Args leave out, since they always fail
	Skipped []string `json:"skipped,omitempty"`
	// the tests whose failures do not count
	Ignored []string `json:"ignored,omitempty"`
	// the exit code if those tests fail and nothing else does, if it is known
	IgnoredCode *int `json:"ignored_code,omitempty"`
	// the only tests that run, one on each line, as in a shrunk run; empty: all
	Only string `json:"only,omitempty"`
	// if not 0, a command that stays busy after this time is slowed down, since it probably hangs
	Overdue Duration `json:"overdue,omitzero"`
	// if not 0, the command is stopped once it has cost this much CPU time without any output
	Patience Duration `json:"patience,omitzero"`
	// limits the holds, as in a shrunk run; nil: all take effect
	Delays *Delays `json:"delays,omitempty"`
	// its time of day, its time zone, and the order of its files, tests and ports
	Surroundings Surroundings `json:"surroundings,omitzero"`
}

// The values of [Exec.Runner].
const (
	GoTests   = "go"
	RustTests = "rust"
)

// Delays limits the holds of a run. Until it leaves one out, the run is the same as without it.
type Delays struct {
	Count int `json:"count"`          // those after so many do not take effect
	Skip  int `json:"skip,omitempty"` // nor do so many of the first
	// if not 0, the last of those takes no longer than this
	Last Duration `json:"last,omitzero"`
	// only those in the program's code count and take effect, and no late wake-ups or slow calls
	InCode bool `json:"in_code,omitempty"`
}

// ReportFD is a descriptor that no process has. What the simulation's hooks in a command write to
// it becomes [Execution.Report], whatever has become of the command's output.
const ReportFD = 0x7269_6674

// MaxReport is how many bytes of that are kept.
const MaxReport = 1 << 20

// The logs of a command and of its check, in [NodesDir].
const (
	CommandLog = "command.log"
	CheckLog   = "check.log"
	ThreadsLog = "threads.log" // has the command's [Execution.Report], if there is one
)

// MaxExecOutput is how many bytes of the output of a command, and of its checks, are kept.
const MaxExecOutput = 64 << 20

// MaxExecCalls limits [Execution.Calls].
const MaxExecCalls = 20_000

// An Execution is one start of a command or of its check. It is a line of [ExecutionsFile].
type Execution struct {
	Check bool          `json:"check,omitempty"`
	Start time.Duration `json:"start"` // in nanoseconds since the start of the run
	End   time.Duration `json:"end"`
	Code  int           `json:"code"` // as in [NodeExit]
	// a fault has ended it
	Crashed bool `json:"crashed,omitempty"`
	// how it hung, if it had to be stopped for that
	Hang string `json:"hang,omitempty"`
	// what its programs have printed about their threads when it hung, or about the goroutines that
	// could never wake when it exited
	Report string `json:"report,omitempty"`
	// the stacks of its other programs when it hung
	Stacks []Stack `json:"stacks,omitempty"`
	// why the simulation could not continue, if it could not
	Stopped string `json:"stopped,omitempty"`
	// that was because of [Exec.Patience]
	TooSlow bool `json:"too_slow,omitempty"`
	// where its output begins in its log
	Logged int64 `json:"logged,omitempty"`
	// how many bytes of its output were dropped after [MaxExecOutput]
	Dropped int64 `json:"dropped,omitempty"`
	// the last line that it wrote to its standard output
	Printed string `json:"printed,omitempty"`
	// its first calls that change the lossy disk, if it has one; left out for a command with faults
	Calls []ExecCall `json:"calls,omitempty"`
	// it made more calls than that
	More bool `json:"more,omitempty"`
	// the first few files that a command with a check has changed outside its lossy disk, where no
	// crash affects them; left out for a command with faults
	Elsewhere []string `json:"elsewhere,omitempty"`
	// what was not durable at its end
	Unsynced Unsynced `json:"unsynced,omitzero"`
}

// Failed reports whether the process has failed by itself.
func (e Execution) Failed() bool { return e.Hang != "" || e.Code != 0 && !e.Crashed }

// Status says how the process ended: "code 1", "SIGSEGV".
func (e Execution) Status() string { return NodeExit{Code: e.Code}.Status() }

// WholeDisk is the [ExecCall.Path] of sync(2) and syncfs(2).
const WholeDisk = "/"

// An ExecCall is a call that changes a lossy disk.
type ExecCall struct {
	Call string `json:"call"` // write, sync, rename, ...
	// relative to the working directory if it is in there, with a # for each number or ID
	Path string `json:"path"`
	// what was not durable before it
	Unsynced Unsynced `json:"unsynced,omitzero"`
	// how many syncs had ended before it, including those of a whole file system
	Syncs int `json:"syncs,omitempty"`
}

// Point returns the crash point before the call, in a stage.
func (c ExecCall) Point(stage string) CrashPoint {
	return CrashPoint{When: OnBefore, Call: c.Call, Path: c.Path, Stage: stage}
}

// Unsynced says what a power failure could lose.
type Unsynced struct {
	Names bool `json:"names,omitempty"` // directory changes
	Files int  `json:"files,omitempty"` // with changes to their data or their length
	Pages int  `json:"pages,omitempty"` // of those files
}

// LastCheck returns the last execution of the run's check, if it has any.
func (r *Run) LastCheck() (Execution, bool) {
	for _, e := range slices.Backward(r.Executions) {
		if e.Check {
			return e, true
		}
	}
	return Execution{}, false
}
