package ledger

import (
	"cmp"
	"math"
	"time"

	"rift/harness/history"
)

// A young soak learns more from new runs than from explaining its failures. So until it has cost
// youth, retries and shrinking together get at most a fifth of its cost.
const (
	youth          = history.Duration(10 * time.Minute)
	searchPerSpare = 4
)

// costs returns those of a soak's retries, and of its other runs.
func costs(s *Soak) (retried, searched history.Duration) {
	for _, r := range s.Runs {
		if r.Retry.Run > 0 {
			retried += cmp.Or(r.Cost, r.Took)
		} else {
			searched += cmp.Or(r.Cost, r.Took)
		}
	}
	return retried, searched + searched/history.Duration(max(1, len(s.Runs)))*history.Duration(s.Omitted.Counts.Ended())
}

// Searched returns the cost of all of a soak's runs.
func Searched(s *Soak) time.Duration {
	retried, searched := costs(s)
	return time.Duration(retried + searched)
}

// IsYoung reports whether a soak is still in its first ten minutes.
func IsYoung(s *Soak) bool { return history.Duration(Searched(s))+s.Shrinking < youth }

// Allowance returns what a soak may still spend on retries and shrinking, unless its exit code
// depends on them. It is unlimited once the soak is no longer young.
func Allowance(s *Soak) time.Duration {
	if !IsYoung(s) {
		return math.MaxInt64
	}
	retried, searched := costs(s)
	return time.Duration(searched/searchPerSpare - retried - s.Shrinking)
}

// AffordsRetry reports whether a retry with some cost is within the [Allowance]. Retries leave half
// of it to shrinking, which needs more at once, and never cost more than all other runs.
func AffordsRetry(s *Soak, cost history.Duration) bool {
	retried, searched := costs(s)
	left := history.Duration(Allowance(s))
	return cost <= left && retried-s.Shrinking <= left && retried < searched
}
