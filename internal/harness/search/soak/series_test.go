package soak

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/internal/harness/runspec"
	"rift/internal/harness/search/pick"
	"rift/internal/harness/search/record"
)

// newSeries returns a series of the reference node on real nodes.
func newSeries(workloads []string) Series {
	return Series{Series: pick.Series{
		Options:   runspec.Options{Name: "all", System: "node", Nodes: 3, Concurrency: "3", Time: time.Minute, OpTimeout: time.Second},
		Workloads: workloads, Cluster: "local",
	}}
}

func TestASeedOfASearchDoesNotDependOnItsRange(t *testing.T) {
	command := func(seeds Seeds, n int) string {
		s := newSeries([]string{"set", "register", "bank"})
		s.Seeds, s.Options.Swarm, s.Options.Seed = &seeds, true, seeds.First
		run, err := s.Run(n)
		if err != nil {
			t.Fatal(err)
		}
		return run.Command("")
	}
	if alone, later := command(Seeds{7, 7}, 1), command(Seeds{-2, 100}, 10); alone != later || !strings.HasSuffix(alone, "--seed 7") {
		t.Errorf("seed 7 is\n%s\nand in a wider range\n%s", alone, later)
	}
}

func TestParseSeeds(t *testing.T) {
	for given, want := range map[string]Seeds{"7": {7, 7}, "1..100": {1, 100}, "-3..-1": {-3, -1}} {
		if got, err := ParseSeeds(given); err != nil || got != want {
			t.Errorf("%q: %v, %v", given, got, err)
		}
	}
	for _, given := range []string{"", "x", "1..", "..5", "5..1", "1-5", "1..99999999999999999999"} {
		if _, err := ParseSeeds(given); err == nil || !strings.Contains(err.Error(), given) {
			t.Errorf("%q: %v", given, err)
		}
	}
}

func TestASoakSumsUpCrashPoints(t *testing.T) {
	s := &Soak{Dir: t.TempDir(), Record: &record.Soak{}}
	for seed := range int64(2) {
		run := record.Run{Seed: seed, Started: time.Now().UTC()}
		dir := filepath.Join(s.Dir, fmt.Sprintf("%s-%d", run.Started.Format(history.FolderTime), seed))
		points := history.CrashPoints{{CrashPoint: history.CrashPoint{Call: "sync"}, Count: 3, Tried: map[string]int{"kill": 1}}}
		if err := errors.Join(os.Mkdir(dir, 0o755), history.WriteJSON(filepath.Join(dir, history.PointsFile), points)); err != nil {
			t.Fatal(err)
		}
		s.note(t.Context(), &run, exit{})
	}
	if p := s.Record.Points; len(p) != 1 || p[0].Count != 6 || p[0].Tries() != 2 {
		t.Errorf("got %v", p)
	}
}
