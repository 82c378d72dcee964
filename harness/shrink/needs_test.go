package shrink_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"rift/harness/history"
	"rift/harness/shrink"
)

// TestNeeds has a violation that needs any crash at one point of a shutdown, among 40 such series.
func TestNeeds(t *testing.T) {
	const culprit = 23
	start := shrink.Case{Time: time.Minute, Nodes: 1, Clients: 4}
	for i := range 40 {
		at, within := history.Duration(i)*history.Duration(time.Second), history.Duration(time.Second)
		start.Faults = append(start.Faults,
			history.PlannedFault{ID: 2*i + 1, Kind: "restart", At: at, Trigger: &history.Trigger{Within: within}},
			history.PlannedFault{ID: 2*i + 2, Kind: "power", At: at, Trigger: &history.Trigger{Match: fmt.Sprint(i), Then: true, Within: within}})
	}
	for name, c := range map[string]struct{ passed, maxRuns int }{"it is near the violation": {2 * culprit, 8}, "it is not": {2, 30}} {
		search := shrink.Search{Seeds: 1, OnlyNeeds: true}
		search.Try = func(_ context.Context, c shrink.Case) (shrink.Found, error) {
			if len(c.Faults) > 0 && c.Faults[0].Trigger.Follows() {
				t.Errorf("%s: a fault has nothing to follow: %v", name, c.Faults)
			}
			return shrink.Found{Fails: slices.ContainsFunc(c.Faults, func(f history.PlannedFault) bool { return f.Trigger.Match == fmt.Sprint(culprit) })}, nil
		}
		search.Milder = func(f history.PlannedFault) []history.PlannedFault {
			if f.Kind != "power" {
				return nil
			}
			f.Kind = "kill"
			return []history.PlannedFault{f}
		}
		got, err := search.Smallest(t.Context(), shrink.Found{Fails: true, Witness: time.Second, Passed: c.passed}, start)
		if err != nil || !got.Minimal || len(got.Faults) != 2 || got.Faults[1].Kind != "kill" || got.Clients != 4 || got.Runs > c.maxRuns {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}
