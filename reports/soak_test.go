package reports

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/search/ledger/finding"
	"rift/reports/internal/soak"
)

// night is a soak with a run of each outcome.
func night() *Soak {
	began := time.Date(2026, 12, 17, 1, 0, 0, 0, time.UTC)
	stale := []history.Violation{{Checker: "linearizable", Anomaly: "stale-read"}}
	s := &Soak{
		Version: SoakVersion, Name: "night", Seed: 7, System: "node", Time: history.Duration(8 * time.Hour), Flags: map[string]string{"time": "8h0m0s", "rate": "150"},
		Rift: "v0.1.0", Started: began, Updated: began.Add(time.Hour), Worked: history.Duration(7 * time.Minute), Resumed: 1, State: SoakStopped,
		Behaviours: map[string]int{"log: started": 1, "role: leader to follower": 1, "error: no leader": 3},
		Workloads:  []string{"set", "register", "bank", "queue"}, Faults: map[string]bool{"kill": true, "clock": false, "power": false},
		Previous: "last-night", Known: map[string]string{"set (lost)": "last-week"}, Listed: []string{"bank (wrong-total)"},
		Runs: []SoakRun{
			{Outcome: OutcomeValid, Workload: "set", Faults: []string{"kill", "pause"}, Reason: "Nothing was lost.", Succeeded: 12345, Thinned: true},
			{Outcome: OutcomeInvalid, Workload: "register", Faults: []string{"partition"}, Reason: "n2 returned 3 for a read.", Violations: stale, Alike: "linearizable (stale-read)"},
			{Outcome: OutcomeInvalid, Workload: "register", Faults: []string{"partition", "kill"}, Reason: "n4 returned 9 for a read.", Violations: stale, Alike: "linearizable (stale-read)"},
			{Outcome: OutcomeUnknown, Workload: "set", Faults: []string{"clock"}, Reason: "only 12 operations succeeded"},
			{Outcome: OutcomeUnknown, Workload: "bank", Faults: []string{"clock"}, Reason: "only 7 operations succeeded"},
			{Outcome: OutcomeUnmade, Workload: "bank", Reason: "Docker does not respond"},
			{Outcome: OutcomeInterrupted, Workload: "bank", Reason: "the run ended before its final phase"},
			{Workload: "queue"},
		},
	}
	for i := range s.Runs {
		r := &s.Runs[i]
		r.Number, r.Seed, r.Started, r.Took = i+1, int64(100+i), began.Add(time.Duration(i)*time.Minute), history.Duration(58*time.Second)
		r.Command, r.Size = "rift run --workload "+r.Workload, 1000
		if r.Outcome != OutcomeUnmade {
			r.Dir = r.Started.Format(history.FolderTime) + "-1"
		}
	}
	s.Runs[2].Failures = []Failure{{
		Symptom: Symptom{Violation: stale[0]}, Faults: []finding.Fault{{Class: "network"}}, Nodes: 3, Shrunk: "../20261217T010300.000-102", Minimal: true,
		Story: []string{"At 0.010 s, n1 acknowledged write 1 on key r0.", "At 0.020 s, cut 4 links.", "n3 returned null for a read."},
	}}
	s.Sum()
	return s
}

// soakFormats are the summaries of a soak, by the ends of their goldens' names.
var soakFormats = map[string]func(io.Writer, *Soak) error{
	"text":    func(w io.Writer, s *Soak) error { return WriteSoakText(w, "store/night", s) },
	"summary": func(w io.Writer, s *Soak) error { return WriteSoakSummary(w, "store/night", s) },
	"md":      soak.WriteMarkdown, "xml": soak.WriteJUnit, "html": soak.WriteHTML,
}

func TestSoakSummariesMatchTheirGoldens(t *testing.T) {
	for name, write := range soakFormats {
		var b bytes.Buffer
		if err := write(&b, night()); err != nil {
			t.Fatal(err)
		}
		out := b.Bytes()
		if name == "html" { // the style sheet is the report's, and may change freely
			out = out[bytes.Index(out, []byte("<body>")):]
		}
		golden(t, "soak."+name, out)
	}
}

func TestAFindingCountsTheRunsThatOnlyTheLedgerLists(t *testing.T) {
	s := night()
	g := &s.Failures[0]
	g.ID, s.Omitted.Failures = "bug-123456", map[string]int{"bug-123456": 20}
	var findings, text strings.Builder
	if err := errors.Join(WriteSoakFindings(&findings, "", s), WriteSoakText(&text, "", s)); err != nil {
		t.Fatal(err)
	}
	if want := fmt.Sprint(`"runs": `, len(g.Runs)+20); !strings.Contains(findings.String(), want) {
		t.Errorf("no %s in\n%s", want, &findings)
	}
	if !strings.Contains(text.String(), " and 20 more") {
		t.Errorf("the summary counts only the listed runs:\n%s", &text)
	}
}

func TestASoakIsGroupedByWhatHappened(t *testing.T) {
	s := night()
	if s.Verdict != checker.Invalid || s.Counts != (SoakCounts{Valid: 1, Invalid: 2, Unknown: 2, Interrupted: 1, Unmade: 1}) {
		t.Errorf("%s, %+v", s.Verdict, s.Counts)
	}
	if len(s.Failures) != 1 || len(s.Failures[0].Runs) != 2 || len(s.Unproven) != 2 || len(s.Unproven[0].Runs) != 2 {
		t.Errorf("failures %+v, unproven %+v", s.Failures, s.Unproven)
	}
	for i := range s.Runs {
		if o := s.Runs[i].Outcome; o == OutcomeInvalid || o == OutcomeInterrupted {
			s.Runs[i].Outcome = OutcomeValid
		}
	}
	if s.Sum(); s.Verdict != checker.Unknown {
		t.Errorf("with a run that could not run it is %s", s.Verdict)
	}
	s.Runs[5].Outcome = OutcomeUnknown
	if s.Sum(); s.Verdict != checker.Valid {
		t.Errorf("without a violation it is %s", s.Verdict)
	}
	s.Runs = s.Runs[3:]
	if s.Sum(); s.Verdict != checker.Unknown {
		t.Errorf("with few valid runs it is %s", s.Verdict)
	}
}

func TestHostileTextInASoakStaysText(t *testing.T) {
	s := night()
	poison(reflect.ValueOf(s))
	s.Sum()
	for i := range s.Runs {
		s.Runs[i].Outcome = OutcomeInvalid
	}
	s.Sum()
	for name, write := range soakFormats {
		var b bytes.Buffer
		if err := write(&b, s); err != nil {
			t.Fatal(err)
		}
		out := b.String()
		if strings.ContainsAny(out, "\x00\x1b\a") && name != "html" {
			t.Errorf("%s lets control characters through", name)
		}
		if name == "html" && (strings.Count(strings.ToLower(out), "<script") != 1 || strings.Contains(out, "<img")) {
			t.Errorf("the page has elements that it was given")
		}
		if name == "xml" {
			wellFormedXML(t, b.Bytes())
		}
	}
	if line := s.Runs[1].Line(); strings.ContainsAny(line, "\x1b\n") {
		t.Errorf("a terminal could be steered by %q", line)
	}
}
