package objects

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sort"

	"rift/checker/internal/breach"
	"rift/checker/internal/decode"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Revisions checks a store that numbers its changes:
//
//   - "revise" writes a unique value to some keys, and returns one revision for all of them.
//   - "read-at" returns all keys as of a revision, or of the latest one if its input is null.
//   - "watch" returns all changes between two revisions.
//   - "compact" discards old revisions, which must not change any response.
//
// All responses must agree on one sequence of changes, and each must contain exactly its part of
// it, however old. It takes O(n log n) time, plus n times the size of the responses.
type Revisions struct {
	Watched bool // the workload tests watches rather than reads
	// PerKey lets changes to different keys share a revision, and be numbered out of real-time
	// order.
	PerKey bool
}

// The anomalies of revisions.
const (
	movedChange    = "moved-change"
	sharedRevision = "shared-revision"
	revisionBack   = "revision-back"
	missedChange   = "missed-change"
	earlyChange    = "early-change"
	wrongVersion   = "wrong-version"
	missedEvent    = "missed-event"
	strayEvent     = "stray-event"
)

var revisionGuarantees = append([]breach.Guarantee{
	{Kind: missedChange, Breaks: breach.Results, Rule: "A read at a revision includes every change up to that revision."},
	{Kind: missedEvent, Breaks: breach.Results, Rule: "A watch delivers every change in the revisions that it covers."},
	{Kind: earlyChange, Breaks: breach.Results, Rule: "A read at a revision includes no later change."},
	{Kind: strayEvent, Breaks: breach.Results, Rule: "A watch delivers each change once, in revision order, and only for the revisions that it covers."},
	{Kind: movedChange, Breaks: breach.Results, Rule: "A change has a single revision, the same for all of its keys and in every response."},
	{Kind: sharedRevision, Breaks: breach.Results, Rule: "Different changes have different revisions."},
	{Kind: revisionBack, Breaks: breach.Results, Rule: "After a change is acknowledged, later changes get higher revisions, and later reads see no lower one."},
	{Kind: wrongVersion, Breaks: breach.Results, Rule: "A key's version is the number of times it has been written."},
}, breach.Breaking(breach.Results, breach.SoundReads)...)

// revision is one change, as far as it is known.
type revision struct {
	timeline.Span
	value  string
	keys   []string
	failed bool
	number uint64        // 0: not reported
	told   timeline.Span // the first operation that reported the number
}

// keyChange is a change of a key, as a read or a watch returns it.
type keyChange struct {
	Key      string          `json:"key"`
	Value    json.RawMessage `json:"value"`
	Revision uint64          `json:"revision"`
	Version  uint64          `json:"version"`
}

// revisionAnswer is the response to a read or a watch: the state at revision To, or the changes
// from revision From to To.
type revisionAnswer struct {
	timeline.Span
	newest bool
	From   uint64      `json:"from"`
	To     uint64      `json:"to"`
	Told   []keyChange `json:"told"`
}

// revisions is a whole history.
type revisions struct {
	timeline.View
	b       *breach.List
	changes []*revision
	byValue map[string]*revision
	reads   []revisionAnswer
	watches []revisionAnswer
	total   int
	heard   int // events
}

// Check implements Checker.
func (c Revisions) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "revisions", Method: "checks that all responses agree on one sequence of changes"}
	s := &revisions{View: timeline.View{Events: h}, b: breach.New(revisionGuarantees...), byValue: make(map[string]*revision)}
	if err := s.read(); err != nil {
		return breach.Unreadable(r, err)
	}
	for _, all := range [][]revisionAnswer{s.reads, s.watches} {
		for i := range all {
			s.matchChanges(&all[i])
		}
	}
	known := s.order()
	for _, sequence := range c.sequences(known) {
		s.findShared(sequence)
		s.findBackward(sequence)
	}
	s.checkReads(known)
	s.checkWatches(known)
	r.Counts = map[string]int{verdict.CountOperations: s.total, "changes": len(known), "reads": len(s.reads), "watches": len(s.watches), "events": s.heard}
	switch {
	case s.b.Settle(&r):
	case len(known) == 0 || c.Watched && s.heard == 0 || !c.Watched && len(s.reads) == 0:
		r.Summary = "No change was observed, so nothing was tested."
	default:
		breach.Pass(&r, "%s and %s agree on one sequence of %s.",
			words.Count(len(s.reads), "read"), words.Count(s.heard, "watch event"), words.Count(len(known), "change"))
	}
	return r
}

// read parses the operations.
func (s *revisions) read() error {
	all, err := s.Spans()
	if err != nil {
		return err
	}
	s.total = len(all)
	for _, x := range all {
		call, ok := &s.Events[x.Start], s.Outcome(x) == history.OK
		switch call.F {
		case "revise":
			err = s.readChange(x, ok)
		case "read-at", "watch":
			if !ok {
				continue
			}
			a := revisionAnswer{Span: x, newest: decode.Text(call.Value) == decode.Null}
			if err = json.Unmarshal(s.Events[x.End].Value, &a); err != nil {
				break
			}
			if call.F == "watch" {
				s.watches = append(s.watches, a)
				s.heard += len(a.Told)
			} else {
				s.reads = append(s.reads, a)
			}
		case "compact":
		default:
			return decode.UnknownFunction(call.F, "revise", "read-at", "watch", "compact")
		}
		if err != nil {
			return decode.BadValue(s.Operation(x), err)
		}
	}
	return nil
}

func (s *revisions) readChange(x timeline.Span, ok bool) error {
	var asked struct {
		Keys  []string
		Value json.RawMessage
	}
	if err := json.Unmarshal(s.Events[x.Start].Value, &asked); err != nil {
		return err
	}
	c := &revision{Span: x, value: decode.Text(asked.Value), keys: asked.Keys, failed: s.Outcome(x) == history.Fail}
	if s.byValue[c.value] != nil || len(c.keys) == 0 {
		return fmt.Errorf("invalid value %s: must have at least one key and a unique value", decode.Text(s.Events[x.Start].Value))
	}
	if ok {
		c.told = x
		if err := json.Unmarshal(s.Events[x.End].Value, &c.number); err != nil {
			return err
		}
	}
	s.byValue[c.value] = c
	s.changes = append(s.changes, c)
	return nil
}

// matchChanges checks each reported change against the invoked writes, and learns the revisions of
// indeterminate ones.
func (s *revisions) matchChanges(a *revisionAnswer) {
	for _, t := range a.Told {
		c, o := s.byValue[decode.Text(t.Value)], s.Operation(a.Span)
		switch {
		case c == nil || !slices.Contains(c.keys, t.Key):
			s.b.Add(breach.PhantomValue, []history.Operation{o}, "%s reported that %s was %s at revision %d, but that value was never written to it.",
				words.Who(o), t.Key, decode.Text(t.Value), t.Revision)
		case c.failed:
			s.b.Add(breach.DirtyRead, []history.Operation{s.Operation(c.Span), o},
				"%s reported that %s was %s at revision %d, although that write failed.", words.Who(o), t.Key, c.value, t.Revision)
		case c.Start > a.End:
			s.b.Add(breach.FutureRead, []history.Operation{s.Operation(c.Span), o}, "%s reported the value %s for %s before its write was invoked.",
				words.Who(o), c.value, t.Key)
		case c.number == 0:
			c.number, c.told = t.Revision, a.Span
		case c.number != t.Revision:
			s.b.Add(movedChange, []history.Operation{s.Operation(c.told), o},
				"%s reported that %s became %s at revision %d, although that change has revision %d.",
				words.Who(o), t.Key, c.value, t.Revision, c.number)
		}
	}
}

// order returns the changes whose revisions are known, sorted by revision.
func (s *revisions) order() []*revision {
	known := slices.DeleteFunc(slices.Clone(s.changes), func(c *revision) bool { return c.number == 0 })
	slices.SortStableFunc(known, func(a, b *revision) int { return cmp.Compare(a.number, b.number) })
	return known
}

// sequences returns the lists of changes that one counter must have numbered.
func (c Revisions) sequences(known []*revision) (all [][]*revision) {
	if !c.PerKey {
		return [][]*revision{known}
	}
	byKey := changesByKey(known)
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		all = append(all, byKey[key])
	}
	return all
}

// changesByKey returns the changes of each key, in their order.
func changesByKey(known []*revision) map[string][]*revision {
	byKey := make(map[string][]*revision)
	for _, c := range known {
		for _, key := range c.keys {
			byKey[key] = append(byKey[key], c)
		}
	}
	return byKey
}

// findShared looks for changes with the same revision.
func (s *revisions) findShared(known []*revision) {
	for i := 1; i < len(known); i++ {
		if a, b := known[i-1], known[i]; a.number == b.number {
			s.b.Add(sharedRevision, []history.Operation{s.Operation(a.told), s.Operation(b.told)}, "The writes of %s and %s both have revision %d.",
				a.value, b.value, a.number)
		}
	}
}

// findBackward finds changes, and reads of the latest revision, that are behind a change
// acknowledged before they began.
func (s *revisions) findBackward(known []*revision) {
	acked := slices.DeleteFunc(slices.Clone(known), func(c *revision) bool { return s.Outcome(c.Span) != history.OK })
	slices.SortFunc(acked, func(a, b *revision) int { return cmp.Compare(a.End, b.End) })
	highest := make([]*revision, len(acked)) // of all that were acknowledged up to this one
	for i, c := range acked {
		if highest[i] = c; i > 0 && highest[i-1].number > c.number {
			highest[i] = highest[i-1]
		}
	}
	before := func(call int32) *revision {
		if i := sort.Search(len(acked), func(i int) bool { return acked[i].End >= call }); i > 0 {
			return highest[i-1]
		}
		return nil
	}
	for _, c := range known {
		if last := before(c.Start); last != nil && last.number >= c.number {
			s.b.Add(revisionBack, []history.Operation{s.Operation(last.Span), s.Operation(c.told)},
				"The write of %s got revision %d, although revision %d had been acknowledged before it began.",
				c.value, c.number, last.number)
		}
	}
	for _, r := range s.reads {
		if last := before(r.Start); r.newest && last != nil && last.number > r.To {
			o := s.Operation(r.Span)
			s.b.Add(revisionBack, []history.Operation{s.Operation(last.Span), o},
				"%s returned revision %d as the latest, although revision %d had been acknowledged %s.",
				words.Who(o), r.To, last.number, words.At(s.Events[last.End].Time))
		}
	}
}
