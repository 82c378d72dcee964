package shrink_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"rift/harness/history"
	"rift/harness/shrink"
)

// TestShrinkByEvents has a store that breaks if it is killed at one event during a compaction. The
// violation has no time, as when replicas differ at the end.
func TestShrinkByEvents(t *testing.T) {
	const second = history.Duration(time.Second)
	fatal := history.Trigger{On: history.OnAfter, Call: "rename", Within: second}
	for culprit := range 20 {
		c := shrink.Case{Time: time.Minute, Nodes: 1, Clients: 1}
		for i := range 20 {
			at, trigger := history.Duration(i)*3*second, history.Trigger{On: history.OnBefore, Call: "sync", Within: second}
			if i == culprit {
				trigger = fatal
			}
			c.Faults = append(c.Faults, history.PlannedFault{Kind: "kill", At: at, For: second, Trigger: &trigger},
				history.PlannedFault{Kind: "compact", At: at + second/2, For: second})
		}
		var spent time.Duration
		search := shrink.Search{Seeds: 1, Late: time.Second, Try: func(_ context.Context, c shrink.Case) (shrink.Found, error) {
			spent += c.Time
			return shrink.Found{Fails: slices.ContainsFunc(c.Faults, func(kill history.PlannedFault) bool {
				return kill.Trigger != nil && *kill.Trigger == fatal && slices.ContainsFunc(c.Faults, func(f history.PlannedFault) bool {
					return f.Kind == "compact" && kill.At <= f.At && f.At <= kill.At+second && time.Duration(f.At) < c.Time
				})
			})}, nil
		}}
		got, err := search.Smallest(t.Context(), shrink.Found{Fails: true}, c)
		if err != nil || len(got.Faults) != 2 || got.Time > 6*time.Second || spent > 5*time.Minute {
			t.Errorf("kill %d: %v in %s, after runs of %s; error %v", culprit, got.Faults, got.Time, spent, err)
		}
	}
}

func TestCleanRuns(t *testing.T) {
	for _, c := range []struct{ hits, trials, want int }{{10, 10, 4}, {9, 10, 6}, {1, 1, 20}, {1, 10, 256}, {0, 10, 0}, {0, 0, 0}} {
		if got := shrink.CleanRuns(c.hits, c.trials); got != c.want {
			t.Errorf("%d of %d: got %d, want %d", c.hits, c.trials, got, c.want)
		}
	}
}

// TestATriggerWaitsBeforeItsCauseBegins has an event that recurs only if the wait covers the whole
// operation, although in the run it began later.
func TestATriggerWaitsBeforeItsCauseBegins(t *testing.T) {
	const second = history.Duration(time.Second)
	c := shrink.Case{Time: time.Minute, Nodes: 1, Clients: 1, Faults: []history.PlannedFault{
		{Kind: "pause", At: second, For: second},
		{Kind: "compact", At: 30 * second, For: 2 * second},
		{Kind: "kill", At: 31 * second, For: second, Trigger: &history.Trigger{On: history.OnAfter, Call: "rename", Within: second}},
	}}
	search := shrink.Search{Seeds: 1, Try: func(_ context.Context, c shrink.Case) (shrink.Found, error) {
		return shrink.Found{Fails: len(c.Faults) == 2 && c.Faults[0].Kind == "kill" && c.Faults[1].Kind == "compact" && c.Faults[0].At <= c.Faults[1].At}, nil
	}}
	if got, err := search.Smallest(t.Context(), shrink.Found{Fails: true}, c); err != nil || len(got.Faults) != 2 {
		t.Errorf("got %v, %v", got.Faults, err)
	}
	if c.Faults[2].Trigger.Within != second {
		t.Error("the search changed the original's trigger")
	}
}

// TestShrinkKeepsRounds has a store that breaks only the fourth time that it is killed at one event
// of a recovery, after it has been down for two seconds.
func TestShrinkKeepsRounds(t *testing.T) {
	const second = history.Duration(time.Second)
	crash := func(at history.Duration, stage string, nth int) history.PlannedFault {
		return history.PlannedFault{Kind: "kill", At: at, For: second, Trigger: &history.Trigger{On: history.OnBefore, Stage: stage, Nth: nth, Within: second}}
	}
	c := shrink.Case{Time: time.Minute, Nodes: 1, Clients: 40, Faults: []history.PlannedFault{
		crash(second, history.StageServing, 1), crash(9*second, history.StageServing, 1),
		crash(9*second, history.StageRecovery, 5), crash(9*second, history.StageRecovery, 70), crash(15*second, history.StageServing, 1),
	}}
	search := shrink.Search{Seeds: 1, Repeat: 30 * time.Second, Try: func(_ context.Context, c shrink.Case) (shrink.Found, error) {
		hits, down := 0, history.Duration(0)
		for _, f := range c.AllFaults() {
			if f.Trigger != nil && f.Trigger.Nth == 70 && down >= 2*second && time.Duration(f.At) < c.Time {
				hits++
			}
			down = f.For
		}
		return shrink.Found{Fails: hits >= 4}, nil
	}}
	got, err := search.Smallest(t.Context(), shrink.Found{Fails: true}, c)
	if err != nil || len(got.Faults) != 2 || got.Rounds < 4 || got.Clients != 40 || got.Time > 30*time.Second {
		t.Errorf("got %+v, %v", got, err)
	}
}
