package shrinker

import (
	"cmp"
	"slices"
	"time"

	"rift/checker"
	"rift/harness/history"
)

// heldPlaces returns the places at which a run's threads were held before a violation. First come
// those that were held while one of its operations was pending, the longest hold first. The others
// follow, the latest first.
func heldPlaces(run *history.Run, r checker.Report, v history.Violation) (places []string) {
	holds, pending := slices.Clone(run.Holds), pendingTimes(run, r, v)
	if len(pending) > 0 {
		end := slices.MaxFunc(pending, func(a, b period) int { return cmp.Compare(a.to, b.to) }).to
		holds = slices.DeleteFunc(holds, func(h history.Hold) bool { return h.Time > end })
	}
	overlap := func(h history.Hold) (longest time.Duration) {
		for _, p := range pending {
			longest = max(longest, min(p.to, h.Time+h.For)-max(p.from, h.Time))
		}
		return longest
	}
	slices.SortStableFunc(holds, func(a, b history.Hold) int {
		return cmp.Or(cmp.Compare(overlap(b), overlap(a)), cmp.Compare(b.Time, a.Time))
	})
	seen := make(map[string]bool)
	for _, h := range holds {
		if !seen[h.Place] {
			seen[h.Place], places = true, append(places, h.Place)
		}
	}
	return places
}

type period struct{ from, to time.Duration }

// pendingTimes returns when the operations of a violation's first anomaly were pending.
func pendingTimes(run *history.Run, r checker.Report, v history.Violation) (all []period) {
	for _, result := range r.Results {
		at := slices.IndexFunc(result.Anomalies, func(a checker.Anomaly) bool { return a.Kind == v.Anomaly })
		if result.Checker != v.Checker || at < 0 {
			continue
		}
		for _, i := range result.Anomalies[at].Ops {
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
	}
	return all
}
