package registers

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sort"
	"strconv"
	"time"

	"rift/checker/internal/breach"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// StaleBound checks that reads of registers are never staler than Bound. This is Δ-atomicity, as in
// Golab, Li and Shah, "Analyzing consistency properties for fun and profit", PODC 2011.
//
// A write is definitely in effect once it is acknowledged or read. One write is newer than another
// if it began when the other was in effect. A read's staleness is the time from when a newer write
// was in effect until the read began. Values must be unique per key. The result always reports the
// observed staleness. The verdict is unknown if the history could not have revealed a staler read.
// It takes O(n log n) time.
type StaleBound struct {
	Bound time.Duration // 0: reads are never stale
}

const tooStale = "too-stale"

// Check implements Checker.
func (c StaleBound) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "stale-bound", Category: verdict.Data, Method: "compares each read with the writes that were definitely newer"}
	b := breach.New(append([]breach.Guarantee{{Kind: tooStale, Breaks: breach.Reads, Rule: fmt.Sprintf("A read is at most %s stale.", words.Lasting(c.Bound))}},
		breach.SoundReads...)...)
	a, err := readAccesses(h, b)
	if err != nil {
		return breach.Unreadable(r, err)
	}
	f := newFreshness(a, false)
	var ages []time.Duration
	for i, x := range a.all {
		if x.write {
			continue
		}
		newer, since := f.overtaken(int32(i))
		if newer == initial {
			ages = append(ages, 0)
			continue
		}
		age := a.Events[x.Start].Time - a.Events[since].Time
		ages = append(ages, age)
		if age > c.Bound && b.Wants(tooStale) {
			f.addOvertaken(b, tooStale, int32(i), fmt.Sprintf("the read was %.3f s stale, and the limit is %.3f s", age.Seconds(), c.Bound.Seconds()))
		}
	}
	slices.Sort(ages)
	stale := len(ages) - sort.Search(len(ages), func(i int) bool { return ages[i] > 0 })
	r.Counts = map[string]int{verdict.CountOperations: a.total, verdict.CountKeys: len(a.keys), "reads": a.reads, "stale_reads": stale}
	if len(ages) > 0 {
		r.Table = &verdict.Table{Columns: []string{"reads", "stale", "95 %", "99 %", "stalest"}, Rows: [][]string{
			append([]string{strconv.Itoa(len(ages)), strconv.Itoa(stale)}, words.Quantiles(ages, 0.95, 0.99, 1)...),
		}}
	}
	unseen := f.unseen(c.Bound)
	switch {
	case b.Settle(&r):
	case a.reads == 0 || a.reads == len(a.all):
		r.Summary = "The history lacks reads or writes, so nothing was tested."
	case unseen != "":
		r.Summary = unseen
	default:
		breach.Pass(&r, "No stale reads among %s.", words.Count(a.reads, "read"))
		if stale > 0 {
			r.Summary = fmt.Sprintf("Of %s, %s returned stale data, at most %s old; the limit is %s.",
				words.Count(a.reads, "read"), words.Thousands(stale), words.Lasting(ages[len(ages)-1]), words.Lasting(c.Bound))
		}
	}
	return r
}

// freshness determines which reads missed a newer write that was in effect when they began.
type freshness struct {
	*accesses
	// write -> the index of the completion by which it was definitely in effect
	done []int32
	// write -> the index from which reads must reflect it
	counts []int32
	writes [][]int32 // key -> its writes, by their invocations
	// key -> for each write, the first to be in effect among it and all later ones
	first [][]int32
}

// newFreshness computes when each write was definitely in effect: at its acknowledgement, or at the
// first read that returned it. With ackedOnly, reads are compared only with acknowledged writes.
func newFreshness(a *accesses, ackedOnly bool) *freshness {
	f := &freshness{accesses: a, done: make([]int32, len(a.all)), writes: make([][]int32, len(a.keys)), first: make([][]int32, len(a.keys))}
	for i, x := range a.all {
		if x.write {
			f.writes[x.key] = append(f.writes[x.key], int32(i))
			f.done[i] = timeline.Never
			if a.Outcome(x.Span) == history.OK {
				f.done[i] = x.End
			}
		}
	}
	f.counts = f.done
	if ackedOnly {
		f.counts = slices.Clone(f.done)
	}
	for _, x := range a.all {
		if !x.write && x.source != initial {
			f.done[x.source] = min(f.done[x.source], x.End)
		}
	}
	for key, writes := range f.writes {
		f.first[key] = slices.Clone(writes)
		for k := len(writes) - 2; k >= 0; k-- {
			if later := f.first[key][k+1]; f.counts[later] < f.counts[writes[k]] {
				f.first[key][k] = later
			}
		}
	}
	return f
}

// overtaken returns the first write to take effect that is newer than what the read saw and was in
// effect when the read began, with the index of the event that shows it. It returns initial if
// there is none.
func (f *freshness) overtaken(read int32) (newer, since int32) {
	x := f.all[read]
	from := int32(-1)
	if x.source != initial {
		from = f.done[x.source]
	}
	writes := f.writes[x.key]
	k := sort.Search(len(writes), func(k int) bool { return f.all[writes[k]].Start > from })
	if k == len(writes) {
		return initial, 0
	}
	newer = f.first[x.key][k]
	if since = f.counts[newer]; since >= x.Start {
		return initial, 0
	}
	return newer, since
}

// addOvertaken reports a stale read. how says what is wrong with it.
func (f *freshness) addOvertaken(b *breach.List, kind string, read int32, how string) {
	newer, _ := f.overtaken(read)
	x, w := f.all[read], f.all[newer]
	places := []int32{newer, read}
	seen := "acknowledged"
	if since := f.counts[newer]; since != w.End { // not its own completion, but that of a read
		k := slices.IndexFunc(f.all, func(y access) bool { return !y.write && y.source == newer && y.End == since })
		places = []int32{newer, int32(k), read}
		seen = "read"
	}
	if x.source != initial {
		places = append([]int32{x.source}, places...)
	}
	slices.SortFunc(places[:len(places)-1], cmp.Compare)
	o := f.Operation(x.Span)
	b.Put(kind, f.operations(places...), nil, fmt.Sprintf("%s returned %s for a read of %s that began %s, although the newer value %s had been %s %s: %s.",
		words.Who(o), f.value(x), f.object(x.key), words.At(o.Invoked), f.value(w), seen, words.At(f.Events[f.counts[newer]].Time), how))
}
