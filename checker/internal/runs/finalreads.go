package runs

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"rift/checker/internal/breach"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// FinalReads checks that the reads at the end of a run succeeded. Data that could not be read may
// have been lost, so a missing read makes the verdict unknown. It is never invalid.
type FinalReads struct {
	Wanted []history.Op  // the reads, by F and Key
	Start  time.Duration // of the final phase
	// EachNode means that every node is read, since each may have lost different data. A node must
	// then return every key that it served before, unless only one node serves at a time. If it
	// returns nearly all keys, it is no shard, and must return the rest too.
	EachNode bool
	// Damaged lists the nodes with damaged files or failed disks. They may stop when they read
	// them.
	Damaged []string
}

// finalRead identifies a read. An empty node means any node.
type finalRead struct{ f, key, node string }

// finalState is what a history shows of its final reads.
type finalState struct {
	done   map[finalRead]bool
	errors map[finalRead]string // the last error of each attempted read
	served map[finalRead]bool   // by key and node: an operation succeeded there before
	asked  []string             // the undamaged nodes on which final reads were attempted
	reads  map[string]int       // by node, or "" for any: how many different ones have succeeded
	// successes before the final phase, and how many of them followed one on another node,
	// although their own node had served its last request too
	successes, switches int
}

// Check implements Checker.
func (c FinalReads) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "final-reads", Method: "each of the workload's final reads must succeed"}
	ops, err := h.Operations()
	if err != nil {
		return breach.Unreadable(r, err)
	}
	s := c.read(h, ops)
	var missing []finalRead
	for _, w := range c.Wanted {
		if m, ok := s.lacks(w, c.EachNode); ok {
			missing = append(missing, m)
		}
	}
	r.Counts = map[string]int{"wanted": len(c.Wanted), "missing": len(missing)}
	if len(missing) == 0 {
		r.Verdict, r.Summary = verdict.Valid, "The data could be read at the end of the run."
		return r
	}
	first := missing[0]
	r.Summary = fmt.Sprintf("%d of %s never succeeded, so data may have been lost: %s.", len(missing), words.Count(len(c.Wanted), "final read"),
		words.Few(len(missing), func(i int) string { return missing[i].String() }))
	r.Advice = "Check the client, as `rift help client` describes, and read the node's log. If the store is just slow, raise --op-timeout above 30s."
	if e, tried := s.errors[first]; tried {
		r.Summary += fmt.Sprintf(" Last error for %s: %s.", first, strings.TrimSuffix(e, " (did not happen)"))
		r.Anomalies = []verdict.Anomaly{{
			Kind: "unreadable", Key: first.key, Node: first.node, Breaks: breach.Writes, Summary: r.Summary,
			Rule: "Once all faults are healed, the data can be read.", Quote: shorten(strings.TrimSuffix(e, " (did not happen)")),
		}}
	} else {
		r.Summary += " The first of these was never attempted."
	}
	return r
}

func (r finalRead) String() string {
	text := r.f
	if r.key != "" {
		text += " of " + r.key
	}
	if r.node != "" {
		text += " on " + r.node
	}
	return text
}

func (c FinalReads) read(h history.History, ops []history.Operation) *finalState {
	s := &finalState{done: make(map[finalRead]bool), errors: make(map[finalRead]string), served: make(map[finalRead]bool), reads: make(map[string]int)}
	last, refusing := "", make(map[string]bool)
	for _, o := range ops {
		node := h[o.Index].Node // the node that the client contacted, whichever one served it
		if o.Invoked < c.Start {
			if o.Type == history.OK {
				s.served[finalRead{key: o.Key, node: node}] = true
				if s.successes++; node != last && !refusing[node] {
					s.switches++
				}
				last = node
			}
			refusing[node] = o.Type != history.OK
			continue
		}
		if !slices.Contains(s.asked, node) && !slices.Contains(c.Damaged, node) {
			s.asked = append(s.asked, node)
		}
		for _, read := range []finalRead{{o.F, o.Key, ""}, {o.F, o.Key, node}} {
			if o.Type == history.OK {
				if !s.done[read] {
					s.reads[read.node]++
				}
				s.done[read] = true
			} else {
				s.errors[read] = cmp.Or(o.Error, "no response")
			}
		}
	}
	slices.Sort(s.asked)
	return s
}

// lacks returns the read, with its node if that matters, if it never succeeded.
func (s *finalState) lacks(w history.Op, eachNode bool) (finalRead, bool) {
	if anywhere := (finalRead{f: w.F, key: w.Key}); !s.done[anywhere] {
		return anywhere, true
	}
	// If only the leader serves, successes move only to a new leader, which has refused until then.
	if allServe := s.switches > s.successes/10; !eachNode || !allServe {
		return finalRead{}, false
	}
	for _, node := range s.asked {
		const nearlyAll = 40 // keys returned for each that is not
		there := finalRead{w.F, w.Key, node}
		hasAll := s.errors[there] != "" && s.reads[node] >= nearlyAll*(s.reads[""]-s.reads[node])
		if (hasAll || s.served[finalRead{key: w.Key, node: node}]) && !s.done[there] {
			return there, true
		}
	}
	return finalRead{}, false
}
