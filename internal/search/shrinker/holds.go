package shrinker

import (
	"cmp"
	"math"
	"slices"
	"time"

	"rift/checker"
	"rift/harness/history"
)

// heldPlaces returns the places at which a run's threads were held before a violation. First come
// those that were held for longest while one of its operations was pending, and then those that
// were held shortly before one. Without operations, the latest come first.
func heldPlaces(run *history.Run, anomalies []checker.Anomaly) (places []string) {
	var pending []period
	if len(anomalies) > 0 {
		pending = pendingTimes(run, anomalies[0])
	}
	if len(pending) == 0 {
		pending = []period{{run.Length(), run.Length()}}
	}
	const tooLate = -time.Duration(math.MaxInt64)
	overlap := func(h history.Hold) time.Duration { // negative for a gap
		longest := tooLate
		for _, p := range pending {
			if h.Time <= p.to {
				longest = max(longest, min(p.to, h.Time+h.For)-max(p.from, h.Time))
			}
		}
		return longest
	}
	holds := slices.DeleteFunc(slices.Clone(run.Holds), func(h history.Hold) bool { return overlap(h) == tooLate })
	slices.SortStableFunc(holds, func(a, b history.Hold) int { return cmp.Compare(overlap(b), overlap(a)) })
	seen := make(map[string]bool)
	for _, h := range holds {
		if !seen[h.Place] {
			seen[h.Place], places = true, append(places, h.Place)
		}
	}
	return places
}

type period struct{ from, to time.Duration }

// pendingTimes returns when the operations of an anomaly were pending.
func pendingTimes(run *history.Run, a checker.Anomaly) (all []period) {
	for _, i := range a.Ops {
		if i >= len(run.History) {
			continue
		}
		op := run.History[i]
		p, later := period{op.Time, op.Time}, run.History[i+1:]
		if end := slices.IndexFunc(later, func(e history.Op) bool { return e.Process == op.Process }); end >= 0 && op.Type == history.Invoke {
			p.to = later[end].Time
		}
		all = append(all, p)
	}
	return all
}
