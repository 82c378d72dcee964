// Package runs checks the run itself: whether its faults took effect, whether there was enough
// load, and whether the system stayed available and recovered.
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
	"rift/internal/base/lists"
)

// The default thresholds of Evidence.
const (
	DefaultLeastOperations = 100 // successful operations in the whole run
	DefaultLeastUnderFault = 20  // successful operations while a fault was active
	// how long a fault kind may be active, with a healthy majority, before an operation must
	// succeed
	DefaultLongUnderKind = 5 * time.Second
)

// Evidence checks that the run really tested the system: every planned fault kind took effect at
// least once, all faults were healed, every phase finished as planned, no records are missing, and
// enough operations succeeded, including while faults were active. A run that falls short says
// nothing about the system, so the verdict is unknown. It is never invalid.
//
// Operations must succeed while faults are active only if a majority stayed healthy for long
// enough. Otherwise all successes after the first fault count. A kind that makes processes exit
// tests the restart: operations must succeed before it, so that there is data to lose, and at least
// one after it, to reveal a loss.
//
// The table marks fault kinds during which every operation failed. The run falls short if such a
// kind was active for long while a majority was healthy.
//
// In a swarm the kinds are picked at random, so no particular one is required, as long as one took
// effect. Admin operations do not count as that one. A power failure of a disk that the store does
// not use still makes the run fall short, since it shows that the test is set up wrongly.
//
// The same holds for faults at crash points, whose kinds are random too, and for optional faults.
// Outside a swarm, each other trigger must fire at least once.
//
// Faults of the liveness phase have their own rows. Operations that succeed during them count only
// for the liveness checker.
type Evidence struct {
	Plan            history.Plan
	Evidence        []history.Evidence
	Phases          []history.Phase
	Problems        []string // the run's missing records, in sentences
	Nodes           int      // the cluster size; 0: unknown
	Roles, Groups   []string // of a sharded system, as in history.Test
	Swarm           bool     // the fault kinds were picked at random
	CutOff          int      // the lines of the user's plan that start after the main phase
	Written         bool     // the user gave a plan, so the run must have a fault
	LeastOperations int      // 0: DefaultLeastOperations
	LeastUnderFault int      // 0: DefaultLeastUnderFault
}

// Check implements Checker.
func (e Evidence) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "evidence", Counts: map[string]int{}, Table: &verdict.Table{
		Columns: []string{"fault", "planned", "took effect", "skipped", "failed", "time active", "operations while active", "succeeded", "note"},
	}}
	minimum, minUnder := cmp.Or(e.LeastOperations, DefaultLeastOperations), cmp.Or(e.LeastUnderFault, DefaultLeastUnderFault)
	kinds, problems := e.kinds()
	problems = slices.Concat(problems, e.neverFired(), e.unfinished())
	switch {
	case slices.ContainsFunc(e.Plan.Faults, func(f history.PlannedFault) bool { return f.Phase == "" }):
	case e.CutOff > 0:
		problems = append(problems, problem{"every fault of the plan starts after the main phase ends", "Raise --time, or move the faults earlier."})
	case e.Written:
		problems = append(problems, problem{"the plan has no faults", "Add a fault to it, or leave out --plan to test without faults."})
	}
	for _, p := range e.Problems {
		problems = append(problems, problem{p, repeatRun})
	}
	effective := 0       // kinds that took effect
	tested := false      // whether one of them is a fault of the main phase
	var missed []problem // problems that a swarm tolerates
	for _, k := range kinds {
		k.tried, k.ok = events(h, history.Invoke, k.on), events(h, history.OK, k.on)
		r.Counts["faults_planned"] += k.planned
		r.Counts["faults_proven"] += k.proven
		r.Table.Rows = append(r.Table.Rows, k.row())
		if k.proven > 0 {
			effective++
		}
		if k.optional {
			continue
		}
		tested = tested || k.proven > 0 && !k.otherPhase
		switch p := e.shortfall(k, h, minUnder); {
		case p.what == "":
		case k.chained && k.proven > 0: // the load continues between the chains
		case k.mayMiss && k.restarts && k.proven > 0 && slices.ContainsFunc(kinds, func(other faultKind) bool {
			return other.restarts && other.proven > 0 && other.loadAround(h, minUnder) == ""
		}): // an early crash is followed by one that has something to lose
		case k.onlyWaited() && !e.Swarm && len(e.neverFired()) > 0: // already reported
		case k.proven == 0 && (e.Swarm || k.picked) && k.unused == 0:
			missed = append(missed, p)
		default:
			problems = append(problems, p)
		}
	}
	if !tested {
		problems = append(problems, missed...)
	}
	ok := events(h, history.OK, []interval{{0, history.Never}})
	under, when := e.underFaults(h, kinds, minUnder)
	r.Counts["ok"], r.Counts["ok_under_faults"] = ok, under
	if ok < minimum {
		problems = append(problems, problem{fmt.Sprintf("only %s succeeded (at least %d required)", words.Count(ok, "operation"), minimum), moreLoad})
	} else if under < minUnder && slices.ContainsFunc(kinds, func(k faultKind) bool { return !k.otherPhase }) {
		problems = append(problems, problem{fmt.Sprintf("only %s succeeded %s (at least %d required)",
			words.Count(under, "operation"), when, minUnder), moreLoad})
	}
	if len(problems) > 0 {
		all := lists.Map(problems, func(p problem) string { return p.what })
		r.Summary, r.Advice = fmt.Sprintf("The run is inconclusive: %s.", strings.Join(all, "; ")), problems[0].advice
		if r.Advice == fixTrigger && ok < minimum { // an idle store reaches few triggers
			r.Advice = moreLoad
		}
		return r
	}
	r.Verdict = verdict.Valid
	if len(kinds) == 0 {
		r.Summary = fmt.Sprintf("%s succeeded; no faults were planned.", words.Count(ok, "operation"))
		return r
	}
	which := "Every fault kind"
	if effective < len(kinds) {
		which = fmt.Sprintf("%d of %s", effective, words.Count(len(kinds), "fault kind"))
	}
	r.Summary = fmt.Sprintf("%s took effect (%d of %s), and %s succeeded %s.",
		which, r.Counts["faults_proven"], words.Count(r.Counts["faults_planned"], "fault"), words.Count(under, "operation"), when)
	if slices.ContainsFunc(kinds, faultKind.lostNothing) {
		r.Summary += " No power failure happened to lose any data."
	}
	return r
}

// A problem is a reason why a run is inconclusive, with its most likely fix.
type problem struct{ what, advice string }

// Advice that fits several problems.
const (
	moreLoad   = "Raise --time or --rate so that more operations succeed."
	repeatRun  = "Run the test again and let it finish."
	tryFault   = "Run `rift doctor`, which tests each fault on its own."
	fixTrigger = "If the trigger is from --plan, compare it with the crash points in the report and with the nodes' logs, or let it wait longer."
)

// shortfall returns the reason why a fault kind did not test the system, or the zero problem if it
// did.
func (e Evidence) shortfall(k faultKind, h history.History, minimum int) problem {
	switch {
	case k.proven == 0:
		return problem{k.unproven(), k.advice()}
	case k.otherPhase:
	case k.restarts && k.loadAround(h, minimum) != "":
		return problem{k.loadAround(h, minimum), moreLoad}
	case k.mayStall:
	case k.nothingSucceeded() && k.tried >= minimum:
		if alone := e.majorityHealthy(k.on); alone >= DefaultLongUnderKind {
			return problem{
				fmt.Sprintf("no operation succeeded while %s was active, not even during the %s in which a majority was healthy", k.name, words.Lasting(alone)),
				"Write a --plan whose faults outlast the store's failover, or raise --op-timeout.",
			}
		}
	}
	return problem{}
}

// neverFired returns a problem for each trigger that the user asked for and that never fired. The
// faults of a line that repeats have the same trigger.
func (e Evidence) neverFired() (problems []problem) {
	if e.Swarm {
		return nil
	}
	injected := make(map[int]history.Evidence)
	for _, s := range e.Evidence {
		if s.Step == history.StepInject {
			injected[s.Fault] = s
		}
	}
	settled := make(map[history.Trigger]bool)
	// All faults whose crash point or request Rift picks count as one trigger.
	key := func(t *history.Trigger) history.Trigger {
		if t.Picks() {
			return history.Trigger{On: history.OnPoint}
		}
		return *t
	}
	for _, f := range e.Plan.Faults {
		if s, ok := injected[f.ID]; ok && f.Trigger != nil && !s.Unfired {
			settled[key(f.Trigger)] = true
		}
	}
	for _, f := range e.Plan.Faults {
		if f.Trigger != nil && !f.Trigger.Optional && injected[f.ID].Unfired && !settled[key(f.Trigger)] {
			settled[key(f.Trigger)] = true
			problems = append(problems, problem{fmt.Sprintf("the trigger of fault %d never fired (%s %s)", f.ID, f.Kind, f.Trigger), fixTrigger})
		}
	}
	return problems
}

// unfinished returns what did not go as planned: a phase that ended badly, or a run that stopped
// before its final phase. A history without phases comes from another program, and is accepted as
// it is.
func (e Evidence) unfinished() (problems []problem) {
	for _, p := range e.Phases {
		switch {
		case p.Recovery != nil && p.Recovery.Served && len(p.Recovery.Restarted) > 0: // see NodeLogs
		case p.Name == history.OperatorPhase: // see Recovery
		case p.Note != "":
			problems = append(problems, problem{fmt.Sprintf("the %s phase did not finish as planned (%s)", p.Name, p.Note), repeatRun})
		}
	}
	last := func(p history.Phase) bool { return p.Name == history.FinalPhase }
	if len(e.Phases) > 0 && !slices.ContainsFunc(e.Phases, last) {
		problems = append(problems, problem{"the run ended before its final phase", repeatRun})
	}
	return problems
}
