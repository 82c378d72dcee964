package changes

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sort"

	"rift/checker/internal/breach"
	"rift/checker/internal/decode"
	"rift/checker/internal/timeline"
	"rift/harness/history"
	"rift/internal/history/keyspace"
	"rift/internal/history/padding"
)

// log is the store's log, as far as responses reveal it.
type log struct {
	revisions map[uint64]*write // nil for a revision whose write is not known
	at        map[place]*entry
	entries   []*entry            // by revision and key
	byKey     map[string][]*entry // by revision
	keys      []string            // sorted
	pending   []*write            // indeterminate, and without a known revision
	complete  []interval          // the revisions of which every entry is known; sorted and disjoint
}

type place struct {
	key      string
	revision uint64
}

// An entry is a put or a deletion of one key.
type entry struct {
	place
	value     string        // as JSON
	shown     timeline.Span // an operation that revealed it
	version   uint64        // 0: not reported
	versioned timeline.Span // the operation that reported the version
}

// String describes the entry: `the put of "7" to a at revision 5`.
func (e *entry) String() string {
	if e.value == deleted {
		return fmt.Sprintf("the deletion of %s at revision %d", e.key, e.revision)
	}
	return fmt.Sprintf("the put of %s to %s at revision %d", e.value, e.key, e.revision)
}

func entryOf(it keyspace.Item, shown timeline.Span) *entry {
	return &entry{place: place{it.Key, it.Revision}, value: decode.Text(it.Value), shown: shown}
}

// An interval is the revisions from first to last, inclusive.
type interval struct{ first, last uint64 }

// A sighting is a list of items in a response.
type sighting struct {
	timeline.Span
	items []keyspace.Item
}

// rebuild builds the log from the acknowledged writes, and then from what scans and watches showed.
// Unique values come first, since they reveal the revisions of indeterminate writes.
func (k *check) rebuild() {
	k.revisions, k.at, k.byKey = make(map[uint64]*write), make(map[place]*entry), make(map[string][]*entry)
	for _, w := range k.writes {
		if w.outcome == history.OK && w.changed() {
			k.commit(w, w.result.Revision, w.Span)
		}
	}
	sightings := k.sightings()
	for _, unique := range []bool{true, false} {
		for _, s := range sightings {
			for _, it := range s.items {
				if e := entryOf(it, s.Span); unique == (e.value != deleted && e.value != empty) {
					k.learn(e, unique, it.Version)
				}
			}
		}
	}
	k.entries = slices.SortedFunc(maps.Values(k.at), func(a, b *entry) int {
		return cmp.Or(cmp.Compare(a.revision, b.revision), cmp.Compare(a.key, b.key))
	})
	for _, e := range k.entries {
		k.byKey[e.key] = append(k.byKey[e.key], e)
	}
	k.keys = slices.Sorted(maps.Keys(k.byKey))
	for _, w := range k.indeterminate {
		if w.revision == 0 {
			k.pending = append(k.pending, w)
		}
	}
}

// sightings returns all items with values, in the order in which clients received them.
func (k *check) sightings() (all []sighting) {
	for _, n := range k.snapshots {
		if n.source != fromDelete {
			all = append(all, sighting{n.Span, n.Items})
		}
	}
	for _, w := range k.watches {
		for _, m := range w.messages {
			all = append(all, sighting{m.Span, m.Events})
		}
	}
	slices.SortStableFunc(all, func(a, b sighting) int { return cmp.Compare(a.End, b.End) })
	return all
}

// commit enters a write into the log.
func (k *check) commit(w *write, revision uint64, shown timeline.Span) {
	w.revision, w.shown = revision, shown
	if other := k.revisions[revision]; other != nil {
		k.report(sharedRevision, "", proof(other.Span, other.shown, w.Span, shown),
			"%s reported revision %d for one change, and %s for another.", k.who(other.shown), revision, k.who(shown))
		return
	}
	k.revisions[revision] = w
	add := func(key, value string) {
		k.at[place{key, revision}] = &entry{place: place{key, revision}, value: value, shown: shown}
	}
	for key, value := range w.Put {
		add(key, quote(value))
	}
	for _, key := range w.result.Deleted {
		add(key, deleted)
	}
}

// learn enters what a response showed into the log, or reports why it cannot be true.
func (k *check) learn(e *entry, unique bool, version uint64) {
	if unique {
		k.learnUnique(e)
	} else {
		k.learnAnonymous(e)
	}
	switch known := k.at[e.place]; {
	case known == nil || known.value != e.value || version == 0 || e.value == deleted:
	case known.version == 0:
		known.version, known.versioned = version, e.shown
	case known.version != version:
		k.report(wrongVersion, e.key, proof(known.versioned, e.shown), "%s reported version %d for %s, but %s reported version %d.",
			k.who(e.shown), version, e, k.who(known.versioned), known.version)
	}
}

func (k *check) learnUnique(e *entry) {
	if known := k.at[e.place]; known != nil && known.value == e.value && k.revisions[e.revision].Start < e.shown.End {
		return
	}
	var text string
	_ = json.Unmarshal([]byte(e.value), &text) // any other value was never written
	damage, isDamaged := padding.Damage(text)
	switch w, who := k.byValue[e.value], k.who(e.shown); {
	case isDamaged:
		k.report(damagedValue, e.key, proof(e.shown), "%s returned a damaged value for %s at revision %d: %s.", who, e.key, e.revision, damage)
	case w == nil:
		k.report(breach.PhantomValue, e.key, proof(e.shown), "%s reported %s, but that value was never written.", who, e)
	case !w.puts(e.key, e.value):
		k.report(breach.PhantomValue, e.key, proof(w.Span, e.shown), "%s reported %s, but that value was written to another key.", who, e)
	case w.outcome == history.Fail:
		k.report(breach.DirtyRead, e.key, proof(w.Span, e.shown), "%s reported %s, although that change failed.", who, e)
	case w.Start > e.shown.End:
		k.report(breach.FutureRead, e.key, proof(w.Span, e.shown), "%s reported %s before that change was invoked.", who, e)
	case w.revision == 0:
		k.commit(w, e.revision, e.shown)
	case w.revision != e.revision:
		k.report(movedChange, e.key, proof(w.shown, e.shown), "%s reported %s, although that change has revision %d.", who, e, w.revision)
	}
}

// learnAnonymous enters a deletion or an empty value. If its revision has no known write,
// checkCauses looks for one later.
func (k *check) learnAnonymous(e *entry) {
	switch known, w := k.at[e.place], k.revisions[e.revision]; {
	case known != nil && known.value == e.value:
	case known != nil:
		k.report(phantomChange, e.key, proof(known.shown, e.shown), "%s reported %s, but %s reported %s.", k.who(e.shown), e, k.who(known.shown), known)
	case w == nil, w.outcome == history.Info && e.value == deleted && w.deletes(e.key):
		k.at[e.place], k.revisions[e.revision] = e, w
	default:
		k.report(phantomChange, e.key, proof(w.Span, e.shown), "%s reported %s, but the change with that revision did not do that.", k.who(e.shown), e)
	}
}

// findComplete finds the revisions of which every entry is known: those that were watched in full,
// and those of acknowledged writes.
func (k *check) findComplete(watched []interval) {
	for revision, w := range k.revisions {
		if w != nil && (w.outcome == history.OK || w.Delete == nil) {
			watched = append(watched, interval{revision, revision})
		}
	}
	slices.SortFunc(watched, func(a, b interval) int { return cmp.Compare(a.first, b.first) })
	for _, v := range watched {
		if n := len(k.complete); n > 0 && v.first <= k.complete[n-1].last+1 {
			k.complete[n-1].last = max(k.complete[n-1].last, v.last)
		} else {
			k.complete = append(k.complete, v)
		}
	}
}

// knows reports whether the log has every entry after one revision, up to and including another.
func (l *log) knows(after, last uint64) bool {
	i := sort.Search(len(l.complete), func(i int) bool { return l.complete[i].last >= last })
	return after >= last || i < len(l.complete) && l.complete[i].first <= after+1
}

// lastOf returns the last known entry of a key up to a revision, or nil.
func (l *log) lastOf(key string, revision uint64) *entry {
	all := l.byKey[key]
	if n := sort.Search(len(all), func(i int) bool { return all[i].revision > revision }); n > 0 {
		return all[n-1]
	}
	return nil
}

// checkVersions checks each reported version against the entries before it.
func (k *check) checkVersions() {
	for _, key := range k.keys {
		var before entry
		puts, exact := uint64(0), false // since the key was created
		for _, e := range k.byKey[key] {
			puts, exact = puts+1, exact && k.knows(before.revision, e.revision-1)
			switch {
			case e.value == deleted:
				puts, exact = 0, true
			case e.version == 0:
			case exact && e.version != puts:
				k.report(wrongVersion, key, proof(before.shown, e.versioned), "%s reported version %d for %s, although it is version %d, after %s.",
					k.who(e.versioned), e.version, e, puts, &before)
				fallthrough
			default:
				puts, exact = e.version, true
			}
			before = *e
		}
	}
}

// checkRealTime finds changes, and scans of the latest state, that are behind a revision that a
// client had seen before they began.
func (k *check) checkRealTime() {
	type seen struct {
		timeline.Span
		revision uint64
	}
	var all []seen
	for _, e := range k.entries {
		all = append(all, seen{e.shown, e.revision})
	}
	for _, s := range k.sightings() {
		if len(s.items) > 0 {
			all = append(all, seen{s.Span, s.items[len(s.items)-1].Revision})
		}
	}
	slices.SortStableFunc(all, func(a, b seen) int { return cmp.Compare(a.End, b.End) })
	var records []seen // each is higher than all before it
	for _, s := range all {
		if len(records) == 0 || s.revision > records[len(records)-1].revision {
			records = append(records, s)
		}
	}
	require := func(s, shown timeline.Span, state uint64, what string, revision uint64) {
		n := sort.Search(len(records), func(i int) bool { return records[i].End > s.Start })
		if n > 0 && records[n-1].revision > state {
			last := records[n-1]
			k.report(revisionBack, "", proof(last.Span, s, shown), "%s reported revision %d for %s, although %s had reported revision %d before it began.",
				k.who(shown), revision, what, k.who(last.Span), last.revision)
		}
	}
	for _, w := range k.writes {
		if w.revision > 0 {
			require(w.Span, w.shown, w.revision-1, "a change", w.revision)
		} else if w.outcome == history.OK {
			require(w.Span, w.Span, w.result.Revision, "a deletion that found no key", w.result.Revision)
		}
	}
	for _, n := range k.snapshots {
		if n.source == fromScan && n.Back == nil {
			require(n.Span, n.Span, n.Revision, "a scan of the latest state", n.Revision)
		}
	}
}
