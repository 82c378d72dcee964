package changes

import (
	"encoding/json"
	"fmt"
	"time"

	"rift/checker/internal/decode"
	"rift/checker/internal/timeline"
	"rift/harness/history"
	"rift/internal/history/keyspace"
)

// operations is a parsed history.
type operations struct {
	total, scans, opened, events int

	writes        []*write
	indeterminate []*write
	byValue       map[string]*write // by the JSON of each value that is not empty
	snapshots     []snapshot
	watches       []*watch
	compactions   []timeline.Span // that did not fail, in order of invocation
	leases        map[int64]*lease
}

// The JSON of the values that do not identify their write.
const (
	deleted = decode.Null
	empty   = `""`
)

// A write is a "change" operation.
type write struct {
	timeline.Span
	keyspace.Change
	outcome  history.Type
	result   keyspace.Changed // if it was acknowledged
	revision uint64           // 0: it is not known to have changed anything
	shown    timeline.Span    // the operation that revealed the revision
}

// puts reports whether the write gives a key a value, which is JSON.
func (w *write) puts(key, value string) bool {
	v, ok := w.Put[key]
	return ok && quote(v) == value
}

// deletes reports whether the write asks to delete a key.
func (w *write) deletes(key string) bool { return w.Delete != nil && w.Delete.Has(key) }

func quote(s string) string {
	b, _ := json.Marshal(s) // cannot fail for a string
	return decode.Text(b)
}

// A snapshot is a response that shows a range of keys at a revision.
type snapshot struct {
	timeline.Span
	keyspace.Scan
	keyspace.Scanned
	source source
}

// source is the kind of response that a snapshot comes from.
type source uint8

const (
	fromScan   source = iota
	fromDelete        // the keys that a deletion found, without their values
	fromEvent         // the previous value in an event
)

// A watch is what a client received from one start of a watch until the next.
type watch struct {
	keyspace.Watch
	opened   timeline.Span
	start    uint64
	messages []message
}

type message struct {
	timeline.Span // of the operation that returned it
	keyspace.Message
}

// A lease holds the operations that bound its lifetime.
type lease struct {
	ttl     time.Duration
	renewed timeline.Span   // the grant, or the last renewal that was acknowledged
	revokes []timeline.Span // that did not fail, in order of invocation
}

// slot identifies a client's watch.
type slot struct{ process, number int }

// parse reads the operations.
func (k *check) parse() error {
	all, err := k.Spans()
	if err != nil {
		return err
	}
	k.total, k.byValue, k.leases = len(all), make(map[string]*write), make(map[int64]*lease)
	current := make(map[slot]*watch)
	for _, s := range all {
		switch o := k.Operation(s); o.F {
		case "change":
			err = k.parseChange(s, o)
		case "scan":
			err = k.parseScan(s, o)
		case "open-watch":
			err = k.parseOpen(s, o, current)
		case "read-watches":
			err = k.parseMessages(s, o, current)
		case "grant", "renew", "revoke":
			err = k.parseLease(s, o)
		case "compact":
			if o.Type != history.Fail {
				k.compactions = append(k.compactions, s)
			}
		case "flood":
		default:
			return decode.UnknownFunction(o.F, "change", "scan", "open-watch", "read-watches", "grant", "renew", "revoke", "compact", "flood")
		}
		if err != nil {
			return decode.BadValue(k.Operation(s), err)
		}
	}
	return nil
}

func (k *check) parseChange(s timeline.Span, o history.Operation) error {
	w := &write{Span: s, outcome: o.Type}
	if err := json.Unmarshal(o.Input, &w.Change); err != nil {
		return err
	}
	for _, value := range w.Put {
		if value == "" {
			continue
		}
		if value = quote(value); k.byValue[value] != nil {
			return fmt.Errorf("invalid value %s: must be unique or empty", value)
		}
		k.byValue[value] = w
	}
	k.writes = append(k.writes, w)
	if o.Type == history.Info {
		k.indeterminate = append(k.indeterminate, w)
	}
	if o.Type != history.OK {
		return nil
	}
	if json.Unmarshal(o.Output, &w.result) != nil || w.result.Revision == 0 && w.changed() {
		return fmt.Errorf("invalid result %.200s: must be an object with a revision", o.Output)
	}
	if w.Delete != nil {
		before := snapshot{Span: s, source: fromDelete}
		if before.Range, before.Revision = *w.Delete, w.result.Revision; w.changed() {
			before.Revision--
		}
		for _, key := range w.result.Deleted {
			before.Items = append(before.Items, keyspace.Item{Key: key})
		}
		k.snapshots = append(k.snapshots, before)
	}
	return nil
}

// changed reports whether an acknowledged write has changed anything.
func (w *write) changed() bool { return len(w.Put)+len(w.result.Deleted) > 0 }

func (k *check) parseScan(s timeline.Span, o history.Operation) error {
	if o.Type != history.OK {
		return nil
	}
	n := snapshot{Span: s}
	if err := json.Unmarshal(o.Input, &n.Scan); err != nil {
		return err
	}
	if json.Unmarshal(o.Output, &n.Scanned) != nil || n.Items == nil || !numbered(n.Items) || n.Revision == 0 && len(n.Items) > 0 {
		return fmt.Errorf("invalid result %.200s: must have a revision, and items with revisions", o.Output)
	}
	k.scans++
	k.snapshots = append(k.snapshots, n)
	return nil
}

// numbered reports whether all items have a revision.
func numbered(items []keyspace.Item) bool {
	for _, it := range items {
		if it.Revision == 0 || it.Previous != nil && it.Previous.Revision == 0 {
			return false
		}
	}
	return true
}

func (k *check) parseOpen(s timeline.Span, o history.Operation, current map[slot]*watch) error {
	if o.Type != history.OK {
		return nil
	}
	w := &watch{opened: s}
	if err := json.Unmarshal(o.Input, &w.Watch); err != nil {
		return err
	}
	k.opened++
	current[slot{o.Process, w.Watch.Watch}] = w
	return nil
}

func (k *check) parseMessages(s timeline.Span, o history.Operation, current map[slot]*watch) error {
	if o.Type != history.OK {
		return nil
	}
	var messages []keyspace.Message
	if err := json.Unmarshal(o.Output, &messages); err != nil {
		return err
	}
	for _, m := range messages {
		at := slot{o.Process, m.Watch}
		switch w := current[at]; {
		case w == nil || w.start == 0 && m.Start == 0:
			return fmt.Errorf("invalid message for watch %d: must come after open-watch and a start", m.Watch)
		case !numbered(m.Events):
			return fmt.Errorf("invalid event for watch %d: must have a revision", m.Watch)
		case m.Start > 0:
			current[at] = &watch{Watch: w.Watch, opened: w.opened, start: m.Start}
			k.watches = append(k.watches, current[at])
		}
		current[at].messages = append(current[at].messages, message{s, m})
		k.events += len(m.Events)
		for _, e := range m.Events {
			if e.Previous != nil {
				before := snapshot{Span: s, source: fromEvent}
				before.From, before.Revision, before.Items = e.Key, e.Revision-1, []keyspace.Item{*e.Previous}
				k.snapshots = append(k.snapshots, before)
			}
		}
	}
	return nil
}

func (k *check) parseLease(s timeline.Span, o history.Operation) error {
	var g keyspace.Grant
	into := any(&g.Lease)
	if o.F == "grant" {
		into = &g
	}
	if err := json.Unmarshal(o.Input, into); err != nil || o.Type == history.Fail {
		return err
	}
	l := k.leases[g.Lease]
	if l == nil {
		l = &lease{renewed: s}
		k.leases[g.Lease] = l
	}
	switch {
	case o.F == "revoke":
		l.revokes = append(l.revokes, s)
	case o.F == "grant" && l.ttl != 0:
		return fmt.Errorf("invalid lease %d: must be granted only once", g.Lease)
	case o.F == "grant":
		l.ttl, l.renewed = time.Duration(g.TTL), s
	case o.Type == history.OK:
		l.renewed = s
	}
	return nil
}
