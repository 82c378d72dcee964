package merge

import (
	"fmt"
	"os"
	"testing"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/guarantee"
	"rift/reports"
)

// A clockPart is one of two parts of a soak whose only kinds of fault are clock and pause.
type clockPart struct {
	index   int
	faults  faultclass.Class // of its one run, which has kept all writes
	hits    map[string]bool
	rebuilt bool // its run has tested an earlier build
	state   ledger.State
}

func (p clockPart) write() *ledger.Soak {
	s := &ledger.Soak{
		Version: ledger.Version, Name: "n", State: p.state, Flags: map[string]string{"part": fmt.Sprint(p.index, "/2")},
		Build: ledger.Build{Digest: fmt.Sprint("on machine ", p.index)},
		Scope: &guarantee.Scope{
			Nodes: 1, Hits: p.hits, Kinds: []string{"clock", "pause"},
			Faults: []guarantee.Kind{{Name: "clock", Class: faultclass.Clocks}, {Name: "pause", Class: faultclass.Crashes}},
			Uses:   []guarantee.Workload{{Name: "set", Feature: history.Sets, Tests: []guarantee.Name{guarantee.Durability}}},
		},
	}
	tally := guarantee.Tally{
		Faults: p.faults, Held: []guarantee.Name{guarantee.Durability}, Extent: guarantee.Extent{Runs: 1, Operations: 5000},
		Done: []guarantee.Item{{Test: guarantee.NoFault}, {Test: guarantee.Feature, Of: string(history.Sets)}},
	}
	if p.faults == faultclass.Clocks {
		tally.Kinds = []string{"clock"}
	}
	run := ledger.Run{Number: p.index, Outcome: ledger.OutcomeValid, Build: s.Build.Digest, Evidence: guarantee.Evidence{Tallies: []guarantee.Tally{tally}}}
	if p.rebuilt {
		run.Build = "earlier"
	}
	s.Runs = []ledger.Run{run}
	s.Sum()
	dir := fmt.Sprint("parts/", p.index)
	must(0, os.MkdirAll(dir, 0o755))
	must(0, reports.WriteSoak(dir, s))
	return s
}

func mergedCell(t *testing.T, want checker.Verdict, class faultclass.Class) guarantee.Cell {
	t.Helper()
	merged(t, want, "parts")
	return guarantee.Find(must(ledger.Read("store/n")).Guarantees, guarantee.Durability, class)
}

func TestACellHoldsWithTheEvidenceOfAllParts(t *testing.T) {
	for _, rebuilt := range []bool{false, true} {
		t.Chdir(t.TempDir())
		first := clockPart{index: 1, faults: faultclass.Clocks, state: ledger.Done}.write()
		if c := guarantee.Find(first.Guarantees, guarantee.Durability, faultclass.Clocks); c.Result != guarantee.Untested {
			t.Errorf("one part alone has the cell %+v", c)
		}
		clockPart{index: 2, faults: faultclass.None, state: ledger.Done, rebuilt: rebuilt}.write()
		if c := mergedCell(t, checker.Valid, faultclass.Clocks); (c.Result == guarantee.Held) == rebuilt {
			t.Errorf("the run without faults has tested an earlier build: %t, and the cell is %+v", rebuilt, c)
		}
	}
}

func TestWorkThatAnyPartHasHitCounts(t *testing.T) {
	for _, second := range []bool{false, true} {
		t.Chdir(t.TempDir())
		clockPart{index: 1, faults: faultclass.Mixed, state: ledger.Done, hits: map[string]bool{"a": true, "b": false}}.write()
		clockPart{index: 2, faults: faultclass.Mixed, state: ledger.Done, hits: map[string]bool{"a": false, "b": true, "c": second}}.write()
		if c := mergedCell(t, checker.Valid, faultclass.Mixed); c.Checklist.Lacks(guarantee.Hit) == second {
			t.Errorf("all work has been hit: %t, and the checklist is %+v", second, c.Checklist)
		}
	}
}

// A scheduler takes exit code 0 for a finished part, and would not start it again.
func TestAStoppedPartIsUnknown(t *testing.T) {
	t.Chdir(t.TempDir())
	for state, want := range map[ledger.State]checker.Verdict{ledger.Done: checker.Valid, ledger.Stopped: checker.Unknown} {
		if s := (clockPart{index: 1, faults: faultclass.None, state: state}).write(); s.Gate() != want {
			t.Errorf("a part that is %s is %s: %s", state, s.Gate(), s.Reason)
		}
	}
}

// change rewrites the record of the part in a directory.
func change(dir string, edit func(*ledger.Soak)) {
	s := must(ledger.Read(dir))
	edit(s)
	must(0, reports.WriteSoak(dir, s))
}

func TestPartsCanBeResumedWithOtherLimitsAndKnownFindings(t *testing.T) {
	t.Chdir(t.TempDir())
	soaked("a", "1/2", ledger.Done, ledger.OutcomeValid)
	soaked("b", "2/2", ledger.Done, ledger.OutcomeValid)
	merged(t, checker.Valid, "a", "b")
	change("a", func(s *ledger.Soak) { s.Flags["known"], s.Flags["runs"] = "known.txt", "2" })
	change("b", func(s *ledger.Soak) { s.Flags["known"] = "known.txt" })
	merged(t, checker.Valid, "a", "b")
}

func TestTheVerdictNamesPartsOfDifferentBuilds(t *testing.T) {
	for outcome, want := range map[ledger.Outcome]checker.Verdict{ledger.OutcomeValid: checker.Unknown, ledger.OutcomeInvalid: checker.Invalid} {
		t.Chdir(t.TempDir())
		soaked("a", "1/2", ledger.Done, ledger.OutcomeValid)
		soaked("b", "2/2", ledger.Done, outcome)
		change("b", func(s *ledger.Soak) { s.Build.Programs = "another" })
		merged(t, want, "a", "b")
		contains(t, must(ledger.Read("store/n")).Reason, "its parts have tested different builds")
	}
}
