package blame

import (
	"encoding/json"
	"fmt"
	"slices"
	"sort"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/prose"
)

// staleRead is a read (or a cas) of a register that returned a value which had certainly been
// overwritten before the read began. The checker explains only a few such keys; the report groups
// all of them.
type staleRead struct {
	read, write int  // positions of the read and of the acknowledged write that it missed
	lost        bool // no read ever saw that write, and several nodes kept missing it
}

func (o staleRead) kind() string {
	if o.lost {
		return "lost-write"
	}
	return "stale-read"
}

// isRegister reports whether all operations are register operations.
func isRegister(ops []history.Operation) bool {
	return !slices.ContainsFunc(ops, func(o history.Operation) bool { return o.F != "read" && o.F != "write" && o.F != "cas" })
}

// register holds what is known about one key's values.
type register struct {
	writer map[string]int // position of the operation that wrote a value, or many
	since  map[string]int // the event by which a value had certainly been written
	seen   map[string]bool
	acked  []int // positions of acknowledged writes
	reads  []int // positions of operations that returned a value
}

const many = -1

// staleReads finds all stale reads, in invocation order. It considers only values that were written
// once.
func staleReads(ops []history.Operation) []staleRead {
	keys := make(map[string]*register)
	for at := range ops {
		o := &ops[at]
		r := keys[o.Key]
		if r == nil {
			r = &register{writer: make(map[string]int), since: make(map[string]int), seen: make(map[string]bool)}
			keys[o.Key] = r
		}
		r.add(at, o)
	}
	var list []staleRead
	for _, r := range keys {
		list = append(list, r.stale(ops)...)
	}
	slices.SortFunc(list, func(a, b staleRead) int { return a.read - b.read })
	return list
}

func (r *register) add(at int, o *history.Operation) {
	was, is := valuesOf(o)
	if is != "" && o.Type != history.Fail {
		if _, again := r.writer[is]; again {
			r.writer[is] = many
		} else {
			r.writer[is] = at
		}
	}
	if o.Type != history.OK {
		return
	}
	for _, v := range []string{was, is} {
		if end, ok := r.since[v]; v != "" && (!ok || o.End < end) {
			r.since[v] = o.End
		}
	}
	if is != "" {
		r.acked = append(r.acked, at)
	}
	if was != "" {
		r.seen[was] = true
		r.reads = append(r.reads, at)
	}
}

// valuesOf returns the value that an operation saw, and the one that it wrote. Either may be
// empty.
func valuesOf(o *history.Operation) (was, is string) {
	switch o.F {
	case "read":
		if o.Output == nil {
			return "null", ""
		}
		return string(o.Output), ""
	case "write":
		return "", string(o.Input)
	}
	var in []json.RawMessage
	if json.Unmarshal(o.Input, &in) != nil || len(in) != 2 {
		return "", ""
	}
	return string(in[0]), string(in[1])
}

// written returns the event by which the value that a read returned had certainly been written, or
// -1 for the initial null. ok is false unless the value was written exactly once.
func (r *register) written(read *history.Operation) (since int, ok bool) {
	v, _ := valuesOf(read)
	writer, ok := r.writer[v]
	if !ok {
		return -1, v == "null"
	}
	return r.since[v], writer != many
}

func (r *register) stale(ops []history.Operation) (list []staleRead) {
	slices.SortFunc(r.acked, func(a, b int) int { return ops[a].End - ops[b].End })
	latest := make([]int, len(r.acked)) // of the writes up to here, the one that was invoked last
	for i, at := range r.acked {
		latest[i] = at
		if i > 0 {
			latest[i] = max(at, latest[i-1])
		}
	}
	missed := make(map[int]*misses) // by write
	for _, at := range r.reads {
		since, ok := r.written(&ops[at])
		before := sort.Search(len(r.acked), func(i int) bool { return ops[r.acked[i]].End >= ops[at].Index }) - 1
		if before < 0 || !ok {
			continue
		}
		if w := latest[before]; ops[w].Index > since {
			list = append(list, staleRead{read: at, write: w})
			if missed[w] == nil {
				missed[w] = &misses{node: ops[at].Node}
			}
			missed[w].several = missed[w].several || ops[at].Node != missed[w].node
			missed[w].last = ops[at].Invoked
		}
	}
	for i, o := range list {
		_, v := valuesOf(&ops[o.write])
		m := missed[o.write]
		list[i].lost = !r.seen[v] && m.several && m.last-ops[o.write].Completed > LossWindow
	}
	return list
}

// misses describes the reads that missed a write.
type misses struct {
	node    string        // the first node that missed it
	several bool          // whether other nodes missed it too
	last    time.Duration // when the last of the reads began
}

// length returns the time from the start of the write to the end of the read. Short examples are
// clearer.
func (o staleRead) length(ops []history.Operation) int64 {
	return int64(ops[o.read].Completed - ops[o.write].Invoked)
}

// anomaly explains a stale read the way a checker does.
func (o staleRead) anomaly(ops []history.Operation, rule string) checker.Anomaly {
	read, write := &ops[o.read], &ops[o.write]
	_, missed := valuesOf(write)
	got, _ := valuesOf(read)
	a := checker.Anomaly{
		Kind: o.kind(), Key: read.Key, Node: read.Node, Rule: rule, Ops: []int{write.Index, read.Index},
		Summary: fmt.Sprintf("%s returned %s for a %s of key %s; the %s began %s after %s acknowledged a write of %s.",
			read.Node, got, read.F, read.Key, read.F, prose.Seconds(read.Invoked-write.Completed), write.Node, missed),
		Steps: []string{
			fmt.Sprintf("%s acknowledged %s (process %d, %s to %s).",
				write.Node, prose.Label(write), write.Process, prose.Moment(write.Invoked), prose.Moment(write.Completed)),
			fmt.Sprintf("%s returned %s for a %s (process %d, %s to %s).",
				read.Node, got, read.F, read.Process, prose.Moment(read.Invoked), prose.Moment(read.Completed)),
		},
	}
	if o.lost {
		a.Summary += fmt.Sprintf(" No operation ever saw %s: the acknowledged write was lost.", missed)
	}
	return a
}

// replicatedWrites returns the indexes of the missed writes that were not lost: after the miss, a
// node other than the one that acknowledged the write returned its value.
func replicatedWrites(ops []history.Operation, stale []staleRead) map[int]bool {
	missed := make(map[[2]string]staleRead) // the last miss, by key and value
	for _, o := range stale {
		_, value := valuesOf(&ops[o.write])
		missed[[2]string{ops[o.write].Key, value}] = o
	}
	shown := make(map[int]bool)
	for at := range ops {
		o := &ops[at]
		if o.Type != history.OK {
			continue
		}
		value, _ := valuesOf(o)
		if m, ok := missed[[2]string{o.Key, value}]; ok && at > m.read && o.Node != ops[m.write].Node {
			shown[ops[m.write].Index] = true
		}
	}
	return shown
}

// countReads returns each node's number of register reads over the whole run, and how many of them
// missed an acknowledged write.
func countReads(ops []history.Operation, stale []staleRead) (reads, missed map[string]int) {
	reads, missed = make(map[string]int), make(map[string]int)
	for at := range ops {
		if o := &ops[at]; o.F == "read" && o.Type == history.OK {
			reads[o.Node]++
		}
	}
	for _, s := range stale {
		if o := &ops[s.read]; o.F == "read" && !s.lost {
			missed[o.Node]++
		}
	}
	return reads, missed
}
