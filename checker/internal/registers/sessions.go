package registers

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"rift/checker/internal/breach"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Sessions checks the session guarantees of Terry et al. ("Session guarantees for weakly consistent
// replicated data", PDIS 1994), with each process as a session. They depend on the order of writes,
// so each key must have a single writer and unique values. It takes O(n·p) time for n operations by
// p processes, since each process merges each operation of another at most once.
type Sessions struct {
	// Only lists the guarantees to check; empty: all.
	Only []string
}

// The session guarantees, which are also the kinds of their anomalies.
const (
	ReadYourWrites    = "read-your-writes"
	MonotonicReads    = "monotonic-reads"
	MonotonicWrites   = "monotonic-writes"
	WritesFollowReads = "writes-follow-reads"
)

var sessionGuarantees = []breach.Guarantee{
	{Kind: ReadYourWrites, Breaks: breach.Reads, Rule: "Read your writes: a process sees its own earlier writes, or newer ones."},
	{Kind: MonotonicReads, Breaks: breach.Reads, Rule: "Monotonic reads: a process never sees an older value than it has already read."},
	{Kind: MonotonicWrites, Breaks: breach.Reads, Rule: "Monotonic writes: a process that sees a write also sees the writer's earlier writes."},
	{Kind: WritesFollowReads, Breaks: breach.Reads, Rule: "Writes follow reads: a process that sees a write also sees what the writer had read before it."},
}

// need is the minimum version that a session's reads of a key must return, and why.
type need struct {
	version int32 // of the key, from 1
	why     int32 // the session's own access from which it follows
	// what the other process had done before the write that was seen; for the last two guarantees
	because int32
}

// sessions is the state of one check.
type sessions struct {
	*accesses
	only    []string
	version []int32        // write -> its version of its key, from 1
	place   []int32        // access -> its place in its process's sequence
	tested  map[string]int // guarantee -> the number of reads that it constrained
	b       *breach.List
}

// session is what one process needs to see, by guarantee and key.
type session struct {
	needs  map[string]map[int32]need
	merged map[int32]int32 // other process -> how many of its accesses were merged
}

// Check implements Checker.
func (c Sessions) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "sessions", Category: verdict.Data, Method: "compares versions of keys that have a single writer"}
	s := &sessions{only: c.Only, tested: make(map[string]int), b: breach.New(append(slices.Clone(sessionGuarantees), breach.SoundReads...)...)}
	var err error
	if s.accesses, err = readAccesses(h, s.b); err == nil {
		err = s.number()
	}
	if err != nil {
		return breach.Unreadable(r, err)
	}
	for _, sequence := range s.sequences {
		s.walk(sequence)
	}
	r.Counts = map[string]int{verdict.CountOperations: s.total, verdict.CountKeys: len(s.keys), "processes": len(s.sequences)}
	r.Table = &verdict.Table{Columns: []string{"guarantee", "reads checked", "violations"}}
	var untested []string
	for _, p := range sessionGuarantees {
		if !s.asked(p.Kind) {
			continue
		}
		r.Table.Rows = append(r.Table.Rows, []string{p.Kind, strconv.Itoa(s.tested[p.Kind]), strconv.Itoa(s.b.Count[p.Kind])})
		if s.tested[p.Kind] == 0 {
			untested = append(untested, p.Kind)
		}
	}
	switch {
	case s.b.Settle(&r):
	case len(untested) > 0:
		r.Summary = fmt.Sprintf("No read exercised %s.", strings.Join(untested, " or "))
	default:
		breach.Pass(&r, "All session guarantees held in %s by %d processes.", words.Count(s.reads, "read"), len(s.sequences))
	}
	return r
}

func (s *sessions) asked(guarantee string) bool {
	return len(s.only) == 0 || slices.Contains(s.only, guarantee)
}

// number gives each write its version, and each access its place.
func (s *sessions) number() error {
	s.version, s.place = make([]int32, len(s.all)), make([]int32, len(s.all))
	last := make(map[int32]int32) // key -> its last write
	for i, x := range s.all {
		if !x.write {
			continue
		}
		w, written := last[x.key]
		if written && s.all[w].process != x.process {
			return fmt.Errorf("%s and %s: each key must have a single writer, so that its version order is known",
				s.name(w), s.name(int32(i)))
		}
		s.version[i] = 1
		if written {
			s.version[i] = s.version[w] + 1
		}
		last[x.key] = int32(i)
	}
	for _, sequence := range s.sequences {
		for k, i := range sequence {
			s.place[i] = int32(k)
		}
	}
	return nil
}

// walk goes through one process's session.
func (s *sessions) walk(sequence []int32) {
	own := session{needs: make(map[string]map[int32]need), merged: make(map[int32]int32)}
	for _, p := range sessionGuarantees {
		own.needs[p.Kind] = make(map[int32]need)
	}
	for _, i := range sequence {
		x := s.all[i]
		if x.write {
			own.raise(ReadYourWrites, x.key, need{version: s.version[i], why: i})
			continue
		}
		shown := int32(0)
		if x.source != initial {
			shown = s.version[x.source]
		}
		for _, p := range sessionGuarantees {
			if n, ok := own.needs[p.Kind][x.key]; ok && s.asked(p.Kind) {
				s.tested[p.Kind]++
				if n.version > shown && s.b.Wants(p.Kind) {
					s.addOutdated(p.Kind, i, n)
				}
			}
		}
		if x.source != initial {
			own.raise(MonotonicReads, x.key, need{version: shown, why: i})
			s.takeIn(own, i)
		}
	}
}

// raise notes that a guarantee needs at least that version.
func (o session) raise(guarantee string, key int32, n need) {
	if n.version > o.needs[guarantee][key].version {
		o.needs[guarantee][key] = n
	}
}

// takeIn records what follows from reading another process's write: everything that process had
// written and read before it.
func (s *sessions) takeIn(own session, read int32) {
	w := s.all[read].source
	other := s.all[w].process
	if other == s.all[read].process {
		return
	}
	for k := own.merged[other]; k < s.place[w]; k++ {
		i := s.sequences[other][k]
		switch x := s.all[i]; {
		case x.write:
			own.raise(MonotonicWrites, x.key, need{s.version[i], read, i})
		case x.source != initial:
			own.raise(WritesFollowReads, x.key, need{s.version[x.source], read, i})
		}
	}
	own.merged[other] = max(own.merged[other], s.place[w])
}

// addOutdated reports a read that returned too old a version.
func (s *sessions) addOutdated(guarantee string, read int32, n need) {
	x, o := s.all[read], s.Operation(s.all[read].Span)
	what := fmt.Sprintf("%s returned %s for a read of %s by process %d %s", words.Who(o), s.value(x), s.object(x.key), o.Process, words.At(o.Completed))
	places := []int32{n.why, read}
	why := s.Operation(s.all[n.why].Span)
	switch guarantee {
	case ReadYourWrites:
		what += fmt.Sprintf(", although %s had acknowledged that process's own write of %s %s.", words.Who(why), s.value(s.all[n.why]), words.At(why.Completed))
	case MonotonicReads:
		what += fmt.Sprintf(", although %s had already returned the newer value %s to that process %s.",
			words.Who(why), s.value(s.all[n.why]), words.At(why.Completed))
	default:
		seen := s.all[n.why].source
		what += fmt.Sprintf(", although process %d had already seen %s, which process %d performed after its %s.",
			o.Process, s.name(seen), s.Operation(s.all[seen].Span).Process, s.what(n.because))
		places = []int32{n.because, seen, n.why, read}
	}
	steps := make([]string, len(places))
	for k, i := range places {
		steps[k] = s.tell(i, "")
	}
	s.b.Put(guarantee, s.operations(places...), steps, what)
}
