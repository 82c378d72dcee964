package values

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"sort"

	"rift/checker/internal/breach"
	"rift/checker/internal/decode"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/history/padding"
)

// The JSON of the values that do not identify their write.
const (
	absent = decode.Null
	empty  = `""`
)

func anonymous(value string) bool { return value == absent || value == empty }

// An access is a write, a deletion or a read of one key.
type access struct {
	timeline.Span
	key, value string
	// done is the index by which a write has taken effect, if it ever does: its acknowledgement or
	// the first read of its value.
	done  int32
	shown *access // that read, or nil
}

// A key holds the writes that did not fail, in order of invocation, and the successful reads.
type key struct {
	writes, reads []*access
}

// check checks each read of a key, and returns how many found a value.
func (s *store) check(k *key) (present int) {
	reads := slices.DeleteFunc(k.reads, func(r *access) bool { return !anonymous(r.value) && !s.sound(r) })
	for _, r := range reads {
		if w := s.unique[r.value]; w != nil && r.End < w.done {
			w.done, w.shown = r.End, r
		}
	}
	witnesses := slices.Clone(reads)
	for _, w := range k.writes {
		if s.Outcome(w.Span) == history.OK {
			witnesses = append(witnesses, w)
		}
	}
	lastRead := make(map[string]int32) // when the last read of each value began
	for _, r := range reads {
		lastRead[r.value] = max(lastRead[r.value], r.Start)
	}
	replaced := func(a *access) bool { return len(k.writes) > 0 && k.writes[len(k.writes)-1].value != a.value }
	latest, sources := latestOf(witnesses), sourcesOf(k.writes)
	for _, r := range reads {
		if r.value != absent {
			present++
		}
		w := s.unique[r.value]
		if anonymous(r.value) {
			w = sources.of(r)
		}
		if w == nil {
			s.report(breach.PhantomValue, []*access{r}, "%s, but no write can have left it empty.", s.returned(r))
		} else if other := latest.before(r); other != nil && other.Start > w.done {
			switch {
			case r.value == absent:
				s.misses = append(s.misses, miss{w, other, r, lastRead[other.value] > r.End, replaced(other)})
			case other.value == absent && s.Outcome(w.Span) == history.OK && sources.of(other).done < w.Start:
				// Nothing deleted the key: other is a read that missed w, and is reported as such.
			case other.value == absent && !slices.Contains(k.writes, other):
				s.reportReturn(w, sources.of(other), other, r)
			default:
				s.reportStale(w, other, r)
			}
		}
	}
	return present
}

// sound reports whether a write explains a read of a unique value, and otherwise adds an anomaly.
func (s *store) sound(r *access) bool {
	var text string
	_ = json.Unmarshal([]byte(r.value), &text) // any other value is not damaged padding
	damage, damaged := padding.Damage(text)
	switch w := s.unique[r.value]; {
	case damaged:
		s.report(damagedValue, []*access{r}, "%s returned a damaged value for key %s: %s.", words.Who(s.Operation(r.Span)), r.key, damage)
	case w == nil:
		s.report(breach.PhantomValue, []*access{r}, "%s, but that value was never written.", s.returned(r))
	case w.key != r.key:
		s.report(foreignValue, []*access{w, r}, "%s, but that value was written to key %s.", s.returned(r), w.key)
	case s.Outcome(w.Span) == history.Fail:
		s.report(breach.DirtyRead, []*access{w, r}, "%s, although that write failed.", s.returned(r))
	case w.Start > r.End:
		s.report(breach.FutureRead, []*access{w, r}, "%s before that write was invoked.", s.returned(r))
	default:
		return true
	}
	return false
}

// A miss is a read that did not find a key, although the key had the value of other by then.
type miss struct {
	deletion, other, read *access
	// the value was read later; or else the key was written again, so it no longer could be
	reappeared, replaced bool
}

// reportMisses reports each miss as a lost write or as a stale read. One whose value was replaced
// could be either, so it counts as stale if the store has shown other values late.
func (s *store) reportMisses() {
	lags := slices.ContainsFunc(s.misses, func(m miss) bool { return m.reappeared })
	for _, m := range s.misses {
		kind := breach.LostWrite
		if m.reappeared || m.replaced && lags {
			kind = breach.StaleRead
		}
		s.reportConflict(kind, "had the value "+m.other.value+", and was not deleted afterwards", m.deletion, m.other, m.read)
	}
}

// reportStale reports that r returned the value of w, although other came between them.
func (s *store) reportStale(w, other, r *access) {
	if other.value == absent {
		s.reportConflict(resurrected, "was already deleted", w, other, r)
	} else {
		s.reportConflict(breach.StaleRead, "had the newer value "+other.value, w, other, r)
	}
}

// reportReturn reports that r returned the value of w, although an earlier read had missed the key.
// The deletion that explains that read need not have been acknowledged.
func (s *store) reportReturn(w, deletion, missed, r *access) {
	if deletion != nil && deletion != initial && s.Outcome(deletion.Span) != history.OK {
		proof := slices.DeleteFunc([]*access{w, w.shown, deletion, missed, r}, func(a *access) bool { return a == nil || a == initial })
		s.report(resurrected, proof, "%s, although %s a read had found the key missing, after a deletion that was never acknowledged.",
			s.returned(r), words.At(s.Events[missed.End].Time))
		return
	}
	s.reportStale(w, missed, r)
}

// reportConflict reports that r returned what w left, although the key was in another state since.
func (s *store) reportConflict(kind, state string, w, other, r *access) {
	proof := slices.DeleteFunc([]*access{w, w.shown, other, r}, func(a *access) bool { return a == nil || a == initial })
	s.report(kind, proof, "%s, although %s the key %s.", s.returned(r), words.At(s.Events[other.End].Time), state)
}

// returned describes a read.
func (s *store) returned(r *access) string {
	o := s.Operation(r.Span)
	if r.value == absent {
		return fmt.Sprintf("%s did not find key %s in a %s", words.Who(o), r.key, o.F)
	}
	return fmt.Sprintf("%s returned %s for key %s in a %s", words.Who(o), r.value, r.key, o.F)
}

// report adds an anomaly. The last access is the read with the wrong result.
func (s *store) report(kind string, proof []*access, format string, args ...any) {
	s.found.Merge(kind, 1, func() verdict.Anomaly {
		ops := make([]history.Operation, len(proof))
		for i, a := range proof {
			if ops[i] = s.Operation(a.Span); ops[i].F == "scan" {
				ops[i].Output = fmt.Appendf(nil, "%s as the value of %s", a.value, a.key)
			}
		}
		node := ops[len(ops)-1].Node
		a := breach.AnomalyOf(kind, ops, format, args...)
		a.Key, a.Node = proof[len(proof)-1].key, node
		return a
	})
}

// initial is the deletion that precedes every history.
var initial = &access{Span: timeline.Span{Start: -1, End: -1}, value: absent, done: -1}

// sources holds, for each anonymous value, its writes in order of invocation. It omits a write if
// an earlier one may take effect as late.
type sources map[string][]*access

func sourcesOf(writes []*access) sources {
	all := sources{absent: {initial}}
	for _, w := range writes {
		if same := all[w.value]; anonymous(w.value) && (same == nil || w.done > same[len(same)-1].done) {
			all[w.value] = append(same, w)
		}
	}
	return all
}

// of returns the write that explains a read best, because it may have taken effect last, or nil.
func (all sources) of(r *access) *access {
	same := all[r.value]
	if n := sort.Search(len(same), func(i int) bool { return same[i].Start > r.End }); n > 0 {
		return same[n-1]
	}
	return nil
}

// latest holds, for each completion in order, the access that was invoked last among those
// completed so far, and the last one with a different value than that.
type latest []struct {
	end           int32
	first, second *access
}

func latestOf(accesses []*access) latest {
	slices.SortStableFunc(accesses, func(a, b *access) int { return cmp.Compare(a.End, b.End) })
	all := make(latest, len(accesses))
	var first, second *access
	for i, a := range accesses {
		switch {
		case first == nil || a.Start > first.Start:
			if first != nil && first.value != a.value {
				second = first
			}
			first = a
		case a.value != first.value && (second == nil || a.Start > second.Start):
			second = a
		}
		all[i].end, all[i].first, all[i].second = a.End, first, second
	}
	return all
}

// before returns the last access with another value that completed before r began, or nil.
func (all latest) before(r *access) *access {
	n := sort.Search(len(all), func(i int) bool { return all[i].end > r.Start })
	switch {
	case n == 0:
		return nil
	case all[n-1].first.value != r.value:
		return all[n-1].first
	}
	return all[n-1].second
}
