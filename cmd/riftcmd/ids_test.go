package riftcmd

import (
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/harness/need"
	"rift/reports"
)

var allIDs = flag.Bool("ids", false, "measure how well IDs tell ten bugs apart, which takes about half an hour")

// findingsOf tries the crash states of the store of crashStore, until it has as many findings with
// an ID as it has mistakes, or no state is left.
func findingsOf(t *testing.T, mistakes string, seed int) (ids []string) {
	t.Helper()
	file := crashStore(t, "log", mistakes)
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
