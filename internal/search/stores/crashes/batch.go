package crashes

import (
	"slices"
	"time"

	"rift/harness/history"
)

// The limits of one run. A short run keeps the store small, and a failure easy to read.
const (
	maxCost       = 8 * time.Second
	maxStates     = 30
	doubtedStates = 4                // of those that had no verdict
	maxOutage     = 15 * time.Second // after all of its crashes together
)

// batchOf returns the first task, and those that can share its run.
func (s Setup) batchOf(tasks []task) (batch []task) {
	first := tasks[0]
	if first.narrows() { // the run's verdict clears one half of the suspects
		suspects := slices.DeleteFunc(tasks, func(t task) bool { return !t.narrows() })
		return suspects[:(len(suspects)+1)/2]
	}
	limit := s.stateLimit(first)
	for _, t := range tasks {
		if t.goesWith(first) && t.fits(batch, limit) {
			batch = append(batch, t)
		}
	}
	return batch
}

// stateLimit returns how many states a run may try, given its first. States that had no verdict are
// tried in smaller groups, and then alone.
func (s Setup) stateLimit(first task) int {
	limit := []int{maxStates, doubtedStates, 1}[min(first.state.Doubts, maxDoubts-1)]
	if outage := time.Duration(first.record.Outage); outage > 0 {
		return min(limit, max(1, int(maxOutage/outage)))
	}
	return limit
}

// goesWith reports whether a task may share the run of another, which comes first.
func (t task) goesWith(first task) bool {
	if t.setup != first.setup {
		return false
	}
	// A state that had no verdict may spoil the run again. A node may refuse to start after a
	// failed call, which would hide a failed recovery.
	alike := t.state.Doubts == first.state.Doubts && t.failsCall() == first.failsCall()
	// A run repeats only one admin operation, and leaves states of much later ranks to later runs.
	due := t.point.Admin == first.point.Admin && t.rank <= first.rank+1
	return alike && (due || t.atStart())
}

// fits reports whether a run with a limit on its states has room for another.
func (t task) fits(batch []task, limit int) bool {
	full := len(batch) >= limit
	if t.atStart() { // a run has only one first start, so it uses that unless it must be small
		return !slices.ContainsFunc(batch, task.atStart) && (!full || limit > doubtedStates)
	}
	cost := t.cost
	for _, other := range batch {
		if !other.atStart() { // that one takes no load
			cost += other.cost
		}
	}
	secondEarly := t.state.Early && slices.ContainsFunc(batch, task.early) // only one can come first
	return len(batch) == 0 || !full && cost <= maxCost && !secondEarly
}

// early reports whether the task's state is reached only if no other fault comes before it.
func (t task) early() bool { return t.state.Early }

// failsCall reports whether the task's state, or the way to its point, has a failed call.
func (t task) failsCall() bool {
	return t.state.Kind == diskError || slices.ContainsFunc(t.point.Cause, func(f history.PlannedFault) bool { return f.Kind == diskError })
}
