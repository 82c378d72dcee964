// Package judge gives a run its verdict. The verdict depends only on the run directory, whether the
// run has just ended or is years old.
package judge

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/checker/txn"
	"rift/harness/history"
	"rift/internal/search/trial/runspec"
	"rift/internal/systemfile/modelarg"
	"rift/nemesis"
	"rift/workloads"
)

// Run checks a run with its workload's checkers and those common to all runs. It adds the notes to
// the report.
func Run(ctx context.Context, r *history.Run, w workloads.Workload, notes ...string) checker.Report {
	if r.Test.Exec != nil {
		return addLimits(r, checker.NewReport(append([]checker.Result{execResult(r)}, checkPlan(r)...), append(notes, r.Problems...)))
	}
	report, rejected := checkStore(ctx, r, w, notes)
	if rejected && r.Test.SystemFile != "" {
		if note := weakerModel(ctx, r, w); note != "" {
			report.Notes = slices.Insert(report.Notes, min(len(notes), len(report.Notes)), note)
		}
	}
	return report
}

// checkStore is like [Run] for a store, but does not try weaker models. It also reports whether the
// workload's own checkers have rejected the history.
func checkStore(ctx context.Context, r *history.Run, w workloads.Workload, notes []string) (_ checker.Report, rejected bool) {
	w = modelarg.Apply(AtLevel(w, r.Test.Promises), r.Test.Model)
	h, checkers := modelarg.Normalize(r.History, r.Test.Model), w.Checkers()
	own := len(checkers)
	checkers = append(checkers, ownChecks(r, w)...)
	for i, named := range checkers {
		if _, ok := named.Checker.(checker.Backup); ok {
			checkers[i].Checker = checker.Backup{Damaged: checker.DamagedNodes(r.Plan, r.Evidence)}
		}
		if c, ok := named.Checker.(checker.Durability); ok {
			c.Sampled = r.Test.Brief.Sampled
			checkers[i].Checker = c
		}
	}
	if c, ok := finalReads(r, w); ok {
		for i, named := range checkers {
			if _, ok := named.Checker.(checker.Set); ok {
				checkers[i].Checker = checker.Set{AnyNode: true}
			}
		}
		checkers = append(checkers, checker.Named{Name: "final-reads", Checker: c})
	}
	observed := checker.Observe(r)
	notes = append(notes, observed.Notes...)
	all := slices.Concat(checkers, checkersOf(r, observed.Invariants))
	results := checker.Run(ctx, h, all)
	for i, named := range all {
		if _, ok := named.Checker.(checker.Evidence); ok { // unlike that of the invariants, every run has it
			results[i].Exercised.Add(observed.Exercised)
			if results[i].Verdict == checker.Valid {
				results[i].Advice = observed.Advice
			}
		}
	}
	completeAnomalies(ctx, r, h, all, results)
	if note := requireOverlap(r, checkers, results); note != "" && checker.NewReport(results, nil).Verdict == checker.Valid {
		notes = append(notes, note)
	}
	addContext(r, results)
	if err := addExchanges(r.Dir, results); err != nil {
		notes = append(notes, fmt.Sprintf("Cannot show requests and responses: %v.", err))
	}
	rejected = checker.NewReport(results[:own], nil).Verdict == checker.Invalid
	if note := unnamedServers(r); note != "" && len(anomaliesOf(results[:own])) > 0 {
		notes = append(notes, note)
	}
	for _, kind := range slices.Sorted(maps.Keys(r.Test.Unable)) {
		notes = append(notes, fmt.Sprintf("Not tested: %s.", r.Test.Unable[kind]))
	}
	for _, line := range cutOff(r.Test) {
		notes = append(notes, fmt.Sprintf("Not tested: line %d of the plan, which starts after the main phase ends at %s.", line, r.Test.Time))
	}
	if without := r.Test.Without; len(without) > 0 {
		notes = append(notes, fmt.Sprintf("Not tested: %s, which the %s client does not support.", strings.Join(without, ", "), r.Test.System))
	}
	for _, result := range results {
		if result.Verdict == checker.Valid && result.Counts[checker.CountCaughtPanics] > 0 {
			notes = append(notes, result.Summary)
		}
		if never := checker.NeverHeld(result); len(never) > 0 && !r.Test.MustHit {
			notes = append(notes, fmt.Sprintf("Assertions in the system's code that should hold at least once, but never did in this run: %s.",
				strings.Join(never, "; ")))
		}
	}
	report := checker.NewReport(slices.Concat(withFailovers(r, results), checkSilence(r), checkPlan(r)), append(notes, r.Problems...))
	report.Suspicions = append(observed.Suspicions, majoritySuspicions(ctx, r, h)...)
	explainUnknown(r, &report)
	addSweepExtent(r, &report)
	return addServiceLimits(r, report), rejected
}

// checkersOf returns the checkers that apply to a run besides those of its workload. Some need data
// that not every run has.
func checkersOf(r *history.Run, invariants checker.Checker) []checker.Named {
	var all []checker.Named
	if canCompare(r) {
		all = append(all, checker.Named{Name: "convergence", Checker: convergence(r)})
	}
	if within := time.Duration(r.Test.Liveness); within > 0 {
		all = append(all, checker.Named{Name: "liveness", Checker: checker.Liveness{
			Plan: r.Plan, Evidence: r.Evidence, Phases: r.Phases, Within: within,
		}})
	}
	if c := checker.MajorityOf(r); c != nil && r.Test.Design.Quorum == history.AnyMajority {
		all = append(all, checker.Named{Name: "liveness", Checker: c})
	}
	if slices.ContainsFunc(r.Phases, func(p history.Phase) bool { return p.Recovery != nil }) {
		all = append(all, checker.Named{Name: "recovery", Checker: checker.Recovery{
			Phases: r.Phases, Evidence: r.Evidence, Within: time.Duration(r.Test.Recovery), Survives: r.Test.Survives,
			Restarts: r.Test.Restarts, Nodes: servingNodes(r), Logs: r.Logs,
			Remote: len(r.Test.Hosts) > 0 || r.Test.Cluster == history.Kubernetes,
			Alone:  r.Test.Nodes == 1, Exits: r.Exits, Views: r.Views, Holds: r.Holds,
		}})
	}
	if slices.ContainsFunc(r.Evidence, func(e history.Evidence) bool {
		_, asked := e.Measures[history.MeasureAccepted]
		return asked && e.Proven
	}) {
		all = append(all, checker.Named{Name: "refusals", Checker: checker.Refusals{Evidence: r.Evidence}})
	}
	if invariants != nil {
		all = append(all, checker.Named{Name: "invariants", Checker: invariants})
	}
	for _, f := range Further {
		if c := f.Of(r); c != nil {
			all = append(all, checker.Named{Name: f.Name, Checker: c})
		}
	}
	if len(r.Assertions) > 0 {
		damaged := checker.DamagedNodes(r.Plan, r.Evidence)
		all = append(all, checker.Named{Name: "assertions", Checker: checker.CodeAssertions{Files: r.Assertions, MustHit: r.Test.MustHit, Damaged: damaged}})
	}
	evidence := checker.Evidence{Plan: r.Plan, Evidence: r.Evidence, Phases: r.Phases, Problems: r.Problems, Nodes: r.Test.Nodes, Swarm: r.Test.Swarm || nemesis.IsAdaptive(r.Plan.Faults)}
	evidence.CutOff, evidence.Written = len(cutOff(r.Test)), r.Test.Plan != "" && !nemesis.Provokes(r.Plan.Faults)
	if len(r.Test.Groups) > 0 {
		evidence.Roles, evidence.Groups = r.Test.Roles, r.Test.Groups
		all = append(all, checker.Named{Name: "key-service", Checker: keyService(r)})
	}
	if runspec.IsOwn(r.Test.Workload) && len(r.Test.Roles) > 0 {
		evidence.Nodes = 1 // an application may need every one
	}
	if r.Test.Design.MayNeedMoreThanMajority() {
		evidence.Nodes = 1 // it need not serve during a fault
	}
	if r.Test.Brief.Sampled {
		evidence.LeastUnderFault = history.BriefOperations
	}
	if r.Test.Workload == history.TemplatesWorkload { // a single command may last the whole run
		evidence.Nodes, evidence.LeastOperations, evidence.LeastUnderFault = 1, 1, 1
	} else {
		all = append(all,
			checker.Named{Name: "availability", Checker: checker.Availability{Phases: r.Phases, Evidence: r.Evidence}},
			checker.Named{Name: "stats", Checker: checker.Stats{}})
	}
	return append(all,
		checker.Named{Name: "evidence", Checker: evidence},
		checker.Named{Name: "node-logs", Checker: checker.NodeLogs{
			Files: r.Logs, Patterns: checker.FatalLogPatterns(r.Test.Fatal), Evidence: r.Evidence, Views: r.Views, Stops: r.Test.Stops,
			Phases: r.Phases, Exits: r.Exits, Stacks: r.Stacks,
		}},
	)
}

// cutOff returns the lines of a test's plan that start too late to run.
func cutOff(t history.Test) []int { return nemesis.CutOff(t.Plan, t.Seed, time.Duration(t.Time)) }

// servingNodes returns the number of nodes that clients talk to.
func servingNodes(r *history.Run) int {
	internal := make(map[string]bool)
	for _, v := range r.Views {
		if v.Internal {
			internal[v.Node] = true
		}
	}
	return r.Test.Nodes - len(internal)
}

// canCompare reports whether at least two nodes reported a state hash, or a revision after writes
// had stopped. Only nodes that serve clients count, or members of the same group.
func canCompare(r *history.Run) bool {
	quiet := time.Duration(math.MaxInt64) // when writes stopped
	for _, p := range r.Phases {
		if p.Name == history.FinalPhase {
			quiet = p.End
		}
	}
	seen := make(map[string]string) // a node of each group
	for _, v := range r.Views {
		if v.Internal && v.Group == "" || v.StateHash == "" && (v.Revision == 0 || v.Time < quiet) {
			continue
		}
		if node := seen[v.Group]; node != "" && v.Node != node {
			return true
		}
		seen[v.Group] = v.Node
	}
	return false
}

// ForRun builds a checker for a run.
type ForRun struct {
	Name string
	Of   func(r *history.Run) checker.Checker // returns nil if there is nothing to check
}

// Further holds the checkers that a custom program has added. They apply to every run.
var Further []ForRun

// AtLevel returns the workload with its transactions checked against the given isolation level. An
// empty level changes nothing.
func AtLevel(w workloads.Workload, level string) workloads.Workload {
	if level == "" {
		return w
	}
	own := w.Checkers
	w.Checkers = func() []checker.Named {
		all := own()
		for i := range all {
			if c, ok := all[i].Checker.(txn.Checker); ok {
				c.Expect = txn.Model(level)
				all[i].Checker = c
			}
		}
		return all
	}
	return w
}

// convergence returns the checker that compares replicas: all nodes, or the members of each group.
func convergence(r *history.Run) checker.Checker {
	if len(r.Test.Groups) == 0 {
		return checker.Convergence{Views: r.Views, Phases: r.Phases}
	}
	return checker.EachGroup{Groups: r.Test.Groups, Of: func(group string) checker.Checker {
		return checker.Convergence{Views: history.GroupViews(r.Views, group), Phases: r.Phases}
	}}
}

// keyService returns the checker for per-key outages in a sharded system.
func keyService(r *history.Run) checker.Checker {
	limit, _ := time.ParseDuration(r.Test.Options["max-outage"]) // 0 if there is none
	return checker.KeyService{Evidence: r.Evidence, Max: limit}
}
