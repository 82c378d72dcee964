package history

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sort"
	"time"

	"rift/internal/base/atomicfile"
)

// The files in a run directory. docs/reference/results.md introduces the main ones, and the types
// of the fields of [Run] describe their content. Only earlier releases wrote KnownPointsFile.
// PinFile marks a run that must be kept. SystemFile, ProgramsDir and CallsFile hold what a replay
// needs.
//
// A simulated run also has nodes/NODE.times.jsonl, with the time at which the lines from each
// offset of that node's log were written. It has no metrics or clock samples. A run that was shrunk
// has shrunk.json with those failures, and comparison.json if it was compared with runs that pass.
const (
	TestFile        = "test.json"
	PlanFile        = "plan.json"
	PlanTextFile    = "plan.txt"
	OpsFile         = "ops.jsonl"
	KnownPointsFile = "known-points.json"
	ReplaysFile     = "replays.json"
	BranchesFile    = "branches.json"
	ActivitiesFile  = "activities.jsonl"
	RanFile         = "ran.txt"
	PointsFile      = "points.json"
	HistoryFile     = "history.jsonl"
	EvidenceFile    = "evidence.jsonl"
	ViewsFile       = "views.jsonl"
	PhasesFile      = "phases.jsonl"
	ClocksFile      = "clocks.jsonl"
	MetricsFile     = "metrics.jsonl"
	ClusterFile     = "cluster.jsonl"
	ExitsFile       = "exits.jsonl"
	ExchangesFile   = "exchanges.jsonl"
	ResultsFile     = "results.json"
	SummaryFile     = "summary.json"
	PinFile         = "pinned"
	ReportFile      = "report.html"
	JUnitFile       = "junit.xml"
	CallsFile       = "calls.gz"
	MessagesFile    = "messages.jsonl"
	DiskFile        = "disk.jsonl"
	OutputFile      = "output.jsonl"
	HoldsFile       = "holds.jsonl"
	StacksFile      = "stacks.jsonl"
	ChecksFile      = "checks.jsonl"
	NarrowedFile    = "narrowed.json"
	RequestsFile    = "requests.json"
	SimulationFile  = "simulation.json"
	ExecutionsFile  = "executions.jsonl"
	TestsFile       = "tests.xml" // the JUnit report of a command's own test runner
	NodesDir        = "nodes"
	CommandsDir     = "commands"    // the output of the commands of test templates
	ProgramFile     = "program"     // the program under test, if it is not the system's default
	SystemFile      = "system.json" // the system file, if there is one
	ProgramsDir     = "programs"    // the programs that the system file names
	// the system's own assertions, one file per node
	AssertionsDir = "assertions"
)

// FolderTime is the layout of the UTC time at the start of a run directory's name.
const FolderTime = "20060102T150405.000"

// Create creates the run directory <store>/<test name>/<time>-<seed>, and returns its path.
func Create(store string, t Test) (string, error) {
	name := fmt.Sprintf("%s-%d", t.Started.UTC().Format(FolderTime), t.Seed)
	dir := filepath.Join(store, t.Name, name)
	if err := os.MkdirAll(filepath.Join(dir, NodesDir), 0o755); err != nil {
		return "", fmt.Errorf("cannot write to results directory %q: %w; choose another with --store", store, err)
	}
	return dir, nil
}

// PointLatest makes <store>/latest a symbolic link to a run directory.
func PointLatest(store, dir string) error {
	to, err := filepath.Rel(store, dir)
	if err != nil {
		return fmt.Errorf("link %s/latest to %s: %w", store, dir, err)
	}
	latest := filepath.Join(store, "latest")
	next := fmt.Sprintf("%s.%s", latest, filepath.Base(dir)) // unique to this run
	if err := os.Symlink(to, next); err != nil {
		return fmt.Errorf("link %s to the run: %w", latest, err)
	}
	if err := os.Rename(next, latest); err != nil {
		return fmt.Errorf("link %s to the run: %w", latest, err)
	}
	return nil
}

// WriteJSON writes v as indented JSON, using [WriteFile].
func WriteJSON(path string, v any) error {
	b, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return WriteFile(path, append(b, '\n'))
}

// WriteFile replaces a file atomically: even if the process is killed, the file has either its old
// or its new content. It does not sync, so the new content may not survive a power failure.
func WriteFile(path string, b []byte) error {
	return atomicfile.WriteFile(path, b, 0o644)
}

// A Run is the content of a run directory. Everything except the history may be missing, since the
// harness may have been killed. Problems lists what is missing.
type Run struct {
	Dir      string
	Test     Test
	Plan     Plan
	History  History
	Damage   Damage // of the history
	Evidence []Evidence
	Views    []View
	Phases   []Phase
	Clocks   []ClockSample // empty for runs from older versions
	Metrics  []MetricSample
	Cluster  []ClusterEvent // empty unless the nodes were pods
	Exits    []NodeExit     // empty for runs from older versions
	Points   CrashPoints    // empty unless the nodes had lossy disks
	Reads    CrashPoints    // the points of reads, which Points leaves out
	Logs     []string       // paths of the nodes' logs, sorted
	// paths of the files with the nodes' own assertions, sorted; most systems have none
	Assertions   []string
	Simulation   Simulation     // zero unless the engine was Native
	Messages     []Message      // empty unless a simulated run has a violation
	DiskCalls    []DiskCall     // likewise
	Output       []OutputLine   // likewise
	Holds        []Hold         // empty unless such a run has held threads
	Stacks       []StackDump    // of crashes and hangs in a simulation
	Executions   []Execution    // empty unless the test has an Exec
	Observations []Observation  // of the system file's checks
	Storage      Storage        // zero unless some roles are exempt
	Requests     []RequestCount // empty unless faults have waited for requests
	Narrowed     []Narrowing    // empty unless the test has a plan
	Silence      Silence        // zero unless a client program left requests without a response
	Replays      *Replays       // nil: the run was never replayed
	Branches     Branches       // nil: the run was never branched
	Activities   []Activity     // empty unless the run is a Sibling
	Problems     []string       // missing or damaged files, one sentence each

	// Files stands in for Dir if the run has none. It has their contents by their relative paths.
	Files map[string][]byte
}

// Load reads a run directory. It returns an error only if there is no history to check.
func Load(dir string) (*Run, error) {
	r := &Run{Dir: dir}
	var err error
	if r.History, r.Damage, err = ReadFile(filepath.Join(dir, HistoryFile)); err != nil {
		if why := thinned(dir); why != nil {
			return nil, why
		}
		return nil, fmt.Errorf("%w; a run directory must contain %s", err, HistoryFile)
	}
	if s := r.Damage.String(); s != "" {
		r.Problems = append(r.Problems, HistoryFile+": "+s)
	}
	r.readAsked()
	r.readReplays()
	r.Activities = readNewer[Activity](r, ActivitiesFile)
	r.Views = readRecords[View](r, ViewsFile)
	r.Clocks = readNewer[ClockSample](r, ClocksFile)
	r.Metrics = readNewer[MetricSample](r, MetricsFile)
	r.Cluster = readNewer[ClusterEvent](r, ClusterFile)
	r.Exits, r.Stacks = readNewer[NodeExit](r, ExitsFile), readNewer[StackDump](r, StacksFile)
	r.Simulation, r.Messages = LoadSimulation(dir), readNewer[Message](r, MessagesFile)
	r.DiskCalls, r.Output = readNewer[DiskCall](r, DiskFile), readNewer[OutputLine](r, OutputFile)
	r.Holds, r.Observations = readNewer[Hold](r, HoldsFile), readNewer[Observation](r, ChecksFile)
	r.Logs, _ = filepath.Glob(filepath.Join(dir, NodesDir, "*.log"))
	sort.Strings(r.Logs)
	r.Assertions, _ = filepath.Glob(filepath.Join(dir, AssertionsDir, "*.jsonl"))
	sort.Strings(r.Assertions)
	return r, nil
}

// LoadRecords reads only the small files of a run directory, which do not grow with the number of
// operations.
func LoadRecords(dir string) *Run {
	r := &Run{Dir: dir}
	r.readAsked()
	return r
}

func (r *Run) readAsked() {
	r.readJSON(TestFile, &r.Test)
	r.readJSON(PlanFile, &r.Plan)
	r.Evidence = readRecords[Evidence](r, EvidenceFile)
	r.Phases = readRecords[Phase](r, PhasesFile)
	r.Executions = readNewer[Execution](r, ExecutionsFile)
	if _, err := os.Stat(filepath.Join(r.Dir, PointsFile)); !errors.Is(err, fs.ErrNotExist) {
		r.readJSON(PointsFile, &r.Points)
		r.Points, r.Reads = r.Points.Split()
	}
	if _, err := os.Stat(filepath.Join(r.Dir, RequestsFile)); !errors.Is(err, fs.ErrNotExist) {
		r.readJSON(RequestsFile, &r.Requests)
	}
	if _, err := os.Stat(filepath.Join(r.Dir, StorageFile)); !errors.Is(err, fs.ErrNotExist) {
		r.readJSON(StorageFile, &r.Storage)
	}
	if _, err := os.Stat(filepath.Join(r.Dir, NarrowedFile)); !errors.Is(err, fs.ErrNotExist) {
		r.readJSON(NarrowedFile, &r.Narrowed)
	}
	if _, err := os.Stat(filepath.Join(r.Dir, SilenceFile)); !errors.Is(err, fs.ErrNotExist) {
		r.readJSON(SilenceFile, &r.Silence)
	}
}

// Length returns the time of the last record of the run.
func (r *Run) Length() time.Duration {
	var end time.Duration
	if n := len(r.History); n > 0 {
		end = r.History[n-1].Time
	}
	for _, p := range r.Phases {
		end = max(end, p.End)
	}
	return end
}

func (r *Run) readJSON(name string, v any) {
	b, err := os.ReadFile(filepath.Join(r.Dir, name))
	if err == nil {
		err = json.Unmarshal(b, v)
	}
	r.note(name, err)
}

// readReplays reads the results of replays. Most runs have none.
func (r *Run) readReplays() {
	if _, err := os.Stat(filepath.Join(r.Dir, BranchesFile)); err == nil {
		r.readJSON(BranchesFile, &r.Branches)
	}
	if _, err := os.Stat(filepath.Join(r.Dir, ReplaysFile)); errors.Is(err, fs.ErrNotExist) {
		return
	}
	var replays Replays
	problems := len(r.Problems)
	if r.readJSON(ReplaysFile, &replays); len(r.Problems) == problems {
		r.Replays = &replays
	}
}

func (r *Run) note(name string, err error) {
	switch {
	case err == nil:
	case errors.Is(err, fs.ErrNotExist):
		if imported := r.Test.System == "" && r.Test.Subject["source"] != ""; !imported {
			r.Problems = append(r.Problems, name+" is missing")
		}
	default:
		r.Problems = append(r.Problems, fmt.Sprintf("%s: %v", name, err))
	}
}

// readNewer reads a file of records that runs of old versions do not have.
func readNewer[T any](r *Run, name string) []T {
	if _, err := os.Stat(filepath.Join(r.Dir, name)); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return readRecords[T](r, name)
}

func readRecords[T any](r *Run, name string) []T {
	f, err := os.Open(filepath.Join(r.Dir, name))
	if err != nil {
		r.note(name, err)
		return nil
	}
	defer f.Close()
	var records []T
	damage, err := readLines(bufio.NewReader(f), func(line []byte) error {
		var v T
		if err := json.Unmarshal(line, &v); err != nil {
			return err
		}
		records = append(records, v)
		return nil
	})
	r.note(name, err)
	if s := damage.String(); s != "" {
		r.Problems = append(r.Problems, name+": "+s)
	}
	return records
}

// ThinnedFile marks a run directory that [Thin] has thinned, and says when and why.
const ThinnedFile = "thinned.txt"

// bulky lists the large files of a run directory. The test, the plan, the faults that ran and the
// verdicts are small.
var bulky = []string{
	BackupsDir, TestsFile,
	HistoryFile, ExchangesFile, ViewsFile, ClocksFile, EvidenceFile, PhasesFile, OpsFile, CallsFile, MessagesFile, HoldsFile, ChecksFile,
	DiskFile, OutputFile, ReportFile, NodesDir, CommandsDir, AssertionsDir, ProgramFile, ProgramsDir,
}

// Thin removes the large files from a run directory. The run keeps its verdict and can be
// reproduced, but it cannot be checked again.
func Thin(dir, why string) error {
	note := fmt.Sprintf("The history, logs and report were removed at %s: %s. The command that reproduces the run is in %s.\n",
		time.Now().UTC().Format(time.RFC3339), why, TestFile)
	if err := WriteFile(filepath.Join(dir, ThinnedFile), []byte(note)); err != nil {
		return fmt.Errorf("thin a run: %w", err)
	}
	var errs []error
	for _, name := range bulky {
		errs = append(errs, os.RemoveAll(filepath.Join(dir, name)))
	}
	return errors.Join(errs...)
}

// thinned returns an error if a run was thinned.
func thinned(dir string) error {
	note, err := os.ReadFile(filepath.Join(dir, ThinnedFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return fmt.Errorf("%s cannot be checked again: %s", dir, note)
}
