// Package registers checks registers against consistency models weaker than linearizability. Values
// must be unique per key, so that each read identifies the write that it saw.
package registers

import (
	"fmt"

	"rift/checker/internal/breach"
	"rift/checker/internal/decode"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/harness/history"
	"rift/internal/base/lists"
)

// access is a successful read of a register, or a write that may have taken effect.
type access struct {
	timeline.Span
	process int32 // numbered from 0, in the order of their first accesses
	key     int32
	// for a read, the index of the write that it saw, or initial; for a write, its own index
	source int32
	write  bool
}

// initial is the source of a read that saw the initial value.
const initial int32 = -1

// accesses is a history of "read" and "write" on registers with unique values per key, in
// invocation order. It omits failed operations, indeterminate reads, and indeterminate writes that
// no read saw, since these may never have happened.
type accesses struct {
	timeline.View
	all       []access
	keys      []string
	sequences [][]int32 // process -> its accesses, in its order
	total     int       // operations of the history
	reads     int
}

// keyValue is a value of one key.
type keyValue struct {
	key   int32
	value string
}

// readAccesses parses a history. It reports reads of impossible values to b, and omits them.
func readAccesses(h history.History, b *breach.List) (*accesses, error) {
	v := timeline.View{Events: h}
	spans, err := v.Spans()
	if err != nil {
		return nil, err
	}
	a := &accesses{View: v, total: len(spans), all: make([]access, 0, len(spans))}
	keys, processes := make(map[string]int32), make(map[int]int32)
	// writes by their index in a.all
	writes, failed := make(map[keyValue]int32), make(map[keyValue]timeline.Span)
	for _, s := range spans {
		e := &v.Events[s.Start]
		switch {
		case e.F != "read" && e.F != "write":
			return nil, decode.UnknownFunction(e.F, "read", "write")
		case e.F == "read" && v.Outcome(s) != history.OK:
			continue
		}
		key := timeline.Number(keys, e.Key)
		if int(key) == len(a.keys) {
			a.keys = append(a.keys, e.Key)
		}
		x := access{Span: s, key: key, write: e.F == "write", source: int32(len(a.all))}
		if x.write {
			w := keyValue{key, decode.Text(e.Value)}
			if v.Outcome(s) == history.Fail {
				failed[w] = s
				continue
			}
			if _, twice := writes[w]; twice || w.value == decode.Null {
				return nil, decode.BadValue(v.Operation(s), fmt.Errorf("invalid value %s: must be non-null and unique for key %s", w.value, e.Key))
			}
			writes[w] = x.source
		}
		x.process = timeline.Number(processes, e.Process)
		a.all = append(a.all, x)
	}
	a.match(writes, failed, b)
	a.drop(len(processes))
	return a, nil
}

// impossible marks a read that is left out.
const impossible int32 = -2

// match finds the write that each read saw.
func (a *accesses) match(writes map[keyValue]int32, failed map[keyValue]timeline.Span, b *breach.List) {
	for i := range a.all {
		x := &a.all[i]
		if x.write {
			continue
		}
		v := keyValue{x.key, decode.Text(a.Events[x.End].Value)}
		if v.value == decode.Null {
			x.source = initial
			continue
		}
		w, ok := writes[v]
		switch f, refused := failed[v]; {
		case ok && a.all[w].Start < x.End:
			x.source = w
			continue
		case ok:
			o, later := a.Operation(x.Span), a.Operation(a.all[w].Span)
			b.Add(breach.FutureRead, []history.Operation{later, o}, "%s returned %s for a read of %s that ended %s before the write of %s was invoked.",
				words.Who(o), v.value, a.object(x.key), words.Lasting(later.Invoked-o.Completed), v.value)
		case refused:
			o, write := a.Operation(x.Span), a.Operation(f)
			b.Add(breach.DirtyRead, []history.Operation{write, o}, "%s returned %s for a read of %s, although the only write of %s failed with %q.",
				words.Who(o), v.value, a.object(x.key), v.value, write.Error)
		default:
			o := a.Operation(x.Span)
			b.Add(breach.PhantomValue, []history.Operation{o}, "%s returned %s for a read of %s, a value that was never written.",
				words.Who(o), v.value, a.object(x.key))
		}
		x.source = impossible
	}
}

// drop removes impossible reads and unseen indeterminate writes, and builds each process's
// sequence.
func (a *accesses) drop(processes int) {
	seen := make([]bool, len(a.all))
	for _, x := range a.all {
		if !x.write && x.source >= 0 {
			seen[x.source] = true
		}
	}
	moved := make([]int32, len(a.all))
	kept := a.all[:0]
	for i, x := range a.all {
		if x.source != impossible && (!x.write || seen[i] || a.Outcome(x.Span) != history.Info) {
			moved[i] = int32(len(kept))
			kept = append(kept, x)
		}
	}
	a.all, a.sequences = kept, make([][]int32, processes)
	for i := range a.all {
		x := &a.all[i]
		if x.source >= 0 {
			x.source = moved[x.source]
		}
		if !x.write {
			a.reads++
		}
		a.sequences[x.process] = append(a.sequences[x.process], int32(i))
	}
}

// object returns the name of a key in messages.
func (a *accesses) object(key int32) string {
	if a.keys[key] == "" {
		return "the register"
	}
	return "key " + a.keys[key]
}

// value returns what the access wrote or read.
func (a *accesses) value(x access) string {
	if x.write {
		return decode.Text(a.Events[x.Start].Value)
	}
	return decode.Text(a.Events[x.End].Value)
}

// operations returns the full operations of the accesses.
func (a *accesses) operations(places ...int32) []history.Operation {
	return lists.Map(places, func(p int32) history.Operation { return a.Operation(a.all[p].Span) })
}

// name describes an access briefly: "process 3's write of 7 to key x".
func (a *accesses) name(i int32) string {
	return fmt.Sprintf("process %d's %s", a.Events[a.all[i].Start].Process, a.what(i))
}

func (a *accesses) what(i int32) string {
	x := a.all[i]
	if x.write {
		return fmt.Sprintf("write of %s to %s", a.value(x), a.object(x.key))
	}
	return fmt.Sprintf("read of %s from %s", a.value(x), a.object(x.key))
}

// tell describes an access in a sentence.
func (a *accesses) tell(i int32, lead string) string {
	x := a.all[i]
	return words.Capital(fmt.Sprintf("%son %s, %s.", lead, a.object(x.key), words.Describe(a.Operation(x.Span))))
}
