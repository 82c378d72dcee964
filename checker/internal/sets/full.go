package sets

import (
	"context"
	"fmt"
	"slices"
	"time"

	"rift/checker/internal/breach"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// SetFull tracks each element of grow-only sets through all reads, like Jepsen's set-full checker.
// "add" and "list" work as for Set, with one set per key. Each element ends up stable (in every
// read that began after some point), lost (missing from a read and all later ones), or never read
// (no read began after its acknowledgement, and none has it). An element is lost on one node if,
// after adds have stopped, that node keeps missing it while another returns it. The result reports
// how long elements took to become stable. It takes time proportional to the number of elements
// read.
type SetFull struct {
	Eventual bool // reads may miss an element until it becomes stable
	// EachNode checks each node's last read on its own. Set it if all nodes had caught up before
	// the final reads.
	EachNode bool
}

// fates summarizes what became of the elements of all sets.
type fates struct {
	added, stable, lost, unread, stale int
	// for stable elements: from being established to the start of the last read that misses it
	became []time.Duration
	// for lost elements: from being established to the last read that has it
	survived []time.Duration
}

// Check implements Checker.
func (c SetFull) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "set-full", Category: verdict.Data, Method: "tracks each element through all reads"}
	v := timeline.View{Events: h}
	all, err := v.Spans()
	if err != nil {
		return breach.Unreadable(r, err)
	}
	kinds := []string{setLost, setLostOnNode, setUnexpected, setDuplicated, setStale}
	if c.Eventual {
		kinds = kinds[:4]
	}
	b := breach.New()
	for _, kind := range kinds {
		b.Guarantees = append(b.Guarantees, breach.Guarantee{Kind: kind, Breaks: setBreaks[kind], Rule: setRules[kind]})
	}
	var f fates
	sets, lastAck := v.Objects(all), v.LastAck(all, "add")
	for _, o := range sets {
		s, err := gatherSet(v, o.Spans, lastAck)
		if err != nil {
			return breach.Unreadable(r, err)
		}
		s.eachNode = c.EachNode
		s.compare()
		f.follow(s)
		s.addTo(b, o.Key, kinds...)
	}
	r.Counts = map[string]int{
		verdict.CountOperations: len(all), verdict.CountKeys: len(sets), "added": f.added, "stable": f.stable, "lost": f.lost,
		"never_read": f.unread, "stale": f.stale,
	}
	r.Table = f.table()
	switch {
	case b.Settle(&r):
	case f.stable == 0:
		r.Summary = "No element became stable, so nothing was tested."
	default:
		breach.Pass(&r, "No element was lost: %s became stable, the slowest after %s.",
			words.Count(f.stable, "element"), words.Lasting(slices.Max(f.became)))
		if f.unread > 0 {
			r.Summary += fmt.Sprintf(" %s never read.", words.Were(f.unread, "other element"))
		}
	}
	return r
}

// follow adds the elements of one set.
func (f *fates) follow(s *setHistory) {
	last := -1 // where the last list began
	for _, l := range s.listings {
		last = max(last, l.Index)
	}
	lacking := make(map[int32]bool)
	for _, x := range s.flaws[setLostOnNode] {
		lacking[x.element] = true
	}
	for id, e := range s.elements {
		if e.add == timeline.Never {
			continue
		}
		f.added++
		switch {
		case e.established == timeline.Never: // its add is indeterminate
		case e.lastSeen == 0 && e.missed == 0 && int(e.acked) > last:
			f.unread++
		case e.missed == 0:
			f.stable++
			f.became = append(f.became, 0)
		case e.lastSeen > e.missed && !lacking[int32(id)]:
			f.stable++
			f.stale++
			f.became = append(f.became, s.listings[e.missed-1].Invoked-s.Events[e.established].Time)
		default:
			f.lost++
			f.survived = append(f.survived, 0)
			if e.lastSeen > 0 {
				f.survived[len(f.survived)-1] = s.listings[e.lastSeen-1].Completed - s.Events[e.established].Time
			}
		}
	}
}

// table returns the quantiles of the stable and lost latencies.
func (f *fates) table() *verdict.Table {
	t := &verdict.Table{Columns: []string{"elements", "count", "median", "95 %", "99 %", "longest"}}
	for _, row := range []struct {
		name  string
		times []time.Duration
	}{{"stable (time to stabilize)", f.became}, {"lost (time until lost)", f.survived}} {
		cells := make([]string, 4)
		if len(row.times) > 0 {
			slices.Sort(row.times)
			cells = words.Quantiles(row.times, 0.5, 0.95, 0.99, 1)
		}
		t.Rows = append(t.Rows, append([]string{row.name, words.Thousands(len(row.times))}, cells...))
	}
	return t
}
