package store

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/search/ledger/finding"
)

// summaryVersion is the format version of summary.json. Summaries of other versions are rebuilt
// from the run directory.
const summaryVersion = 1

// The names of the tests that repeat another, and of those that `rift shrink` saves.
const (
	ReplayName = "replay"
	ShrunkName = "shrunk"
)

// justJudged is how long to wait for summary.json after results.json was written. The summary from
// the process that checked the run is more complete than one rebuilt from the other files.
const justJudged = 10 * time.Second

// Summary is the content of summary.json: the results of a checked run. Unknown values are 0.
type Summary struct {
	Version  int             `json:"version"`
	Name     string          `json:"name"` // of the test
	System   string          `json:"system"`
	Workload string          `json:"workload"`
	Cluster  string          `json:"cluster,omitempty"`
	Nodes    int             `json:"nodes,omitempty"`
	Bugs     []string        `json:"bugs,omitempty"`
	Seed     int64           `json:"seed"`
	Started  time.Time       `json:"started"`
	Command  string          `json:"command,omitempty"` // reproduces the run
	Verdict  checker.Verdict `json:"verdict"`
	Reason   string          `json:"reason"`
	// without duplicates, the most severe first
	Violations []history.Violation `json:"violations,omitempty"`
	// Failures has what went wrong, with what is known of the causes; see reports.Failure
	Failures []finding.Failure `json:"failures,omitempty"`
	Faults   []FaultKind       `json:"faults,omitempty"` // in the order in which they first occurred

	Duration   time.Duration `json:"duration"`   // of the whole run, in nanoseconds
	Operations int           `json:"operations"` // of all clients, with any outcome
	OK         int           `json:"ok"`
	Fail       int           `json:"fail"`
	Info       int           `json:"info"`       // unknown whether they took effect
	Throughput float64       `json:"throughput"` // successful operations per second in the main phase
	// latency of successful operations in the main phase, in nanoseconds
	P50        time.Duration `json:"p50"`
	P99        time.Duration `json:"p99"`
	LongestGap time.Duration `json:"longest_gap"` // the longest time in the main phase without a success
	// the longest time from the healing of a fault to the next success
	SlowestRecovery time.Duration `json:"slowest_recovery"`
}

// Derived reports whether the run is a replay or a shrunk form of another, and so no new failure.
func (s Summary) Derived() bool {
	return s.Name == ReplayName || s.Name == ShrunkName || slices.ContainsFunc(s.Failures, func(f finding.Failure) bool { return f.Shrunk == finding.Itself })
}

// AllFailures returns the run's Failures. For a summary of an earlier release, it derives them from
// the violations.
func (s Summary) AllFailures() []finding.Failure {
	if len(s.Failures) > 0 || s.Verdict != checker.Invalid {
		return s.Failures
	}
	kinds := lists.Map(s.Faults, func(k FaultKind) string { return k.Kind })
	return finding.Parse(s.Signature(), s.Reason, kinds)
}

// FaultKind counts the faults of one kind in the main phase.
type FaultKind struct {
	Kind    string `json:"kind"`
	Planned int    `json:"planned"`
	Proven  int    `json:"proven"` // those that took effect
}

// WriteSummary saves the summary of a checked run in its directory. Call it after writing
// results.json.
func WriteSummary(run *history.Run, report checker.Report) error {
	return history.WriteJSON(filepath.Join(run.Dir, history.SummaryFile), Summarize(run, report))
}

// Summarize returns the summary of a checked run. Without a history, latencies and throughput are
// unknown.
func Summarize(run *history.Run, report checker.Report) Summary {
	s := describe(run)
	s.Verdict, s.Reason, s.Violations = report.Verdict, report.Reason, Violations(report)
	s.Failures = finding.Of(run, report)
	milliseconds := func(n int) time.Duration { return time.Duration(n) * time.Millisecond }
	for _, r := range report.Results {
		switch r.Checker {
		case "stats":
			s.Operations, s.OK, s.Fail, s.Info = r.Counts[checker.CountOperations], r.Counts["ok"], r.Counts["fail"], r.Counts["info"]
		case "availability":
			s.LongestGap, s.SlowestRecovery = milliseconds(r.Counts["longest_gap_ms"]), milliseconds(r.Counts["slowest_recovery_ms"])
		}
	}
	start, end := MainPhase(run)
	took := latencies(run.History, start, end)
	if len(took) > 0 && end > start {
		s.Throughput = float64(len(took)) / (end - start).Seconds()
		s.P50, s.P99 = took[len(took)/2], took[len(took)*99/100]
	}
	return s
}

// describe returns a summary with the test and the faults, but without results.
func describe(run *history.Run) Summary {
	t := run.Test
	s := Summary{
		Version: summaryVersion, Name: t.Name, System: t.System, Workload: t.Workload, Cluster: t.Cluster, Nodes: t.Nodes, Bugs: t.Bugs, Seed: t.Seed,
		Started: t.Started, Command: t.Command, Duration: run.Length(),
	}
	for _, f := range run.Plan.Faults {
		if f.Phase != "" {
			continue
		}
		at := slices.IndexFunc(s.Faults, func(k FaultKind) bool { return k.Kind == f.Kind })
		if at < 0 {
			at, s.Faults = len(s.Faults), append(s.Faults, FaultKind{Kind: f.Kind})
		}
		s.Faults[at].Planned++
		if slices.ContainsFunc(run.Evidence, func(e history.Evidence) bool { return e.Fault == f.ID && e.Step == history.StepInject && e.Proven }) {
			s.Faults[at].Proven++
		}
	}
	return s
}

// MainPhase returns when a run's main phase began and ended. If the run has no record of its
// phases, it returns the whole run.
func MainPhase(run *history.Run) (start, end time.Duration) {
	for _, p := range run.Phases {
		if p.Name == history.MainPhase {
			return p.Start, p.End
		}
	}
	return 0, run.Length()
}

// latencies returns the latencies of successful operations that ended between two times, in
// ascending order.
func latencies(h history.History, start, end time.Duration) []time.Duration {
	var took []time.Duration
	invoked := make(map[int]time.Duration) // by process
	for i := range h {
		switch op := &h[i]; {
		case op.Nemesis():
		case op.Type == history.Invoke:
			invoked[op.Process] = op.Time
		case op.Type == history.OK && op.Time >= start && op.Time <= end:
			took = append(took, op.Time-invoked[op.Process])
		}
	}
	slices.Sort(took)
	return took
}

// summaryOf reads a checked run's summary. If there is none, or the results are newer, it rebuilds
// one from the other files.
func summaryOf(path string, results, summary stamp) (Summary, bool) {
	var s Summary
	b, err := os.ReadFile(filepath.Join(path, history.SummaryFile))
	whole := err == nil && json.Unmarshal(b, &s) == nil && s.Version == summaryVersion
	// A thinned run has lost the files to rebuild it from.
	thinned := stamped(filepath.Join(path, history.ThinnedFile)) != stamp{}
	if whole && (thinned || !results.modified.After(summary.modified)) {
		return s, true
	}
	b, err = os.ReadFile(filepath.Join(path, history.ResultsFile))
	if err != nil {
		return s, whole
	}
	run := history.LoadRecords(path)
	report, err := checker.ParseReport(b)
	if err != nil {
		report.Reason = "Cannot read results.json (" + err.Error() + "). Run `rift check` to check the run again."
		return Summarize(run, report), true
	}
	made := Summarize(run, report)
	if whole {
		made.Throughput, made.P50, made.P99 = s.Throughput, s.P50, s.P99 // the history is the same
	}
	if time.Since(results.modified) > justJudged {
		// if the store cannot be written, the next call does this again
		_ = history.WriteJSON(filepath.Join(path, history.SummaryFile), made)
	}
	return made, true
}

// unjudged returns the summary of a run without a verdict; ok is false if the directory has no run.
func unjudged(path string) (s Summary, ok bool) {
	if (stamped(filepath.Join(path, history.TestFile)) == stamp{}) && stamped(filepath.Join(path, history.HistoryFile)) == (stamp{}) {
		return s, false
	}
	s = describe(history.LoadRecords(path))
	s.Reason = "This run was never checked, because rift exited early. Run `rift check` to check its history."
	return s, true
}
