package runs

import (
	"time"

	"rift/harness/history"
	"rift/internal/history/backlog"
)

// recoveryTime is how long a system stayed unavailable after faults were healed.
type recoveryTime struct {
	from time.Duration // when the last of them was healed
	took time.Duration
	able time.Duration // the part of took in which the machine had spare capacity
	// the part of took in which nodes were catching up; see [history.Recovery]
	backlog time.Duration
}

// times returns the recoveries of a run that ended with the system serving: one for each fault-free
// interval of the main phase, and the final one.
func (c Recovery) times(h history.History, end history.Phase) []recoveryTime {
	back := end.Recovery
	last := recoveryTime{end.Start, back.Took, back.Able, back.Backlog}
	var main interval
	for _, p := range c.Phases {
		if p.Name == history.MainPhase {
			main = interval{p.Start, p.End}
		}
	}
	var spans []interval
	for _, f := range faultSpans(c.Evidence) {
		spans = append(spans, f.interval)
	}
	spans = merge(spans)
	ops, err := h.Operations()
	if err != nil || !everyNodeAsked(h, c.Nodes) {
		return c.withBacklog([]recoveryTime{last})
	}
	var all []recoveryTime
	for i, span := range spans {
		quiet := interval{span.to, main.to}
		if i+1 < len(spans) {
			quiet.to = min(quiet.to, spans[i+1].from)
		}
		t, served := outageIn(ops, quiet, back.Spare)
		if !served && i+1 == len(spans) && t.took > 0 { // it lasted beyond the main phase
			last = recoveryTime{t.from, t.took + last.took, t.able + last.able, last.backlog}
		} else {
			all = append(all, t)
		}
	}
	return c.withBacklog(append(all, last))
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

// outageIn returns for how long operations are known to have failed from the start of an interval:
// until the invocation of the last one before the first success.
func outageIn(ops []history.Operation, in interval, spare []time.Duration) (t recoveryTime, served bool) {
	t.from = in.from
	for _, o := range ops {
		if o.Invoked >= in.to {
			break
		}
		if served = o.Type == history.OK && o.Completed > in.from; served {
			break
		}
		t.took = max(t.took, o.Invoked-in.from)
	}
	for _, at := range spare {
		if at > t.from && at <= t.from+t.took {
			t.able += history.SpareInterval
		}
	}
	return t, served
}
