package soaks

import (
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/history"
	"rift/harness/need"
	"rift/reports"
)

var allIDs = flag.Bool("ids", false, "measure how well IDs tell ten bugs apart, which takes about half an hour")

// findingsOf tries the crash states of the store of crashStore, until it has as many findings with
// an ID as it has mistakes, or no state is left.
func findingsOf(t *testing.T, mistakes string, seed int) (ids []string) {
	t.Helper()
	file := e2e.CrashStore(t, "log", mistakes)
	for runs := 1; ; runs++ {
		args := []string{"soak", "--resume", "--store", filepath.Dir(file), "--name", "night", "--runs", fmt.Sprint(runs)}
		if runs == 1 { // with an hour to run, the soak may shrink for ten minutes
			args = append(args, file, "--cluster", "sim", "--seed", fmt.Sprint(seed), "--crash-states", "--time", "1h")
		}
		_, _, record := soaked(t, args)
		found := slices.DeleteFunc(record.Failures, func(g reports.SoakGroup) bool { return g.ID == "" })
		if len(found) <= strings.Count(mistakes, "+") && !record.Enumeration.Finished() {
			continue
		}
		for _, g := range found {
			t.Logf("%s, seed %d: %s. %s", mistakes, seed, g.Name(), g.Example.Cause)
			ids = append(ids, g.ID)
		}
		return ids
	}
}

func TestTenBugsHaveTheirOwnIDs(t *testing.T) {
	need.Asked(t, *allIDs, "make ids")
	pairs := [][2]string{
		{"sync-first", "marker-first"},
		{"rename-first", "empty-log-first"},
		{"late-table-sync", "exclusive-temporary"},
		{"pointer-in-place", "ignore-fsync-error"},
		{"hasty-shutdown", "empty-log-fatal"},
	}
	owners := make(map[string]string) // of the IDs
	for seed := 1; seed <= 3; seed++ {
		for _, pair := range pairs {
			for _, bug := range pair {
				ids := findingsOf(t, bug, seed)
				if len(ids) == 0 {
					t.Errorf("%s, seed %d: no finding has an ID", bug, seed)
				}
				for _, id := range ids {
					if other, taken := owners[id]; taken && other != bug {
						t.Errorf("%s and %s share %s", bug, other, id)
					}
					owners[id] = bug
				}
			}
		}
	}
	t.Logf("alone, the ten bugs have %d IDs: %v", len(owners), owners)
	for seed := 1; seed <= 3; seed++ {
		for _, pair := range pairs {
			for _, id := range findingsOf(t, pair[0]+"+"+pair[1], seed) {
				if owner, taken := owners[id]; !taken {
					t.Logf("%s is new", id)
				} else if !slices.Contains(pair[:], owner) {
					t.Errorf("%s, seed %d: %s is the ID of %s", pair, seed, id, owner)
				}
			}
		}
	}
}

// TestASoakListsEachBugOnce has a store that loses data in a crash while it rolls its log, and does
// not start after a power failure there.
func TestASoakListsEachBugOnce(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := e2e.CrashStore(t, "log", "empty-log-first+rename-first")
	store := filepath.Dir(file)
	// With an hour to run, the soak may shrink for ten minutes.
	var record *reports.Soak
	for runs := 1; record == nil || len(record.Failures) < 2 || slices.ContainsFunc(record.Failures, func(g reports.SoakGroup) bool { return g.ID == "" }); runs++ {
		args := []string{"soak", "--resume", "--store", store, "--name", "night", "--runs", fmt.Sprint(runs)}
		if runs == 1 {
			args = append(args, file, "--seed", "1", "--crash-states", "--time", "1h")
		}
		out, _, now := soaked(t, args)
		if record = now; record.Enumeration.Finished() || record.Flags["cluster"] != history.Simulated {
			t.Fatal(out)
		}
	}
	_, out, _ := e2e.Rift(t, "report", filepath.Join(store, "night"), "--format", "findings")
	for _, want := range []string{"Lost write after a crash", "No restart after a power failure", "renamed from next.tmp before its data was synced", "rename next.tmp to CURRENT"} {
		if len(record.Failures) != 2 || !strings.Contains(out, want) {
			t.Fatalf("want two findings, and %q in\n%s", want, out)
		}
	}
}
