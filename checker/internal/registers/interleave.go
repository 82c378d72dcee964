package registers

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"rift/checker/internal/breach"
	"rift/checker/internal/decode"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
)

// ambiguous reports whether a history has a cas, or reads that do not identify their writes.
func ambiguous(h history.History) bool {
	type write struct{ key, value string }
	written := make(map[write]int)
	open := make(map[int]write) // by process
	for i := range h {
		switch e := &h[i]; {
		case e.Nemesis():
		case e.F == "cas":
			return true
		case e.F == "write" && e.Type == history.Invoke:
			open[e.Process] = write{e.Key, decode.Text(e.Value)}
			written[open[e.Process]]++
		case e.F == "write" && e.Type == history.Fail:
			written[open[e.Process]]--
		}
	}
	for w, n := range written {
		if n > 1 || n > 0 && w.value == decode.Null {
			return true
		}
	}
	return false
}

// A step is a read, write or cas. Its values are numbered, separately for each key.
type step struct {
	timeline.Span
	process, key int32
	// the value that it needs, the one that a mismatched cas did not find, and the one that it
	// writes; or none
	needs, avoids, writes int32
	optional              bool // it is indeterminate
}

const none int32 = -1

// interleaving searches for an order of steps that preserves each process's order. It works on any
// values, and takes exponential time at worst. As with unique values, no step may see a write that
// was invoked after the step had completed.
type interleaving struct {
	timeline.View
	position
	steps     []step
	sequences [][]int32 // process -> its steps
	next      []int     // process -> how many of them are placed
	nulls     []int32   // key -> its initial value
	// value -> how many steps that are not placed must see it, and how many may write it
	demand, supply []int
	left           int // steps that must still be placed
	trail          []placed
	dead           map[timeline.Fingerprint]bool
	budget         int
	fewest         int     // the least that left has been at a dead end
	stuck          []int32 // the steps that could not come next then
}

// search is Check for a history with cas or repeated values.
func (s Sequential) search(ctx context.Context, h history.History, b *breach.List) verdict.Result {
	r := verdict.Result{Checker: "sequential", Category: verdict.Data, Method: "searches for a total order"}
	in := &interleaving{View: timeline.View{Events: h}, dead: make(map[timeline.Fingerprint]bool)}
	spans, err := in.Spans()
	if err == nil {
		err = in.read(spans)
	}
	if err != nil {
		return breach.Unreadable(r, err)
	}
	r.Counts = map[string]int{verdict.CountOperations: len(spans), verdict.CountKeys: len(in.holds), "processes": len(in.sequences)}
	if in.addUnwritten(b); b.Settle(&r) {
		return r
	}
	total := in.left
	in.budget, in.fewest = s.steps(len(in.steps)), total+1
	switch found := in.extend(ctx); {
	case found && !in.shared():
		r.Summary = nothingShared
	case found:
		breach.Pass(&r, "The history is sequentially consistent: one order of %s explains every response.", words.Count(len(in.trail), "operation"))
	case ctx.Err() != nil:
		r.Summary = "The check was interrupted before it found an order."
	case in.budget < 0:
		if in.addUnexplained(b); !b.Settle(&r) {
			r.Summary = fmt.Sprintf("The search found neither a valid order nor a contradiction within %s steps.", words.Thousands(s.steps(len(in.steps))))
		}
	default:
		ops := lists.Map(in.stuck, func(i int32) history.Operation { return in.Operation(in.steps[i].Span) })
		b.Add(nonsequential, ops, "No order of the %s that preserves process order explains every response. "+
			"After %s of them, whichever comes next leaves a response unexplained.", words.Count(total, "operation"), words.Thousands(total-in.fewest))
		b.Settle(&r)
	}
	return r
}

// read parses the operations that have or may have an effect, or that saw a value.
func (in *interleaving) read(spans []timeline.Span) error {
	keys, processes, values := make(map[string]int32), make(map[int]int32), make(map[keyValue]int32)
	for _, span := range spans {
		o := in.Operation(span)
		s := step{Span: span, key: timeline.Number(keys, o.Key), needs: none, avoids: none, writes: none, optional: o.Type == history.Info}
		value := func(text string) int32 { return timeline.Number(values, keyValue{s.key, text}) }
		if int(s.key) == len(in.holds) {
			in.holds, in.nulls = append(in.holds, initial), append(in.nulls, value(decode.Null))
		}
		switch {
		case o.F != "read" && o.F != "write" && o.F != "cas":
			return decode.UnknownFunction(o.F, "read", "write", "cas")
		case o.F == "read" && o.Type == history.OK:
			s.needs = value(decode.Text(o.Output))
		case o.F == "write" && o.Type != history.Fail:
			s.writes = value(decode.Text(o.Input))
		case o.F == "cas" && (o.Type != history.Fail || decode.Observes(o)):
			from, to, err := decode.Pair(o.Input)
			if err != nil {
				return decode.BadValue(o, err)
			}
			if o.Type == history.Fail {
				s.avoids = value(from)
			} else {
				s.needs, s.writes = value(from), value(to)
			}
		default:
			continue
		}
		if s.optional {
			s.End = timeline.Never
		}
		if s.process = timeline.Number(processes, o.Process); int(s.process) == len(in.sequences) {
			in.sequences = append(in.sequences, nil)
		}
		in.sequences[s.process] = append(in.sequences[s.process], int32(len(in.steps)))
		in.steps = append(in.steps, s)
	}
	in.next = make([]int, len(in.sequences))
	in.demand, in.supply = make([]int, len(values)), make([]int, len(values))
	for _, s := range in.steps {
		in.count(s, 1)
	}
	return nil
}

// addUnwritten reports the steps that saw a value which no step writes.
func (in *interleaving) addUnwritten(b *breach.List) {
	for _, s := range in.steps {
		if !s.optional && s.needs != none && s.needs != in.nulls[s.key] && in.supply[s.needs] == 0 {
			o := in.Operation(s.Span)
			b.Add(breach.PhantomValue, []history.Operation{o}, "%s, but no write of the value that it saw can have taken effect.", words.Describe(o))
		}
	}
}

// addUnexplained reports the steps that saw a value which no write can have left for them: each
// write of it was invoked after the step, or came before another value in the step's own process.
// That takes one pass, so it still works if the search has given up.
func (in *interleaving) addUnexplained(b *breach.List) {
	invoked := make([][]int32, len(in.supply)) // value -> the invocations of its writes
	for _, s := range in.steps {
		if s.writes != none {
			invoked[s.writes] = append(invoked[s.writes], s.Start)
		}
	}
	for _, sequence := range in.sequences {
		last := make(map[int32]step) // key -> the process's latest step that shows its value
		own := make(map[int32]int)   // value -> the process's writes of it so far
		for _, i := range sequence {
			s := in.steps[i]
			if s.optional || s.avoids != none {
				continue
			}
			earlier, shown := last[s.key]
			if last[s.key] = s; s.writes != none {
				own[s.writes]++
			}
			if s.needs == none || shown && earlier.leaves() == s.needs || !shown && s.needs == in.nulls[s.key] {
				continue
			}
			if writes, _ := slices.BinarySearch(invoked[s.needs], s.End); writes > own[s.needs] {
				continue
			}
			if o := in.Operation(s.Span); shown {
				before := in.Operation(earlier.Span)
				b.Add(nonsequential, []history.Operation{before, o}, "%s, but no write can have stored the value that it saw since %s.", words.Describe(o), words.Describe(before))
			} else {
				b.Add(nonsequential, []history.Operation{o}, "%s, but no write of the value that it saw had been invoked.", words.Describe(o))
			}
		}
	}
}

// leaves returns the value that the key holds after a step which has taken effect.
func (s step) leaves() int32 {
	if s.writes != none {
		return s.writes
	}
	return s.needs
}

// count adds a step to those that are not placed, or removes it.
func (in *interleaving) count(s step, by int) {
	if s.writes != none {
		in.supply[s.writes] += by
	}
	if !s.optional {
		in.left += by
		if s.needs != none {
			in.demand[s.needs] += by
		}
	}
}

// fits reports whether a step can come next.
func (in *interleaving) fits(s step) bool {
	value, written := in.nulls[s.key], int32(-1)
	if w := in.holds[s.key]; w != initial {
		value, written = in.steps[w].writes, in.steps[w].Start
	}
	if s.needs != none && s.needs != value || s.avoids == value || (s.needs != none || s.avoids != none) && written > s.End {
		return false
	}
	others := in.demand[value] // the other steps that need the current value
	if s.needs == value && !s.optional {
		others--
	}
	return s.writes == none || others == 0 || in.supply[value] > 0
}

// extend completes the order and returns true, or leaves it as it was. A step that writes nothing
// is placed as soon as it fits, which is always safe. Writes are tried in order of completion.
func (in *interleaving) extend(ctx context.Context) bool {
	before := len(in.trail)
	var options, next []int32
	for p := range in.sequences {
		for _, i := range in.sequences[p][in.next[p]:] {
			if s := in.steps[i]; s.writes != none || !in.fits(s) {
				next = append(next, i)
				break
			}
			in.place(i)
		}
	}
	if in.left == 0 {
		return true
	}
	if in.budget -= 1 + len(in.sequences)/64; ctx.Err() != nil { // many processes make a step slow
		in.budget = -1
	}
	if state := in.state; !in.dead[state] {
		in.dead[state] = true
		options = slices.DeleteFunc(slices.Clone(next), func(i int32) bool { return !in.fits(in.steps[i]) })
		if len(options) == 0 && in.left < in.fewest {
			in.fewest, in.stuck = in.left, next
		}
	}
	slices.SortStableFunc(options, func(a, b int32) int { return cmp.Compare(in.rank(a), in.rank(b)) })
	for _, i := range options {
		if in.budget < 0 {
			break
		}
		if in.place(i); in.extend(ctx) {
			return true
		}
		in.takeBack()
	}
	for len(in.trail) > before {
		in.takeBack()
	}
	return false
}

// rank orders the writes to try: by completion, with indeterminate ones last unless they are the
// only source of a value that is needed.
func (in *interleaving) rank(i int32) int32 {
	s := in.steps[i]
	if s.optional && in.demand[s.writes] > 0 && in.supply[s.writes] == 1 {
		return s.Start
	}
	return s.End
}

func (in *interleaving) place(i int32) {
	s := in.steps[i]
	in.trail = append(in.trail, placed{i, in.holds[s.key]})
	in.next[s.process]++
	in.count(s, -1)
	in.state = in.state.Toggle(i)
	if s.writes != none {
		in.hold(s.key, i)
	}
}

// takeBack removes the last step from the order.
func (in *interleaving) takeBack() {
	last := in.trail[len(in.trail)-1]
	s := in.steps[last.access]
	in.trail = in.trail[:len(in.trail)-1]
	in.next[s.process]--
	in.count(s, 1)
	in.state = in.state.Toggle(last.access)
	in.hold(s.key, last.held)
}

// shared reports whether a step in the order saw the write of another process.
func (in *interleaving) shared() bool {
	return slices.ContainsFunc(in.trail, func(t placed) bool {
		s := in.steps[t.access]
		return !s.optional && s.needs != none && t.held != initial && in.steps[t.held].process != s.process
	})
}
