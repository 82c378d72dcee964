package change

import (
	"cmp"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/search/ledger/tally"
	"rift/internal/search/replay"
	"rift/nemesis"
)

// If the change passes its first tries, the failure may be a race that random holds seldom open.
// Three of four further tries then hold threads only in one of the most likely functions. If that
// makes the change fail, all tries have those holds, until several in a row have passed.
const triesBeforeProbes, passesToGiveUp = 6, 4

// Timing implements [fix.Subject]. Every other try is a short one. The rest generate their faults
// anew if the run did, since the recorded ones may hit the wrong nodes.
func (c *comparison) Timing(n int, onBase bool) (history.Test, error) {
	t, err := c.tries.Timing(n, onBase)
	switch generated, nth := c.original, n-c.firstProbe; {
	case c.firstProbe > 0 && len(c.suspects) > 0 && c.held() == nil && !c.anywhere && nth%4 != 3:
		t = c.short(t)
		t.Holds = []string{c.suspects[(nth-nth/4)%len(c.suspects)]}
	case n%2 == 1 || c.held() != nil && !generated.NamesHolds():
		t = c.short(t)
	case generated.Plan == "" && len(generated.Nemesis) > 0:
		generated.Seed, generated.Branch = t.Seed, nil
		if t = generated; c.own.Failed > 0 { // clients may notice rare damage only in a longer run
			t.Time *= history.Duration(min(max(1, c.own.Tries/(2*c.own.Failed)), 4))
		}
	}
	if onBase {
		t = c.ForBase(t)
	}
	return t, err
}

// Narrow implements [fix.Subject].
func (c *comparison) Narrow(failure *history.Run) {
	if c.tries.Narrow(failure); c.firstProbe > 0 && !c.anywhere && failure.Test.NamesHolds() {
		c.failure.Held, c.chosenAt = failure.Test.Holds, c.own.Passed()
	}
}

// steer decides on the holds of the next tries, given the change's tally after some.
func (c *comparison) steer(own tally.Tally, done int) {
	switch c.own = own; {
	case c.firstProbe == 0 && own.Failed == 0 && own.Tries >= triesBeforeProbes && c.held() == nil:
		c.firstProbe = done + 1
	case c.firstProbe > 0 && c.held() != nil && own.Passed()-c.chosenAt >= passesToGiveUp:
		c.failure.Held = nil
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

// suspectsOf returns the functions to probe for a run's race, with the likeliest ones several
// times. The base's run must have had holds in them too.
//
// Any one hold may have caused the failure. But a race in code that many threads run is seldom
// rare, and holds there stall the store. So functions are ranked by their holds per thread, after
// those of the base's known races.
func suspectsOf(run, ofBase *history.Run, races []string) (suspects []string) {
	holds, threads := make(map[string]float64), make(map[string][]int)
	for _, h := range run.Holds {
		name := replay.HeldFunction(h.Place)
		holds[name]++
		threads[name] = lists.AddOnce(threads[name], h.Thread)
	}
	var ranked []string
	for _, h := range ofBase.Holds {
		if name := replay.HeldFunction(h.Place); holds[name] > 0 && name != history.WakeUps && !sourceLine.MatchString(name) {
			ranked = lists.AddOnce(ranked, name)
		}
	}
	perThread := func(name string) float64 { return holds[name] / float64(len(threads[name])) }
	slices.SortStableFunc(ranked, func(a, b string) int { return cmp.Compare(perThread(b), perThread(a)) })
	known := lists.Filter(races, func(name string) bool { return slices.Contains(ranked, name) })
	for _, n := range []int{0, 0, 4, 8, 16} {
		suspects = slices.Concat(suspects, known, ranked[:min(n, len(ranked))])
	}
	return suspects
}
