package txn

import (
	"fmt"
	"strings"

	"rift/harness/history"
)

const (
	ends  = 4 // transactions described and drawn at each end of a long cycle
	shown = 8 // operations of a long transaction, and elements of a long list
)

// explained is a finding with all that its texts and its drawing need.
type explained struct {
	finding
	contacts []contact // edge -> what makes it
	core     core
}

func (a *analysis) prepare(f finding) explained {
	s := explained{finding: f}
	for _, e := range f.edges {
		s.contacts = append(s.contacts, a.contact(e))
	}
	s.core = a.core(f, s.contacts)
	return s
}

// prove explains a finding: its transactions, and the dependency from each to the next.
func (a *analysis) prove(s explained) (steps []string) {
	n := len(s.txns)
	told := ends
	if s.searched {
		told = proofSteps / 2
	}
	for i, t := range s.txns {
		if !left(i, n, told) {
			steps = append(steps, fmt.Sprintf("%s is %s: %s.", txnName(i), a.describe(t), a.opsText(t, s.core, shown)))
		} else if i == told {
			steps = append(steps, fmt.Sprintf("%s are the transactions in between.", others(n, told)))
		}
	}
	steps = append(steps, s.steps...)
	for i, e := range s.edges {
		if !left(i, n, ends) {
			steps = append(steps, a.sentence(e, s.contacts[i], txnName(i), txnName((i+1)%n)))
		} else if i == ends {
			steps = append(steps, fmt.Sprintf("Likewise, each of %s precedes the next.", others(n, ends)))
		}
	}
	if len(s.edges) > 0 {
		end := "So T1 would precede itself: a contradiction."
		if s.short && n > 2 {
			end += " These transactions form no shorter cycle of this kind."
		}
		steps = append(steps, end)
	}
	return steps
}

// describe identifies a transaction by its process, node and times.
func (a *analysis) describe(t int32) string {
	o := &a.calls[t]
	var b strings.Builder
	fmt.Fprintf(&b, "process %d's transaction", o.Process)
	if o.Node != "" {
		fmt.Fprintf(&b, " on %s", o.Node)
	}
	fmt.Fprintf(&b, " at history index %d, from %.3f s", o.Index, o.Invoked.Seconds())
	switch {
	case o.End == history.Never:
		b.WriteString(" and never completed")
	case o.Type == history.OK:
		fmt.Fprintf(&b, " to %.3f s", o.Completed.Seconds())
	default:
		fmt.Fprintf(&b, " to %.3f s, %s", o.Completed.Seconds(), map[history.Type]string{history.Fail: "failed", history.Info: "indeterminate"}[o.Type])
	}
	return b.String()
}

// sentence proves that one transaction comes before another.
func (a *analysis) sentence(e edge, c contact, from, to string) string {
	switch e.kind {
	case inProcess:
		return fmt.Sprintf("%s precedes %s in the same process (process).", from, to)
	case inTime:
		return fmt.Sprintf("%s completed at %.3f s (line %d), before %s began at %.3f s (line %d) (realtime).",
			from, a.calls[e.from].Completed.Seconds(), a.calls[e.from].End, to, a.calls[e.to].Invoked.Seconds(), a.calls[e.to].Index)
	}
	return c.sentence(a, from, to) + " (" + edgeNames[e.kind] + ")."
}

// why says in a few words why one transaction came before another.
func (a *analysis) why(c contact, from, to string) string {
	switch {
	case c.kind == inProcess:
		return fmt.Sprintf("%s, then %s in one process", from, to)
	case c.kind == inTime:
		return fmt.Sprintf("%s ended before %s began", from, to)
	case c.kind == wr:
		return fmt.Sprintf("%s saw %s", to, a.opText(a.ops[c.before], nil))
	case c.kind == ww:
		return fmt.Sprintf("%s precedes %s in %s",
			clip(a.names.text(a.value[c.link.from])), clip(a.names.text(a.value[c.link.to])),
			bareKey(a.names.keys[a.versions.key[c.link.to]]))
	}
	return fmt.Sprintf("%s did not see %s", from, a.opText(a.ops[c.after], nil))
}

// contact is the point at which two transactions depend on each other: the first used the link's
// first version, and the second its second. For wr both versions are the same.
type contact struct {
	kind edgeKind
	link link
	// the indexes of the two micro-operations involved; nobody for a process or real-time edge
	before, after int32
}

// contact finds what makes an edge between transactions.
func (a *analysis) contact(e edge) contact {
	if e.kind == wr {
		ops, first := a.record.of(e.to)
		for i, op := range ops {
			if v := a.versions.of[int(first)+i]; !op.isWrite() && a.author(v) == e.from {
				return contact{wr, link{from: v, to: v}, a.writer[v], int32(first) + int32(i)}
			}
		}
	}
	ops, first := a.record.of(e.from)
	for i, op := range ops {
		v := a.versions.of[int(first)+i]
		if op.isWrite() != (e.kind == ww) || (op.isWrite() && a.author(v) != e.from) {
			continue
		}
		for _, l := range a.known.next(v) {
			kind, readers := a.dependencies(l.why)
			if !op.isWrite() {
				kind = readers
			}
			if a.author(l.to) == e.to && kind == e.kind {
				return contact{e.kind, l, int32(first) + int32(i), a.writer[l.to]}
			}
		}
	}
	return contact{kind: e.kind, before: nobody, after: nobody}
}

// isPhantom reports whether a contact is a row that a select missed.
func (a *analysis) isPhantom(c contact) bool {
	if !c.kind.isRW() || c.before == nobody {
		return false
	}
	_, missed := a.missedBy(a.ops[c.before])
	return missed
}

// sentence says how the transactions named from and to depend on each other.
func (c contact) sentence(a *analysis, from, to string) string {
	l := c.link
	key, old, next := a.names.keys[a.versions.key[l.from]], a.names.text(a.value[l.from]), a.names.text(a.value[l.to])
	did := "wrote"
	if a.kind == ListAppend {
		did = "appended"
	}
	if c.kind == wr {
		return fmt.Sprintf("%s read %s and saw %s, which %s %s", to, key, old, from, did)
	}
	grounds := a.grounds(l, to)
	switch {
	case c.kind == ww && a.kind == ListAppend:
		return fmt.Sprintf("%s appended %s to %s, and %s appended %s after it%s", from, old, key, to, next, grounds)
	case c.kind == ww:
		return fmt.Sprintf("%s wrote %s to %s, and %s wrote %s after it%s", from, old, key, to, next, grounds)
	case a.isPhantom(c):
		s, _ := a.predicateOf(a.ops[c.before])
		return fmt.Sprintf("%s selected the values from %d to %d and did not find %s, so it missed %s, which %s wrote%s",
			from, s.from, s.to, key, next, to, grounds)
	case a.value[l.from] == noValue:
		return fmt.Sprintf("%s precedes %s: it found %s empty, and missed the value %s that %[2]s %[5]s%[6]s", from, to, key, next, did, grounds)
	}
	return fmt.Sprintf("%s precedes %s: the latest value that it saw in %s was %s, so it missed the value %s that %[2]s %[6]s later%[7]s", from, to, key, old, next, did, grounds)
}

// grounds explains how the order of two versions is known. writer names the transaction that wrote
// the second.
func (a *analysis) grounds(l link, writer string) string {
	switch l.why {
	case adjacent:
		chain := a.chains[a.versions.key[l.to]]
		return fmt.Sprintf(", as the read at history index %d shows", a.calls[a.lists.branches[chain].witness(a.place[l.to])].Index)
	case unseen:
		return "; no read ever saw that element"
	case followsRead:
		return ": " + writer + " had read that same value before writing"
	case processOrder:
		return ": a process observed the two values in that order"
	case timeOrder:
		return ": a transaction that observed the first value completed before one that observed the second began"
	}
	return ""
}
