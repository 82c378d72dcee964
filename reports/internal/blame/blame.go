// Package blame works out which node probably caused each violation, and groups violations by the
// state of that node: partitioned, just restarted, healthy and so on.
//
// The checkers prove that a history is wrong. This package only adds a diagnosis, from the evidence
// of faults and the state that the nodes reported. It never affects a verdict.
package blame

import (
	"fmt"
	"slices"
	"sort"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/prose"
)

// An Analysis is the diagnosis of a run's violations.
type Analysis struct {
	// Anomalies are those given to Analyze, followed by one example for each cause that the
	// checkers gave no example of.
	Anomalies []checker.Anomaly
	// Suspects has an element for each anomaly.
	Suspects []Suspect
	// Causes groups the violations. The group of the first violation comes first, then the others
	// by size.
	Causes []Cause

	cluster *cluster
}

// Analyze diagnoses anomalies that the checkers found in a run. ops are the run's operations.
func Analyze(run *history.Run, ops []history.Operation, results []checker.Result, anomalies []checker.Anomaly) Analysis {
	c := newCluster(run)
	a := Analysis{Anomalies: slices.Clone(anomalies), cluster: c}
	var stale []staleRead
	if len(anomalies) > 0 && brokenRegisters(ops, results) {
		stale = staleReads(ops)
		c.reads, c.stale = countReads(ops, stale)
		c.replicated = replicatedWrites(ops, stale)
	}
	g := grouping{cluster: c, ops: ops}
	for i, anomaly := range anomalies {
		a.Suspects = append(a.Suspects, g.addExample(anomaly, i+1))
	}
	if len(stale) > 0 {
		for _, example := range g.addStaleReads(stale, anomalies) {
			a.Anomalies, a.Suspects = append(a.Anomalies, example), append(a.Suspects, c.suspect(ops, example))
		}
	}
	a.Causes = g.list()
	return a
}

// brokenRegisters reports whether the history consists of registers that are not linearizable. Only
// then can staleReads find the violations that the checker counted without explaining them.
func brokenRegisters(ops []history.Operation, results []checker.Result) bool {
	return isRegister(ops) && slices.ContainsFunc(results, func(r checker.Result) bool {
		return r.Checker == "linearizable" && r.Verdict == checker.Invalid && len(r.Anomalies) > 0
	})
}

// NodeStory returns a story that says what a node did at some time, and in which state it was.
func (a Analysis) NodeStory(node, did string, at time.Duration) string {
	text := fmt.Sprintf("%s %s at %s.", node, did, prose.Moment(at))
	if r, all := a.cluster.role(node, at), a.cluster.conditions(node, at, at); r.kind != unknownRole || len(all) > 0 {
		text += " " + describe("It", r, all) + "."
	}
	return text
}

// Positions returns the positions in ops of the operations that were invoked at some indexes of the
// history. It skips indexes at which none was.
func Positions(ops []history.Operation, indexes []int) (positions []int) {
	for _, index := range indexes {
		at := sort.Search(len(ops), func(i int) bool { return ops[i].Index >= index })
		if at < len(ops) && ops[at].Index == index {
			positions = append(positions, at)
		}
	}
	return positions
}
