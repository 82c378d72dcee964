// Package runs judges the run itself: whether its faults had an effect, whether there was load, and
// how the system served meanwhile and afterwards.
package runs

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// What Evidence asks for if nothing else is given.
const (
	DefaultLeastOperations = 100 // operations that succeeded in the whole run
	DefaultLeastUnderFault = 20  // of these, while a fault was on
	// of a kind's faults, with a majority left alone, after which something must have succeeded
	DefaultLongUnderKind = 5 * time.Second
)

// Evidence reports whether the run put the system to the test: every planned kind of fault was
// proven to have an effect at least once, faults were taken out again, every phase went as
// planned, no record is missing, and enough operations succeeded, also while faults were on. A run
// that falls short proves nothing about the system, so the verdict is unknown; it is never
// invalid.
//
// Operations must succeed while faults are on only if these left a majority of the nodes alone for
// long. Else what succeeded since the first fault counts. A kind that ends processes tests the
// restart: operations must have succeeded before it, whose effects could be lost, and one after
// it, which could show that.
//
// The table names kinds of fault under which clients tried and nothing succeeded. The run falls
// short if such a kind was on for long while all faults together left a majority alone.
//
// In a swarm the seed drew the kinds, so nobody asked for a certain one. Some kinds may then prove
// nothing, as long as more than half of them do: those that found nobody to hit, those that
// nothing met, and those whose turn never came because earlier faults took longer than planned.
//
// Faults of the liveness phase have rows of their own. What succeeded under them counts for the
// liveness checker alone.
type Evidence struct {
	Plan            history.Plan
	Evidence        []history.Evidence
	Phases          []history.Phase
	Problems        []string // what is missing of the run's records, in sentences
	Nodes           int      // of the cluster; 0: not known
	Roles, Groups   []string // of a sharded system, as in history.Test
	Swarm           bool     // the seed drew the kinds of fault
	LeastOperations int      // 0: DefaultLeastOperations
	LeastUnderFault int      // 0: DefaultLeastUnderFault
}

// Check implements Checker.
func (e Evidence) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "evidence", Counts: map[string]int{}, Table: &verdict.Table{
		Columns: []string{"fault", "planned", "proven", "skipped", "failed", "time on", "operations meanwhile", "that succeeded", "note"},
	}}
	minimum, minUnder := cmp.Or(e.LeastOperations, DefaultLeastOperations), cmp.Or(e.LeastUnderFault, DefaultLeastUnderFault)
	kinds, problems := e.kinds()
	problems = append(append(problems, e.unfinished()...), e.Problems...)
	bit := 0            // kinds that were proven
	var missed []string // what a swarm may miss
	for _, k := range kinds {
		k.tried, k.ok = events(h, history.Invoke, k.on), events(h, history.OK, k.on)
		r.Counts["faults_planned"] += k.planned
		r.Counts["faults_proven"] += k.proven
		r.Table.Rows = append(r.Table.Rows, k.row())
		if k.proven > 0 {
			bit++
		}
		switch problem := e.shortfall(k, h, minUnder); {
		case problem == "":
		case k.proven == 0 && e.Swarm && (k.hitNobody() || k.neverTried()):
			missed = append(missed, problem)
		default:
			problems = append(problems, problem)
		}
	}
	if 2*bit <= len(kinds) {
		problems = append(problems, missed...)
	}
	ok := events(h, history.OK, []interval{{0, history.Never}})
	under, when := e.underFaults(h, kinds, minUnder)
	r.Counts["ok"], r.Counts["ok_under_faults"] = ok, under
	if ok < minimum {
		problems = append(problems, fmt.Sprintf("only %s succeeded, where at least %d are asked for", words.Count(ok, "operation"), minimum))
	} else if under < minUnder && slices.ContainsFunc(kinds, func(k faultKind) bool { return !k.otherPhase }) {
		problems = append(problems, fmt.Sprintf("only %s succeeded %s, where at least %d are asked for", words.Count(under, "operation"), when, minUnder))
	}
	if len(problems) > 0 {
		r.Summary = fmt.Sprintf("The run proves too little: %s.", strings.Join(problems, "; "))
		return r
	}
	r.Verdict = verdict.Valid
	if len(kinds) == 0 {
		r.Summary = fmt.Sprintf("%s succeeded; no faults were asked for.", words.Count(ok, "operation"))
		return r
	}
	which := "Every kind of fault was"
	if bit < len(kinds) {
		which = fmt.Sprintf("%d of %s of fault were", bit, words.Count(len(kinds), "kind"))
	}
	r.Summary = fmt.Sprintf("%s shown to bite (%d of %s), and %s succeeded %s.",
		which, r.Counts["faults_proven"], words.Count(r.Counts["faults_planned"], "fault"), words.Count(under, "operation"), when)
	if slices.ContainsFunc(kinds, faultKind.tookNothing) {
		r.Summary += " No power failure took anything: all had been synced."
	}
	return r
}

// shortfall says why a kind of fault has not put the system to the test; empty if it has.
func (e Evidence) shortfall(k faultKind, h history.History, minimum int) string {
	switch {
	case k.proven == 0:
		return k.unproven()
	case k.otherPhase:
		return ""
	case slices.Contains(restarts, k.name):
		return k.loadAround(h, minimum)
	case k.nothingSucceeded() && k.tried >= minimum:
		if alone := e.leftAlone(k.on); alone >= DefaultLongUnderKind {
			return fmt.Sprintf("nothing succeeded while %s was on, also not in the %s in which all faults together left a majority alone", k.name, words.Lasting(alone))
		}
	}
	return ""
}

// unfinished tells what did not go as planned: a phase that ended badly, or a run that stopped
// before its last one. A history without phases is not Rift's, and is taken as it is.
func (e Evidence) unfinished() (problems []string) {
	for _, p := range e.Phases {
		if p.Note != "" {
			problems = append(problems, fmt.Sprintf("phase %s did not go as planned (%s)", p.Name, p.Note))
		}
	}
	last := func(p history.Phase) bool { return p.Name == history.FinalPhase }
	if len(e.Phases) > 0 && !slices.ContainsFunc(e.Phases, last) {
		problems = append(problems, "the run ended before its final phase")
	}
	return problems
}
