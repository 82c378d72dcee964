package txn

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// refutation proves that no order of the writes satisfies a level: a cycle, whose arcs depend on
// facts, each of which is given or forced by another cycle.
type refutation struct {
	*polygraph
	cycle []arc
}

// lemmas returns the forced facts that the cycle depends on, each after those that it depends on.
func (r refutation) lemmas() (facts []*fact) {
	met := make(map[*fact]bool)
	var walk func(c []arc)
	walk = func(c []arc) {
		for _, e := range c {
			if f := e.fact; f != nil && f.refutes != nil && !met[f] {
				met[f] = true
				walk(f.refutes)
				facts = append(facts, f)
			}
		}
	}
	walk(r.cycle)
	return facts
}

// involved returns the transactions of the proof in ascending order, and its versions.
func (r refutation) involved() (txns, versions []int32) {
	write := func(w int32) {
		versions = append(versions, r.writes[w].version)
		if t := r.writes[w].txn; t != nobody {
			txns = append(txns, r.txns[t])
		}
	}
	arcs := slices.Clone(r.cycle)
	for _, f := range r.lemmas() {
		arcs = append(arcs, f.refutes...)
	}
	for _, e := range arcs {
		if t := int(e.from / r.width); t < len(r.txns) {
			txns = append(txns, r.txns[t])
		}
		if e.kind == wr {
			write(e.write)
		}
		if f := e.fact; f != nil {
			write(f.first)
			write(f.second)
			if f.seen != nil {
				write(f.seen.write)
				txns = append(txns, r.txns[f.seen.reader])
			}
		}
	}
	slices.Sort(txns)
	slices.Sort(versions)
	return slices.Compact(txns), slices.Compact(versions)
}

// shrinkSteps is the budget for shrinking a refutation.
const shrinkSteps = 1 << 24

// shrink returns a refutation among fewer transactions. Unless the budget runs out, none of them
// can be left out.
func (r refutation) shrink(ctx context.Context) refutation {
	steps := int64(shrinkSteps)
	txns, _ := r.involved()
	try := func(fewer []int32) {
		p := r.a.polygraph(r.level, fewer, steps)
		if cycle, _ := p.solve(ctx); cycle != nil {
			r = refutation{p, cycle}
			txns, _ = r.involved()
		}
		steps = p.steps - int64(len(fewer)+len(p.writes))
	}
	try(txns)
	for _, t := range slices.Clone(txns) {
		if i, ok := slices.BinarySearch(txns, t); ok && steps > 0 {
			try(slices.Delete(slices.Clone(txns), i, i+1))
		}
	}
	return r
}

// proofSteps is how many sentences of a refutation are shown.
const proofSteps = 120

// finding explains the refutation: each order of two writes that fails, and then the cycle that
// remains.
func (r refutation) finding() finding {
	f := finding{key: -1, searched: true}
	f.txns, f.about = r.involved()
	var keys []string
	for _, v := range f.about {
		if key := r.a.names.keys[r.a.versions.key[v]]; len(keys) <= keysNamed && !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
	}
	if len(keys) > keysNamed {
		keys[keysNamed] = "other keys"
	}
	f.text = fmt.Sprintf("no order of the writes to %s explains what %d transactions did.", joinAnd(keys), len(f.txns))
	n := narrator{r.polygraph, f.txns}
	lemmas := r.lemmas()
	for i, l := range lemmas {
		if len(f.steps) > proofSteps {
			f.steps = append(f.steps, fmt.Sprintf("Further orders of two writes fail likewise: %d in all.", len(lemmas)-i))
			break
		}
		f.steps = append(f.steps, "Suppose that "+n.orders(assumptions(l.refutes))+".")
		f.steps = append(f.steps, n.cycle(l.refutes)...)
		so := "That is a cycle, so "
		if len(l.needs) > 0 {
			so += "if " + n.orders(l.needs) + ", then "
		}
		f.steps = append(f.steps, so+n.order(l)+".")
	}
	f.steps = append(f.steps, n.cycle(r.cycle)...)
	f.steps = append(f.steps, "That is a cycle, and no order of the writes avoids it: a contradiction.")
	return f
}

// joinAnd joins some phrases with commas and a last "and".
func joinAnd(phrases []string) string {
	if last := len(phrases) - 1; last > 0 {
		return strings.Join(phrases[:last], ", ") + " and " + phrases[last]
	}
	return strings.Join(phrases, "")
}

// narrator puts the parts of a refutation into words.
type narrator struct {
	*polygraph
	named []int32 // the transactions T1, T2, ...
}

func (n narrator) name(t int32) string {
	i, _ := slices.BinarySearch(n.named, n.txns[t])
	return txnName(i)
}

func (n narrator) value(w int32) string   { return clip(n.a.names.text(n.a.value[n.writes[w].version])) }
func (n narrator) keyName(w int32) string { return clip(n.a.names.keys[n.key(w)]) }

func (n narrator) order(f *fact) string {
	return fmt.Sprintf("the write of %s to %s precedes that of %s", n.value(f.first), n.keyName(f.first), n.value(f.second))
}

func (n narrator) orders(facts []*fact) string {
	var phrases []string
	for _, f := range facts {
		phrases = append(phrases, n.order(f))
	}
	return joinAnd(phrases)
}

// cycle returns a sentence for each arc from one transaction to the next.
func (n narrator) cycle(c []arc) (steps []string) {
	for i, e := range c {
		if e.kind == tail {
			continue
		}
		if len(steps) == proofSteps {
			return append(steps, "More such dependencies lead back to the first transaction.")
		}
		for j := i + 1; int(e.to/n.width) >= len(n.txns); j++ { // skip the nodes of real time
			e.to = c[j%len(c)].to
		}
		steps = append(steps, n.sentence(e))
	}
	return steps
}

func (n narrator) sentence(e arc) string {
	from, to, f := n.name(e.from/n.width), n.name(e.to/n.width), e.fact
	claim := from + " precedes " + to
	switch {
	case n.level.snapshots && e.kind == rw:
		claim = from + " takes its snapshot before " + to + " commits"
	case n.level.snapshots:
		claim = from + " commits before " + to + " takes its snapshot"
	}
	var why string
	switch {
	case e.kind == inProcess:
		why = "one process ran them in that order"
	case e.kind == inTime:
		why = from + " completed before " + to + " began"
	case e.kind == wr:
		why = fmt.Sprintf("%s read %s from %s, which %s wrote", to, n.value(e.write), n.keyName(e.write), from)
	case f.seen != nil:
		why = fmt.Sprintf("%s saw %s's write to %s, so its read of %s from %s is no older than %[2]s's write of %[6]s",
			n.name(f.seen.reader), from, n.keyName(f.seen.write), n.value(f.second), n.keyName(f.second), n.value(f.first))
		if n.writes[f.second].txn == nobody {
			return fmt.Sprintf("%s saw %s's write to %s and read %s as empty, so %[2]s's write of %[5]s precedes the initial state (ww).",
				n.name(f.seen.reader), from, n.keyName(f.seen.write), n.keyName(f.second), n.value(f.first))
		}
	case e.kind == ww:
		why = fmt.Sprintf("%s wrote %s to %s, and %s wrote %s later", from, n.value(f.first), n.keyName(f.first), to, n.value(f.second))
	case n.writes[f.first].txn == nobody:
		why = fmt.Sprintf("%s found %s empty, and so missed %s's write of %s", from, n.keyName(f.first), to, n.value(f.second))
	default:
		why = fmt.Sprintf("%s read %s from %s, so it missed %s's later write of %s", from, n.value(f.first), n.keyName(f.first), to, n.value(f.second))
	}
	if f != nil && f.given != nil {
		why += n.a.grounds(*f.given, to)
	}
	return fmt.Sprintf("%s, because %s (%s).", claim, why, edgeNames[e.kind])
}
