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

func TestAChainThatSeldomFailsGetsManySeeds(t *testing.T) {
	const second = history.Duration(time.Second)
	start := shrink.Case{Time: time.Minute, Nodes: 3, Clients: 4}
	for i := range 10 {
		at, trigger := (3+5*history.Duration(i))*second, history.Trigger{On: history.OnRareCode, Match: fmt.Sprint(i), Then: true, Within: second}
		start.Faults = append(start.Faults,
			history.PlannedFault{ID: 2*i + 1, Lane: history.ChainLane, Kind: "partition", At: at, For: second},
			history.PlannedFault{ID: 2*i + 2, Lane: history.ChainLane, Kind: "kill", At: at, For: second, Trigger: &trigger})
	}
	search := shrink.Search{Seeds: 1, OnlyNeeds: true, Try: func(_ context.Context, c shrink.Case) (shrink.Found, error) {
		culprit := slices.ContainsFunc(c.Faults, func(f history.PlannedFault) bool { return f.Trigger != nil && f.Trigger.Match == "6" })
		return shrink.Found{Fails: culprit && c.Nodes == 3 && len(c.Faults) == 2 && c.Seed == 5}, nil
	}}
	got, err := search.Smallest(t.Context(), shrink.Found{Fails: true, Witness: 36 * time.Second}, start)
	if err != nil || len(got.Faults) != 2 || got.Time > 10*time.Second {
		t.Errorf("got %+v, %v", got, err)
	}
}
