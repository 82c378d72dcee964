package state

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"rift/node/internal/command"
	"rift/node/internal/kv"
)

// A RangeAnswer is the result of a get or a delete of a range.
type RangeAnswer struct {
	Items []kv.Item `json:"items"` // of a delete only with the flag WithPrevious
	Count int       `json:"count"` // all keys in the range, whatever the limit and the bounds
	More  bool      `json:"more"`  // the limit has left items out
}

// Range runs a get of a range. Hold reserves memory for the values, as in Query.
func (s *State) Range(c *command.Command, hold func(bytes int) error) (*RangeAnswer, error) {
	if refused := cmp.Or(s.checkOwned(c), s.checkPastRead(c)); refused != nil {
		return nil, refused
	}
	return s.getRange(c, s.budget(hold))
}

func (s *State) getRange(c *command.Command, b budget) (*RangeAnswer, error) {
	revision := s.Revision
	if c.Range.Past {
		revision = c.Range.Revision
		if err := s.CheckRevision(revision); err != nil {
			return nil, err
		}
	}
	return collectRange(c.Range, s.items(rangeOf(c), revision), b)
}

func rangeOf(c *command.Command) kv.Range { return kv.Range{From: c.Key, To: c.Range.To} }

// collectRange counts all items, and returns those that r selects.
func collectRange(r *command.Range, items iter.Seq2[string, *item], b budget) (*RangeAnswer, error) {
	q := Query{
		Limit: int(min(r.Limit, math.MaxInt32)), KeysOnly: r.KeysOnly, CountOnly: r.CountOnly,
		MinRevision: r.MinRevision, MaxRevision: r.MaxRevision, MinCreated: r.MinCreated, MaxCreated: r.MaxCreated,
		Sort: r.Sort, Descending: r.Descending,
	}
	count := 0
	counted := func(yield func(string, *item) bool) {
		wanted := true
		for key, it := range items {
			count++
			wanted = wanted && yield(key, it)
		}
	}
	a, err := q.collect(counted, 0, b)
	if err != nil {
		return nil, err
	}
	return &RangeAnswer{a.Items, count, a.More}, nil
}

// rangeStep evaluates a get or a delete of a range.
func (d *draft) rangeStep(c *command.Command) (found *RangeAnswer, err error) {
	hold := func(bytes int) error { return d.charge(bytes / 2) } // queries count each value twice
	b := budget{keys: math.MaxInt, hold: hold}                   // see CheckRanges
	items := d.items(rangeOf(c))
	switch {
	case c.Op == command.OpDelete:
		found, err = collectRange(&command.Range{CountOnly: c.Flags&command.WithPrevious == 0}, items, b)
		for key := range items {
			d.write(write{key: key})
		}
	case c.Range.Past:
		found, err = d.base.getRange(c, b)
	default:
		found, err = collectRange(c.Range, items, b)
	}
	if err != nil {
		return nil, err
	}
	// A session keeps the whole answer in one record, which must fit into a snapshot's field.
	const numbers = 64
	size := 0
	for i := range found.Items {
		size += len(found.Items[i].Key) + len(found.Items[i].ContentType) + numbers
	}
	return found, d.charge(size)
}

// items returns the keys of a range in order, with the writes that the transaction has made so far.
func (d *draft) items(r kv.Range) iter.Seq2[string, *item] {
	var written []match
	for key, i := range d.last {
		if w := &d.writes[i]; w.exists && r.Has(key) {
			written = append(written, match{key, &w.item})
		}
	}
	slices.SortFunc(written, Orders["key"])
	return func(yield func(string, *item) bool) {
		rest := written
		for key, it := range d.base.items(r, d.base.Revision) {
			for ; len(rest) > 0 && rest[0].key < key; rest = rest[1:] {
				if !yield(rest[0].key, rest[0].item) {
					return
				}
			}
			if _, replaced := d.last[key]; !replaced && !yield(key, it) {
				return
			}
		}
		for _, m := range rest {
			if !yield(m.key, m.item) {
				return
			}
		}
	}
}
