package siblings

import (
	"fmt"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/prose"
	"rift/internal/search/ledger/finding"
	"rift/reports/store"
)

// A variant is a way in which a sibling differs from the run.
type variant struct {
	history.Sibling
	what       string // in a few words
	sameTiming bool
	after      time.Duration // how long after its family begins it leaves the run
	// lastResort means that the change is so large that much code differs for that reason alone.
	lastResort bool
}

var otherTiming = variant{what: "other timing"}

// describe says how a sibling of the variant differs from the run.
func (v variant) describe(run, sibling *history.Run) string {
	if e, ok := missed(run, sibling); ok && !v.Change.Omit {
		return fmt.Sprintf("missing the %s fault at %s", e.Kind, prose.Moment(e.Time))
	}
	return v.what
}

// missed returns the first fault of a run that another with the same plan has not injected.
func missed(run, other *history.Run) (history.Evidence, bool) {
	return lists.Find(injections(run), func(e history.Evidence) bool {
		return !slices.ContainsFunc(injections(other), func(own history.Evidence) bool { return own.Fault == e.Fault })
	})
}

// until returns the earliest end of a sibling's main phase. That of a shrunk run ends with its last
// operation, so with other timing it might not last until its last fault.
func (v variant) until(run *history.Run) history.Duration {
	faults := injections(run)
	switch _, end := store.MainPhase(run); {
	case v.Change.Later > 0:
		return history.Duration(end) + v.Change.Later
	case len(faults) > 0:
		return history.Duration(faults[len(faults)-1].Time + lead)
	}
	return 0
}

// variants returns the changes that may let a sibling pass if it leaves the run at some time, for
// the faults until another. Each series changes one thing more and more.
func (s *search) variants(at, until time.Duration) (all [][]variant) {
	faults := slices.DeleteFunc(injections(s.Run), func(e history.Evidence) bool { return due(s.Run, e) < at || e.Time > until })
	var omissions [][]variant
	for _, e := range slices.Backward(faults[max(0, len(faults)-fewFaults):]) {
		f := fault{finding.Planned(s.Run, e), e.Time}
		all = append(all, f.milder(), f.shorter(), f.later())
		omissions = append(omissions, []variant{f.with(history.FaultChange{Omit: true}, "leaving out %s")})
	}
	if slices.ContainsFunc(s.Run.Holds, func(h history.Hold) bool { return h.Time >= at }) {
		all = append(all, []variant{{Sibling: history.Sibling{NoHolds: true}, what: "holding no thread"}})
	}
	return append(all, omissions...)
}

// A fault is one that the run has injected.
type fault struct {
	history.PlannedFault
	injected time.Duration
}

// with returns the variant with a change. The first verb of the format stands for the fault.
func (f fault) with(c history.FaultChange, format string, args ...any) variant {
	name := fmt.Sprintf("the %s fault at %s", f.Kind, prose.Moment(f.injected))
	what := fmt.Sprintf(format, append([]any{name}, args...)...)
	return variant{Sibling: history.Sibling{Fault: f.ID, Change: c}, what: what, lastResort: c.Omit}
}

// milder returns a kill for a power failure. The nodes then recover too, but have lost nothing.
func (f fault) milder() []variant {
	if f.Kind != "power" {
		return nil
	}
	return []variant{f.with(history.FaultChange{Kind: "kill"}, "a kill in place of %s")}
}

func (f fault) shorter() (all []variant) {
	for _, share := range []float64{0.75, 0.5, 0.1} {
		if length := time.Duration(share * float64(f.For)).Round(time.Millisecond); time.Duration(f.For)-length > lead && length > 0 {
			all = append(all, f.with(history.FaultChange{For: history.Duration(length)}, "ending %s after %s", length))
		}
	}
	return all
}

func (f fault) later() (all []variant) {
	for _, delay := range []time.Duration{10 * time.Millisecond, 50 * time.Millisecond, 400 * time.Millisecond} {
		if !f.Trigger.Follows() {
			all = append(all, f.with(history.FaultChange{Later: history.Duration(delay)}, "delaying %s by %s", delay))
		}
	}
	return all
}

// injections returns the faults that were injected in a run's main phase, in order.
func injections(run *history.Run) []history.Evidence {
	start, end := store.MainPhase(run)
	return slices.DeleteFunc(slices.Clone(run.Evidence), func(e history.Evidence) bool {
		return e.Step != history.StepInject || e.Skipped || e.Time < start || e.Time > end || finding.Planned(run, e).ID == 0
	})
}

// due returns a time until which a sibling can still change a fault: before it begins to wait for
// its event, if it has one.
func due(run *history.Run, e history.Evidence) time.Duration {
	p := finding.Planned(run, e)
	if p.Trigger == nil {
		return e.Time
	}
	for _, earlier := range slices.Backward(run.Plan.Faults) {
		if p.Trigger.Follows() && earlier.Lane == p.Lane && earlier.ID < p.ID {
			p = earlier
		}
	}
	start, _ := store.MainPhase(run)
	return min(e.Time, start+time.Duration(p.At))
}
