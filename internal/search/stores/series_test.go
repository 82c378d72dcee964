package stores

import (
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/search/ledger"
	"rift/internal/search/soak"
	"rift/internal/search/soak/part"
	"rift/internal/search/stores/pick"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runspec"
)

// newSeries returns a series of the reference node on real nodes.
func newSeries(workloads []string) Series {
	node, _ := runspec.FindSystem("node", "")
	return Series{Series: pick.Series{
		Options: runspec.Options{Name: "all", System: "node", Nodes: 3, Concurrency: "3", Time: time.Minute, OpTimeout: time.Second},
		System:  node, Workloads: workloads, Cluster: "local",
	}}
}

func TestASeedOfASearchDoesNotDependOnItsRange(t *testing.T) {
	command := func(seeds part.Seeds, n int) string {
		s := newSeries([]string{"set", "register", "bank"})
		s.Seeds, s.Options.Swarm, s.Options.Seed = &seeds, true, seeds.First
		run, err := s.Run(n)
		if err != nil {
			t.Fatal(err)
		}
		return run.Line().String()
	}
	if alone, later := command(part.Seeds{First: 7, Last: 7}, 1), command(part.Seeds{First: -2, Last: 100}, 10); alone != later || !strings.Contains(alone, " --seed 7 ") {
		t.Errorf("seed 7 is\n%s\nand in a wider range\n%s", alone, later)
	}
}

func TestASoakSumsUpCrashPoints(t *testing.T) {
	s := &Subject{record: &ledger.Soak{}}
	for range 2 {
		points := history.CrashPoints{{CrashPoint: history.CrashPoint{Call: "sync"}, Count: 3, Tried: map[string]int{"kill": 1}}}
		s.Examine(trial.Outcome{Run: &history.Run{Points: points}})(new(ledger.Run))
	}
	if p := s.record.Points; len(p) != 1 || p[0].Count != 6 || p[0].Tries() != 2 {
		t.Errorf("got %v", p)
	}
}

func TestASoakWithoutALossyDiskCannotPassUnlessTheUserChoseThat(t *testing.T) {
	for _, lacks := range []bool{false, true} {
		s, r := newSeries([]string{"set"}), &ledger.Soak{Runs: []ledger.Run{{Number: 1, Outcome: ledger.OutcomeValid}}}
		s.Options.Disk, s.LacksDisk = runspec.HostDisk, lacks
		plan, err := New(s, io.Discard).Begin(&soak.Soak{Record: r, Dir: t.TempDir()})
		r.Required, r.Shown = slices.Sorted(slices.Values(plan.Required)), []string{ledger.Failover, "kill", "partition"}
		if r.Sum(); err != nil || (r.Verdict == checker.Valid) == lacks || strings.Contains(r.Reason, "--disk host") != lacks {
			t.Errorf("%t: %s, %v", lacks, r.Reason, err)
		}
	}
}
