// Package judge gives a run its verdict. That is a function of the run's folder, whether the run
// has just ended or was made years ago.
package judge

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/workloads"
)

// Run judges a run by its workload's checkers, and by those that all runs have. The notes are
// added to the report.
func Run(ctx context.Context, r *history.Run, w workloads.Workload, notes ...string) checker.Report {
	results := checker.Run(ctx, r.History, append(AtLevel(w, r.Test.Promises).Checkers(), checkersOf(r)...))
	addContext(r, results)
	if without := r.Test.Without; len(without) > 0 {
		notes = append(notes, fmt.Sprintf("Not tested: %s, which the client of %s does not have.", strings.Join(without, ", "), r.Test.System))
	}
	for _, result := range results {
		if never := checker.NeverHeld(result); len(never) > 0 && !r.Test.MustHit {
			notes = append(notes, fmt.Sprintf("Assertions of the system's own code that never held in this run, and should at least once: %s.", strings.Join(never, "; ")))
		}
	}
	return checker.NewReport(results, append(notes, r.Problems...))
}

// checkersOf lists the checkers that a run has besides those of its workload. Some need something
// that not every run has.
func checkersOf(r *history.Run) []checker.Named {
	var all []checker.Named
	if canCompare(r) {
		all = append(all, checker.Named{Name: "convergence", Checker: convergence(r)})
	}
	if within := time.Duration(r.Test.Liveness); within > 0 {
		all = append(all, checker.Named{Name: "liveness", Checker: checker.Liveness{
			Plan: r.Plan, Evidence: r.Evidence, Phases: r.Phases, Within: within,
		}})
	}
	if slices.ContainsFunc(r.Phases, func(p history.Phase) bool { return p.Recovery != nil }) {
		all = append(all, checker.Named{Name: "recovery", Checker: checker.Recovery{
			Phases: r.Phases, Evidence: r.Evidence, Within: time.Duration(r.Test.Recovery), Survives: r.Test.Survives, Logs: r.Logs,
		}})
	}
	// The checker node-logs reports a log that cannot be read.
	if trace, err := checker.ReadTrace(r.Logs); err == nil && len(trace) > 0 {
		all = append(all, checker.Named{Name: "invariants", Checker: invariants(r, trace)})
	}
	for _, f := range Further {
		if c := f.Of(r); c != nil {
			all = append(all, checker.Named{Name: f.Name, Checker: c})
		}
	}
	damaged := checker.DamagedNodes(r.Plan, r.Evidence)
	if len(r.Assertions) > 0 {
		all = append(all, checker.Named{Name: "assertions", Checker: checker.CodeAssertions{Files: r.Assertions, MustHit: r.Test.MustHit, Damaged: damaged}})
	}
	evidence := checker.Evidence{Plan: r.Plan, Evidence: r.Evidence, Phases: r.Phases, Problems: r.Problems, Nodes: r.Test.Nodes, Swarm: r.Test.Swarm}
	if len(r.Test.Groups) > 0 {
		evidence.Roles, evidence.Groups = r.Test.Roles, r.Test.Groups
		all = append(all, checker.Named{Name: "key-service", Checker: keyService(r)})
	}
	return append(all,
		checker.Named{Name: "availability", Checker: checker.Availability{Phases: r.Phases, Evidence: r.Evidence}},
		checker.Named{Name: "stats", Checker: checker.Stats{}},
		checker.Named{Name: "evidence", Checker: evidence},
		checker.Named{Name: "node-logs", Checker: checker.NodeLogs{Files: r.Logs, Patterns: checker.FatalLogPatterns(r.Test.Fatal), Damaged: damaged}},
	)
}

// canCompare reports whether there is something by which nodes can be compared: of more than one,
// a hash of its state, or a revision from when nobody wrote any more. Only nodes that clients talk
// to count, and members of the same group.
func canCompare(r *history.Run) bool {
	quiet := time.Duration(math.MaxInt64) // since when nobody has written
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
