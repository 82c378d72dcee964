package objects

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
)

// EventualCounter checks an eventually consistent counter, as Maelstrom does. "add" takes an
// integer (null means 1). "final-read" must return the sum of all acknowledged adds and some of the
// indeterminate ones; "read" may return anything.
//
// If a counter has no final reads, each process's last read after the last add stands in for them.
// Such a read may merely lag, so a wrong one makes the verdict unknown.
type EventualCounter struct{}

const wrongFinalSum = "wrong-final-sum"

// Check implements Checker.
func (EventualCounter) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "eventual-counter", Category: verdict.Data, Method: "compares the final reads with all possible sums"}
	v := timeline.View{Events: h}
	all, err := v.Spans()
	if err != nil {
		return breach.Unreadable(r, err)
	}
	b := breach.New(breach.Guarantee{
		Kind: wrongFinalSum, Breaks: breach.Results, Rule: "A final read is the sum of all acknowledged adds and some of the indeterminate ones.",
	})
	reads, doubt := 0, ""
	for _, object := range v.Objects(all) {
		c, err := readEventualCounter(v, object.Spans)
		if err != nil {
			return breach.Unreadable(r, err)
		}
		reads += len(c.reads)
		doubt = cmp.Or(doubt, c.check(v, b))
	}
	r.Counts = map[string]int{verdict.CountOperations: len(all), "final_reads": reads}
	switch {
	case b.Settle(&r):
	case doubt != "" || reads == 0:
		r.Summary = cmp.Or(doubt, "No counter was read, so nothing was tested.")
	default:
		breach.Pass(&r, "%s a possible sum of the adds.", words.All(reads, "final read", "was", "were"))
	}
	return r
}

// eventualCounter is the history of one counter.
type eventualCounter struct {
	acknowledged  int // their sum
	indeterminate []int
	reads         []counterRead // the final ones
	marked        bool          // the history says that they are final
}

func readEventualCounter(v timeline.View, spans []timeline.Span) (c eventualCounter, err error) {
	var late []counterRead // since the last add
	lastAdd := int32(-1)
	for _, s := range spans {
		o, n := v.Operation(s), 0
		switch o.F {
		case "add", "increment":
			n, err = decode.Whole(o.Input, 1)
			switch o.Type {
			case history.OK:
				c.acknowledged, lastAdd = c.acknowledged+n, max(lastAdd, s.End)
			case history.Info:
				c.indeterminate, lastAdd = append(c.indeterminate, n), max(lastAdd, s.Start)
			}
		case "read", "final-read":
			c.marked = c.marked || o.F == "final-read"
			if o.Type != history.OK {
				continue
			}
			if n, err = decode.Whole(o.Output, 0); o.F == "read" {
				late = append(late, counterRead{s, n})
			} else {
				c.reads = append(c.reads, counterRead{s, n})
			}
		default:
			err = decode.UnknownFunction(o.F, "add", "increment", "read", "final-read")
		}
		if err != nil {
			return c, decode.BadValue(o, err)
		}
	}
	seen := make(map[int]bool)
	for _, read := range slices.Backward(late) {
		if process := v.Events[read.Start].Process; !c.marked && read.Start > lastAdd && !seen[process] {
			seen[process], c.reads = true, append(c.reads, read)
		}
	}
	return c, nil
}

// check adds the wrong final reads to b. It returns why the counter cannot be called valid, or "".
func (c eventualCounter) check(v timeline.View, b *breach.List) (doubt string) {
	if len(c.reads) == 0 {
		return "A counter has no final read, so its sum was not tested."
	}
	sums, exact := possibleSums(c.acknowledged, c.indeterminate)
	for _, read := range c.reads {
		at, _ := slices.BinarySearchFunc(sums, read.sum, func(s sumRange, n int) int { return cmp.Compare(s.high, n) })
		if at < len(sums) && sums[at].low <= read.sum {
			continue
		}
		o := v.Operation(read.Span)
		what := fmt.Sprintf("%s returned %d in its final read %s, but the possible sums are: %s.",
			words.Who(o), read.sum, words.At(o.Completed), words.Few(len(sums), func(i int) string { return sums[i].String() }))
		if c.marked {
			b.Add(wrongFinalSum, []history.Operation{o}, "%s", what)
		} else {
			doubt = what + ` It may only have lagged: mark the reads that follow convergence with "final": true.`
		}
	}
	if !exact {
		return cmp.Or(doubt, "The indeterminate adds allow too many sums to list, so only the bounds were checked.")
	}
	return doubt
}

// sumRange is the integers from low to high, inclusive.
type sumRange struct{ low, high int }

func (s sumRange) String() string {
	if s.low == s.high {
		return fmt.Sprint(s.low)
	}
	return fmt.Sprintf("%d to %d", s.low, s.high)
}

// The budget of possibleSums, in ranges: at once, and in total.
const (
	maxSumRanges = 1 << 20
	maxSumSteps  = 1 << 26
)

// possibleSums returns base plus the sum of each subset of amounts, as sorted, disjoint ranges. If
// that exceeds the budget, it returns one range that covers them all.
func possibleSums(base int, amounts []int) (sums []sumRange, exact bool) {
	// Leaving out a negative amount is like adding its opposite.
	sizes, total := make([]int, len(amounts)), 0
	for i, n := range amounts {
		base, sizes[i] = base+min(n, 0), max(n, -n)
		total += sizes[i]
	}
	slices.Sort(sizes) // small amounts fill the gaps early
	sums = []sumRange{{base, base}}
	var next []sumRange
	steps := 0
	for _, n := range sizes {
		if steps += len(sums); steps > maxSumSteps || len(sums) > maxSumRanges {
			return []sumRange{{base, base + total}}, false
		}
		next = next[:0]
		for without, with := 0, 0; with < len(sums); {
			s := sumRange{sums[with].low + n, sums[with].high + n}
			if without < len(sums) && sums[without].low <= s.low {
				s = sums[without]
				without++
			} else {
				with++
			}
			if last := len(next) - 1; last >= 0 && s.low <= next[last].high+1 {
				next[last].high = max(next[last].high, s.high)
			} else {
				next = append(next, s)
			}
		}
		sums, next = next, sums
	}
	return sums, true
}
