package guarantee

import (
	"slices"
	"strings"

	"rift/checker/verdict"
	"rift/harness/history"
)

// This file reads the anomalies of release 965c0b0b and earlier, which do not say what they break.
// It is frozen: new checkers need no entry.

var (
	// transactional lists the checkers of isolation.
	transactional = []string{"list-append", "rw-register", "replica-reads", "bank"}
	// ordering lists the checkers of registers that cannot tell a lost write from a stale read.
	ordering = []string{"linearizable", "sequential", "causal", "sessions", "stale-bound"}
	// The kinds of anomaly in which data is gone, is out of date, or was never written.
	losses   = []string{"lost", "lost-write", "lost-commit", "lost-change", "resurrected"}
	stale    = []string{"stale", "stale-read"}
	invented = []string{"phantom-value", "future-read"}
)

// OfUndeclared returns the guarantees that such an anomaly violates, given its checker's category.
func OfUndeclared(v history.Violation, c verdict.Category) []Name {
	switch own := Name(verdict.Result{Checker: v.Checker, Category: c}.Checks()); {
	case v.Checker == "commands", strings.HasPrefix(v.Checker, checkPrefix):
		return []Name{Name(v.Checker)}
	case own != "":
		return []Name{own}
	case slices.Contains(transactional, v.Checker) && (v.Anomaly == "G-single-realtime" || v.Anomaly == "G-single-process"):
		return []Name{Freshness, Isolation}
	case slices.Contains(transactional, v.Checker):
		return []Name{Isolation}
	case slices.Contains(invented, v.Anomaly):
	case slices.Contains(ordering, v.Checker), v.Checker == "prefix", slices.Contains(stale, v.Anomaly):
		return []Name{Freshness}
	case v.Anomaly == "lost-on-node":
		return []Name{Durability, Replicas}
	case slices.Contains(losses, v.Anomaly):
		return []Name{Durability}
	}
	return []Name{Results}
}
