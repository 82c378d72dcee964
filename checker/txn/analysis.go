package txn

import (
	"cmp"
	"context"
	"slices"
)

// analysis is the state of one check.
type analysis struct {
	*record
	*versions
	keys      KeyAssumption
	found     []finding
	count     map[string]int // kind of anomaly -> how many were seen, of which some are in found
	notes     []string       // what was left undecided
	undecided [][]Model      // the models that depend on it
	// list-append: key -> the branch that gives its version order, or nobody
	chains  []int32
	place   []int32      // list-append: version -> its place on that branch from 1, or 0
	met     []meeting    // see meetings
	slot    []int32      // key -> its place in met, if it is there
	known   versionOrder // the version order as far as it is known
	depends *graph       // the dependencies between transactions
	writeOf []int32      // version -> its write in the polygraph that is being built, or nobody

	twin *analysis // of the same history, but with the opposite phantoms; may be nil
}

// finding is an anomaly before it is explained.
type finding struct {
	kind     string
	txns     []int32 // named T1, T2, ... in the explanation
	key      int     // the key it is about, or -1
	about    []int32 // the versions involved; for a cycle they follow from its edges
	text     string
	steps    []string // the proof, if it is not a cycle and needs one
	edges    []edge   // the proof, if it is a cycle: edge i leads from txns[i] to the next one
	short    bool     // the cycle is known to be the shortest of its class in its component
	searched bool     // the steps refute every order of the writes
}

// examples is how many anomalies of a kind are explained; the others are only counted.
const examples = 8

// seen counts an anomaly, and explains it if there are not enough examples yet.
func (a *analysis) seen(kind string, explain func() finding) {
	a.count[kind]++
	if a.count[kind] <= examples {
		f := explain()
		f.kind = kind
		a.found = append(a.found, f)
	}
}

// analyze finds the anomalies of a history, most severe first, and then searches the write orders.
func analyze(ctx context.Context, r *record, c Checker) (*analysis, error) {
	v, err := newVersions(r)
	if err != nil {
		return nil, err
	}
	a := &analysis{record: r, versions: v, keys: c.Keys, count: make(map[string]int)}
	a.slot = make([]int32, len(a.names.keys))
	var links []link
	if r.kind == ListAppend {
		links = a.listOrder()
		a.checkLists()
	} else {
		links = a.registerOrder()
	}
	a.order(links)
	a.checkReads()
	a.checkStray()
	a.checkWithin()
	a.checkFractured()
	a.checkLostUpdates()
	a.depends = a.graph()
	if err := a.checkCycles(ctx, c.Steps); err != nil {
		return nil, err
	}
	slices.SortStableFunc(a.found, func(x, y finding) int {
		return cmp.Or(severity(x.kind)-severity(y.kind), len(x.txns)-len(y.txns))
	})
	// What only the search proves is harder to follow, so it comes last.
	if err := a.checkLevels(ctx, c); err != nil {
		return nil, err
	}
	return a, nil
}
