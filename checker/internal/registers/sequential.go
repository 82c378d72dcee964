package registers

import (
	"cmp"
	"context"
	"fmt"

	"rift/checker/internal/breach"
	"rift/checker/internal/words"
	"rift/checker/linear"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Sequential checks the sequential consistency of registers (Lamport, "How to make a multiprocessor
// computer that correctly executes multiprocess programs", 1979): a single order of all operations
// on all keys explains every read and preserves each process's order. Unlike linearizability, it
// ignores real time and cannot be checked key by key.
//
// The problem is NP-complete even with unique values (Gibbons and Korach, "Testing shared
// memories", 1997), so the checker works from both sides. It derives the ordering constraints that
// the reads imply, in rounds of O(n·p) time for n operations by p processes; a cycle proves a
// violation. Otherwise it searches for an order by backtracking, preferring real-time order; a
// complete order proves validity. If it finds neither within the budget, the verdict is unknown,
// unless the history is linearizable. Histories with "cas" or with repeated values get only the
// search.
type Sequential struct {
	// Steps is the search budget, in addition to one step per operation; 0: DefaultOrderSteps.
	Steps int
}

// DefaultOrderSteps is a budget of a few seconds and 100 MB.
const DefaultOrderSteps = 1_000_000

const nonsequential = "nonsequential"

var sequentialGuarantees = append([]breach.Guarantee{
	{Kind: nonsequential, Breaks: breach.Reads, Rule: "Sequential consistency: a single order of all operations explains every read and preserves each process's order."},
}, breach.SoundReads...)

// maxRounds limits the derivation of links, which stops earlier at a fixed point.
const maxRounds = 100

// Check implements Checker.
func (s Sequential) Check(ctx context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "sequential", Category: verdict.Data, Method: "derives the ordering constraints that reads imply, then searches for a total order"}
	b := breach.New(sequentialGuarantees...)
	if ambiguous(h) {
		return s.search(ctx, h, b)
	}
	a, p, ok := readPrecedence(h, b, &r)
	if !ok {
		return r
	}
	order, result := s.check(ctx, p, b)
	r.Counts["links"], r.Counts["steps"] = len(p.links), order.steps
	switch {
	case b.Settle(&r):
	case !a.shared():
		r.Summary = nothingShared
	case result == verdict.Valid:
		breach.Pass(&r, "The history is sequentially consistent: one order of %s explains %s.",
			words.Count(len(a.all), "operation"), words.Count(a.reads, "read"))
	case ctx.Err() != nil:
		r.Summary = "The check was interrupted before it found an order."
	default:
		settleAsLinearizable(ctx, h, s.steps(len(a.all)), &r)
	}
	return r
}

// settleAsLinearizable completes the result of a search that has used up its steps. A linearizable
// history is sequentially consistent, and that is much easier to check.
func settleAsLinearizable(ctx context.Context, h history.History, steps int, r *verdict.Result) {
	if (linear.Linearizable{Model: linear.Register()}).Check(ctx, h).Verdict == verdict.Valid {
		breach.Pass(r, "The history is linearizable, and so also sequentially consistent.")
		return
	}
	r.Summary = fmt.Sprintf("The search found neither a valid order nor a contradiction within %s steps.", words.Thousands(steps))
}

func (s Sequential) steps(operations int) int { return operations + cmp.Or(s.Steps, DefaultOrderSteps) }

// check derives links in rounds until they form a cycle or reach a fixed point. After rounds 1, 2,
// 4, ... it tries a quick search for an order, which settles most histories early.
func (s Sequential) check(ctx context.Context, p *precedence, b *breach.List) (order *scheduler, result verdict.Verdict) {
	quick := 2 * len(p.all)
	for round, try := 1, 1; round <= maxRounds && ctx.Err() == nil; round++ {
		stuck, more := p.derive(round)
		if stuck != nil {
			p.addCycle(b, stuck, nonsequential)
			return &scheduler{}, verdict.Invalid
		}
		if !more {
			break
		}
		if round == try {
			if order, result = p.schedule(ctx, quick); result == verdict.Valid {
				return order, verdict.Valid
			}
			try *= 2
		}
	}
	if order, result = p.schedule(ctx, s.steps(len(p.all))); result == verdict.Invalid {
		order.addStuck(b)
	}
	return order, result
}

// derive adds the links that follow from the reads and from the links of earlier rounds, and
// reports whether there are new ones. If they contradict each other, it returns the accesses that
// are on a cycle or behind one.
func (p *precedence) derive(round int) (stuck []int32, more bool) {
	before := len(p.links)
	for i, x := range p.all {
		if x.write {
			continue
		}
		read := int32(i)
		if x.source != initial {
			p.rivals(read, func(w int32) { p.link(link{from: w, to: x.source, read: read, round: round}) })
		}
		p.successors(read, func(w int32) { p.link(link{from: read, to: w, read: read, round: round}) })
	}
	if len(p.links) == before {
		return nil, false
	}
	return p.updateClocks(), true
}

// addStuck reports where the longest order stops, after an exhaustive search.
func (s *scheduler) addStuck(b *breach.List) {
	b.Wants(nonsequential)
	steps := []string{fmt.Sprintf("The longest order that preserves process order and explains every read covers %s of %s. "+
		"None of these operations can come next:",
		words.Thousands(s.longest), words.Count(len(s.all), "operation"))}
	for _, i := range s.stuck {
		steps = append(steps, s.tell(i, ""))
	}
	b.Put(nonsequential, s.operations(s.stuck...), steps, fmt.Sprintf("No order of the %s that preserves process order explains all %s.",
		words.Count(len(s.all), "operation"), words.Count(s.reads, "read")))
}
