package objects

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"rift/checker/internal/breach"
	"rift/checker/internal/decode"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// TTL checks keys with a time to live. "put-ttl" takes [value, TTL], with values unique per key;
// "read" returns the value or null.
//
//   - A read may return null only if nothing was put, or if the last put may have expired: its TTL
//     has passed since its invocation.
//   - A value that has expired or was replaced never comes back.
//   - A read's input may give the time since the last fault. It must then not return a value that
//     should have expired more than Bound ago.
//
// It takes O(n·p) time for p puts per key.
type TTL struct {
	Bound time.Duration // how long a key may outlive its TTL while no fault is active
}

// The anomalies of keys that expire.
const (
	expiredEarly = "expired-early"
	cameBack     = "came-back"
	neverExpired = "never-expired"
	replacedRead = "replaced"
)

func (c TTL) guarantees() []breach.Guarantee {
	return append([]breach.Guarantee{
		{Kind: expiredEarly, Breaks: breach.Results, Rule: "A key does not expire before its TTL."},
		{Kind: cameBack, Breaks: breach.Results, Rule: "An expired key stays absent until it is put again."},
		{Kind: neverExpired, Breaks: breach.Results, Rule: fmt.Sprintf("While no fault is active, a key expires at most %s after its TTL.", words.Lasting(c.Bound))},
		{Kind: replacedRead, Breaks: breach.Reads, Rule: "A read never returns a value that was replaced before the read began."},
	}, breach.Breaking(breach.Results, breach.SoundReads)...)
}

// Check implements Checker.
func (c TTL) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "ttl", Method: "compares each read with the puts that could explain it"}
	v := timeline.View{Events: h}
	all, err := v.Spans()
	if err != nil {
		return breach.Unreadable(r, err)
	}
	b := breach.New(c.guarantees()...)
	total := ttlCounts{}
	objects := v.Objects(all)
	for _, o := range objects {
		k, err := readTTLKey(v, o)
		if err != nil {
			return breach.Unreadable(r, err)
		}
		k.check(b, c.Bound, &total)
	}
	r.Counts = map[string]int{
		verdict.CountOperations: len(all), verdict.CountKeys: len(objects),
		"acknowledged": total.acked, "reads_alive": total.alive, "reads_gone": total.gone, "reads_settled": total.settled,
	}
	switch {
	case b.Settle(&r):
	case total.alive == 0 || total.gone == 0 || total.settled == 0:
		r.Summary = fmt.Sprintf("Too little was tested: keys were read %s before their TTL, %s after expiring, and %s at the end; all three are needed.",
			words.Count(total.alive, "time"), words.Count(total.gone, "time"), words.Count(total.settled, "time"))
	default:
		breach.Pass(&r, "No key expired early or late, over %s: %s found a live key, and %s an expired one.",
			words.Count(total.acked, "put"), words.Count(total.alive, "read"), words.Thousands(total.gone))
	}
	return r
}

// ttlCounts counts what was tested.
type ttlCounts struct {
	acked   int // puts
	alive   int // reads of a key before its TTL
	gone    int // reads of an expired key
	settled int // reads at the end
}

// ttlPut is one put.
type ttlPut struct {
	timeline.Span
	value string
	ttl   time.Duration
	over  time.Duration // its completion time, or history.Never
}

// ttlRead is a successful read.
type ttlRead struct {
	timeline.Span
	value   string
	settled time.Duration // the time since the last fault; 0: not given
}

// ttlKey holds the operations on one key.
type ttlKey struct {
	timeline.View
	key   string
	puts  []ttlPut                 // by their invocations, without those that failed
	reads []ttlRead                // by their invocations
	fails map[string]timeline.Span // value -> its put, which failed
}

// readTTLKey reads a key's operations.
func readTTLKey(v timeline.View, o timeline.Object) (k ttlKey, err error) {
	k = ttlKey{View: v, key: o.Key, fails: make(map[string]timeline.Span)}
	seen := make(map[string]bool)
	for _, s := range o.Spans {
		switch f := v.Events[s.Start].F; f {
		case "read":
			err = k.addRead(s)
		case "put-ttl":
			err = k.addPut(s, seen)
		default:
			return k, decode.UnknownFunction(f, "read", "put-ttl")
		}
		if err != nil {
			return k, decode.BadValue(v.Operation(s), err)
		}
	}
	return k, nil
}

func (k *ttlKey) addRead(s timeline.Span) error {
	if k.Outcome(s) != history.OK {
		return nil
	}
	r := ttlRead{Span: s, value: decode.Text(k.Events[s.End].Value)}
	if in := k.Events[s.Start].Value; decode.Text(in) != decode.Null {
		if err := json.Unmarshal(in, (*history.Duration)(&r.settled)); err != nil {
			return fmt.Errorf("invalid value %s: must be a duration or null", decode.Text(in))
		}
	}
	k.reads = append(k.reads, r)
	return nil
}

// addPut records a put. seen holds the values put before.
func (k *ttlKey) addPut(s timeline.Span, seen map[string]bool) error {
	in := k.Events[s.Start].Value
	var pair [2]json.RawMessage
	var ttl history.Duration
	if json.Unmarshal(in, &pair) != nil || json.Unmarshal(pair[1], &ttl) != nil || ttl <= 0 {
		return fmt.Errorf("invalid value %s: must be [value, duration]", decode.Text(in))
	}
	p := ttlPut{Span: s, value: decode.Text(pair[0]), ttl: time.Duration(ttl), over: k.Operation(s).Completed}
	if seen[p.value] || p.value == decode.Null {
		return fmt.Errorf("invalid value %s: must be non-null and unique for key %s", p.value, k.key)
	}
	seen[p.value] = true
	switch k.Outcome(s) {
	case history.Fail:
		k.fails[p.value] = s
		return nil
	case history.Info:
		p.End = timeline.Never // it may take effect at any time
	}
	k.puts = append(k.puts, p)
	return nil
}

// check checks every read against the puts, and adds what it has tested to n.
func (k ttlKey) check(b *breach.List, bound time.Duration, n *ttlCounts) {
	for _, p := range k.puts {
		if p.End != timeline.Never {
			n.acked++
		}
	}
	empty := newEmptyReads(k.reads)
	for _, r := range k.reads {
		if r.settled > 0 {
			n.settled++
		}
		gone := empty.before(r.Start)
		switch {
		case r.value != decode.Null:
			if k.present(b, r, gone, bound) {
				n.alive++
			}
		case k.absent(b, r):
			n.gone++
		}
	}
}

// emptyReads are reads that found nothing, by their completions.
type emptyReads struct {
	rest   []ttlRead
	latest *ttlRead // of those before the rest, the one that began last
}

func newEmptyReads(reads []ttlRead) *emptyReads {
	empty := slices.DeleteFunc(slices.Clone(reads), func(r ttlRead) bool { return r.value != decode.Null })
	slices.SortFunc(empty, func(a, b ttlRead) int { return cmp.Compare(a.End, b.End) })
	return &emptyReads{rest: empty}
}

// before returns the last read to begin among those that ended before an index, or nil. The index
// must not decrease between calls.
func (e *emptyReads) before(place int32) *ttlRead {
	for ; len(e.rest) > 0 && e.rest[0].End < place; e.rest = e.rest[1:] {
		if r := &e.rest[0]; e.latest == nil || r.Start > e.latest.Start {
			e.latest = r
		}
	}
	return e.latest
}

// replacing returns the last put to begin among those acknowledged before the read began, or -1.
// Any put that ended before that one began was definitely replaced.
func (k ttlKey) replacing(r ttlRead) int {
	best := -1
	for i, p := range k.puts {
		if p.End < r.Start {
			best = i // they are in the order of their invocations
		}
	}
	return best
}

// absent checks a read that returned null. It reports whether a value must have expired.
func (k ttlKey) absent(b *breach.List, r ttlRead) (gone bool) {
	last := k.replacing(r)
	if last < 0 {
		return false
	}
	for _, p := range k.puts {
		if p.Start < r.End && p.End >= k.puts[last].Start && k.Events[p.Start].Time+p.ttl <= k.Events[r.End].Time {
			return true
		}
	}
	p := k.puts[last]
	b.Add(expiredEarly, []history.Operation{k.Operation(p.Span), k.Operation(r.Span)},
		"%s found %s absent in a read that ended %s, although %s had been put with a TTL of %s only %s earlier.",
		words.Who(k.Operation(r.Span)), k.name(), words.At(k.Events[r.End].Time), p.value, words.Lasting(p.ttl),
		words.Lasting(k.Events[r.End].Time-k.Events[p.Start].Time))
	return false
}

// present checks a read that returned a value. It reports whether the value could not have expired
// yet. gone is an earlier read that returned null, or nil.
func (k ttlKey) present(b *breach.List, r ttlRead, gone *ttlRead, bound time.Duration) (due bool) {
	i := slices.IndexFunc(k.puts, func(p ttlPut) bool { return p.value == r.value })
	o := k.Operation(r.Span)
	if i < 0 {
		if f, ok := k.fails[r.value]; ok {
			b.Add(breach.DirtyRead, []history.Operation{k.Operation(f), o}, "%s returned %s for a read of %s, although its only put failed with %q.",
				words.Who(o), r.value, k.name(), k.Operation(f).Error)
		} else {
			b.Add(breach.PhantomValue, []history.Operation{o}, "%s returned %s for a read of %s, a value that was never put.", words.Who(o), r.value, k.name())
		}
		return false
	}
	p := k.puts[i]
	put := k.Operation(p.Span)
	switch last := k.replacing(r); {
	case p.Start > r.End:
		b.Add(breach.FutureRead, []history.Operation{put, o}, "%s returned %s for a read of %s that ended before its put was invoked.",
			words.Who(o), r.value, k.name())
	case last >= 0 && p.End < k.puts[last].Start:
		b.Add(replacedRead, []history.Operation{put, k.Operation(k.puts[last].Span), o},
			"%s returned %s for a read of %s that began %s, although %s had already replaced it.",
			words.Who(o), r.value, k.name(), words.At(o.Invoked), k.puts[last].value)
	case gone != nil && p.End < gone.Start:
		b.Add(cameBack, []history.Operation{put, k.Operation(gone.Span), o},
			"%s returned %s for a read of %s that began %s, although a read that ended %s had found it expired.",
			words.Who(o), r.value, k.name(), words.At(o.Invoked), words.At(k.Events[gone.End].Time))
	case min(r.settled, o.Invoked-p.over) >= p.ttl+bound:
		b.Add(neverExpired, []history.Operation{put, o},
			"%s returned %s for a read of %s after %s without faults, although its TTL was %s, plus a grace period of %s.",
			words.Who(o), r.value, k.name(), words.Lasting(r.settled), words.Lasting(p.ttl), words.Lasting(bound))
	}
	return p.End < r.Start && k.Events[r.End].Time < k.Events[p.Start].Time+p.ttl
}

func (k ttlKey) name() string { return "key " + k.key }
