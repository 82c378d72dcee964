package registers

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rift/checker/internal/breach"
	"rift/checker/internal/sets"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Durability checks that every acknowledged write survives to the end.
//
// Registers have "write" and "read", with values unique per key. The last read of a key counts if
// it began after the key's last acknowledgement; it must not return a value that an acknowledged
// write definitely replaced. Sets have "add" and "list"; the last reads must have every
// acknowledged element. A write is lost on one node if, after writes have stopped, that node keeps
// missing it while another returns it. The verdict is unknown if a key was not read at the end. It
// takes O(n log n) time.
type Durability struct {
	// EachNode checks each node's last read of a key on its own, which finds a loss on a single
	// node. Set it if all nodes had caught up before the final reads.
	EachNode bool
	// Sampled means that the run has read back only some of its registers, on purpose.
	Sampled bool
}

// Check implements Checker.
func (d Durability) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "durability", Category: verdict.Data, Method: "compares final reads with acknowledged writes"}
	for i := range h {
		if !h[i].Nemesis() && (h[i].F == "add" || h[i].F == "list") {
			return d.sets(r, h)
		}
	}
	return d.registers(r, h)
}

func (d Durability) sets(r verdict.Result, h history.History) verdict.Result {
	a, err := sets.FindLost(h, d.EachNode)
	if err != nil {
		return breach.Unreadable(r, err)
	}
	r.Counts = map[string]int{verdict.CountOperations: a.Operations, verdict.CountKeys: a.Sets, "acknowledged": a.Elements, "keys_unread": a.Unread}
	return durable(r, a.Lost, a.Elements, a.Unread)
}

func (d Durability) registers(r verdict.Result, h history.History) verdict.Result {
	b := breach.New(append([]breach.Guarantee{
		{Kind: breach.LostWrite, Breaks: breach.Writes, Rule: "An acknowledged write survives, unless a newer write replaces it."},
		{Kind: lostOnNode, Breaks: breach.WritesAndReplicas, Rule: "An acknowledged write survives on every node, unless a newer write replaces it."},
	}, breach.Breaking(breach.Writes, breach.SoundReads)...)...) // such a value has replaced the write
	a, err := readAccesses(h, b)
	if err != nil {
		return breach.Unreadable(r, err)
	}
	f := newFreshness(a, true)
	acked, unread := 0, 0
	missing := missingKeys{List: b, on: make(map[string]int)}
	finals, lastAck := f.finalReads()
	for key, reads := range finals {
		written := false
		for _, w := range f.writes[key] {
			if f.counts[w] != timeline.Never {
				acked, written = acked+1, true
			}
		}
		switch {
		case !written:
		case len(reads) == 0:
			unread++
		default:
			d.check(f, reads, lastAck, &missing)
		}
	}
	r.Counts = map[string]int{verdict.CountOperations: a.total, verdict.CountKeys: len(a.keys), "acknowledged": acked, "keys_unread": unread}
	if d.Sampled && unread < len(finals) {
		unread = 0
	}
	r = durable(r, b, acked, unread)
	r.Summary += missing.summary()
	return r
}

// missingKeys gathers the keys whose last write is missing at the end.
type missingKeys struct {
	*breach.List
	everywhere int
	on         map[string]int // node -> keys that another node still has
}

// summary says how many keys lost a write, and where. It returns "" if the first anomaly covers
// all.
func (m missingKeys) summary() string {
	var where []string
	if m.everywhere > 0 {
		where = append(where, fmt.Sprintf("%s on all nodes", words.Thousands(m.everywhere)))
	}
	total := m.everywhere
	for _, node := range slices.Sorted(maps.Keys(m.on)) {
		where = append(where, fmt.Sprintf("%s on %s", words.Thousands(m.on[node]), node))
		total += m.on[node]
	}
	if total < 2 {
		return ""
	}
	return " Keys with a lost write: " + strings.Join(where, ", ") + "."
}

const lostOnNode = "lost-on-node" // one node misses a write that another one shows

// finalReads returns, for each key, the reads after its last acknowledged write. lastAck is the
// index of the last acknowledgement of any write.
func (f *freshness) finalReads() (finals [][]int32, lastAck int32) {
	last := make([]int32, len(f.keys)) // key -> its last acknowledgement
	for i, x := range f.all {
		if x.write && f.counts[i] != timeline.Never {
			last[x.key], lastAck = max(last[x.key], f.counts[i]), max(lastAck, f.counts[i])
		}
	}
	finals = make([][]int32, len(f.keys))
	for i, x := range f.all {
		if !x.write && x.Start > last[x.key] {
			finals[x.key] = append(finals[x.key], int32(i))
		}
	}
	return finals, lastAck
}

// check finds what is lost in the final reads of one key.
func (d Durability) check(f *freshness, reads []int32, lastAck int32, b *missingKeys) {
	looks := make([]timeline.Look, len(reads))
	for i, r := range reads {
		newer, _ := f.overtaken(r)
		o := f.Operation(f.all[r].Span)
		looks[i] = timeline.Look{Start: o.Index, End: o.End, Node: o.Node, Shows: newer == initial}
	}
	end := len(looks) - 1
	kind, how := breach.LostWrite, "no later read returned it or anything newer"
	if looks[end].Shows || slices.ContainsFunc(looks, func(l timeline.Look) bool { return l.Shows && l.End > looks[end].Start }) {
		kind, how = lostOnNode, "no later read on that node returned it, but another node did"
	}
	done := make(map[string]bool) // nodes whose last read was looked at
	for i := end; i >= 0; i-- {
		l := looks[i]
		if done[l.Node] {
			continue
		}
		done[l.Node] = true
		lost := i == end || l.Start > int(lastAck) && (d.EachNode || keepsMissing(looks[:i+1], int(lastAck)))
		if l.Shows || !lost {
			continue
		}
		if b.Wants(kind) {
			f.addOvertaken(b.List, kind, reads[i], how)
		}
		if kind == breach.LostWrite {
			b.everywhere++
			return // lost on all nodes: report it once
		}
		b.on[l.Node]++
	}
}

// keepsMissing reports whether the node of the last look missed a write both before and after
// another node returned it. Looks before the last acknowledgement do not count.
func keepsMissing(looks []timeline.Look, lastAck int) bool {
	var m timeline.Misses
	for _, l := range looks {
		if l.Start > lastAck {
			m.Add(l, looks[len(looks)-1].Node)
		}
	}
	return m.Keeps
}

// durable sets the verdict.
func durable(r verdict.Result, b *breach.List, acked, unread int) verdict.Result {
	switch {
	case b.Settle(&r):
	case acked == 0:
		r.Summary = "No write was acknowledged, so nothing was tested."
	case unread > 0:
		r.Summary = fmt.Sprintf("%s not read after the last acknowledged write, so writes may have been lost.", words.Were(unread, "key"))
	default:
		r.Verdict = verdict.Valid
		r.Summary = words.All(acked, "acknowledged write", "survived", "survived") + "."
	}
	return r
}
