package shard

import (
	"math"
	"slices"
	"sort"
	"strings"

	"rift/node/internal/kv"
)

// An Ownership is a group's replicated record of the positions that it serves. Its methods replace
// slices and never write to them, so a shallow copy may be changed.
type Ownership struct {
	Group    string   `json:"group"`
	Hash     bool     `json:"hash"`
	Owned    []Tenure `json:"owned"`          // in the order of their positions
	Past     []Tenure `json:"past,omitempty"` // in the order in which they ended
	Transfer Transfer `json:"transfer,omitzero"`
	// PolicySource is the Cluster of the last Policy that the group has adopted.
	PolicySource string `json:"policy_source,omitempty"`
	// Forgotten is the End of the last tenure that was dropped from Past.
	Forgotten uint64 `json:"forgotten,omitempty"`
}

// maxPast is the max length of Ownership.Past.
const maxPast = 128

// A Tenure is the revisions during which a group owns a span. One group's End is the next group's
// First, so each revision of a key belongs to exactly one group.
type Tenure struct {
	Span
	First uint64 `json:"first,omitempty"`
	End   uint64 `json:"end,omitempty"` // not included; 0 while the tenure lasts
	// Ready is the revision at which the group had all keys. Its changes to them up to then are
	// copies, which clients do not see.
	Ready  uint64 `json:"ready,omitempty"`
	Source string `json:"source,omitempty"` // the previous owner
	Target string `json:"target,omitempty"` // the next owner
}

// MaxRevision is the highest revision that a cluster may skip to. It keeps revisions far from
// overflow, and exact in JavaScript.
const MaxRevision = 1 << 52

// Now stands for the present where a revision is expected.
const Now = math.MaxUint64

func (t *Tenure) includes(revision uint64) bool {
	return revision >= t.First && (t.End == 0 || revision < t.End)
}

func byPosition(a, b Tenure) int { return strings.Compare(a.From, b.From) }

// Position returns the position of a key.
func (o *Ownership) Position(key string) string { return position(key, o.Hash) }

// Positions returns the smallest span that has the positions of all keys in a range.
func (o *Ownership) Positions(from, to string) Span { return positions(from, to, o.Hash) }

// Owner returns the current tenure of a key, or nil if the group does not own it.
func (o *Ownership) Owner(key string) *Tenure { return Search(o.Owned, o.Position(key)) }

// Overlaps reports whether the group owns any position of a span.
func (o *Ownership) Overlaps(s Span) bool {
	return slices.ContainsFunc(o.Owned, func(t Tenure) bool { return t.Overlaps(s) })
}

// Search returns the tenure that has a position, or nil. The tenures must be in order.
func Search(tenures []Tenure, position string) *Tenure {
	i := sort.Search(len(tenures), func(i int) bool { return tenures[i].endsAfter(position) })
	if i == len(tenures) || tenures[i].From > position {
		return nil
	}
	return &tenures[i]
}

// At returns the tenures that cover a span at a revision, in order. If the group did not own part
// of the span at that revision, the error redirects to its owner.
func (o *Ownership) At(want Span, revision uint64) ([]Tenure, *kv.Error) {
	var found []Tenure
	for _, list := range [][]Tenure{o.Owned, o.Past} {
		for i := range list {
			if list[i].includes(revision) && list[i].Overlaps(want) {
				found = append(found, list[i])
			}
		}
	}
	slices.SortFunc(found, byPosition)
	for next := want.From; want.endsAfter(next); {
		t := Search(found, next)
		if t == nil {
			return nil, o.refusal(next, revision)
		}
		if next = t.To; next == "" {
			break
		}
	}
	return found, nil
}

// refusal returns the error for a position that is not the group's at a revision. It names the
// owner that is next in time towards that revision, so a chain of redirects ends.
func (o *Ownership) refusal(position string, revision uint64) *kv.Error {
	if revision < o.Forgotten {
		e := kv.Definite(kv.CodeCompacted, "%s no longer knows who owned these keys at revision %d", o.Group, revision)
		e.Revision = o.Forgotten + 1
		return e
	}
	var earlier Tenure
	for _, t := range slices.Concat(o.Past, o.Owned) {
		switch {
		case !t.Has(position):
		case revision < t.First:
			return o.Redirect(t.Span, t.Source)
		default:
			earlier = t
		}
	}
	if v := o.Transfer.Move; o.Transfer.Phase == Receiving && v.Has(position) {
		return o.Redirect(v.Span, v.Source)
	}
	return o.Redirect(earlier.Span, earlier.Target)
}

// Redirect returns the error that sends requests for a span to a group, which is "" if not known.
func (o *Ownership) Redirect(span Span, group string) *kv.Error {
	version := max(1, o.Transfer.Move.ID)
	advice := "use a gateway"
	if group != "" {
		advice += ", or " + group
	}
	e := kv.Definite(kv.CodeWrongShard, "%s does not serve these keys as of map version %d; %s", o.Group, version, advice)
	e.Shard = &kv.Redirect{From: span.From, To: span.To, Group: group, MapVersion: version}
	return e
}

// Acquire adds a tenure.
func (o *Ownership) Acquire(t Tenure) {
	o.Owned = append(slices.Clone(o.Owned), t)
	slices.SortFunc(o.Owned, byPosition)
}

// Release ends the ownership of a move's span before a revision.
func (o *Ownership) Release(v Move, end uint64) {
	owned := o.Owned
	o.Owned, o.Past = []Tenure{}, slices.Clone(o.Past)
	for _, t := range owned {
		for _, rest := range t.Without(v.Span) {
			kept := t
			kept.Span = rest
			o.Owned = append(o.Owned, kept)
		}
		if gone, ok := t.Intersect(v.Span); ok {
			t.Span, t.End, t.Target = gone, end, v.Target
			o.Past = append(o.Past, t)
		}
	}
	if extra := len(o.Past) - maxPast; extra > 0 {
		o.Forgotten, o.Past = o.Past[extra-1].End, o.Past[extra:]
	}
}

// LastRelease returns the End of the last tenure that ended, or 0. The ownership may be nil.
func (o *Ownership) LastRelease() uint64 {
	if o == nil || len(o.Past) == 0 {
		return 0
	}
	return o.Past[len(o.Past)-1].End
}
