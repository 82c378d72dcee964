package reports

import (
	"cmp"
	"encoding/json"
	"io"
	"maps"
	"path/filepath"
	"slices"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/finding"
	"rift/reports/internal/page"
)

// A Failure is one thing that went wrong in a run: its [Symptom], the Faults that came before it,
// and its Story. Once it has been Shrunk and is Minimal, Faults lists only those that it needs.
type Failure = finding.Failure

// A Symptom is how a failure shows: a violation, with the Detail that a node logged and the
// Function in which it crashed. The Like method reports whether two symptoms show the same failure.
type Symptom = finding.Symptom

// A Finding is a group of failures that probably have one cause, with an ID, a Title and an
// Example. docs/reference/soaks.md describes how failures are grouped.
type Finding = finding.Finding

// A Shrinking describes how one Symptom of the run From was shrunk To another run, which has the
// given Report. Minimal means that no fault could be removed from that. Narrowed and Window say
// which files it must lose, and at which crash points it fails.
type Shrinking = finding.Shrinking

// Failures returns the failures of a checked run, the most severe first.
func Failures(run *history.Run, rep checker.Report) []Failure { return finding.Of(run, rep) }

// Symptoms returns the symptoms of the [Failures] in a report.
func Symptoms(rep checker.Report) []Symptom { return finding.Symptoms(rep) }

// Causes names the violations in a report as the Alike of a [SoakRun] does.
func Causes(rep checker.Report) string { return finding.Causes(rep) }

// RecordShrinking saves the result of shrinking in the directories of both runs, so that [Failures]
// returns it from then on.
func RecordShrinking(s Shrinking) error { return finding.Record(s) }

// OrdinaryPoint reports whether the nodes of a run passed a crash point all the time.
func OrdinaryPoint(run *history.Run, p history.CrashPoint) bool {
	return finding.Ordinary(p, run.Points)
}

// SuspectFaults returns the IDs of a run's faults that have the cause of one of a soak's findings.
// If the run has a failure without them too, that is another bug.
func SuspectFaults(run *history.Run, f Failure, s *Soak) []int {
	return slices.Sorted(maps.Keys(finding.Suspect(run, f, s.Findings()).Faults))
}

// FindingID returns the ID of a finding with which a line begins, or "".
func FindingID(line string) string { return finding.IDPattern.FindString(line) }

// WriteFinding writes the title and the story of a run's failure with some symptom, for a terminal.
func WriteFinding(w io.Writer, run *history.Run, rep checker.Report, s Symptom) error {
	return page.WriteFinding(w, run, rep, s)
}

// Findings lists a run's findings as JSON, for scripts. [WriteSoakFindings] does so for a soak.
var Findings = Format{
	Name: "findings",
	Doc:  "each bug with its cause and directory, as JSON for scripts",
	Write: func(w io.Writer, run *history.Run, rep checker.Report) error {
		list := findingList{System: run.Test.System, Verdict: rep.Verdict, Reason: rep.Reason}
		for _, f := range finding.Group(Failures(run, rep)) {
			one := listed(f, filepath.Join(run.Dir, f.Example.Shrunk))
			one.Command = cmp.Or(f.Example.Command, run.Test.Command)
			one.TimingVaries = one.Command != "" && run.Test.Cluster != history.Simulated
			list.Findings = append(list.Findings, one)
		}
		return list.write(w)
	},
}

// WriteSoakFindings writes the findings of the soak in dir, in the format [Findings].
func WriteSoakFindings(w io.Writer, dir string, s *Soak) error {
	list := findingList{System: s.System, Verdict: s.Verdict, Reason: s.Reason, Commit: s.Build.Commit}
	for _, g := range s.Failures {
		f := listed(g.Finding, "")
		example := ledger.Example(s, g)
		f.Trend, f.Clues, f.Command, f.TimingVaries = g.Trend, g.Clues, example.Command, !ledger.IsSimulated(example)
		if f.Status, f.Runs = g.Status, ledger.Occurrences(s, g); g.Dir != "" {
			f.Dir = filepath.Join(dir, g.Dir)
		}
		list.Findings = append(list.Findings, f)
	}
	for _, e := range s.Earlier {
		if e.Trend == ledger.Fixed {
			list.Fixed = append(list.Fixed, e.Key)
		}
	}
	return list.write(w)
}

// findingList is the format [Findings].
type findingList struct {
	Version  int             `json:"version"`
	System   string          `json:"system"`
	Verdict  checker.Verdict `json:"verdict"`
	Reason   string          `json:"reason"`
	Findings []listedFinding `json:"findings"`
	Commit   string          `json:"commit,omitempty"`
	Fixed    []string        `json:"fixed,omitempty"`
}

type listedFinding struct {
	ID       string          `json:"id,omitempty"`
	Title    string          `json:"title"`
	Status   string          `json:"status,omitempty"`
	Trend    ledger.Trend    `json:"trend,omitempty"`
	Story    []string        `json:"story"`
	Clues    []string        `json:"clues,omitempty"`
	Output   []string        `json:"output,omitempty"`
	Minimal  bool            `json:"minimal"`
	Faults   []finding.Fault `json:"faults,omitempty"`
	Cause    *finding.Cause  `json:"cause,omitempty"`
	Held     []string        `json:"held,omitempty"`
	Function string          `json:"function,omitempty"`
	Symptoms []string        `json:"symptoms"`
	Runs     int             `json:"runs"`
	Dir      string          `json:"dir,omitempty"`
	// Command needs only the checkout. TimingVaries means that it runs on real nodes.
	Command      string `json:"command,omitempty"`
	TimingVaries bool   `json:"timing_varies,omitempty"`
}

func listed(f Finding, dir string) listedFinding {
	e := f.Example
	return listedFinding{
		ID: f.ID, Title: f.Title, Story: e.Story, Output: e.Output, Minimal: e.Minimal, Faults: e.Faults, Cause: e.Cause, Held: e.Held, Function: e.Function,
		Symptoms: f.Symptoms, Runs: 1, Dir: dir,
	}
}

func (l findingList) write(w io.Writer) error {
	l.Version, l.Findings = 1, append([]listedFinding{}, l.Findings...)
	out := json.NewEncoder(w)
	out.SetIndent("", "  ")
	return out.Encode(l)
}
