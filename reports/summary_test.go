package reports

import (
	"fmt"
	"html"
	"regexp"
	"strings"
	"testing"

	"rift/checker"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/finding"
)

// passedGate returns a gate whose checklists are not finished, with an inconclusive run.
func passedGate() *Soak {
	s := morning(0)
	s.Flags, s.LeftOut = map[string]string{"gate": "true", "cluster": "sim"}, []string{"Backups, which the simulation cannot test."}
	s.Runs[0].Deployment, s.Runs[0].Simulated = "node (encryption=yes, storage=disk)", true
	for i := range s.Runs[0].Evidence.Tallies {
		s.Runs[0].Evidence.Tallies[i].Done = nil
	}
	s.Runs = append(s.Runs, SoakRun{Number: 2, Outcome: OutcomeUnknown, Simulated: true, Reason: "Only 3 operations succeeded."})
	s.Sum()
	return s
}

// wordy returns a soak that has much to say about what it tested, and about each finding.
func wordy(findings int) *Soak {
	s, long := morning(findings), strings.Repeat("and then something else went wrong ", 30)
	s.LeftOut, s.Changed = []string{long}, &ledger.ChangedCode{Since: "last-night", Sum: "a", Functions: make(map[string][]int)}
	for i := range 30 {
		s.Changed.Functions[fmt.Sprint("function", i)] = []int{i}
	}
	s.Functions = history.Coverage{{Sum: "a", Functions: 30, Reached: []byte{0xff, 0xff, 0, 0}}}
	for i := range findings {
		r := &s.Runs[i+1]
		f := &r.Failures[0]
		f.Story, f.Exit, f.Source, f.Output = []string{long, long}, long, long, strings.Fields(long)
		r.Entered = []string{"function1"}
		s.Runs = append(s.Runs, SoakRun{Number: len(s.Runs) + 1, Outcome: OutcomeUnknown, Misbehaviour: finding.Parse("node-logs (unexpected-exit)", long, nil)})
	}
	s.Sum()
	return s
}

// rendered returns a soak in one of soakFormats, without the details and the markup of a page.
func rendered(t *testing.T, format string, s *Soak) string {
	t.Helper()
	var b strings.Builder
	if err := soakFormats[format](&b, s); err != nil {
		t.Fatal(err)
	}
	text := regexp.MustCompile(`(?s)<style.*</style>|<details.*?</details>|<script.*`).ReplaceAllString(b.String(), "")
	return html.UnescapeString(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(text, ""))
}

// inOrder checks that the terminal, the Markdown and the page all show some patterns, in order.
func inOrder(t *testing.T, s *Soak, patterns ...string) {
	t.Helper()
	for _, format := range []string{"summary", "md", "html"} {
		if text := rendered(t, format, s); !regexp.MustCompile(`(?s)` + strings.Join(patterns, ".*")).MatchString(text) {
			t.Errorf("%s does not have %q:\n%s", format, patterns, text)
		}
	}
}

func TestATerminalGetsFewWords(t *testing.T) {
	const opening = 8 // the seed, the directory and the program
	for name, c := range map[string]struct {
		soak  *Soak
		limit int
	}{"green": {morning(0), 80}, "gate": {passedGate(), 80}, "wordy green": {wordy(0), 80}, "red": {morning(1), 200}, "wordy red": {wordy(1), 200}} {
		text := rendered(t, "summary", c.soak)
		if n := opening + len(strings.Fields(text)); n > c.limit || strings.Contains(text, "rift replay") != (len(c.soak.Failures) > 0) {
			t.Errorf("%s has %d words:\n%s", name, n, text)
		}
	}
}

func TestASummarySaysWhatBrokeBeforeWhatWasTested(t *testing.T) {
	s := morning(0)
	f := finding.Parse("set (lost)", "7 elements were lost. They were all added to n1.", nil)[0]
	f.Source = "It begins in append."
	s.Runs[0].Logged = []finding.Line{}
	s.Runs = append(s.Runs, SoakRun{
		Number: 2, Outcome: OutcomeInvalid, Dir: "run", Failures: []Failure{f}, Entered: []string{"append"},
		Logged: []finding.Line{{Kind: "ERROR: table full", Node: "n2", Text: "ERROR: table 4 full"}},
	})
	s.Sum()
	inOrder(t, s, "1 of 2 runs violated", "Findings", "Lost data", "7 elements were lost", "n2 logged “ERROR: table 4 full”. No passing run",
		"It begins in append", "the failing run entered: append", `rift replay \S*run`, "What was tested", "2 runs in 7m")
}

func TestAShrunkFindingComesFirst(t *testing.T) {
	s := morning(2)
	s.Runs[2].Failures[0].Minimal, s.Runs[2].Failures[0].Shrunk = true, finding.Itself
	s.Sum()
	inOrder(t, s, "Findings", "page b", "page a")
}

func TestAGreenSummarySaysWhatItsRunsHaveMissed(t *testing.T) {
	s := morning(0)
	s.Unsupported = []string{"GET with tagging"}
	inOrder(t, s, "No violations found", "refused these requests as unsupported", "GET with tagging")

	s = morning(0)
	s.Runs[0].Faults = []string{"kill", "clock"}
	inOrder(t, s, "never took effect: clock")
	inOrder(t, wordy(0), "never ran: function16")
}

func TestAGateSaysWhatItTestedAndHasNoTable(t *testing.T) {
	s := passedGate()
	inOrder(t, s, "No violations found", "What was tested", "2 runs in", "successful operations")
	for format := range soakFormats {
		if text := rendered(t, format, s); regexp.MustCompile(`not finished|fully tested|longer|\d/\d+ `).MatchString(text) {
			t.Errorf("%s speaks of unfinished checklists:\n%s", format, text)
		}
	}
}

func TestTheReportOfAShrunkRunLeadsWithItsOwnFailure(t *testing.T) {
	run, rep := small["invalid"].run()
	run.Dir = t.TempDir()
	const diverged = "n2 and n3 hold different data."
	rep.Results = append(rep.Results, checker.Result{
		Checker: "convergence", Category: verdict.Replicas, Verdict: checker.Invalid, Anomalies: []checker.Anomaly{{Kind: "divergence", Summary: diverged}},
	})
	symptom := Symptom{Violation: history.Violation{Checker: "convergence", Anomaly: "divergence"}}
	if err := RecordShrinking(Shrinking{Symptom: symptom, From: run, To: run, Report: rep, Minimal: true}); err != nil {
		t.Fatal(err)
	}
	if headline := regexp.MustCompile(`class="reason">([^<]*)`).FindSubmatch(written(t, HTML, run, rep)); string(headline[1]) != diverged {
		t.Errorf("the headline is %s", headline[1])
	}
}
