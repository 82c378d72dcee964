package bughunt

import (
	"bytes"
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rift/harness"
	"rift/internal/base/build"
	"rift/internal/base/cli/terminal"
)

// TestHuntFile writes attempts into a hunt's file, reads them again, and writes them as a table.
func TestHuntFile(t *testing.T) {
	name := filepath.Join(t.TempDir(), "bugs.jsonl")
	_, keep, err := openAttempts(name)
	if err != nil {
		t.Fatal(err)
	}
	search := func(start int64, seeds int, broke ...string) Attempt {
		c := Attempt{Bug: "lost-ack", Schedule: "fifo", Start: start, Length: 20 * time.Second, Version: build.Version(), Seeds: seeds, Virtual: 22 * time.Second}
		if broke != nil {
			c.Found = &Failure{Seed: start + int64(seeds) - 1, Broke: broke}
		}
		return c
	}
	other := search(1, 1, "set: stale")
	other.Version = "of another build"
	for _, c := range []Attempt{search(1, 3, "set: lost"), search(1001, 1, "set: lost"), search(2001, 30), other} {
		if err := json.NewEncoder(keep).Encode(c); err != nil {
			t.Fatal(err)
		}
	}
	if err := keep.Close(); err != nil {
		t.Fatal(err)
	}
	done, keep, err := openAttempts(name)
	if err != nil || len(done) != 4 {
		t.Fatalf("%d searches, %v", len(done), err)
	}
	defer keep.Close()
	var out bytes.Buffer
	h := &Hunt{
		Schedules: []string{"fifo"}, Starts: 3, Length: 20 * time.Second,
		Bugs: []harness.Bug{{Name: "lost-ack", Workload: "set"}, {Name: "heat", Workload: "set", Nemesis: []string{"kill", "cpu"}}},
	}
	if h.Write(&out, done) {
		t.Error("it says that the bug was found from every starting point")
	}
	h.Write(terminal.NewWriter(&out, 80), done)
	for _, want := range []string{
		"| `lost-ack` | set | fifo | 2 of 3 | 1 | 22 | 0 | set: lost | 3 |\n", "not simulated: cpu", "lost-ack (fifo): found from 2 of 3 starting seeds\n",
		"lost-ack   fifo       2 of 3   1       3       set: lost\n",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("it lacks %q:\n%s", want, out.String())
		}
	}
}
