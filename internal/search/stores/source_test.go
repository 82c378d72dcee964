package stores

import (
	"maps"
	"slices"
	"testing"
	"time"

	"rift/harness/history"
)

func TestTheOpeningHasEveryFaultAndDiskModel(t *testing.T) {
	for _, cluster := range []string{"local", history.Simulated} {
		for seed := range int64(2) {
			s := newSeries([]string{"register", "set", "values", "bank"})
			if s.Cluster, s.Options.Seed, s.Options.Workload = cluster, seed, "register"; cluster == history.Simulated {
				s.Options.Engine = history.Native
			}
			planned, disks := openingOf(t, s)
			kinds := s.picker().Kinds()
			if missing := slices.DeleteFunc(kinds, func(kind string) bool { return planned[kind] }); len(missing) > 0 {
				t.Errorf("%s, seed %d: the opening lacks %v", cluster, seed, missing)
			}
			if got := slices.Sorted(maps.Keys(disks)); !slices.Equal(got, []string{"btrfs", "ext4", "xfs"}) {
				t.Errorf("%s, seed %d: the power fails on %v", cluster, seed, got)
			}
		}
	}
}

func TestTheFirstRunsOnRealNodesHavePartitionsPausesAndClockFaults(t *testing.T) {
	var kinds []string
	var length time.Duration
	for _, run := range firstRuns(t, newSeries([]string{"register"})) {
		if length += time.Duration(run.Test.Time); length > time.Minute {
			break
		}
		kinds = append(kinds, run.Faults...)
	}
	if !includes(kinds, []string{"partition", "pause", "clock"}) {
		t.Errorf("they have %v", kinds)
	}
}

// openingOf returns the kinds of fault in the opening runs of a series, and the disk models on
// which those have a power failure.
func openingOf(t *testing.T, s Series) (kinds, disks map[string]bool) {
	t.Helper()
	kinds, disks = make(map[string]bool), make(map[string]bool)
	for _, run := range firstRuns(t, s) {
		for _, kind := range run.Faults {
			if kinds[kind] = true; kind == "power" {
				disks[run.Test.Disk] = true
			}
		}
	}
	return kinds, disks
}
