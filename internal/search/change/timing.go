package change

import (
	"cmp"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/search/replay"
	"rift/nemesis"
)

// If the change passes its first tries, the failure may be a race that random holds seldom open.
// Three of four further tries then hold threads only in one of the most likely functions.
const triesBeforeProbes, maxSuspects = 6, 5

// Timing implements [fix.Subject]. Every other try is a short one. The rest generate their faults
// anew if the run did, since the recorded ones may hit the wrong nodes.
func (c *comparison) Timing(n int, onBase bool) (history.Test, error) {
	t, err := c.tries.Timing(n, onBase)
	switch generated := c.original; {
	case c.probes() && n%4 != 0:
		t = c.short(t)
		t.Holds = []string{c.suspects[n%len(c.suspects)]}
	case n%2 == 1 || c.held() != nil && !generated.NamesHolds():
		t = c.short(t)
	case generated.Plan == "" && len(generated.Nemesis) > 0:
		generated.Seed, generated.Branch = t.Seed, nil
		t = generated
	}
	if onBase {
		t = c.ForBase(t)
	}
	return t, err
}

func (c *comparison) probes() bool {
	return c.probing && len(c.suspects) > 0 && c.held() == nil && !c.anywhere
}

// Narrow implements [fix.Subject]. Once the holds in a suspect have made the change fail, all tries
// have those.
func (c *comparison) Narrow(failure *history.Run) {
	if c.tries.Narrow(failure); c.probes() && failure.Test.NamesHolds() {
		c.failure.Held = failure.Test.Holds
	}
}

// short returns a test without the time before its first fault, or long after the run's replicas
// diverged.
func (c *comparison) short(t history.Test) history.Test {
	const margin = history.Duration(1500 * time.Millisecond)
	faults, _ := nemesis.Expand(t.Plan, t.Seed, time.Duration(t.Time)) // it has run
	if t.Ops != nil {
		return t
	}
	if end := c.diverged + margin; c.diverged > 0 && end < t.Time {
		faults = lists.Filter(faults, func(f history.PlannedFault) bool { return f.At < end })
		for _, f := range faults {
			end = max(end, f.At+f.For)
		}
		t.Time = min(t.Time, end)
	}
	var cut history.Duration
	if len(faults) > 0 {
		cut = max(0, slices.Min(lists.Map(faults, func(f history.PlannedFault) history.Duration { return f.At }))-margin)
	}
	t.Plan, t.Time = nemesis.Text(lists.Map(faults, func(f history.PlannedFault) history.PlannedFault { f.At -= cut; return f })), t.Time-cut
	return t
}

// mostHeld returns the functions in which a run had the most holds, since any one hold is as likely
// as another to have caused its failure. The base's run, which may be nil, must have them too.
func mostHeld(run, ofBase *history.Run) (functions []string) {
	if ofBase == nil {
		return nil
	}
	counts := make(map[string]int)
	for _, h := range run.Holds {
		counts[replay.HeldFunction(h.Place)]++
	}
	for _, h := range ofBase.Holds {
		if name := replay.HeldFunction(h.Place); counts[name] > 0 && name != history.WakeUps && !sourceLine.MatchString(name) {
			functions = lists.AddOnce(functions, name)
		}
	}
	slices.SortStableFunc(functions, func(a, b string) int { return cmp.Compare(counts[b], counts[a]) })
	return functions[:min(len(functions), maxSuspects)]
}
