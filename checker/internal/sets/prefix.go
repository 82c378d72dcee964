package sets

import (
	"cmp"
	"context"
	"slices"

	"rift/checker/internal/breach"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Prefix checks consistent prefix (Terry, "Replicated data consistency explained through baseball",
// CACM 2013): all writes have one order, and every read, on any replica and however stale, sees a
// prefix of it. A write is an "add" of a unique element to the key's set, and a read is a "list".
// So of any two reads of a set, one must include the other, and a read that has an element must
// have all elements acknowledged before its add was invoked. It takes O(n log n) time for n
// elements read.
type Prefix struct {
	// Sessions weakens the check: a read that has an element need only have the earlier adds of the
	// same process.
	Sessions bool
}

const (
	longFork  = "long-fork" // two reads of which neither includes the other
	prefixGap = "gap"       // a read that has an element but not an earlier one
)

// prefixes is one set with its listings sorted by size.
type prefixes struct {
	*setHistory
	key   string
	order []int32 // listings, the smallest first
	// element -> the index in order of the smallest listing that has it, or timeline.Never
	rank []int32
}

// Check implements Checker.
func (c Prefix) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "prefix", Category: verdict.Data, Method: "sorts reads by size, and compares each with the next smaller one"}
	v := timeline.View{Events: h}
	all, err := v.Spans()
	if err != nil {
		return breach.Unreadable(r, err)
	}
	b := breach.New(
		breach.Guarantee{Kind: setUnexpected, Breaks: breach.Results, Rule: setRules[setUnexpected]},
		breach.Guarantee{Kind: longFork, Breaks: breach.Reads, Rule: "All replicas apply writes in the same order: of any two reads, one includes the other."},
		breach.Guarantee{Kind: prefixGap, Breaks: breach.Reads, Rule: "A read that includes a write also includes every write acknowledged before that one was invoked."},
	)
	lists, different, tested := 0, 0, 0
	sets, lastAck := v.Objects(all), v.LastAck(all, "add")
	for _, o := range sets {
		s, err := gatherSet(v, o.Spans, lastAck)
		if err != nil {
			return breach.Unreadable(r, err)
		}
		p := newPrefixes(s, o.Key)
		lists += len(s.listings)
		if n := p.different(); n > 1 {
			different, tested = different+n, tested+1
		}
		p.unexpected(b)
		if p.chain(b) {
			for _, elements := range p.sessions(c.Sessions) {
				p.gap(elements, b)
			}
		}
	}
	r.Counts = map[string]int{verdict.CountOperations: len(all), verdict.CountKeys: len(sets), "lists": lists, "states": different}
	switch {
	case b.Settle(&r):
	case tested == 0:
		r.Summary = "No set was read in two different states, so nothing was tested."
	default:
		breach.Pass(&r, "Every read returned a prefix of a single order (%s of %s in %s).",
			words.Count(lists, "read"), words.Count(tested, "set"), words.Count(different, "state"))
	}
	return r
}

func newPrefixes(s *setHistory, key string) *prefixes {
	p := &prefixes{setHistory: s, key: key, rank: make([]int32, len(s.elements))}
	for k := range s.listings {
		l := &s.listings[k]
		slices.Sort(l.elements)
		l.elements = slices.Compact(l.elements)
		p.order = append(p.order, int32(k))
	}
	slices.SortStableFunc(p.order, func(a, b int32) int { return cmp.Compare(len(p.shown(a)), len(p.shown(b))) })
	for id := range p.rank {
		p.rank[id] = timeline.Never
	}
	for at, k := range p.order {
		for _, id := range p.shown(k) {
			p.rank[id] = min(p.rank[id], int32(at))
		}
	}
	return p
}

// shown returns the sorted elements of a listing.
func (p *prefixes) shown(listing int32) []int32 { return p.listings[listing].elements }

// different returns the number of distinct states that were read.
func (p *prefixes) different() (n int) {
	for at, k := range p.order {
		if at == 0 || len(p.shown(k)) > len(p.shown(p.order[at-1])) {
			n++
		}
	}
	return n
}

// unexpected finds elements that were read before their add was invoked.
func (p *prefixes) unexpected(b *breach.List) {
	for k, l := range p.listings {
		for _, id := range l.elements {
			if p.elements[id].add > int32(l.End) {
				p.flaw(setUnexpected, id, k)
			}
		}
	}
	if flaws := p.flaws[setUnexpected]; len(flaws) > 0 {
		b.Merge(setUnexpected, len(flaws), func() verdict.Anomaly {
			a := p.anomaly(setUnexpected, flaws)
			a.Key = p.key
			return a
		})
	}
}

// chain reports whether each listing includes the next smaller one, and records the first that does
// not.
func (p *prefixes) chain(b *breach.List) bool {
	for k := 1; k < len(p.order); k++ {
		smaller, larger := p.order[k-1], p.order[k]
		// While the smaller listings form a chain, they have exactly the elements of lower rank.
		common := 0
		for _, id := range p.shown(larger) {
			if p.rank[id] < int32(k) {
				common++
			}
		}
		if common == len(p.shown(smaller)) {
			continue
		}
		one, two := p.listings[smaller], p.listings[larger]
		x, y := p.lacking(smaller, larger), p.lacking(larger, smaller)
		shown := p.adds(x, y)
		b.Add(longFork, append(shown, one.Operation, two.Operation),
			"%s returned %s without %s %s, but %s returned %s without %s %s: no order of the two adds explains both.",
			words.Who(one.Operation), p.elements[x].name, p.elements[y].name, words.At(one.Completed),
			words.Who(two.Operation), p.elements[y].name, p.elements[x].name, words.At(two.Completed))
		return false
	}
	return true
}

// lacking returns an element of listing a that listing b does not have.
func (p *prefixes) lacking(a, b int32) int32 {
	for _, id := range p.shown(a) {
		if _, has := slices.BinarySearch(p.shown(b), id); !has {
			return id
		}
	}
	return 0
}

// adds returns the add operations of the elements.
func (p *prefixes) adds(elements ...int32) (ops []history.Operation) {
	for _, id := range elements {
		if e := p.elements[id]; e.add != timeline.Never {
			ops = append(ops, p.Operation(timeline.Span{Start: e.add, End: e.acked}))
		}
	}
	return ops
}

// sessions groups the elements. Within a group, what was acknowledged first must be seen first.
// There is one group, or one for each process.
func (p *prefixes) sessions(each bool) [][]int32 {
	numbers := make(map[int]int32)
	var groups [][]int32
	for id, e := range p.elements {
		if e.add == timeline.Never {
			continue
		}
		group := int32(0)
		if each {
			group = timeline.Number(numbers, p.Events[e.add].Process)
		}
		if int(group) == len(groups) {
			groups = append(groups, nil)
		}
		groups[group] = append(groups[group], int32(id))
	}
	return groups
}

// gap looks for an element that some listing has while an earlier one is only in larger listings,
// or in none. It visits elements from the highest rank down, tracking the earliest acknowledgement
// so far.
func (p *prefixes) gap(elements []int32, b *breach.List) {
	slices.SortFunc(elements, func(x, y int32) int { return cmp.Compare(p.rank[y], p.rank[x]) })
	// the earliest among higher ranks, and the earliest including this rank
	earliest, candidate := int32(-1), int32(-1)
	for k, id := range elements {
		if k > 0 && p.rank[elements[k-1]] > p.rank[id] {
			earliest = candidate
		}
		e := p.elements[id]
		if earliest >= 0 && p.rank[id] != timeline.Never && p.elements[earliest].acked < e.add {
			first, list := p.elements[earliest], p.listings[p.order[p.rank[id]]]
			ack := p.Operation(timeline.Span{Start: first.add, End: first.acked})
			b.Add(prefixGap, append(p.adds(earliest, id), list.Operation),
				"%s returned %s without %s %s, although %s was acknowledged by %s %s, before the add of %s was invoked.",
				words.Who(list.Operation), e.name, first.name, words.At(list.Completed), first.name, words.Who(ack), words.At(ack.Completed), e.name)
			return
		}
		if candidate < 0 || e.acked < p.elements[candidate].acked {
			candidate = id
		}
	}
}
