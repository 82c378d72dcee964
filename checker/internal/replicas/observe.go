package replicas

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/history/injection"
)

// InvariantsOf returns the checker of a run's invariants, or nil if the run shows nothing that they
// apply to. It uses the reference node's trace if there is one, and otherwise the nodes' logs and
// views. The note is not empty if the views would violate a rule that may not apply to them.
func InvariantsOf(r *history.Run) (c verdict.Checker, note string) {
	traces := make(map[string][]Transition) // by group
	trace, _ := ReadTrace(r.Logs)           // the node-logs checker reports an unreadable log
	for _, t := range trace {
		traces[r.Test.Group(t.Node)] = append(traces[r.Test.Group(t.Node)], t)
	}
	if len(trace) > 0 || r.Test.Invariants == nil || r.Test.Invariants.Off || r.Test.Nodes < 2 {
		return eachOf(traces, r.Phases), ""
	}
	until := rulesEnd(r)
	traces, unmatched := fromLogs(r, until)
	if r.Test.Invariants.Terms != history.OtherTerms {
		note = addViews(traces, r, until)
	}
	maps.DeleteFunc(traces, func(_ string, trace []Transition) bool { return len(replay(trace).checked) == 0 })
	if len(unmatched) > 0 {
		return unmatchedPatterns{eachOf(traces, r.Phases), unmatched}, note
	}
	return eachOf(traces, r.Phases), note
}

// eachOf returns the checker for the transitions of some groups, or nil if there are none.
func eachOf(traces map[string][]Transition, phases []history.Phase) verdict.Checker {
	of := func(group string) verdict.Checker { return Invariants{Trace: traces[group], Phases: phases} }
	switch groups := slices.Sorted(maps.Keys(traces)); len(groups) {
	case 0:
		return nil
	case 1:
		return of(groups[0])
	default:
		return EachGroup{Groups: groups, Of: of}
	}
}

// unmatchedPatterns is the checker of a run in whose logs some of the system file's patterns match
// no line. The rules that they were meant for may have gone unchecked.
type unmatchedPatterns struct {
	others verdict.Checker // may be nil
	fields []string
}

// Check implements Checker. The result is never valid.
func (c unmatchedPatterns) Check(ctx context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "invariants", Category: verdict.Replicas}
	if c.others != nil {
		if r = c.others.Check(ctx, h); r.Verdict == verdict.Invalid {
			return r
		}
	}
	r.Verdict, r.Summary = verdict.Unknown, fmt.Sprintf("No line in the nodes' logs matches invariants.%s.", strings.Join(c.fields, " or invariants."))
	r.Advice = "Compare the pattern in the system file with the logs in the run's directory. Its term or revision must be a number."
	return r
}

// addViews adds what a run's views show before a time to the transitions in its logs, by role. It
// returns the note of [InvariantsOf].
func addViews(traces map[string][]Transition, r *history.Run, until time.Duration) (note string) {
	byRole := make(map[string][]history.View)
	for _, v := range slices.SortedStableFunc(slices.Values(r.Views), func(a, b history.View) int { return cmp.Compare(a.Time, b.Time) }) {
		if v.Time < until && (!v.Internal || v.Group != "") {
			byRole[r.Test.Role(v.Node)] = append(byRole[r.Test.Role(v.Node)], v)
		}
	}
	for _, role := range slices.Sorted(maps.Keys(byRole)) {
		// A log misses no election, and two sources cannot be ordered exactly. So each rule has
		// only one, and views are the last choice.
		views, logged := byRole[role], traces[role]
		if slices.ContainsFunc(logged, func(t Transition) bool { return t.Event == termEvent }) {
			continue
		}
		viewed := fromViews(views)
		if slices.ContainsFunc(logged, Transition.isElection) {
			viewed = slices.DeleteFunc(viewed, Transition.isElection)
		}
		var doubtful verdict.Result
		if r.Test.Invariants.Terms == history.ElectionTerms || hasOneLeader(views, firstFault(r)) && termsAreElections(views) {
			traces[role] = append(logged, viewed...)
		} else if replay(viewed).broken.Settle(&doubtful) {
			note = fmt.Sprintf("Not checked: the terms in the nodes' views, which do not behave like those of elections. If they were: %s "+
				"Set `invariants: true` in the system file if each term has one leader, or `invariants: false` if not.", doubtful.Anomalies[0].Summary)
		}
	}
	return note
}

// rulesEnd returns the time from which the rules need not hold. A node that has lost what it had
// stored may vote twice, and an operator or a backup starts a new cluster.
func rulesEnd(r *history.Run) time.Duration {
	end := forever
	promised := slices.Concat(r.Test.Survives, r.Test.Restarts)
	for _, e := range r.Evidence {
		class := e.FaultClass()
		mayForget := e.Has(history.EffectExit) && !e.Has(history.EffectChange) || class == faultclass.DiskErrors ||
			class == faultclass.Admin && len(e.Effects) == 0 // a custom fault may do anything
		if slices.Contains(promised, e.Kind) || slices.Contains(promised, e.BaseKind()) {
			mayForget = false
		}
		if e.Step == history.StepInject && !e.Skipped && (mayForget || class == faultclass.Damage || injection.AltersMessages(e)) {
			end = min(end, e.Time)
		}
	}
	for _, p := range r.Phases {
		if p.Name == history.OperatorPhase || p.Name == history.RestorePhase {
			end = min(end, p.Start)
		}
	}
	return end
}

// firstFault returns when a run's first fault began.
func firstFault(r *history.Run) time.Duration {
	first, ok := lists.Find(r.Evidence, func(e history.Evidence) bool { return !e.Skipped })
	if !ok {
		return forever
	}
	return first.Time
}
