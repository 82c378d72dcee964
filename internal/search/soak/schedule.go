package soak

import (
	"cmp"
	"slices"
	"time"

	"rift/internal/base/lists"
	"rift/internal/search/ledger"
)

// schedule returns the source of the run that follows some others: the first urgent one, or else
// the one whose recent runs would then have cost the least for its share.
func schedule(sources []Source, runs []ledger.Run) Source {
	const leastRecent, recentPerSource = 100, 4
	if from, ok := lists.Find(sources, isUrgent); ok {
		return from
	}
	runs = runs[max(0, len(runs)-max(leastRecent, recentPerSource*len(sources))):]
	costs, usual := make(map[string]time.Duration), usualCost(runs, ledger.Run.Ended)
	for _, r := range runs {
		cost := cmp.Or(time.Duration(r.Cost), usual)
		if r.Ended() && r.Outcome != ledger.OutcomeValid { // further runs would probably show the same
			cost *= 2
		}
		costs[r.Source] += cost
	}
	perShare := func(s Source) float64 {
		cost := usual + costs[s.Name]
		for _, member := range s.Members {
			cost += costs[member]
		}
		return float64(cost) / float64(s.Share)
	}
	return slices.MinFunc(sources, func(a, b Source) int { return cmp.Compare(perShare(a), perShare(b)) })
}

// usualCost returns the mean cost of those runs that count, and of one that took a second.
func usualCost(runs []ledger.Run, counts func(ledger.Run) bool) time.Duration {
	total, n := time.Second, 1
	for _, r := range runs {
		if counts(r) {
			total, n = total+time.Duration(r.Cost), n+1
		}
	}
	return total / time.Duration(n)
}

func isUrgent(s Source) bool { return s.Urgent }

// isOpening reports whether some sources have yet to begin the runs that a soak opens with.
func isOpening(sources []Source) bool {
	return slices.ContainsFunc(sources, func(s Source) bool { return s.Opening })
}
