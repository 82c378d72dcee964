package registers

import (
	"context"
	"fmt"
	"slices"

	"rift/checker/internal/breach"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Causal checks the causal consistency of registers: a read that has seen a write, its own
// process's or another's, sees everything that causally precedes it. It looks for the bad patterns
// of Bouajjani, Enea, Guerraoui and Hamza, "On verifying causal consistency", POPL 2017, which are
// complete if values are unique. The anomalies have that paper's names. It takes O(n·p) time and
// space for n operations by p processes.
type Causal struct {
	// Convergent also requires causal convergence (causal+): all processes order conflicting writes
	// the same way.
	Convergent bool
}

const (
	writeCORead     = "WriteCORead"     // a read saw a value although it follows a later write
	writeCOInitRead = "WriteCOInitRead" // a read saw the initial value although it follows a write
	cyclicCF        = "CyclicCF"        // two orders of the same writes were seen
)

var causalGuarantees = append([]breach.Guarantee{
	{Kind: writeCOInitRead, Breaks: breach.Reads, Rule: "A read that causally follows a write does not return the initial value."},
	{Kind: writeCORead, Breaks: breach.Reads, Rule: "A read does not return a value that a causally earlier write has overwritten."},
	{Kind: cyclicCF, Breaks: breach.Reads, Rule: "All processes see conflicting writes in the same order, consistent with causality."},
}, breach.SoundReads...)

// Check implements Checker.
func (c Causal) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "causal", Category: verdict.Data, Method: "searches for the bad patterns of causal consistency, using vector clocks"}
	b := breach.New(causalGuarantees...)
	a, p, ok := readPrecedence(h, b, &r)
	if !ok {
		return r
	}
	for i, x := range a.all {
		if !x.write {
			c.check(p, int32(i), b)
		}
	}
	if c.Convergent && b.Total() == 0 {
		if stuck := p.updateClocks(); stuck != nil {
			p.addCycle(b, stuck, cyclicCF)
		}
	}
	switch {
	case b.Settle(&r):
	case !a.shared():
		r.Summary = nothingShared
	default:
		breach.Pass(&r, "The history is causally consistent: %s of %s by %d processes.",
			words.Count(a.reads, "read"), words.Count(len(a.keys), "key"), len(a.sequences))
	}
	return r
}

// readPrecedence parses a history and computes its causal order. On failure it returns false, and
// explains why in r.
func readPrecedence(h history.History, b *breach.List, r *verdict.Result) (*accesses, *precedence, bool) {
	a, err := readAccesses(h, b)
	if err != nil {
		*r = breach.Unreadable(*r, err)
		return nil, nil, false
	}
	r.Counts = map[string]int{verdict.CountOperations: a.total, verdict.CountKeys: len(a.keys), "reads": a.reads, "processes": len(a.sequences)}
	p, ok := newPrecedence(a)
	if !ok {
		r.Summary = fmt.Sprintf("The history is too large to check: it has %s by %d processes, and the product of the two must be at most %s.",
			words.Count(len(a.all), "operation"), len(a.sequences), words.Thousands(maxClocks))
		return nil, nil, false
	}
	// Without derived links there is no cycle: no read ends before its write is invoked, so every
	// edge goes forward in time.
	p.updateClocks()
	return a, p, true
}

const nothingShared = "No read saw another process's write, so nothing was tested."

// shared reports whether any process saw a write of another one.
func (a *accesses) shared() bool {
	return slices.ContainsFunc(a.all, func(x access) bool {
		return !x.write && x.source != initial && a.all[x.source].process != x.process
	})
}

// check checks one read. Other writes to its key that precede it must also precede the write that
// it saw; a link records that.
func (c Causal) check(p *precedence, read int32, b *breach.List) {
	source := p.all[read].source
	p.rivals(read, func(w int32) {
		switch {
		case source == initial:
			if b.Wants(writeCOInitRead) {
				p.addMissed(b, w, read, nil)
			}
		case p.precedes(source, w):
			if b.Wants(writeCORead) {
				p.addMissed(b, w, read, p.shorten(p.path(source, w, 1, nil)))
			}
		default:
			p.link(link{from: w, to: source, read: read, round: 1})
		}
	})
}

// addMissed reports a read that missed a write which precedes it. before is the path from the write
// that the read saw, if any, to the missed one.
func (p *precedence) addMissed(b *breach.List, write, read int32, before []int32) {
	kind := writeCOInitRead
	path := p.shorten(p.path(write, read, 1, nil))
	if len(before) > 0 {
		kind = writeCORead
		path = append(before, path[1:]...)
	}
	x, o := p.all[read], p.Operation(p.all[read].Span)
	b.Put(kind, p.operations(path...), p.narrate(path),
		fmt.Sprintf("%s returned %s for a read of %s by process %d %s. That value is stale: the read causally follows the later write of %s.",
			words.Who(o), p.value(x), p.object(x.key), o.Process, words.At(o.Completed), p.value(p.all[write])))
}
