package workloads

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/history/keyspace"
)

// changeLog is the store of the workloads changes and leases.
type changeLog struct {
	revision, compacted uint64
	events              []keyspace.Item
	bound               map[string]int64 // key -> its lease
	leases              map[int64]*worldLease
	watches             map[int]map[int]*worldWatch // by process and number
}

type worldLease struct{ ttl, end time.Duration }

type worldWatch struct {
	keyspace.Watch
	next    uint64
	started bool
}

func argument[T any](o history.Op) (v T) {
	_ = json.Unmarshal(o.Value, &v)
	return v
}

func encode(v any) json.RawMessage {
	b, _ := json.Marshal(v)
	return b
}

// changed performs an operation on the log.
func (w *world) changed(o history.Op) (value json.RawMessage, err string) {
	l := &w.log
	if l.bound == nil {
		*l = changeLog{revision: 1, bound: map[string]int64{}, leases: map[int64]*worldLease{}, watches: map[int]map[int]*worldWatch{}}
	}
	for _, id := range slices.Sorted(maps.Keys(l.leases)) {
		if l.leases[id].end <= w.time() {
			w.endLease(id)
		}
	}
	switch o.F {
	case "change":
		return w.change(argument[keyspace.Change](o))
	case "scan":
		return encode(w.scan(o)), ""
	case "open-watch":
		want := argument[keyspace.Watch](o)
		if l.watches[o.Process] == nil {
			l.watches[o.Process] = map[int]*worldWatch{}
		}
		l.watches[o.Process][want.Watch] = &worldWatch{Watch: want, next: l.revision + 1}
		if want.Back != nil {
			l.watches[o.Process][want.Watch].next = keyspace.Revision(want.Back, l.revision)
		}
	case "read-watches":
		messages := []keyspace.Message{}
		for _, n := range slices.Sorted(maps.Keys(l.watches[o.Process])) {
			messages = append(messages, w.deliver(l.watches[o.Process][n])...)
		}
		return encode(messages), ""
	case "compact":
		l.compacted = max(l.compacted, keyspace.Revision(new(argument[int](o)), l.revision))
	case "flood":
		l.revision += argument[uint64](o)
	default:
		return o.Value, w.lease(o)
	}
	return o.Value, ""
}

func (w *world) lease(o history.Op) (err string) {
	id := argument[int64](o)
	switch l := w.log.leases[id]; {
	case o.F == "grant":
		g := argument[keyspace.Grant](o)
		w.log.leases[g.Lease] = &worldLease{time.Duration(g.TTL), w.time() + time.Duration(g.TTL)}
	case l == nil:
		return "no such lease"
	case o.F == "revoke":
		w.endLease(id)
	case w.bug != "hasty":
		l.end = w.time() + l.ttl
	}
	return ""
}

func (w *world) endLease(id int64) {
	l := &w.log
	delete(l.leases, id)
	l.revision++
	for _, key := range slices.Sorted(maps.Keys(l.bound)) {
		if l.bound[key] == id && !w.has("immortal", 0.3) {
			l.remove(key)
		}
	}
}

func (l *changeLog) remove(key string) {
	l.events = append(l.events, keyspace.Item{Key: key, Revision: l.revision})
	delete(l.bound, key)
}

// item returns a key at a revision, or nil.
func (l *changeLog) item(key string, revision uint64) *keyspace.Item {
	for _, e := range slices.Backward(l.events) {
		if e.Key == key && e.Revision <= revision {
			if e.Value == nil {
				break
			}
			return &e
		}
	}
	return nil
}

func (w *world) change(c keyspace.Change) (json.RawMessage, string) {
	l := &w.log
	if c.Lease != 0 && l.leases[c.Lease] == nil {
		return nil, "no such lease"
	}
	var done keyspace.Changed
	for _, key := range slices.Sorted(maps.Keys(l.bound)) {
		if c.Delete != nil && c.Delete.Has(key) {
			done.Deleted = append(done.Deleted, key)
		}
	}
	if len(c.Put)+len(done.Deleted) > 0 {
		l.revision++
	}
	if done.Revision = l.revision; w.has("lost", 0.05) {
		return encode(done), ""
	}
	for _, key := range done.Deleted {
		l.remove(key)
	}
	for _, key := range slices.Sorted(maps.Keys(c.Put)) {
		it := keyspace.Item{Key: key, Value: encode(c.Put[key]), Revision: l.revision, Version: 1}
		if old := l.item(key, l.revision); old != nil {
			it.Version += old.Version
		}
		l.events = append(l.events, it)
		if c.Lease != 0 || l.bound[key] == 0 || w.bug != "sticky" {
			l.bound[key] = c.Lease
		}
	}
	return encode(done), ""
}

func (w *world) scan(o history.Op) keyspace.Scanned {
	want, l := argument[keyspace.Scan](o), &w.log
	got := keyspace.Scanned{Revision: l.revision, Items: []keyspace.Item{}}
	if want.Back != nil {
		got.Revision = keyspace.Revision(want.Back, l.revision)
	} else if o.Node == "n2" && w.bug == "stale" {
		got.Revision -= min(5, got.Revision-1)
	}
	state := map[string]keyspace.Item{}
	for _, e := range l.events {
		if e.Revision <= got.Revision && want.Has(e.Key) {
			state[e.Key] = e
		}
	}
	for _, key := range slices.Sorted(maps.Keys(state)) {
		if state[key].Value != nil {
			got.Items = append(got.Items, state[key])
		}
	}
	if got.More = want.Limit > 0 && len(got.Items) > want.Limit; got.More {
		got.Items = got.Items[:want.Limit]
	}
	return got
}

func (w *world) deliver(x *worldWatch) (messages []keyspace.Message) {
	l, n := &w.log, x.Watch.Watch
	if !x.started {
		messages = append(messages, keyspace.Message{Watch: n, Start: x.next})
	}
	if x.started = x.next >= l.compacted; !x.started {
		x.next = l.compacted
		return append(messages, keyspace.Message{Watch: n, Compacted: l.compacted})
	}
	if w.has("repeated", 0.05) {
		x.next -= min(3, x.next)
	}
	m := keyspace.Message{Watch: n}
	for _, e := range l.events {
		if e.Revision >= x.next && x.Wants(e.Key, e.Value == nil) && !(w.bug == "gap" && e.Value == nil && e.Revision == l.compacted) {
			if x.Previous {
				e.Previous = l.item(e.Key, e.Revision-1)
			}
			m.Events = append(m.Events, e)
		}
	}
	x.next = max(x.next, l.revision+1)
	return append(messages, m, keyspace.Message{Watch: n, Progress: l.revision})
}

// scanRegisters scans the keys of the values workload.
func (w *world) scanRegisters(o history.Op) json.RawMessage {
	want, got := argument[keyspace.Scan](o), keyspace.Scanned{Items: []keyspace.Item{}}
	for _, key := range slices.Sorted(maps.Keys(w.now)) {
		if want.Has(key) && len(w.now[key]) > 0 && !w.has("torn", 0.01) {
			got.Items = append(got.Items, keyspace.Item{Key: key, Value: last(w.now[key])})
		}
	}
	if got.More = len(got.Items) > want.Limit; got.More {
		got.Items = got.Items[:want.Limit]
	}
	return encode(got)
}
