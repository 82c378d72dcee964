package stores

import (
	"slices"
	"testing"

	"rift/harness/history"
	"rift/internal/search/ledger"
)

// steered returns the record of 200 runs, of which half have one node and half have kills.
func steered(t *testing.T, fails func(Run) bool) *ledger.Soak {
	t.Helper()
	s := &Subject{record: &ledger.Soak{Turns: map[string]int{}}}
	from := sequence{run: func(n int, without []string) (Run, error) {
		r := history.Rand(int64(n), "test")
		return Run{
			Test:   history.Test{Workload: "set", Seed: int64(n), Nodes: 1 + 2*r.IntN(2), Rate: float64(r.IntN(100))},
			Faults: slices.DeleteFunc([][]string{{"kill", "pause"}, {"pause"}}[r.IntN(2)], func(kind string) bool { return slices.Contains(without, kind) }),
		}, nil
	}}
	for i := range 200 {
		run, err := s.draw(from)
		if err != nil {
			t.Fatal(err)
		}
		if i > 0 && run.Test.Seed <= s.record.Runs[i-1].Seed {
			t.Fatalf("seed %d follows seed %d", run.Test.Seed, s.record.Runs[i-1].Seed)
		}
		ended := run.Entry(i + 1)
		if ended.Outcome = ledger.OutcomeValid; fails(run) {
			ended.Outcome, ended.Alike = ledger.OutcomeInvalid, "set (lost)"
		}
		s.record.Runs = append(s.record.Runs, ended)
		s.record.Turns[""] = run.Turn + 1
		s.record.Sum()
	}
	return s.record
}

func killsLoneNode(r Run) bool { return r.Test.Nodes == 1 && slices.Contains(r.Faults, "kill") }

func TestAFrequentFailureIsAvoided(t *testing.T) {
	s := steered(t, killsLoneNode)
	if len(s.Avoided) != 1 || !slices.Equal(s.Avoided[0].Conditions, []string{"--nodes 1", "kill"}) {
		t.Fatalf("the soak avoids %+v", s.Avoided)
	}
	if n := s.Counts.Invalid; n <= minFailures || n > len(s.Runs)/8 {
		t.Errorf("%d runs failed; want more than the first, but fewer than half of the quarter that would", n)
	}
	if last := s.Runs[len(s.Runs)-1]; last.Turn != len(s.Runs)-1 {
		t.Errorf("run %d has turn %d, although each could have left out its kills", last.Number, last.Turn)
	}
}

func TestAFailureWithoutConditionsIsNotAvoided(t *testing.T) {
	for name, fails := range map[string]func(Run) bool{
		"in every run":          func(Run) bool { return true },
		"in few runs with them": func(r Run) bool { return killsLoneNode(r) && r.Test.Seed%7 == 0 },
	} {
		if s := steered(t, fails); s.Skipped() > 0 || s.Counts.Invalid < minFailures {
			t.Errorf("%s: after %d failures, the soak avoids %+v", name, s.Counts.Invalid, s.Avoided)
		}
	}
}

func TestWorkloadsThatNeverGetAVerdictAreLeftOut(t *testing.T) {
	s := &Subject{record: &ledger.Soak{}}
	s.series.Workloads = []string{"set", "values"}
	for i, step := range []struct {
		run  ledger.Run
		want []string
	}{
		{ledger.Run{Workload: "values", Outcome: ledger.OutcomeUnknown}, s.series.Workloads},
		{ledger.Run{Workload: "values", Outcome: ledger.OutcomeUnknown}, []string{"set"}},
		{ledger.Run{Workload: "set", Outcome: ledger.OutcomeUnknown}, []string{"set"}},
		{ledger.Run{Workload: "set", Outcome: ledger.OutcomeUnknown}, s.series.Workloads},
		{ledger.Run{Workload: "values", Outcome: ledger.OutcomeValid}, []string{"values"}},
	} {
		s.record.Runs = append(s.record.Runs, step.run)
		if got := s.usableWorkloads(); !slices.Equal(got, step.want) {
			t.Errorf("after run %d: got %v, want %v", i+1, got, step.want)
		}
	}
}
