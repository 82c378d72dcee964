package runs

import (
	"fmt"
	"slices"
	"time"

	"rift/checker/internal/words"
	"rift/harness/history"
)

// restarts reports whether a fault makes processes exit, and so tests how nodes start again.
func restarts(e history.Evidence) bool {
	if len(e.Effects) == 0 && slices.Contains(legacyNotRestarts, e.Kind) {
		return false
	}
	return e.Has(history.EffectExit)
}

// legacyNotRestarts holds the kinds that did not count as restarts before evidence recorded
// effects. It is frozen, so that runs stored back then keep their verdicts.
var legacyNotRestarts = []string{"upgrade", "wipe", "truncate", "evict", "delete-pod", "drain", "lose-node"}

// underFaults counts the operations that succeeded while faults were active. If that is below the
// minimum and could not have been more, because no majority was healthy for long or the faults only
// restarted processes, it counts the operations around the faults instead. when describes what was
// counted.
func (e Evidence) underFaults(h history.History, kinds []faultKind, minimum int) (n int, when string) {
	var all, lasted []interval
	faulted := slices.ContainsFunc(kinds, func(k faultKind) bool { return !k.optional && !k.otherPhase && k.proven > 0 })
	for _, k := range kinds {
		if k.otherPhase || k.optional && faulted {
			continue
		}
		all = append(all, k.on...)
		if !k.restarts {
			lasted = append(lasted, k.on...)
		}
	}
	n, when = events(h, history.OK, all), "while faults were active"
	storm := slices.ContainsFunc(e.Plan.Faults, history.PlannedFault.InStorm) // its majority keeps changing
	switch {
	case n >= minimum || len(all) == 0 || !storm && e.majorityHealthy(lasted) >= DefaultLongUnderKind:
		return n, when
	case len(lasted) == 0:
		return events(h, history.OK, []interval{{0, history.Never}}), "in the whole run"
	}
	return events(h, history.OK, []interval{{merge(all)[0].from, history.Never}}), "after the first fault"
}

// loadAround describes the load that was missing before or after the faults of a kind that restarts
// processes. It returns "" if there was enough. No load can come before a fault in the first start.
func (k faultKind) loadAround(h history.History, minimum int) string {
	last, first := time.Duration(0), time.Duration(history.Never)
	for _, on := range k.on {
		last, first = max(last, on.from), min(first, on.to)
	}
	if before := events(h, history.OK, []interval{{0, last}}); before < minimum && k.atStart < k.proven {
		return fmt.Sprintf("only %s succeeded before the last %s fault (at least %d required)", words.Count(before, "operation"), k.name, minimum)
	}
	if events(h, history.OK, []interval{{first, history.Never}}) == 0 {
		return fmt.Sprintf("no operation succeeded after any %s fault", k.name)
	}
	return ""
}
