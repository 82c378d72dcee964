package kvmodel

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"rift/internal/base/lists"
)

// A table holds the keys that exist.
type table map[string]item

// items returns the keys of a span, in order.
func (t table) items(s span) (found []item) {
	for _, key := range slices.Sorted(maps.Keys(t)) {
		if s.has(key) {
			found = append(found, t[key])
		}
	}
	return found
}

// A store is the model: one client's keys and leases, and their history.
type store struct {
	keys     table
	leases   map[string]bool   // true for those that exist
	granters map[string]string // the user who has last granted each lease
	events   []reply           // by revision and key, with their previous items
}

// at returns the keys as of a revision.
func (s *store) at(revision uint64) table {
	t := maps.Clone(s.keys)
	for i := len(s.events) - 1; i >= 0 && s.events[i].Revision > revision; i-- {
		if e := s.events[i]; e.Previous != nil {
			t[e.Key] = *e.Previous
		} else {
			delete(t, e.Key)
		}
	}
	return t
}

// bound returns the keys of a lease.
func (s *store) bound(lease string) []string {
	return lists.Filter(slices.Sorted(maps.Keys(s.keys)), func(key string) bool { return s.keys[key].Lease == lease })
}

// A draft is a write that has not been committed to its store.
type draft struct {
	*store
	revision uint64
	next     table
	wrote    bool // it needs a revision
	orphan   bool // it has written a key whose lease does not exist
}

func (s *store) begin(revision uint64) *draft {
	return &draft{store: s, revision: revision, next: maps.Clone(s.keys)}
}

// changes returns the draft's events.
func (d *draft) changes() (events []reply) {
	all := maps.Clone(d.keys)
	maps.Copy(all, d.next)
	for _, key := range slices.Sorted(maps.Keys(all)) {
		switch old, it := d.keys[key], d.next[key]; {
		case !it.exists():
			events = append(events, reply{Type: "delete", item: item{Key: key, Revision: d.revision}, Previous: old.orNil()})
		case it != old:
			events = append(events, reply{Type: "put", item: it, Previous: old.orNil()})
		}
	}
	return events
}

func (d *draft) commit() {
	d.events = append(d.events, d.changes()...)
	d.keys = d.next
}

// run evaluates a transaction.
func (d *draft) run(t *txn) reply {
	r, branch := reply{Succeeded: true}, t.Then
	if slices.ContainsFunc(t.Compare, func(c comparison) bool { return !c.holds(d.keys) }) {
		r.Succeeded, branch = false, t.Else
	}
	for _, op := range branch {
		result := d.apply(op)
		if result.Error.Code != "" {
			return result
		}
		r.Results = append(r.Results, result)
	}
	return r
}

// holds reports whether the comparison holds for all of its keys. An empty span counts as one
// missing key.
func (c comparison) holds(t table) bool {
	items := t.items(c.span)
	if len(items) == 0 {
		items = []item{{}}
	}
	return !slices.ContainsFunc(items, func(it item) bool { return !c.holdsFor(it) })
}

func (c comparison) holdsFor(it item) bool {
	var order int
	switch {
	case c.Exists != nil:
		return *c.Exists == it.exists()
	case c.Value != nil && !it.exists():
		return false
	case c.Value != nil:
		order = cmp.Compare(it.Value, *c.Value)
	case c.Revision != nil:
		order = cmp.Compare(it.Revision, *c.Revision)
	case c.Created != nil:
		order = cmp.Compare(it.Created, *c.Created)
	case c.Version != nil:
		order = cmp.Compare(it.Version, *c.Version)
	default:
		order = cmp.Compare(it.Lease, *c.Lease)
	}
	return map[string]bool{"": order == 0, "!=": order != 0, "<": order < 0, ">": order > 0}[c.Is]
}

// apply evaluates one operation.
func (d *draft) apply(op operation) (r reply) {
	if op.Txn != nil {
		nested := d.run(op.Txn)
		if nested.Error.Code != "" {
			return nested
		}
		return reply{Txn: &nested}
	}
	if op.To != "" {
		return reply{item: item{Key: op.Key}, Range: d.applyToRange(op)}
	}
	old := d.next[op.Key]
	switch op.Op {
	case "get":
	case "delete":
		d.remove(op.Key)
	default:
		if code := d.put(op, old); code != "" {
			return refusal(code)
		}
	}
	r.item = d.next[op.Key]
	if r.Key, r.Found = op.Key, r.exists(); op.Previous {
		r.Previous = old.orNil()
	}
	return r
}

func (d *draft) applyToRange(op operation) *reply {
	r := &reply{Items: d.next.items(op.span)}
	if r.Count = len(r.Items); op.Op == "get" {
		r.limit(op.Limit)
		return r
	}
	for _, it := range r.Items {
		d.remove(it.Key)
	}
	if !op.Previous {
		r.Items = nil
	}
	return r
}

// limit keeps the first n items, or all if n is 0.
func (r *reply) limit(n int) {
	if r.More = 0 < n && n < len(r.Items); r.More {
		r.Items = r.Items[:n]
	}
}

func (d *draft) remove(key string) {
	d.wrote = d.wrote || d.next[key].exists()
	delete(d.next, key)
}

// put evaluates a put, an append or an add, and returns the code of its error.
func (d *draft) put(op operation, old item) (code string) {
	it := item{Key: op.Key, ContentType: old.ContentType, Revision: d.revision, Created: cmp.Or(old.Created, d.revision), Version: old.Version, Lease: op.Lease}
	if old.Revision != d.revision {
		it.Version++
	}
	if op.KeepLease {
		it.Lease = old.Lease
	}
	switch sum, err := strconv.Atoi(old.Value); {
	case (op.KeepValue || op.KeepLease) && !old.exists():
		return noKey
	case op.KeepValue:
		it.Value = old.Value
	case op.Op == "put":
		it.Value, it.ContentType = *op.Value, op.ContentType
	case op.Op == "add" && (err == nil || !old.exists()):
		delta, _ := strconv.Atoi(*op.Value)
		it.Value = strconv.Itoa(sum + delta)
	case op.Op == "append" && !old.exists():
		it.Value = "[" + *op.Value + "]"
	case op.Op == "append" && strings.HasPrefix(old.Value, "["):
		it.Value = strings.TrimSuffix(old.Value, "]") + "," + *op.Value + "]"
	default:
		return refused
	}
	d.next[op.Key], d.wrote, d.orphan = it, true, d.orphan || it.Lease != "" && !d.leases[it.Lease]
	return ""
}
