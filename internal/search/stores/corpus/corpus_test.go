package corpus

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"rift/harness/history"
)

// runReaching returns a run of a slow store, in which some code ran after a kill.
func runReaching(places ...string) *history.Run {
	run := &history.Run{Test: history.Test{Pace: "2s"}, Evidence: []history.Evidence{{Fault: 1, Step: history.StepInject}}}
	run.Plan.Faults = []history.PlannedFault{{ID: 1, Lane: history.ChainLane, Kind: "kill", Target: "leader", For: history.Duration(6 * time.Second)}}
	for _, place := range places {
		run.Simulation.RareCode = append(run.Simulation.RareCode, history.RareCode{Name: place, Time: time.Second})
	}
	return run
}

func TestRareCodeGetsMostChains(t *testing.T) {
	var c Corpus
	for seed := range int64(50) {
		c.Add(runReaching("vote"), Settings{Seed: seed})
	}
	lucky := Settings{Turn: 7, Seed: 99}
	if added := c.Add(runReaching("vote", "install"), lucky); added != 1 || len(c.Entries) != entriesPerPlace+1 {
		t.Fatalf("%d places are new, and the entries are %v", added, c.Entries)
	}
	r, aimed := history.Rand(1, ""), make(map[string]int)
	for range 100 {
		s := c.PickSettings(r)
		aim := c.PickAim(r, s)
		if aimed[aim.Code]++; (aim.Code == "install") != (s == lucky) || aim.Chain[0].For != history.Duration(3*time.Second) {
			t.Fatalf("the settings %v have the aim %+v", s, aim)
		}
	}
	if aimed["install"] < 2*aimed["vote"] || aimed["vote"] == 0 {
		t.Errorf("the chains went to %v", aimed)
	}
}

func TestACorpusIsBounded(t *testing.T) {
	var c Corpus
	for i := range 3 * maxEntries {
		if c.Add(runReaching(fmt.Sprint("f", i)), Settings{}); len(c.Entries) > maxEntries {
			t.Fatalf("it has %d entries", len(c.Entries))
		}
	}
}

func TestASoakBuildsOnTheNewestOfItsSystem(t *testing.T) {
	store := t.TempDir()
	for i, soak := range [][2]string{{"z-older", "kv"}, {"newer", "kv"}, {"other", "queue"}, {"damaged", "kv"}} {
		dir, c := filepath.Join(store, soak[0]), Corpus{System: soak[1]}
		c.Add(runReaching(soak[0]), Settings{})
		for _, err := range []error{os.Mkdir(dir, 0o755), c.Save(dir), os.Chtimes(filepath.Join(dir, File), time.Time{}, time.Unix(int64(i+1), 0))} {
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := os.Truncate(filepath.Join(store, "damaged", File), 20); err != nil {
		t.Fatal(err)
	}
	if c, from := Open(filepath.Join(store, "tonight"), "kv"); from != filepath.Join(store, "newer") || c.Places["newer"].Runs != 1 {
		t.Errorf("a new soak has %+v from %q", c, from)
	}
	if c, from := Open(filepath.Join(store, "z-older"), "kv"); from != "" || c.Places["z-older"].Runs != 1 {
		t.Errorf("a resumed soak has %+v from %q", c, from)
	}
	if c, from := Open(filepath.Join(store, "tonight"), "cache"); from != "" || len(c.Entries) > 0 {
		t.Errorf("another system has %+v from %q", c, from)
	}
}
