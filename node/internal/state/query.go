package state

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"time"

	"rift/node/internal/kv"
	"rift/node/values"
)

// A Query selects keys. The zero value is a linearizable read of all keys.
type Query struct {
	Reading
	// The keys in [From, To). An empty To means no end. See Below and One.
	From, To  string
	Revision  uint64 // the revision to read at; 0 means the latest
	Limit     int    // the maximum number of items; 0 means no limit
	KeysOnly  bool   // omit the values
	CountOnly bool   // return only the count
	// Inclusive bounds on the revisions of a key's last change and of its creation. A maximum of 0
	// means no bound.
	MinRevision, MaxRevision, MinCreated, MaxCreated uint64
	// "key" (the default), "revision", "create_revision", "version" or "value"
	Sort       string
	Descending bool
}

// Below returns the range of the keys with a prefix, for a Query or a Watch.
func Below(prefix string) (from, to string) { r := kv.Prefix(prefix); return r.From, r.To }

// One returns the range that has only the given key.
func One(key string) (from, to string) { return key, key + "\x00" }

// An Answer is the result of a Query.
type Answer struct {
	Items    []kv.Item
	Count    int    // the number of matches; with More, only of those returned
	More     bool   // there are more than Limit
	Revision uint64 // the revision that was read
	// Age bounds the staleness of the data: it includes every write acknowledged longer ago than
	// this. It is 0 for a linearizable read, and negative if unknown.
	Age time.Duration
}

// A match is a key that a query has found.
type match struct {
	key string
	*item
}

// Orders are the sort orders of items, by name.
var Orders = map[string]func(a, b match) int{
	"key":             func(a, b match) int { return strings.Compare(a.key, b.key) },
	"revision":        func(a, b match) int { return cmp.Compare(a.modified(), b.modified()) },
	"create_revision": func(a, b match) int { return cmp.Compare(a.created, b.created) },
	"version":         func(a, b match) int { return cmp.Compare(a.version, b.version) },
	"value":           func(a, b match) int { return strings.Compare(a.value.String(), b.value.String()) },
}

// Readable returns the revision to read at, where 0 means the latest, or an error if it cannot be
// read.
func (s *State) Readable(revision uint64) (uint64, error) {
	if revision == 0 {
		return s.Revision, nil
	}
	if refused := s.CheckGaps(revision); refused != nil {
		return 0, refused
	}
	return revision, s.CheckRevision(revision)
}

// CheckRevision returns an error if a revision is compacted or does not exist yet. Sessions may
// store its messages; see Outcome.Refused.
func (s *State) CheckRevision(revision uint64) error {
	if revision > s.Revision {
		e := kv.Definite(kv.CodeFutureRevision, "revision %d is yet to come; this node is at %d", revision, s.Revision)
		e.Revision = s.Revision
		return e
	}
	if first := s.Compacted(); revision < first {
		return CompactedError(revision, first)
	}
	return nil
}

// CompactedError returns the error for a compacted revision; first is the oldest readable one.
// Sessions may store its message; see Outcome.Refused.
func CompactedError(revision, first uint64) *kv.Error {
	e := kv.Definite(kv.CodeCompacted, "revision %d has been compacted; the first that is known is %d", revision, first)
	e.Revision = first
	return e
}

// maxListed bounds the bytes of values in a response, which must all be in memory at once.
const maxListed = 64 << 20

// admit reserves memory for the values of matches before they are read, or fails if they are too
// large. Sessions may store its message; see Outcome.Refused.
func admit(found []match, hold func(bytes int) error) error {
	size := 0
	for _, m := range found {
		size += m.value.Len()
	}
	if size > maxListed {
		return kv.Definite(kv.CodeTooLarge, "the values of the answer are longer than %d bytes; ask for fewer, with a limit, or for the keys only", maxListed)
	}
	return hold(2 * size) // once as they are, and once encoded
}

// Query returns the matching items at a revision. In key order, it stops at the first match past
// the limit. It reads only the values that it returns or compares, after reserving their memory
// with hold.
func (s *State) Query(q *Query, revision uint64, hold func(bytes int) error) (*Answer, error) {
	return q.collect(s.items(kv.Range{From: q.From, To: q.To}, revision), revision, s.budget(hold))
}

// minSorted is the minimum number of matches to collect before dropping those past the limit.
const minSorted = 512

// inOrder reports whether the answer is in the order of the keys.
func (q *Query) inOrder() bool { return (q.Sort == "" || q.Sort == "key") && !q.Descending }

// gather returns the matches that may be part of the answer. It notes in a if it has left some out.
func (q *Query) gather(items iter.Seq2[string, *item], a *Answer, b budget) ([]match, error) {
	inOrder := q.inOrder()
	// Matches beyond the limit are dropped on the way, unless that takes their values.
	trims := !inOrder && q.Sort != "value" && q.Limit > 0 && q.Limit <= b.keys
	g := struct { // one allocation for all that the function below changes
		budget
		found []match
		err   error
	}{budget: b}
	items(func(key string, it *item) bool {
		switch {
		case it.modified() < q.MinRevision || q.MaxRevision > 0 && it.modified() > q.MaxRevision:
		case it.created < q.MinCreated || q.MaxCreated > 0 && it.created > q.MaxCreated:
		case q.CountOnly:
			a.Count++
		case inOrder && q.Limit > 0 && len(g.found) == q.Limit:
			a.More = true
			return false
		default:
			g.found = append(g.found, match{key, it})
		}
		switch n := len(g.found); {
		case !trims && n > g.keys:
			g.err = tooManyKeys(g.keys)
		case g.copies && n >= g.held+holdEvery:
			g.err = g.holdCopies(g.found)
		case trims && n/2 > max(q.Limit, minSorted):
			g.found, a.More = q.sorted(g.found)
		}
		return g.err == nil
	})
	return g.found, g.err
}

// collect answers the query from the keys of its range.
func (q *Query) collect(items iter.Seq2[string, *item], revision uint64, b budget) (*Answer, error) {
	a := &Answer{Revision: revision}
	found, err := q.gather(items, a, b)
	if err != nil {
		return nil, err
	}
	if q.Sort == "value" {
		if err := admit(found, b.hold); err != nil {
			return nil, err
		}
		for i, m := range found { // read each once, and not for each comparison
			it := *m.item
			it.value = values.Of(it.value.String())
			found[i].item = &it
		}
	}
	if !q.inOrder() {
		kept, more := q.sorted(found)
		found, a.More = kept, a.More || more
	}
	a.Count += len(found)
	a.Items = make([]kv.Item, len(found))
	if q.KeysOnly {
		for i, m := range found {
			a.Items[i] = m.outlined(m.key)
		}
		return a, nil
	}
	if q.Sort != "value" {
		if err := admit(found, b.hold); err != nil {
			return nil, err
		}
	}
	for i, m := range found {
		a.Items[i] = m.shown(m.key)
	}
	return a, nil
}

// sorted sorts the matches in the query's order, and applies the limit.
func (q *Query) sorted(found []match) (kept []match, more bool) {
	slices.SortStableFunc(found, func(x, y match) int {
		order := Orders[cmp.Or(q.Sort, "key")](x, y)
		if q.Descending {
			return -order
		}
		return order
	})
	if q.Limit > 0 && len(found) > q.Limit {
		return found[:q.Limit], true
	}
	return found, false
}

// A Reading sets the consistency of a read. The zero value is linearizable: the read sees every
// write that was acknowledged, by any node, before it began.
type Reading struct {
	// Serializable reads are served at once from this node's state, which may be arbitrarily old.
	Serializable bool
	// MaxStale, if not 0, allows a read from this node's state, provided that it includes every
	// write acknowledged more than MaxStale before the read began.
	MaxStale time.Duration
}

// at returns what a key held at a revision that is not compacted.
func (s *State) at(key string, revision uint64) *item {
	it := s.keys.Get(key)
	if it == nil {
		it = s.gone.Get(key)
	}
	return s.log.back(it, revision)
}

// ValueAt returns the value of a key at a revision that is not compacted, or "" if it had none.
func (s *State) ValueAt(key string, revision uint64) string {
	it, _ := s.at(key, revision).copy()
	return it.value.String()
}

// back follows an item's history to its version at an uncompacted revision, or returns nil if the
// key did not exist then.
func (l *changelog) back(it *item, revision uint64) *item {
	for it != nil && it.revision > revision {
		it = l.replaced(it)
	}
	if it == nil || it.version == 0 {
		return nil
	}
	return it
}

// items is walk as an iterator.
func (s *State) items(r kv.Range, revision uint64) iter.Seq2[string, *item] {
	return func(yield func(string, *item) bool) { s.walk(r, revision, yield) }
}

// walk calls f with each key of a range that existed at a revision which is not compacted, in their
// order, until it returns false.
func (s *State) walk(r kv.Range, revision uint64, f func(key string, it *item) bool) {
	if r.Single() { // a lookup is cheaper than two iterators
		if it := s.at(r.From, revision); it != nil {
			f(r.From, it)
		}
		return
	}
	if s.disk != nil {
		s.walkDisk(r, revision, f)
		return
	}
	now, gone := s.keys.Iter(), s.gone.Iter()
	more, moreGone := now.Seek(r.From), revision < s.Revision && gone.Seek(r.From)
	for more || moreGone {
		var key string
		var it *item
		if more && (!moreGone || now.Key() < gone.Key()) {
			key, it = now.Key(), now.Value()
			more = now.Next()
		} else {
			key, it = gone.Key(), gone.Value()
			moreGone = gone.Next()
		}
		if !r.Has(key) {
			return
		}
		if it = s.log.back(it, revision); it != nil && !f(key, it) {
			return
		}
	}
}
