package objects

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sort"

	"rift/checker/internal/breach"
	"rift/checker/internal/decode"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// MutualExclusion checks locks, one per key, in O(n log n) time. "acquire" and "release" work as
// for the OwnedMutex model. A lock is definitely held from the acknowledgement of an acquire until
// its holder invokes release, and no two such intervals may overlap. If acquires return fencing
// tokens, a later acquire must get a larger token, even if an earlier holder still believes that it
// has the lock. That is what protects the resource (Kleppmann, "How to do distributed locking",
// 2016).
type MutualExclusion struct {
	Fenced bool // acquires return fencing tokens
	Leased bool // locks expire, so holders may overlap and only the tokens are checked
}

const (
	twoHolders  = "two-holders"
	fenceReused = "fence-not-above"
)

// hold is an interval in which a lock was definitely held.
type hold struct {
	acquire timeline.Span
	until   int32 // the invocation of its release, or timeline.Never
	fence   int
}

// Check implements Checker.
func (c MutualExclusion) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "mutual-exclusion", Method: "compares the intervals in which a lock was definitely held, and their fencing tokens"}
	v := timeline.View{Events: h}
	all, err := v.Spans()
	if err != nil {
		return breach.Unreadable(r, err)
	}
	b := breach.New(
		breach.Guarantee{Kind: twoHolders, Breaks: breach.Results, Rule: "A lock has one holder at a time."},
		breach.Guarantee{Kind: fenceReused, Breaks: breach.Results, Rule: "Each acquisition of a lock gets a larger fencing token than all earlier ones."},
	)
	holds, handed := 0, 0
	locks := v.Objects(all)
	for _, o := range locks {
		held, err := c.holds(v, o.Spans)
		if err != nil {
			return breach.Unreadable(r, err)
		}
		holds += len(held)
		handed += max(0, len(held)-1)
		if !c.Leased {
			oneHolder(v, held, b)
		}
		if c.Fenced {
			fencesGrow(v, held, b)
		}
	}
	r.Counts = map[string]int{verdict.CountOperations: len(all), verdict.CountKeys: len(locks), "acquired": holds}
	switch {
	case b.Settle(&r):
	case handed == 0:
		r.Summary = "No lock was acquired more than once, so nothing was tested."
	default:
		breach.Pass(&r, "%s acquired %s", words.Were(len(locks), "lock"), words.Times(holds))
		if !c.Leased {
			r.Summary += ", never by two holders at once"
		}
		if c.Fenced {
			r.Summary += "; fencing tokens always increased"
		}
		r.Summary += "."
	}
	return r
}

// holds returns the intervals in which a lock was definitely held, sorted by their start.
func (c MutualExclusion) holds(v timeline.View, spans []timeline.Span) ([]hold, error) {
	var held []hold
	asked := make(map[string]releases) // by holder
	for _, s := range spans {
		o := v.Operation(s)
		switch {
		case o.F == "release":
			if o.Type != history.Fail {
				if o.Type == history.Info {
					s.End = timeline.Never
				}
				asked[decode.Holder(o)] = append(asked[decode.Holder(o)], s)
			}
		case o.F != "acquire":
			return nil, decode.BadValue(o, decode.UnknownFunction(o.F, "acquire", "release"))
		case o.Type == history.OK:
			h := hold{acquire: s}
			if c.Fenced {
				var err error
				if h.fence, err = decode.Whole(o.Output, 0); err != nil || h.fence < 1 {
					return nil, decode.BadValue(o, fmt.Errorf("invalid fencing token %s: must be a positive integer", decode.Text(o.Output)))
				}
			}
			held = append(held, h)
		}
	}
	for who := range asked {
		asked[who].sort()
	}
	for i := range held {
		held[i].until = asked[decode.Holder(v.Operation(held[i].acquire))].after(held[i].acquire)
	}
	slices.SortFunc(held, func(a, b hold) int { return cmp.Compare(a.acquire.End, b.acquire.End) })
	return held, nil
}

// releases holds one holder's releases that may have taken effect. After sort, they are ordered by
// completion, and each has the earliest invocation of itself and all later ones.
type releases []timeline.Span

func (r releases) sort() {
	slices.SortFunc(r, func(a, b timeline.Span) int { return cmp.Compare(a.End, b.End) })
	for i := len(r) - 2; i >= 0; i-- {
		r[i].Start = min(r[i].Start, r[i+1].Start)
	}
}

// after returns the earliest index at which a release may have undone the acquire.
func (r releases) after(acquire timeline.Span) int32 {
	i := sort.Search(len(r), func(i int) bool { return r[i].End > acquire.Start })
	if i == len(r) {
		return timeline.Never
	}
	return r[i].Start
}

// oneHolder finds acquires of a lock that was still held. Each acquire is compared with the earlier
// one that was held the longest.
func oneHolder(v timeline.View, held []hold, b *breach.List) {
	// Drop those that may have been released before their acquire was acknowledged.
	held = slices.DeleteFunc(slices.Clone(held), func(h hold) bool { return h.until < h.acquire.End })
	for i, longest := 1, 0; i < len(held); i++ {
		if first := held[longest]; first.until > held[i].acquire.End {
			one, two := v.Operation(first.acquire), v.Operation(held[i].acquire)
			lasted := "and never released it"
			if first.until != timeline.Never {
				lasted = fmt.Sprintf("and began to release it only %s", words.At(v.Events[first.until].Time))
			}
			again := decode.Holder(two) + " also acquired it"
			if decode.Holder(one) == decode.Holder(two) {
				again = "it acquired it again"
			}
			b.Add(twoHolders, []history.Operation{one, two}, "%s acquired %s on %s %s, %s; meanwhile %s, on %s %s.",
				words.Capital(decode.Holder(one)), named("lock", one.Key), words.Who(one), words.At(one.Completed),
				lasted, again, words.Who(two), words.At(two.Completed))
		}
		if held[i].until > held[longest].until {
			longest = i
		}
	}
}

// fencesGrow finds acquires whose token was issued before, or is not larger than that of an acquire
// acknowledged before they began.
func fencesGrow(v timeline.View, held []hold, b *breach.List) {
	later := slices.Clone(held)
	slices.SortFunc(later, func(a, b hold) int { return cmp.Compare(a.acquire.Start, b.acquire.Start) })
	given := make(map[int]hold)
	var largest hold
	n := 0
	for _, h := range later {
		for ; n < len(held) && held[n].acquire.End < h.acquire.Start; n++ {
			if held[n].fence > largest.fence {
				largest = held[n]
			}
		}
		rival, reused := given[h.fence]
		given[h.fence] = h
		if largest.fence >= h.fence {
			rival, reused = largest, true
		}
		if reused {
			one, two := v.Operation(rival.acquire), v.Operation(h.acquire)
			b.Add(fenceReused, []history.Operation{one, two}, "%s got fencing token %d for %s %s, although %s got %d %s.",
				words.Capital(decode.Holder(two)), h.fence, named("lock", two.Key), words.At(two.Completed),
				decode.Holder(one), rival.fence, words.At(one.Completed))
		}
	}
}

// named returns the name of an object: "lock m", or "the lock" without a key.
func named(noun, key string) string {
	if key == "" {
		return "the " + noun
	}
	return noun + " " + key
}
