package linear

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"rift/checker/internal/decode"
	"rift/checker/internal/timeline"
	"rift/checker/verdict"
)

// appendOrder decides a key if the value of each get can come from only one sequence of writes, in
// O(n log n) time plus the time to split those values. A written value may repeat, as long as real
// time shows which of its writes a get saw.
//
// A get names a put and the appends after it, so the gets arrange the writes they saw in chains.
// Nothing can come between the operations of a chain, and their order is fixed. An append that no
// get saw belongs to no chain, just like a put that nobody read, and an indeterminate one is
// dropped. What remains is Gibbons and Korach's test of zones, with a chain for each cluster.
//
// A get does not name the delete that it follows. With deletes, the test only finds violations, and
// the chains are handed to the search of registers. If some gets are ambiguous, it only finds the
// violations that the others show.
func appendOrder(v timeline.View, o timeline.Object) decision {
	ops, err := Model{Decode: decodeKeyValue}.decode(v, o.Spans)
	if err != nil {
		return decision{}
	}
	a, ok := readAppends(ops)
	if !ok {
		return decision{}
	}
	var flaw *appendFlaw
	ambiguous := false
	for _, g := range a.gets {
		if flaw, ok = a.link(g); !ok {
			flaw, ambiguous = nil, true
		} else if flaw != nil {
			break
		}
	}
	if flaw == nil {
		flaw = a.timing()
	}
	d := decision{method: "zones on appends", steps: len(ops)}
	switch {
	case flaw != nil:
		d.verdict, d.reason = verdict.Invalid, flaw.reason
		d.proof, d.evidence = a.project(flaw.ops)
		d.cut = lastEnd(d.evidence)
	case ambiguous:
		return decision{}
	case a.deleted:
		d.reduced = a.reduce()
	default:
		d.verdict = verdict.Valid
	}
	return d
}

// appendFlaw is a violation, with the operations that show it.
type appendFlaw struct {
	reason string
	ops    []int32
}

// appends is a key's history by chains. Operations are indexes into ops; len(ops) stands for the
// empty value.
type appends struct {
	ops     []op
	gets    []int32
	deleted bool // some operation deletes the key
	split   *splitter
	links   []chainLink
}

// chainLink is a write's place in its chain. Absent operations are -1.
type chainLink struct {
	prev, next     int32
	seenBy, nextBy int32   // the gets that showed prev and next
	readers        []int32 // the gets whose value ends with this write
}

// unquoted returns the characters of a JSON string, still escaped; null has none. It reports false
// for any other value.
func unquoted(value any) (string, bool) {
	s := value.(string)
	if s[0] != '"' {
		return "", s == decode.Null
	}
	return s[1 : len(s)-1], true
}

// readAppends returns false if a value is no string, or an append is empty.
func readAppends(ops []op) (*appends, bool) {
	a := &appends{links: slices.Repeat([]chainLink{{prev: -1, next: -1, seenBy: -1, nextBy: -1}}, len(ops)+1), ops: ops}
	replaced := make([]int32, len(ops)+1) // the first completion of a put, from this operation on
	replaced[len(ops)] = timeline.Never
	for i, o := range slices.Backward(ops) {
		if replaced[i] = replaced[i+1]; o.F == "put" {
			replaced[i], a.deleted = min(replaced[i], o.End), a.deleted || o.In == decode.Null
		}
	}
	sources := make(map[string][]source)
	for i, o := range ops {
		if o.F == "get" {
			a.gets = append(a.gets, int32(i))
			continue
		}
		text, ok := unquoted(o.In)
		if !ok || text == "" && o.F == "append" {
			return nil, false
		}
		if text != "" {
			later := sort.Search(len(ops), func(k int) bool { return ops[k].Start > o.End })
			sources[text] = append(sources[text], source{
				op: int32(i), start: o.Start, erased: replaced[later],
				put: o.F == "put", opens: o.F == "put" || a.deleted || o.Start < replaced[0],
			})
		}
	}
	a.split = newSplitter(sources)
	return a, true
}

func (a *appends) empty() int32 { return int32(len(a.ops)) }

// writesOf returns the writes that make up a get's value, and the number of ways to split it, up to
// two. The result is valid until the next call.
func (a *appends) writesOf(get int32) ([]int32, int) {
	text, ok := unquoted(a.ops[get].Out)
	if !ok {
		return nil, 0
	}
	return a.split.split(text, a.ops[get].Span)
}

// link adds what a get saw to the chains. It reports false if the value is ambiguous.
func (a *appends) link(get int32) (*appendFlaw, bool) {
	writes, ways := a.writesOf(get)
	if ways != 1 {
		return &appendFlaw{"a get returned a value that no put and appends can have made", []int32{get}}, ways == 0
	}
	const disagree = "gets disagree about the order of the writes"
	prev := a.empty()
	for k, w := range writes {
		before, l := &a.links[prev], &a.links[w]
		switch {
		case l.seenBy >= 0 && l.prev != prev && slices.Index(writes, w) < k:
			return &appendFlaw{"a get shows one append twice", []int32{get, w}}, true
		case l.seenBy >= 0 && l.prev != prev:
			return &appendFlaw{disagree, []int32{l.seenBy, get, w, l.prev, prev}}, true
		case a.ops[w].F == "put" || prev == a.empty() && a.deleted: // it starts a chain
		case before.next >= 0 && before.next != w:
			return &appendFlaw{disagree, []int32{before.nextBy, get, prev, before.next, w}}, true
		default:
			before.next, before.nextBy = w, get
		}
		if l.seenBy < 0 {
			l.prev, l.seenBy = prev, get
		}
		prev = w
	}
	a.links[prev].readers = append(a.links[prev].readers, get)
	return nil, true
}

// stretch is the zone of a chain: its first completion and its last invocation.
type stretch struct {
	min, max    int32
	first, last int32 // the operations
	witness     int32 // a get that saw the whole chain, or -1
}

// chain returns the zone of the chain that starts at head, or a flaw if its order contradicts real
// time.
func (a *appends) chain(head int32) (stretch, *appendFlaw) {
	z := stretch{min: timeline.Never, max: -1, first: -1, last: -1, witness: -1}
	if head == a.empty() {
		z.min = -1
	}
	var late [2]int32 // the first operation that completed too early, and the one it must follow
	ordered := true
	add := func(ops ...int32) { // these may be in any order among themselves
		for _, i := range ops {
			if ordered && a.ops[i].End < z.max {
				late, ordered = [2]int32{i, z.last}, false
			}
		}
		for _, i := range ops {
			if o := a.ops[i]; o.End < z.min {
				z.min, z.first = o.End, i
			}
			if o := a.ops[i]; o.Start > z.max {
				z.max, z.last = o.Start, i
			}
		}
	}
	for w := head; w >= 0; w = a.links[w].next {
		if w != a.empty() {
			add(w)
		}
		if readers := a.links[w].readers; len(readers) > 0 {
			add(readers...)
			z.witness = readers[0]
		}
	}
	if ordered {
		return z, nil
	}
	ops := late[:]
	if a.ops[late[0]].F != "get" {
		ops = append(ops, a.links[late[0]].seenBy)
	} else if a.ops[late[1]].F == "get" { // add a write that only the earlier get saw
		writes, _ := a.writesOf(late[0])
		ops = append(ops, writes[len(writes)-1])
	}
	return z, &appendFlaw{"the order that the gets show contradicts real time", ops}
}

// timing checks each chain against real time, and then that no two must overlap.
func (a *appends) timing() *appendFlaw {
	var forward, backward []stretch
	for i := range a.empty() + 1 {
		l := a.links[i]
		switch {
		case i == a.empty():
			if a.deleted {
				continue
			}
		case a.ops[i].F == "get":
			if !a.deleted || a.ops[i].Out != decode.Null {
				continue
			}
		case l.seenBy >= 0 && (l.prev != a.empty() || a.links[l.prev].next == i):
			continue // it is inside a chain
		}
		z, flaw := a.chain(i)
		switch {
		case flaw != nil:
			return flaw
		case z.min < z.max:
			forward = append(forward, z)
		case z.max >= 0:
			backward = append(backward, z)
		}
	}
	slices.SortFunc(forward, func(x, y stretch) int { return cmp.Compare(x.min, y.min) })
	for k := 1; k < len(forward); k++ {
		if forward[k].min < forward[k-1].max {
			return interrupted(forward[k-1], forward[k])
		}
	}
	for _, z := range backward {
		k := sort.Search(len(forward), func(k int) bool { return forward[k].min > z.max })
		if k > 0 && z.min < forward[k-1].max {
			return interrupted(forward[k-1], z)
		}
	}
	return nil
}

// interrupted is the flaw of two chains, neither of which can come before the other.
func interrupted(x, y stretch) *appendFlaw {
	return &appendFlaw{
		"in every order of these operations, a get misses a write before it",
		[]int32{x.first, x.last, x.witness, y.first, y.last, y.witness},
	}
}

// project returns a small history that is linearizable if the whole one is: the given operations
// and the puts that their gets saw, with all other appends cut out of the gets' values. Values are
// renamed so that they cannot run together, and each get may use a delete at any time. It also
// returns the operations to show.
func (a *appends) project(ops []int32) (proof []op, shown []timeline.Span) {
	ops = slices.DeleteFunc(ops, func(i int32) bool { return i < 0 || i == a.empty() })
	for _, i := range ops {
		if a.ops[i].F != "get" {
			continue
		}
		if writes, _ := a.writesOf(i); len(writes) > 0 {
			ops = append(ops, writes[0], writes[len(writes)-1])
		}
	}
	slices.Sort(ops)
	ops = slices.Compact(ops)
	name := func(writes ...int32) string {
		s := ""
		for _, w := range writes {
			if slices.Contains(ops, w) {
				s += fmt.Sprintf("%d,", w)
			}
		}
		return `"` + s + `"`
	}
	erase := slices.IndexFunc(a.ops, func(o op) bool { return o.F == "put" && o.In == decode.Null })
	for _, i := range ops {
		o := a.ops[i]
		if o.F == "get" {
			if writes, _ := a.writesOf(i); len(writes) > 0 {
				o.Out = name(writes...)
			}
			if erase >= 0 {
				spare := a.ops[erase]
				spare.Pending, spare.End = true, timeline.Never
				proof = append(proof, spare)
			}
		} else if o.In != decode.Null {
			o.In = name(i)
		}
		proof, shown = append(proof, o), append(shown, o.Span)
	}
	slices.SortStableFunc(proof, func(x, y op) int { return cmp.Compare(x.Start, y.Start) })
	return proof, shown
}

// reduce returns the history as that of one register, which holds the last write. An append that a
// get saw also reads the write before it.
func (a *appends) reduce() *accesses {
	p := &accesses{first: []int32{a.empty()}, register: make([]int32, len(a.links)), txns: make([]access, len(a.ops))}
	for i, o := range a.ops {
		t, l := &p.txns[i], a.links[i]
		t.Span = o.Span
		switch {
		case o.F == "get":
		case o.In == decode.Null:
			t.writes = []int32{a.empty()}
		case o.F == "append" && l.seenBy >= 0:
			t.reads, t.writes = []int32{l.prev}, []int32{int32(i)}
		default:
			t.writes = []int32{int32(i)}
		}
	}
	for w, l := range a.links {
		for _, get := range l.readers {
			p.txns[get].reads = []int32{int32(w)}
		}
	}
	// An indeterminate write that a get saw took effect before that get completed.
	for i, l := range a.links {
		if l.seenBy >= 0 {
			p.txns[i].End = min(p.txns[i].End, a.ops[l.seenBy].End)
		}
	}
	p.hindsight = true
	return p
}
