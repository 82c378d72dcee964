package objects

import (
	"cmp"
	"context"
	"slices"
	"sort"

	"rift/checker/internal/breach"
	"rift/checker/internal/decode"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// CounterBounds checks that every read of a counter is within its bounds: at least the sum of the
// adds acknowledged before the read began, and at most the sum of those invoked before it ended.
// Negative amounts count the other way round. "add" or "increment" takes the amount (null means 1);
// if it returns a different number, that is the new sum, and is checked like a read. This is
// Jepsen's counter checker, per key and with negative amounts, in O(n log n) time. The Counter
// model checks linearizability, which costs more.
type CounterBounds struct{}

const (
	tooLow  = "too-low"
	tooHigh = "too-high"
)

// amount is what an operation adds, with the index from which it counts.
type amount struct {
	at  int32
	sum int // with all amounts before it
}

type amounts []amount

// counterOps holds the operations on one counter.
type counterOps struct {
	timeline.View
	reads                []counterRead
	ackedUp, askedUp     amounts // by their acknowledgement, by their invocation
	ackedDown, askedDown amounts
}

// counterRead is a response that includes the sum.
type counterRead struct {
	timeline.Span
	sum int
}

// Check implements Checker.
func (CounterBounds) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "counter-bounds", Category: verdict.Data, Method: "compares each read with the counter's lower and upper bounds"}
	v := timeline.View{Events: h}
	all, err := v.Spans()
	if err != nil {
		return breach.Unreadable(r, err)
	}
	b := breach.New(
		breach.Guarantee{Kind: tooLow, Breaks: breach.Results, Rule: "A read includes every add that was acknowledged before the read began."},
		breach.Guarantee{Kind: tooHigh, Breaks: breach.Results, Rule: "A read includes only adds that were invoked before the read ended."},
	)
	keys := v.Objects(all)
	reads, widest, exact := 0, 0, 0
	for _, o := range keys {
		c := counterOps{View: v}
		if err := c.take(o.Spans); err != nil {
			return breach.Unreadable(r, err)
		}
		reads += len(c.reads)
		for _, t := range c.reads {
			low, high := c.check(o.Key, t, b)
			widest = max(widest, high-low)
			if low == high {
				exact++
			}
		}
	}
	r.Counts = map[string]int{verdict.CountOperations: len(all), verdict.CountKeys: len(keys), "reads": reads, "exact": exact, "widest_bounds": widest}
	switch {
	case b.Settle(&r):
	case reads == 0:
		r.Summary = "No counter was ever read, so nothing was tested."
	default:
		breach.Pass(&r, "Every read was within its bounds (%s of %s); the bounds were exact for %s of them.",
			words.Count(reads, "read"), words.Count(len(keys), "counter"), words.Thousands(exact))
	}
	return r
}

// take parses a counter's operations.
func (c *counterOps) take(spans []timeline.Span) error {
	for _, s := range spans {
		o := c.Operation(s)
		var err error
		switch o.F {
		case "read":
			err = c.read(s, o)
		case "add", "increment":
			err = c.add(s, o)
		default:
			err = decode.UnknownFunction(o.F, "read", "add", "increment")
		}
		if err != nil {
			return decode.BadValue(o, err)
		}
	}
	for _, a := range []amounts{c.ackedUp, c.askedUp, c.ackedDown, c.askedDown} {
		slices.SortFunc(a, func(a, b amount) int { return cmp.Compare(a.at, b.at) })
		for i := 1; i < len(a); i++ {
			a[i].sum += a[i-1].sum
		}
	}
	return nil
}

func (c *counterOps) read(s timeline.Span, o history.Operation) error {
	if o.Type != history.OK {
		return nil
	}
	sum, err := decode.Whole(o.Output, 0)
	c.reads = append(c.reads, counterRead{s, sum})
	return err
}

func (c *counterOps) add(s timeline.Span, o history.Operation) error {
	if o.Type == history.Fail {
		return nil
	}
	n, err := decode.Whole(o.Input, 1)
	if err != nil {
		return err
	}
	acked, asked := &c.ackedUp, &c.askedUp
	if n < 0 {
		acked, asked = &c.ackedDown, &c.askedDown
	}
	*asked = append(*asked, amount{s.Start, n})
	if o.Type != history.OK {
		return nil
	}
	*acked = append(*acked, amount{s.End, n})
	if decode.Text(o.Output) != decode.Null && decode.Text(o.Output) != decode.Text(o.Input) {
		return c.read(s, o)
	}
	return nil
}

// before returns the sum of the amounts that count before an index.
func (a amounts) before(place int32) int {
	n := sort.Search(len(a), func(i int) bool { return a[i].at >= place })
	if n == 0 {
		return 0
	}
	return a[n-1].sum
}

// check checks one read against its bounds.
func (c *counterOps) check(key string, r counterRead, b *breach.List) (low, high int) {
	low = c.ackedUp.before(r.Start) + c.askedDown.before(r.End)
	high = c.askedUp.before(r.End) + c.ackedDown.before(r.Start)
	o := c.Operation(r.Span)
	name := named("counter", key)
	switch {
	case r.sum < low:
		b.Add(tooLow, []history.Operation{o}, "%s returned %d for %s %s, but it had been at least %d since %s: %d too low.",
			words.Who(o), r.sum, name, words.At(o.Completed), low, words.Seconds(o.Invoked), low-r.sum)
	case r.sum > high:
		b.Add(tooHigh, []history.Operation{o}, "%s returned %d for %s %s, but it could have been at most %d by then: %d too high.",
			words.Who(o), r.sum, name, words.At(o.Completed), high, r.sum-high)
	}
	return low, high
}
