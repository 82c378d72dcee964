package reports

import (
	"bytes"
	"encoding/json"
	"flag"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/cli/terminal"
	"rift/internal/prose"
	"rift/reports/internal/page"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// small are runs short enough to keep what is written of them.
var small = map[string]scenario{
	"valid":   {name: "valid", keys: 3, workers: 3, length: 8 * time.Second, pace: 400 * time.Millisecond},
	"invalid": {name: "stale", keys: 1, workers: 4, length: 12 * time.Second, pace: 300 * time.Millisecond},
	"unknown": {name: "unknown", keys: 3, workers: 3, length: 14 * time.Second, pace: 800 * time.Millisecond},
}

func TestFormatsMatchTheirGoldens(t *testing.T) {
	for name, s := range small {
		run, rep := s.run()
		for _, f := range Formats {
			b, kind := written(t, f, run, rep), f.Name
			if f.Name == "html" {
				b, kind = dataBlock(t, b), "data"
			}
			golden(t, name+"."+kind, b)
		}
	}
}

// TestARunWithoutResultsIsNoSuccess reads the JUnit report of a run that no checker judged.
func TestARunWithoutResultsIsNoSuccess(t *testing.T) {
	run, rep := small["valid"].run()
	rep.Verdict, rep.Results = checker.Unknown, nil
	if b := written(t, JUnit, run, rep); !bytes.Contains(b, []byte(`tests="1" failures="0" errors="1"`)) {
		t.Errorf("got\n%s", b)
	}
}

func written(t testing.TB, f Format, run *history.Run, rep checker.Report) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := f.Write(&b, run, rep); err != nil {
		t.Fatalf("%s: %v", f.Name, err)
	}
	return b.Bytes()
}

// dataBlock is what the page's scripts work on, indented; the markup around it may change freely.
func dataBlock(t *testing.T, page []byte) []byte {
	t.Helper()
	_, rest, _ := bytes.Cut(page, []byte(`<script type="application/json" id="data">`))
	block, _, found := bytes.Cut(rest, []byte("</script>"))
	var b bytes.Buffer
	if err := json.Indent(&b, block, "", " "); err != nil || !found {
		t.Fatalf("the page's data block is damaged: %v", err)
	}
	return append(flat.ReplaceAllFunc(b.Bytes(), func(list []byte) []byte { return breaks.ReplaceAll(list, nil) }), '\n')
}

// flat finds lists of plain values, and breaks their line breaks: such a list takes one line of a
// golden file.
var (
	flat   = regexp.MustCompile(`\[[^\[\]{}]*\]`)
	breaks = regexp.MustCompile(`\n\s*`)
)

func TestReportsAreTheSameEachTimeAndChangeNothing(t *testing.T) {
	run, rep := small["invalid"].run()
	anomaly := &rep.Results[0].Anomalies[0]
	anomaly.Frontier = nil
	slices.Reverse(anomaly.Ops)
	before := slices.Clone(anomaly.Ops)
	for _, f := range Formats {
		if !bytes.Equal(written(t, f, run, rep), written(t, f, run, rep)) {
			t.Errorf("%s differs from one time to the next", f.Name)
		}
	}
	if !slices.Equal(anomaly.Ops, before) {
		t.Error("the report was changed by writing it")
	}
}

func TestWritePutsTheFilesIntoTheFolder(t *testing.T) {
	dir := t.TempDir()
	run, rep := small["valid"].run()
	if err := Write(dir, run, rep); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{history.ReportFile, history.ResultsFile, history.JUnitFile} {
		if info, err := os.Stat(filepath.Join(dir, name)); err != nil || info.Size() == 0 {
			t.Errorf("%s must be there and not be empty: %v", name, err)
		}
	}
	b, err := os.ReadFile(filepath.Join(dir, history.ResultsFile))
	if err != nil {
		t.Fatal(err)
	}
	if back, err := checker.ParseReport(b); err != nil || back.Verdict != rep.Verdict || len(back.Results) != len(rep.Results) {
		t.Errorf("results.json reads back as %+v, %v", back, err)
	}
	if err := Write(filepath.Join(dir, "missing"), run, rep); err == nil || !strings.Contains(err.Error(), "html") {
		t.Errorf("a folder that is missing gives %v, but the error must name the format", err)
	}
}

func TestReportsOfAlmostNothing(t *testing.T) {
	damaged := &history.Run{History: history.History{{Process: 1, Type: history.OK, F: "read"}}, Problems: []string{"test.json is missing"}}
	panics := checker.Result{Checker: "node-logs", Verdict: checker.Invalid, Anomalies: []checker.Anomaly{{Kind: "panic", Node: "n1"}}}
	for name, run := range map[string]*history.Run{"empty": {}, "damaged": damaged} {
		for _, f := range Formats {
			if len(written(t, f, run, checker.NewReport(nil, nil))) == 0 || len(written(t, f, run, checker.NewReport([]checker.Result{panics}, nil))) == 0 {
				t.Errorf("%s of an %s run is empty", f.Name, name)
			}
		}
	}
}

// golden compares with testdata, or rewrites it under -update.
func golden(t *testing.T, name string, got []byte) {
	t.Helper()
	path := filepath.Join("testdata", name)
	if *update {
		if err := history.WriteFile(path, got); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatalf("%v; run the test with -update", err)
	}
	is, was := strings.Split(string(got), "\n"), strings.Split(string(want), "\n")
	for i := range max(len(is), len(was)) {
		if i >= len(is) || i >= len(was) || is[i] != was[i] {
			t.Errorf("%s has changed from line %d on; look at the difference after -update. Got:\n%s", path, i+1, prose.Clip(strings.Join(is[min(i, len(is)):], "\n"), 1000))
			return
		}
	}
}

// TestTextFitsATerminal looks for lines that are too long in terminals of several widths. A single
// word may be as long as it is.
func TestTextFitsATerminal(t *testing.T) {
	wide := map[string]func(w io.Writer) error{
		"a soak": func(w io.Writer) error { return WriteSoakText(w, "store/night", night()) },
	}
	for name, s := range small {
		run, rep := s.run()
		wide["a run: "+name] = func(w io.Writer) error { return Text.Write(w, run, rep) }
		wide["the summary of a run: "+name] = func(w io.Writer) error { return Summary.Write(w, run, rep) }
	}
	for name, write := range wide {
		for _, columns := range []int{60, 80, 100, 200} {
			var b bytes.Buffer
			if err := write(terminal.NewWriter(&b, columns)); err != nil {
				t.Fatal(err)
			}
			for line := range strings.Lines(b.String()) {
				line = strings.TrimRight(line, "\n")
				if utf8.RuneCountInString(line) > columns && len(strings.Fields(line)) > 3 { // rift replay PATH
					t.Errorf("%s in %d columns: %q", name, columns, line)
				}
			}
		}
	}
}

// TestTheVerdictStandsFirstAndLast has the text as a terminal of 80 columns shows it.
func TestTheVerdictStandsFirstAndLast(t *testing.T) {
	var b bytes.Buffer
	run, rep := small["invalid"].run()
	if err := Text.Write(terminal.NewWriter(&b, 80), run, rep); err != nil {
		t.Fatal(err)
	}
	golden(t, "invalid.terminal", b.Bytes())
	if text := b.String(); !strings.HasPrefix(text, "✗ INVALID  ") || strings.LastIndex(text, "\n✗ INVALID  ") < strings.LastIndex(text, "\n\n") {
		t.Errorf("the verdict does not stand first and last:\n%s", text)
	}
}

func TestReportsJoinWhatKubernetesDidWithFaults(t *testing.T) {
	run := &history.Run{
		Evidence: []history.Evidence{
			{Fault: 4, Kind: "pause", Step: history.StepInject, Time: time.Second, Nodes: []string{"n1"}, Proven: true},
			{Fault: 4, Kind: "pause", Step: history.StepHeal, Time: 9 * time.Second, Proven: true},
		},
		Cluster: []history.ClusterEvent{
			{Time: 5 * time.Second, Node: "n1", Kind: history.EventProbeKill, Summary: "failed liveness probe"},
			{Time: 6 * time.Second, Node: "n2", Kind: history.EventRestart},
			{Time: 10 * time.Second, Node: "n1", Kind: history.EventNewAddress},
		},
	}
	for _, format := range []Format{Text, HTML} {
		var out strings.Builder
		if err := format.Write(&out, run, checker.Report{}); err != nil {
			t.Fatal(err)
		}
		_, table, _ := strings.Cut(out.String(), "Kubernetes events")
		for _, once := range []string{"pause 4", "probe-kill", "failed liveness probe", "new-address"} {
			if n := strings.Count(table, once); n != 1 {
				t.Errorf("%s has %q %d times", format.Name, once, n)
			}
		}
	}
}

func TestACommandKeepsItsWords(t *testing.T) {
	if got, want := string(Line("rift run --name <b>")), "<span>rift</span> <span>run</span> <span>--name</span> <span>&lt;b&gt;</span>"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestTheHeadlinesViolationIsTheFirst(t *testing.T) {
	run, rep := small["invalid"].run()
	other := checker.Result{Checker: "recovery", Verdict: checker.Unknown, Anomalies: []checker.Anomaly{{Kind: "no-restart", Summary: "n1 did not start again."}}}
	rep = checker.NewReport(append([]checker.Result{other}, rep.Results...), nil)
	p := page.New(run, rep)
	if !p.Headlined() || p.Anomalies[0].Kind != "stale-read" || p.Anomalies[1].Kind != "no-restart" {
		t.Errorf("the reason is %q, and the first violation is %s", p.Reason, p.Anomalies[0].Kind)
	}
}

// TestInterruptedKnowsStoredNotes uses the note that earlier versions wrote to results.json.
func TestInterruptedKnowsStoredNotes(t *testing.T) {
	for note, want := range map[string]bool{
		InterruptedNote: true,
		"the run was interrupted, and is judged as far as it went": true,
		"test.json is missing": false,
	} {
		if got := Interrupted(checker.Report{Notes: []string{note}}); got != want {
			t.Errorf("Interrupted with note %q = %t, want %t", note, got, want)
		}
	}
}
