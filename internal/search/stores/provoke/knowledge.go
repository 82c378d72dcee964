package provoke

import (
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/injection"
	"rift/internal/history/replication"
)

// Knowledge is what runs have shown about a store's work. The zero value is ready for use.
type Knowledge struct {
	// Routine has the file calls of a healthy cluster, and Recovery those of a node that restarts.
	Routine  history.CrashPoints `json:"routine,omitempty"`
	Recovery history.CrashPoints `json:"recovery,omitempty"`
	// Caused has the file calls that first occurred when some work was provoked, by its name.
	Caused map[string]history.CrashPoints `json:"caused,omitempty"`
	// Misses counts the runs that have tried in vain to provoke some work, until one has.
	Misses   map[string]int  `json:"misses,omitempty"`
	Provoked map[string]bool `json:"provoked,omitempty"`
}

// Observe learns from any run which file calls are routine, and which belong to a recovery.
func (k *Knowledge) Observe(run *history.Run) {
	faulted := firstInjection(run, func(history.PlannedFault) bool { return true })
	k.Routine = k.Routine.Merge(firstSeen(run, 0, faulted))
	k.Recovery = k.Recovery.Merge(lists.Filter(run.Points, func(p history.PointCount) bool { return p.Stage == history.StageRecovery }))
}

// Learn learns from a run that was meant to provoke some work whether it did, and which file calls
// that caused. events are those of the run.
func (k *Knowledge) Learn(w Work, run *history.Run, events replication.Events) {
	provokes := func(f history.PlannedFault) bool { return f.Lane == history.ProvokeLane && f.Trigger == nil }
	began := firstInjection(run, provokes)
	disturbed := firstInjection(run, func(f history.PlannedFault) bool { return !provokes(f) })
	set(&k.Caused, w.Name, k.Caused[w.Name].Merge(firstSeen(run, began, disturbed)))
	switch {
	case k.Provoked[w.Name]:
	case w.Activity == CatchUp && events.Snapshots == 0,
		w.Activity == Failover && events.Failovers+events.Evictions == 0,
		w.Activity != Serving && began == history.Never:
		set(&k.Misses, w.Name, k.Misses[w.Name]+1)
	default:
		set(&k.Provoked, w.Name, true)
	}
}

// WasHit reports whether a [Hit] has taken effect during the work in a run. One that has stopped
// waiting for its event may have come after the work, unless that goes on all the time.
func (w Work) WasHit(run *history.Run) bool {
	return slices.ContainsFunc(injection.Effective(run.Evidence), func(e history.Evidence) bool {
		inTime := w.Activity == Serving || e.Event != nil && !e.Event.Nearest
		return e.Proven && inTime && slices.ContainsFunc(run.Plan.Faults, func(f history.PlannedFault) bool { return f.ID == e.Fault && f.Trigger != nil })
	})
}

func set[V any](m *map[string]V, key string, value V) {
	if *m == nil {
		*m = make(map[string]V)
	}
	(*m)[key] = value
}

// firstInjection returns when the first of some faults took effect, or [history.Never].
func firstInjection(run *history.Run, matches func(history.PlannedFault) bool) time.Duration {
	first := time.Duration(history.Never)
	for _, e := range injection.Effective(run.Evidence) {
		if slices.ContainsFunc(run.Plan.Faults, func(f history.PlannedFault) bool { return f.ID == e.Fault && matches(f) }) {
			first = min(first, e.Time)
		}
	}
	return first
}

// firstSeen returns the file calls that serving nodes first made in some period.
func firstSeen(run *history.Run, from, to time.Duration) history.CrashPoints {
	return lists.Filter(run.Points, func(p history.PointCount) bool {
		return p.Stage == history.StageServing && from <= p.First && p.First < to
	})
}

// maxMisses is how often a search tries harder to provoke some work. The store may not have it.
const maxMisses = 2

// Attempts returns how many runs it takes to provoke some work or to give up, as far as is known.
func (k *Knowledge) Attempts(w Work) int { return 1 + min(k.Misses[w.Name], maxMisses) }

// effort returns the factor by which the faults that provoke some work are prolonged.
func (k *Knowledge) effort(w Work, bulk bool) time.Duration {
	if misses := k.Misses[w.Name]; misses <= maxMisses {
		if bulk && w.Activity == CatchUp {
			misses++
		}
		return time.Duration(1 + 2*max(0, misses))
	}
	return 1
}

// Calls returns the file calls that belong to some work alone.
func (k *Knowledge) Calls(w Work) history.CrashPoints {
	own := lists.Filter(k.Caused[w.Name], func(p history.PointCount) bool {
		return !slices.ContainsFunc(k.Routine, func(routine history.PointCount) bool { return routine.CrashPoint == p.CrashPoint })
	})
	switch w.Activity {
	case Serving:
		return k.Routine
	case Restart:
		return slices.Concat(k.Recovery, own)
	}
	return own
}

// CanHit reports whether some work has a known point for a hit, or the hit needs none.
func (k *Knowledge) CanHit(w Work, h Hit) bool {
	if w.Activity == Stall || w.Activity == Cancel { // it is a disturbance of requests itself
		return false
	}
	switch h.at {
	case beforeRead:
		return len(h.usable(k.Calls(w))) > 0
	case beforeChange:
		return len(h.usable(slices.Concat(k.Calls(w), k.Routine))) > 0
	}
	return true
}

// usable returns those of some file calls that the hit can wait for. It leaves out a point after a
// call if the one before the next call is the same moment.
func (h Hit) usable(calls history.CrashPoints) history.CrashPoints {
	return lists.Filter(calls, func(p history.PointCount) bool {
		switch h.at {
		case beforeRead:
			return p.IsRead()
		case beforeChange:
			return p.When == history.OnBefore && !p.IsRead()
		}
		return h.at == anyEvent && !p.IsRead() && p.Next == history.CrashPoint{}
	})
}
