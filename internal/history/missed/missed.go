// Package missed tells lost writes from stale reads, for the checkers that have one name for both.
package missed

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
)

// A Fate is what became of an acknowledged write that a read has missed.
type Fate int

// The fates.
const (
	Stale    Fate = iota + 1 // a later read returned it
	Vanished                 // no read returned it, but it may have been overwritten
	Lost                     // an update was applied without it, or its key's last read missed it
)

// LosesWrites reports whether a run has lost an acknowledged write. A single node has no replica
// that may lag, so there a write that has vanished is lost.
func LosesWrites(run *history.Run) bool {
	ops, _ := run.History.Operations() // a malformed history shows nothing
	final := lists.First(run.Phases, func(p history.Phase) bool { return p.Name == history.FinalPhase })
	fates := writes(ops, cmp.Or(final.Start, history.Never))
	return slices.Contains(fates, Lost) || run.Test.Nodes == 1 && slices.Contains(fates, Vanished)
}

// Writes returns the fates of the missed writes among some operations, each once.
func Writes(ops []history.Operation) []Fate { return writes(ops, history.Never) }

// A key is what happened to a register, a list or a set whose values are unique.
type key struct {
	update  string // the function of its writes: w, append or add
	deleted bool
	writes  map[string]history.Operation // by value
	reads   []read
}

// A read is a successful operation that saw a register's value, or the elements of a list or a set.
type read struct {
	history.Operation
	saw []string
}

// writes is like Writes. From the time final on, the cluster is healthy and nothing is written.
//
// A store that returns stale values may do so in a key's last read too. So if any write has come
// back, another counts as gone only if several reads in a row have missed it.
func writes(ops []history.Operation, final time.Duration) (all []Fate) {
	const several = 3
	var doubtful []Fate
	for _, k := range byKey(ops) {
		lastSeen, inRow := make(map[string]int), 0
		for _, r := range k.reads {
			for _, value := range r.saw {
				lastSeen[value] = r.Index
			}
		}
		for _, r := range k.reads[max(0, len(k.reads)-maxPairs/(1+len(k.writes))-1):] {
			fate := k.fate(r, lastSeen)
			if inRow++; fate != Vanished {
				inRow = 0
			}
			if last := k.reads[len(k.reads)-1]; fate == Vanished && r.Index == last.Index && r.Invoked >= final {
				fate = Lost
			}
			if 0 < inRow && inRow < several {
				doubtful = lists.AddOnce(doubtful, fate)
			} else if fate != 0 {
				all = lists.AddOnce(all, fate)
			}
		}
	}
	if !slices.Contains(all, Stale) {
		all = lists.AddOnce(all, doubtful...)
	}
	slices.Sort(all)
	return all
}

// maxPairs limits the work for one key. Beyond it, only the last reads are examined.
const maxPairs = 10_000_000

// longAgo is longer than replicas usually lag, and no longer than a failover or a restart takes.
const longAgo = time.Second

// fate returns that of the acknowledged writes that a read missed. It returns 0 if there are none,
// or if they were too recent to tell.
func (k *key) fate(r read, lastSeen map[string]int) Fate {
	var missed, returned, bypassed bool
	var newest time.Duration
	saw, latest := make(map[string]bool), 0
	for _, value := range r.saw {
		saw[value], latest = true, max(latest, k.writes[value].Index)
	}
	for value, w := range k.writes {
		if w.Type != history.OK || w.End > r.Index || saw[value] || k.update == "w" && !k.overwrites(w, r) {
			continue
		}
		bypassed = bypassed || k.update == "append" && latest > w.End
		missed, returned, newest = true, returned || lastSeen[value] > r.End, max(newest, w.Completed)
	}
	switch {
	case !missed:
		return 0
	case bypassed || r.F == "cas":
		return Lost
	case returned:
		return Stale
	case r.Invoked-newest >= longAgo:
		return Vanished
	}
	return 0
}

// overwrites reports whether w certainly came after the write whose value r saw.
func (k *key) overwrites(w history.Operation, r read) bool {
	if len(r.saw) == 0 {
		return !k.deleted
	}
	old, known := k.writes[r.saw[0]]
	return known && old.Type == history.OK && old.End < w.Index
}

// byKey sorts the reads and writes of operations and transactions by their keys.
func byKey(ops []history.Operation) map[string]*key {
	keys := make(map[string]*key)
	for _, o := range ops {
		written := make(map[string]bool) // a transaction's reads of its own writes prove nothing
		for _, s := range steps(o) {
			k := keys[s.key]
			if k == nil {
				k = &key{writes: make(map[string]history.Operation)}
				keys[s.key] = k
			}
			switch {
			case s.f == "delete":
				k.deleted = true
			case s.f != "r":
				k.update, k.writes[string(s.value)], written[s.key] = s.f, o, true
			case o.Type == history.OK && !written[s.key]:
				k.reads = append(k.reads, read{o, elements(s.value)})
			}
		}
	}
	return keys
}

// A step is a part of an operation. Its function is r, w, append, add or delete.
type step struct {
	f, key string
	value  json.RawMessage
}

// steps returns the parts of an operation on registers, lists or sets, and none for any other.
func steps(o history.Operation) (all []step) {
	switch o.F {
	case "read", "list":
		return []step{{"r", o.Key, o.Output}}
	case "write":
		return []step{{"w", o.Key, o.Input}}
	case "add", "delete":
		return []step{{o.F, o.Key, o.Input}}
	case "cas":
		var values [2]json.RawMessage
		if json.Unmarshal(o.Input, &values) == nil {
			return []step{{"r", o.Key, values[0]}, {"w", o.Key, values[1]}}
		}
	case "txn":
		text := o.Input
		if o.Type == history.OK {
			text = o.Output
		}
		var parts [][3]json.RawMessage
		_ = json.Unmarshal(text, &parts) // other transactions have no steps
		for _, p := range parts {
			var f string
			if json.Unmarshal(p[0], &f) == nil && (f == "r" || f == "w" || f == "append") {
				all = append(all, step{f, string(p[1]), p[2]})
			}
		}
	}
	return all
}

// elements returns the elements of an array, or a register's value. There are none for null.
func elements(value json.RawMessage) (all []string) {
	var list []json.RawMessage
	if len(value) > 0 && json.Unmarshal(value, &list) != nil {
		return []string{string(value)}
	}
	for _, element := range list {
		all = append(all, string(element))
	}
	return all
}
