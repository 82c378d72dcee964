// Package ledger keeps the append-only ledger of a soak, and derives everything else from it: the
// record in soak.json, the findings, which of them are known, and the verdict.
//
// Package reports exports the types under aliases, so their methods are public. What only the
// summaries need is therefore a function.
package ledger

import (
	"encoding/json"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"rift/checker"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/history/crashstate"
	"rift/internal/history/faultclass"
	"rift/internal/history/replication"
	"rift/internal/prose"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/guarantee"
)

// File is the name of the record, in the directory that holds the soak's runs.
const File = "soak.json"

// Version is the version of the format of soak.json.
const Version = 1

// State says whether a soak is running or why it ended.
type State string

// The states of a soak.
const (
	Running State = "running" // or killed, since a killed soak cannot update its record
	Stopped State = "stopped" // stopped early by the user
	Done    State = "done"
	Failed  State = "failed" // gave up after several runs in a row could not run
)

// Soak is the content of soak.json: a series of runs generated from one seed, and their outcomes.
// docs/schema/soak.schema.json describes each field.
type Soak struct {
	Version int    `json:"version"`
	Name    string `json:"name"`   // also the name of its directory
	Seed    int64  `json:"seed"`   // determines all runs
	System  string `json:"system"` // the system under test
	// SeedGiven means that the user has chosen the seed. Earlier soaks then do not affect the runs.
	SeedGiven bool `json:"seed_given,omitempty"`
	// Command describes the command under test. It is nil for a system with nodes.
	Command *Command `json:"command,omitempty"`
	// Seeds is the range of a search, such as 1..100. It is empty for a soak.
	Seeds string `json:"seeds,omitempty"`
	// Generation says how the runs follow from the seed. A release cannot resume a later one.
	Generation int `json:"generation,omitempty"`
	// Time is the limit for the whole soak; 0 means none.
	Time    history.Duration  `json:"time"`
	Wanted  int               `json:"wanted"` // maximum number of runs; 0 means no limit
	Flags   map[string]string `json:"flags"`  // the command-line flags, by name
	Rift    string            `json:"rift"`   // version of rift
	Started time.Time         `json:"started"`
	Updated time.Time         `json:"updated"`
	// Worked is the time spent on runs, not counting the gaps before a resume.
	Worked history.Duration `json:"worked"`
	// Resumed counts how often the soak was resumed.
	Resumed int             `json:"resumed"`
	State   State           `json:"state"`
	Verdict checker.Verdict `json:"verdict"` // see docs/reference/soaks.md
	Reason  string          `json:"reason"`  // why, in a sentence
	Counts  Counts          `json:"counts"`
	// Shrinking is the cost of shrinking failures, measured like that of a [Run].
	Shrinking history.Duration `json:"shrinking,omitempty"`
	// Guarantees says which guarantees held with which class of faults, and Scope what could be
	// tested. Before has the results that the Previous soak had for the same cells.
	Guarantees []guarantee.Cell `json:"guarantees,omitempty"`
	Scope      *guarantee.Scope `json:"scope,omitempty"`
	Before     []guarantee.Cell `json:"before,omitempty"`
	// SystemVersion is the version that the nodes have logged, if any.
	SystemVersion string `json:"system_version,omitempty"`
	// Failures has the findings, the most harmful first.
	Failures []Group `json:"failures"`
	// Misbehaviour groups the runs without a verdict in which the store did something wrong.
	Misbehaviour []Group `json:"misbehaviour,omitempty"`
	// Suspicions groups those of the build's runs.
	Suspicions []SuspicionGroup `json:"suspicions,omitempty"`
	// Unproven groups the other runs that were inconclusive, or could not run, for the same reason.
	Unproven []Group `json:"unproven"`
	// Avoided lists the frequent failures because of which an earlier release skipped runs.
	Avoided []Avoidance `json:"avoided,omitempty"`
	// Assertions records whether each assertion in the system's own code held in any run.
	Assertions map[string]bool `json:"assertions,omitempty"`
	// Points sums up the crash points that the runs have seen and tried.
	Points history.CrashPoints `json:"points,omitempty"`
	// Enumeration records which crash states the store has, and which of them were tried.
	Enumeration crashstate.Enumeration `json:"enumeration,omitzero"`
	// Behaviours has the number of the first run that showed each behaviour of the store.
	Behaviours map[string]int `json:"behaviours,omitempty"`
	// Functions says which functions of the store ran in any simulated run.
	Functions history.Coverage `json:"functions,omitempty"`
	// Gaps lists the programs that got no holds or no coverage in a simulated run, and why.
	Gaps history.Gaps `json:"gaps,omitempty"`
	// Leaks says where goroutines of a command could never wake, in sorted sentences.
	Leaks []string `json:"leaks,omitempty"`
	// Routine has the kinds of log line that valid runs have, sorted.
	Routine []string `json:"routine,omitempty"`
	// Unsupported lists the requests of the store that Rift's S3 service does not support.
	Unsupported []string `json:"unsupported,omitempty"`
	// Situations counts the runs that reached each rare situation of the reference node.
	Situations map[string]int `json:"situations,omitempty"`
	// Workloads lists those that the runs pick from.
	Workloads []string `json:"workloads,omitempty"`
	// Faults records whether each kind of fault that the runs pick from took effect in any.
	Faults map[string]bool `json:"faults,omitempty"`
	// LeftOut says what the soak would have tested on another machine, or with other flags.
	LeftOut []string `json:"left_out,omitempty"`
	// Basic lists the kinds of fault that must take effect for a valid verdict.
	Basic []string `json:"basic,omitempty"`
	// Requests records whether message sweeps have tried each combination of request and fault.
	Requests map[string]bool `json:"requests,omitempty"`
	// Replication sums up that of all runs. Only those with a verdict count towards its events.
	Replication replication.Summary `json:"replication,omitzero"`
	// Exercised sums up that of the build's runs. FeatureChecks has what further tries have shown
	// about the features that never worked in them. WorkedBefore lists the features that have
	// worked in earlier soaks with the same settings.
	Exercised     verdict.Exercised `json:"exercised,omitempty"`
	FeatureChecks []FeatureCheck    `json:"feature_checks,omitempty"`
	WorkedBefore  []verdict.Feature `json:"worked_before,omitempty"`
	// LikeBase says why the base may be the same build, if it may.
	LikeBase string `json:"like_base,omitempty"`
	// Previous names the soak of the same system before this one, if there was one.
	Previous string `json:"previous,omitempty"`
	// Known has the IDs or symptoms of earlier soaks' findings, each with the first soak that had
	// it.
	Known map[string]string `json:"known,omitempty"`
	// Earlier has those findings, and the latest fixed ones.
	Earlier  []EarlierFinding `json:"earlier,omitempty"`
	Rechecks []Recheck        `json:"rechecks,omitempty"`
	// Reproducers has those of the soak's own findings, by their [Key].
	Reproducers map[string]Reproducer `json:"reproducers,omitempty"`
	// Options has the range of each of the system's options.
	Options map[string]string `json:"options,omitempty"`
	// HeldBefore lists the classes of faults that an earlier soak has tested without a violation.
	HeldBefore []faultclass.Class `json:"held_before,omitempty"`
	Changed    *ChangedCode       `json:"changed,omitempty"` // nil if that is not known
	// Listed has the IDs and symptoms that the user has listed as known.
	Listed []string `json:"listed,omitempty"`
	Merged *Merged  `json:"merged,omitempty"` // nil unless `rift merge` wrote it

	// Ledger is how many bytes of the [EntriesFile] the record sums up.
	Ledger int64 `json:"ledger,omitempty"`
	Build  Build `json:"build,omitzero"`
	// Required lists what a valid verdict needs evidence for: the subject's tests, or its kinds of
	// fault and of crash state, and a [Failover]. Shown lists those for which a run of this build
	// has a verdict.
	Required []string `json:"required,omitempty"`
	Shown    []string `json:"shown,omitempty"`
	// Sighted lists the tests that have failed in a [Trial].
	Sighted []string `json:"sighted,omitempty"`
	// Turns has the turn of each source's next run.
	Turns   map[string]int `json:"turns,omitempty"`
	Omitted Omitted        `json:"omitted,omitzero"`
	Runs    []Run          `json:"runs"` // sorted by number
}

// Counts counts runs by outcome. The sum is the number of runs that have ended.
type Counts struct {
	Valid       int `json:"valid"`
	Invalid     int `json:"invalid"`
	Unknown     int `json:"unknown"`
	Interrupted int `json:"interrupted"` // before they had shown a violation
	Unmade      int `json:"unmade"`      // an error kept the test from running
}

// Outcome is the outcome of a run: its verdict, or why it has none.
type Outcome string

// The outcomes of a run that has ended.
const (
	OutcomeValid       Outcome = "valid"
	OutcomeInvalid     Outcome = "invalid"
	OutcomeUnknown     Outcome = "unknown"
	OutcomeInterrupted Outcome = "interrupted"
	OutcomeUnmade      Outcome = "unmade"
)

// Run is one run of a soak.
type Run struct {
	Number int    `json:"number"`        // from 1
	Dir    string `json:"dir,omitempty"` // the run directory, relative to the soak's
	// Outcome is empty while the run is in progress, or if it was killed with the soak.
	Outcome   Outcome          `json:"outcome,omitempty"`
	Workload  string           `json:"workload"`
	Seed      int64            `json:"seed"`
	Style     string           `json:"style,omitempty"` // how its faults were picked, such as "lag"
	Nodes     int              `json:"nodes,omitempty"`
	Clients   int              `json:"clients,omitempty"`
	Faults    []string         `json:"faults,omitempty"` // kinds that were planned
	States    int              `json:"states,omitempty"` // crash states that were planned
	Command   string           `json:"command"`          // reproduces the run
	Started   time.Time        `json:"started"`
	Took      history.Duration `json:"took,omitempty"`   // including the check
	Length    history.Duration `json:"length,omitempty"` // by the run's own clock
	Succeeded int              `json:"succeeded"`        // operations
	// Deployment is that of the reference node, in a soak that tests several.
	Deployment string `json:"deployment,omitempty"`
	// Simulated is false for a run on real nodes, and for any run of an earlier release.
	Simulated bool `json:"simulated,omitempty"`
	// Source names the sequence of runs that it belongs to, and Turn is its place there, from 0.
	Source string `json:"source,omitempty"`
	Turn   int    `json:"turn,omitempty"`
	// Cost estimates its CPU time in the simulation, and is its length on real nodes.
	Cost history.Duration `json:"cost,omitempty"`
	// Discovered counts the behaviours and crash states that no earlier run had shown or tried.
	Discovered int `json:"discovered,omitempty"`
	// Recovery has the first file calls of a command's check, if that has recovered in a new way.
	Recovery []history.ExecCall `json:"recovery,omitempty"`
	// Disk and Options are those of the run's [history.Test]. Earlier releases did not record them.
	Disk    string            `json:"disk,omitempty"`
	Options map[string]string `json:"options,omitempty"`
	// Replication says what happened to the cluster, and what that showed about the store.
	Replication replication.Summary `json:"replication,omitzero"`
	// Exercised counts the tries of the test's features. It is empty if the run was stopped.
	Exercised verdict.Exercised `json:"exercised,omitempty"`
	// Evidence says which guarantees held in it. Unpromised has the classes of faults for which the
	// store promises nothing with its options.
	Evidence   guarantee.Evidence `json:"evidence,omitzero"`
	Unpromised faultclass.Set     `json:"unpromised,omitempty"`
	Retry      Retry              `json:"retry,omitzero"`
	// Recheck is the name of the one whose failure it repeats, if any.
	Recheck string `json:"recheck,omitempty"`
	// Reason explains the verdict, or why the test could not run.
	Reason     string              `json:"reason,omitempty"`
	Violations []history.Violation `json:"violations,omitempty"` // the most severe first
	// Alike names the causes of the failure. It is the same for runs with the same violations.
	Alike string `json:"alike,omitempty"`
	// Failures has what went wrong. Earlier releases recorded only Alike.
	Failures []finding.Failure `json:"failures,omitempty"`
	// Misbehaviour has what the store did wrong, if the run has no verdict.
	Misbehaviour []finding.Failure `json:"misbehaviour,omitempty"`
	// Suspicions has those of its report.
	Suspicions []verdict.Suspicion `json:"suspicions,omitempty"`
	// Tried has the indexes of the failures that the soak has tried to shrink.
	Tried []int `json:"tried,omitempty"`
	// Repeated means that a simulated run ran twice. Difference says where the two differed, if so.
	Repeated   bool   `json:"repeated,omitempty"`
	Difference string `json:"difference,omitempty"`
	// Unconfirmed means that it had a new violation from a snapshot, and has not run from boot.
	Unconfirmed bool   `json:"unconfirmed,omitempty"`
	Build       string `json:"build,omitempty"` // its Digest
	// Key tells the run from others with its seed.
	Key string `json:"key,omitempty"`
	// Showed lists the required things for which it was the first evidence.
	Showed []string `json:"showed,omitempty"`
	// Leaks has those of the soak that it was the first to show.
	Leaks []string `json:"leaks,omitempty"`
	// Logged has the kinds of log line that no valid run before it had. It is nil if its logs were
	// not read.
	Logged []finding.Line `json:"logged,omitzero"`
	// Entered has the changed functions that an invalid run entered.
	Entered []string `json:"entered,omitempty"`
	// Unsupported has those of the soak that it was the first to show.
	Unsupported []string `json:"unsupported,omitempty"`
	// Incomplete means that it seemed to hang, or that some of its results are missing.
	Incomplete bool `json:"incomplete,omitempty"`
	// Thinned means that only the plan and the results were kept.
	Thinned bool  `json:"thinned,omitempty"`
	Size    int64 `json:"size"` // of the run directory, in bytes
}

// IsSearch reports whether the record is that of `rift sim --seeds`.
func (s *Soak) IsSearch() bool { return s.Seeds != "" }

// IsGate reports whether the record is that of `rift soak --gate`.
func (s *Soak) IsGate() bool { return s.Flags["gate"] == "true" }

// Kept reports whether the record is saved. That of a search is only if it has parts.
func (s *Soak) Kept() bool { return !s.IsSearch() || s.Flags["part"] != "" || s.Merged != nil }

// kind returns "soak" or "search".
func (s *Soak) kind() string {
	if s.IsSearch() {
		return "search"
	}
	return "soak"
}

// IsSimulated reports whether a run was simulated. Earlier releases recorded only its command.
func IsSimulated(r Run) bool { return r.Simulated || strings.HasPrefix(r.Command, "rift sim ") }

// Ended reports whether the run has an outcome.
func (r Run) Ended() bool { return r.Outcome != "" }

// Read reads the record of the soak in dir, and adds the later entries of its ledger.
func Read(dir string) (*Soak, error) {
	path := filepath.Join(dir, File)
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("read soak: %w", err)
	}
	var s Soak
	if err := json.Unmarshal(b, &s); err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	if s.Version != Version {
		return nil, fmt.Errorf("read %s: unsupported format version %d (this version of rift reads %d)", path, s.Version, Version)
	}
	return &s, s.catchUp(dir)
}

// Merged records what `rift merge` found when it combined the parts of a soak or a search.
type Merged struct {
	Parts      int      `json:"parts"`                // the expected number
	Finished   int      `json:"finished"`             // parts that were found and had finished
	Unreadable int      `json:"unreadable,omitempty"` // records; they may hide violations
	Notes      []string `json:"notes,omitempty"`      // on parts that were missing, unfinished or duplicate
}

// Complete reports whether all parts were finished, and all records were read.
func (m Merged) Complete() bool { return m.Finished == m.Parts && m.Unreadable == 0 }

// String summarizes the merge: "merged from 20 parts".
func (m Merged) String() string {
	if m.Complete() {
		return "merged from " + plural.Count(m.Parts, "part")
	}
	if m.Finished == m.Parts {
		return "merged without " + plural.Count(m.Unreadable, "unreadable record")
	}
	return fmt.Sprintf("merged with only %d of %s finished", m.Finished, plural.Count(m.Parts, "part"))
}

// Sign returns a symbol for the outcome, so that colour is not the only cue.
func (o Outcome) Sign() string {
	switch o {
	case OutcomeValid:
		return prose.Mark(checker.Valid)
	case OutcomeInvalid:
		return prose.Mark(checker.Invalid)
	case OutcomeUnmade:
		return "!"
	case "":
		return "…"
	}
	return prose.Mark(checker.Unknown)
}

// Report returns the URL of the run's report, relative to the soak's directory, or "" if it has
// none.
func (r Run) Report() string {
	if r.Dir == "" || r.Thinned {
		return ""
	}
	return path.Join(r.Dir, history.ReportFile)
}

// Line describes a finished run in one line.
func (r Run) Line() string {
	run, more := r.Parts()
	return strings.TrimRight(run+"  "+more, " ")
}

// Parts describes a finished run in two lines, for a narrow terminal: the run itself, and then its
// size, faults and reason. Neither has its seed, which does not repeat the run by itself.
func (r Run) Parts() (run, more string) {
	run = fmt.Sprintf("run %-4d %-11s %-12s %5s", r.Number, Word(r.Outcome), r.Workload, time.Duration(r.Took).Round(time.Second))
	switch more = strings.Join(r.Faults, ", "); {
	case r.States > 0:
		more = fmt.Sprintf("%s (%s)", more, plural.Count(r.States, "crash state"))
	case r.Style != "" && more == "":
		more = r.Style
	case r.Style != "":
		more = fmt.Sprintf("%s (%s)", r.Style, more)
	}
	if r.Nodes > 0 {
		more = strings.TrimSuffix(fmt.Sprintf("%s, %s, %s", plural.Count(r.Nodes, "node"), plural.Count(r.Clients, "client"), more), ", ")
	}
	if r.Deployment != "" {
		more = r.Deployment + ", " + more
	}
	if r.Outcome != OutcomeValid {
		more = strings.TrimPrefix(more+": "+prose.Clip(r.Reason, 160), ": ")
	}
	return prose.Visible(run), prose.Visible(more)
}

// Word describes an outcome in a word.
func Word(o Outcome) string {
	switch o {
	case OutcomeUnmade:
		return "error"
	case "":
		return "running"
	}
	return string(o)
}

// LacksParts reports whether a soak was merged from parts that were not complete.
func LacksParts(s *Soak) bool { return s.Merged != nil && !s.Merged.Complete() }
