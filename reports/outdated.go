package reports

import (
	"encoding/json"
	"fmt"
	"slices"
	"sort"
	"time"

	"rift/checker"
	"rift/harness/history"
)

// outdated is an answer on a register that had certainly been overwritten before it was asked for.
// Checkers prove that a key has one, and explain a few keys. The report groups all of them.
type outdated struct {
	read, write int  // places of the answer, and of the acknowledged write that it misses
	lost        bool // nobody ever saw that write, and several nodes missed it for long
}

func (o outdated) kind() string {
	if o.lost {
		return "lost-write"
	}
	return "stale-read"
}

// isRegister reports whether all operations are those of registers.
func isRegister(ops []history.Operation) bool {
	return !slices.ContainsFunc(ops, func(o history.Operation) bool { return o.F != "read" && o.F != "write" && o.F != "cas" })
}

// register is what is known of one key's values.
type register struct {
	writer map[string]int // the place of the operation that wrote a value; many if there are several
	since  map[string]int // the event by which a value had certainly been there
	seen   map[string]bool
	acked  []int // places of acknowledged writes
	asked  []int // places of all answers that show a value
}

const many = -1

// outdatedAnswers finds all outdated answers, in the order of their invocations. It looks only at
// values that were written once.
func outdatedAnswers(ops []history.Operation) []outdated {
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
	var list []outdated
	for _, r := range keys {
		list = append(list, r.outdated(ops)...)
	}
	slices.SortFunc(list, func(a, b outdated) int { return a.read - b.read })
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
		r.asked = append(r.asked, at)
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

// written returns the event by which the value of an answer had certainly been written, for the
// only time. It is -1 for the null that is there at the beginning.
func (r *register) written(answer *history.Operation) (since int, ok bool) {
	v, _ := valuesOf(answer)
	writer, ok := r.writer[v]
	if !ok {
		return -1, v == "null"
	}
	return r.since[v], writer != many
}

func (r *register) outdated(ops []history.Operation) (list []outdated) {
	slices.SortFunc(r.acked, func(a, b int) int { return ops[a].End - ops[b].End })
	latest := make([]int, len(r.acked)) // of the writes up to here, the one that was invoked last
	for i, at := range r.acked {
		latest[i] = at
		if i > 0 {
			latest[i] = max(at, latest[i-1])
		}
	}
	missed := make(map[int]*misses) // by write
	for _, at := range r.asked {
		since, ok := r.written(&ops[at])
		before := sort.Search(len(r.acked), func(i int) bool { return ops[r.acked[i]].End >= ops[at].Index }) - 1
		if before < 0 || !ok {
			continue
		}
		if w := latest[before]; ops[w].Index > since {
			list = append(list, outdated{read: at, write: w})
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
		list[i].lost = !r.seen[v] && m.several && m.last-ops[o.write].Completed > soon
	}
	return list
}

// misses are the answers that missed a write.
type misses struct {
	node    string        // the first that did
	several bool          // whether others did as well
	last    time.Duration // when the last of them was asked
}

// length is how long the answer came after the write had begun. Short cases are clearer.
func (o outdated) length(ops []history.Operation) int64 {
	return int64(ops[o.read].Completed - ops[o.write].Invoked)
}

// anomaly explains an outdated answer as checkers do.
func (o outdated) anomaly(ops []history.Operation, rule string) checker.Anomaly {
	read, write := &ops[o.read], &ops[o.write]
	_, missed := valuesOf(write)
	got, _ := valuesOf(read)
	a := checker.Anomaly{
		Kind: o.kind(), Key: read.Key, Node: read.Node, Rule: rule, Ops: []int{write.Index, read.Index},
		Summary: fmt.Sprintf("%s answered %s to a %s on key %s; the %s began %s after %s was acknowledged by %s.",
			read.Node, got, read.F, read.Key, read.F, seconds(read.Invoked-write.Completed), missed, write.Node),
		Steps: []string{
			fmt.Sprintf("%s acknowledged %s (process %d, %s to %s).", write.Node, label(write), write.Process, moment(write.Invoked), moment(write.Completed)),
			fmt.Sprintf("%s answered %s to a %s (process %d, %s to %s).", read.Node, got, read.F, read.Process, moment(read.Invoked), moment(read.Completed)),
		},
	}
	if o.lost {
		a.Summary += fmt.Sprintf(" Nobody ever saw %s: the acknowledged write is lost.", missed)
	}
	return a
}

// passedOn returns the indexes of the missed writes that were not lost: a node other than the one
// that had acknowledged them showed them after the miss.
func passedOn(ops []history.Operation, stale []outdated) map[int]bool {
	missed := make(map[[2]string]outdated) // the last miss, by key and value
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
