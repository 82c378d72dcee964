package runs

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"rift/checker/internal/breach"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
)

const hungRequest = "hung-request"

// prompt lists the functions that should respond promptly. It leaves out those that are meant to
// wait for another client, such as acquiring a lock or watching a key.
var prompt = []string{
	"read", "write", "cas", "add", "list", "increment", "generate", "put-ttl", "enqueue", "leader",
	"txn", "predicate-txn", "replica-txn", "transfer", "balances", "revise", "send", "read-log", "commit", "committed",
}

const (
	// minHang is how long a request must wait in vain to count as hung, and not as refused.
	minHang = 2 * history.SpareInterval
	// hangFactor is how many times longer it must wait than the function's latest success took. A
	// function that is merely slower than the timeout does not hang.
	hangFactor = 4
)

// A slot is the n-th SpareInterval of a run.
type slot int64

func slotOf(t time.Duration) slot { return slot(t / history.SpareInterval) }

// A hang is a series of requests with one function to one node, none of which was served or
// promptly refused, while no fault was active.
type hang struct {
	ops     []history.Operation
	calm    time.Duration // when the last fault before it was healed; 0 if there was none
	longest time.Duration // the longest wait of a request
	slots   []slot        // in whose middle a request was waiting, in order
	able    time.Duration // the length of those in which the machine is known not to have stalled
}

func (h *hang) took() time.Duration { return time.Duration(len(h.slots)) * history.SpareInterval }

// add adds a request, which was invoked after all others. Its wait counts until the next fault.
func (h *hang) add(o history.Operation, fault time.Duration) {
	const half = history.SpareInterval / 2
	h.ops, h.longest = append(h.ops, o), max(h.longest, o.Completed-o.Invoked)
	from := slotOf(o.Invoked + half)
	if n := len(h.slots); n > 0 {
		from = max(from, h.slots[n-1]+1)
	}
	for s := from; s < slotOf(min(o.Completed, fault)+half); s++ {
		h.slots = append(h.slots, s)
	}
}

// checkHangs adds the requests that hung to a valid result. A hang is a violation if it lasts
// longer than the declared recovery time.
func (c Recovery) checkHangs(r *verdict.Result, h history.History, back *history.Recovery) {
	ops, err := h.Operations()
	if err != nil || c.Within == 0 {
		return
	}
	var worst *hang
	hung, longest := 0, time.Duration(0)
	for _, g := range c.hangs(ops, len(back.Restarted) == 0) {
		if from := g.ops[0].Invoked; c.excusesOutage(h, interval{from, from + max(g.took(), c.Within)}) {
			continue
		}
		if g.took() > c.Within && (worst == nil || g.able > worst.able) {
			worst = g
		}
		if settled := g.calm == 0 || g.ops[0].Invoked > g.calm+c.Within; settled && 2*g.able > g.took() {
			hung, longest = hung+len(g.ops), max(longest, g.longest)
		}
	}
	if hung > 0 {
		r.Counts["hung"] = hung
	}
	switch {
	case worst != nil && c.Remote:
		conclude(r, c.explainHang(worst), excuse{"Rift cannot measure whether the node's machine stalled", "Check the load of that machine, or run the test on this one.", verdict.Unsure})
	case worst != nil:
		busy := c.excuseTime(back.Short, worst.able, c.Within+history.SpareInterval)
		conclude(r, c.explainHang(worst), cmp.Or(busy, c.excuseHolds(worst.ops[0].Invoked, worst.took())))
	case hung > 0 && !c.Remote:
		r.Summary += fmt.Sprintf(" %s hung for up to %s while no fault was active, which is within the declared recovery time.",
			words.Count(hung, "request"), words.Lasting(longest))
	}
}

func (c Recovery) explainHang(g *hang) verdict.Anomaly {
	first, last := g.ops[0], g.ops[len(g.ops)-1]
	a := breach.AnomalyOf(hungRequest, []history.Operation{first, last},
		"Requests hung on %s for %s although no fault was active: %s, from %s to %s, waited in vain. The declared recovery time is %s.",
		words.Who(first), words.Lasting(g.took()), words.Count(len(g.ops), first.F+" request"),
		words.Seconds(first.Invoked), words.Seconds(last.Completed), words.Lasting(c.Within))
	a.Node, a.Rule = first.Node, fmt.Sprintf("While no fault is active, a node serves or refuses requests again within %s.", words.Lasting(c.Within))
	a.Steps = append(a.Steps, fmt.Sprintf("For %s of that time, the machine had spare CPU and disk, or served the same function elsewhere.", words.Lasting(g.able)))
	return a
}

// hangs returns the hangs of a run. If all nodes were running, the quick success of the same
// function shows that the machine did not stall, as a probe does.
func (c Recovery) hangs(ops []history.Operation, running bool) []*hang {
	all := c.series(ops)
	if len(all) == 0 {
		return nil
	}
	type served struct {
		f string
		slot
	}
	spare, quick, successes := make(map[slot]bool), make(map[served]bool), make(map[string][]history.Operation)
	for _, p := range c.Phases {
		for _, at := range p.Spare {
			spare[slotOf(at)] = true
		}
	}
	for _, o := range ops {
		if answered(o) {
			successes[o.F] = append(successes[o.F], o)
			if s := slotOf(o.Invoked); running && s == slotOf(o.Completed) {
				quick[served{o.F, s}] = true
			}
		}
	}
	return slices.DeleteFunc(all, func(g *hang) bool {
		last := g.ops[len(g.ops)-1]
		for _, s := range g.slots {
			if spare[s] || quick[served{last.F, s}] {
				g.able += history.SpareInterval
			}
		}
		good := successes[last.F]
		n, _ := slices.BinarySearchFunc(good, last.End, func(o history.Operation, end int) int { return o.Index - end })
		return n == 0 || hangFactor*(good[n-1].Completed-good[n-1].Invoked) > g.longest
	})
}

// series groups the requests that waited in vain between faults, by node and function.
func (c Recovery) series(ops []history.Operation) (all []*hang) {
	faults := lists.Map(faultSpans(c.Evidence), func(f faultSpan) interval { return f.interval })
	faults = append(merge(faults), interval{history.Never, history.Never})
	open, calm := make(map[[2]string]*hang), time.Duration(0)
	for _, o := range ops {
		for o.Invoked > faults[0].to {
			calm, faults = faults[0].to, faults[1:]
			clear(open)
		}
		key := [2]string{o.Node, o.F}
		switch {
		case o.Completed == history.Never:
		case answered(o) || min(o.Completed, faults[0].from)-o.Invoked < minHang:
			delete(open, key)
		case slices.Contains(prompt, o.F):
			if open[key] == nil {
				open[key] = &hang{calm: calm}
				all = append(all, open[key])
			}
			open[key].add(o, faults[0].from)
		}
	}
	return all
}
