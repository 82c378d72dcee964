package runs

import (
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/backlog"
)

// recoveryTime is how long a system stayed unavailable while no fault was active.
type recoveryTime struct {
	from time.Duration // when the last fault was healed, unless it is unprovoked
	took time.Duration
	able time.Duration // the part of took in which the machine had spare capacity
	// the part of took in which nodes were catching up; see [history.Recovery]
	backlog time.Duration
	// the system had served since the last fault, and stopped by itself
	unprovoked bool
}

// times returns the recoveries of a run that ended with the system serving: those in the fault-free
// intervals of the main phase, and the final one.
func (c Recovery) times(h history.History, end history.Phase) []recoveryTime {
	back := end.Recovery
	last := recoveryTime{from: end.Start, took: back.Took, able: back.Able, backlog: back.Backlog}
	var main interval
	for _, p := range c.Phases {
		if p.Name == history.MainPhase {
			main = interval{p.Start, p.End}
		}
	}
	spans := lists.Map(faultSpans(c.Evidence), func(f faultSpan) interval { return f.interval })
	if spans = merge(spans); len(spans) > 0 {
		last = c.withHeal(last, max(main.to, spans[len(spans)-1].to))
	}
	ops, err := h.Operations()
	if err != nil || !everyNodeAsked(h, c.Nodes) {
		return c.withBacklog([]recoveryTime{last})
	}
	var all []recoveryTime
	for i := range len(spans) + 1 {
		quiet := main
		if i > 0 {
			quiet.from = spans[i-1].to
		}
		if i < len(spans) {
			quiet.to = min(quiet.to, spans[i].from)
		}
		outages, open := c.outagesIn(ops, quiet, i > 0)
		for j := range outages {
			outages[j].able = spareIn(back.Spare, outages[j])
		}
		if open && i == len(spans) { // it lasted beyond the main phase
			t := outages[len(outages)-1]
			t.took, t.able, t.backlog = t.took+last.took, t.able+last.able, last.backlog
			last, outages = t, outages[:len(outages)-1]
		}
		all = append(all, outages...)
	}
	return c.withBacklog(append(all, last))
}

// withHeal extends the final recovery by an outage that the last heal has seen, but not to before
// some time. The machine is taken to have had as much spare capacity as during the recovery.
func (c Recovery) withHeal(t recoveryTime, earliest time.Duration) recoveryTime {
	const gap = time.Second // at most, between that heal and the recovery
	for _, e := range c.Evidence {
		if end := e.Time + e.Took; outageIn(e) > 0 && t.from-end < gap && t.took > 0 {
			more := max(0, t.from-max(earliest, end-outageIn(e)))
			t.able += time.Duration(float64(more) * float64(t.able) / float64(t.took))
			t.from, t.took = t.from-more, t.took+more
		}
	}
	return t
}

// withBacklog adds to recoveries the backlogs that the nodes' views show: the times in which a node
// was far behind the log, and applying it.
func (c Recovery) withBacklog(all []recoveryTime) []recoveryTime {
	var applying []interval
	var views backlog.Tracker
	for _, v := range c.Views {
		if since, ok := views.Add(v); ok {
			applying = append(applying, interval{since, v.Time})
		}
	}
	applying = merge(applying)
	for i, t := range all {
		var total time.Duration
		for _, in := range applying {
			total += max(0, min(in.to, t.from+t.took)-max(in.from, t.from))
		}
		all[i].backlog = max(t.backlog, total)
	}
	return all
}

// everyNodeAsked reports whether clients were connected to that many nodes. If not, the one node
// that serves may have had no client.
func everyNodeAsked(h history.History, nodes int) bool {
	asked := make(map[string]bool)
	for i := 0; i < len(h) && len(asked) < nodes; i++ {
		if h[i].Type == history.Invoke && !h[i].Nemesis() {
			asked[h[i].Node] = true
		}
	}
	return len(asked) >= nodes
}

// outagesIn returns the times in a fault-free interval in which operations are known to have
// failed: each until the invocation of the last one before a success. If the interval follows a
// heal, the first begins with it. open reports whether no success ends the last.
//
// A long time without any request ends an outage too. The next requests may fail only because a
// fault before it has closed their connections.
func (c Recovery) outagesIn(ops []history.Operation, in interval, healed bool) (all []recoveryTime, open bool) {
	t, begun, counts := recoveryTime{from: in.from}, healed, healed
	served, asked := in.from, in.from // when the latest success ended, and the latest request
	longPause := max(2*time.Second, c.Within/4)
	end := func() bool {
		// An exit has its own rules, and nothing restarts the node before the next fault.
		counts = counts && t.took > 0 && !(t.unprovoked && slices.ContainsFunc(c.Exits, func(e history.NodeExit) bool {
			return in.from < e.Time && e.Time <= t.from+t.took
		}))
		if counts {
			all = append(all, t)
		}
		return counts
	}
	for _, o := range ops {
		if o.Invoked >= in.to {
			break
		}
		if o.Invoked-longPause > asked {
			end()
			begun, counts = false, false
		}
		asked = max(asked, o.Completed)
		switch {
		case answered(o) && o.Completed > in.from:
			end()
			served, begun, counts = max(served, o.Completed), false, false
		case o.Invoked >= served:
			if !begun {
				t, begun = recoveryTime{from: o.Invoked, unprovoked: true}, true
			}
			// A lock that is taken, or an application that is sold out, rightly refuses requests.
			t.took, counts = o.Invoked-t.from, counts || o.Type != history.Fail || slices.Contains(prompt, o.F)
		}
	}
	open = end()
	return all, open
}

// spareIn returns for how long the machine had spare capacity during an outage.
func spareIn(spare []time.Duration, t recoveryTime) (able time.Duration) {
	for _, at := range spare {
		if at > t.from && at <= t.from+t.took {
			able += history.SpareInterval
		}
	}
	return able
}
