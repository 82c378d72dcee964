// Package keyspace defines the arguments and results of the functions that change, scan and watch
// ranges of keys. Workloads, clients and checkers share it. docs/reference/streams.md has the same
// formats for clients in other languages.
package keyspace

import (
	"encoding/json"

	"rift/harness/history"
)

// Range is the keys from From up to, but not including, To. Without To, it is only the key From.
type Range struct {
	From string `json:"from"`
	To   string `json:"to,omitempty"`
}

// End returns the first key after the range.
func (r Range) End() string {
	if r.To == "" {
		return r.From + "\x00"
	}
	return r.To
}

// Has reports whether a key is in the range.
func (r Range) Has(key string) bool {
	return key == r.From || r.From < key && key < r.To
}

// String describes the range for a message.
func (r Range) String() string {
	if r.To == "" {
		return "key " + r.From
	}
	return "keys " + r.From + " to " + r.To
}

// Change is the argument of "change", which puts and deletes keys atomically. No key is in both
// Put and Delete.
type Change struct {
	Put    map[string]string `json:"put,omitempty"`   // each value is unique, or empty
	Lease  int64             `json:"lease,omitempty"` // for the keys in Put; 0: none
	Delete *Range            `json:"delete,omitempty"`
}

// Changed is the result of "change".
type Changed struct {
	// Revision is that of the change or, if it changed nothing, the store's current one.
	Revision uint64   `json:"revision"`
	Deleted  []string `json:"deleted,omitempty"` // the keys that existed
}

// Item is a key with its value, or in a watch the event that gave it this value.
type Item struct {
	Key      string          `json:"key"`
	Value    json.RawMessage `json:"value"`              // null: it was deleted
	Revision uint64          `json:"revision,omitempty"` // of its last change
	// Version counts the puts since the key was last created. It is 0 if it is not reported.
	Version  uint64 `json:"version,omitempty"`
	Previous *Item  `json:"previous,omitempty"` // what an event replaced
}

// Scan is the argument of "scan", which reads a range in key order.
type Scan struct {
	Range
	Limit int  `json:"limit,omitempty"` // 0: none
	Back  *int `json:"back,omitempty"`  // see [Revision]; nil: the latest state
	// Settled is the time since the last fault and the last write. Clients ignore it.
	Settled history.Duration `json:"settled,omitempty"`
}

// Scanned is the result of "scan".
type Scanned struct {
	Revision uint64 `json:"revision,omitempty"` // at which the keys were read
	Items    []Item `json:"items"`
	More     bool   `json:"more,omitempty"` // the limit cut the result short
}

// Revision returns the revision that lies back revisions before the latest one that a client knows,
// or after it if back is negative. It returns 0 if back is nil or the client knows none.
func Revision(back *int, latest uint64) uint64 {
	if back == nil || latest == 0 {
		return 0
	}
	return uint64(max(1, int64(latest)-int64(*back)))
}

// Watch is the argument of "open-watch". It replaces the client's watch with the same number.
type Watch struct {
	Watch int `json:"watch"`
	Range
	Back     *int   `json:"back,omitempty"`     // see [Revision]; nil: from the next change
	Previous bool   `json:"previous,omitempty"` // events include what they replaced
	Only     string `json:"only,omitempty"`     // OnlyPuts, OnlyDeletes, or empty for both
}

// The filters of a watch.
const (
	OnlyPuts    = "put"
	OnlyDeletes = "delete"
)

// Wants reports whether the watch selects a put, or a deletion, of a key.
func (w Watch) Wants(key string, deleted bool) bool {
	return w.Has(key) && (w.Only == "" || deleted == (w.Only == OnlyDeletes))
}

// Read is the argument of "read-watches", whose result is the messages that have arrived.
type Read struct {
	Progress bool `json:"progress,omitempty"` // first ask the store for a progress notification
}

// Message is one message to a watch. Exactly one field besides Watch is set.
type Message struct {
	Watch int `json:"watch"`
	// Start is the first revision to deliver. It precedes the other messages whenever the watch is
	// opened or resumed.
	Start     uint64 `json:"start,omitempty"`
	Events    []Item `json:"events,omitempty"`
	Progress  uint64 `json:"progress,omitempty"`  // all events up to it have been delivered
	Compacted uint64 `json:"compacted,omitempty"` // the watch ended; none can start before it
}

// Grant is the argument of "grant". "renew" and "revoke" take just the lease's number.
type Grant struct {
	Lease int64            `json:"lease"` // granted at most once
	TTL   history.Duration `json:"ttl"`
}
