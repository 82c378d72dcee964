package shard

import (
	"encoding/json"
	"time"
)

// LinearizableHeader makes GET /v1/group a linearizable read. It is no parameter, since older nodes
// would refuse that.
const LinearizableHeader = "Rift-Linearizable"

// The types in this file are in the log and in snapshots as JSON. Never change their names there.

// A Transfer is a group's part in its latest move.
type Transfer struct {
	Move   Move   `json:"move"`
	Phase  Phase  `json:"phase"`
	Cursor Cursor `json:"cursor"`
}

// A Phase says how far a transfer is.
//
//	          completed move            cancelled move
//	source    Frozen, Clearing, Done    Cancelled
//	target    Receiving, Done           Receiving, Clearing, Cancelled
type Phase string

// The phases of a transfer.
const (
	Receiving Phase = "receiving"
	Frozen    Phase = "frozen"
	Clearing  Phase = "clearing"
	Done      Phase = "done"
	Cancelled Phase = "cancelled"
)

// Active reports whether the transfer has begun and not ended.
func (p Phase) Active() bool { return p == Receiving || p == Frozen || p == Clearing }

// A Cursor says what a target has: the keys before Key, as they were in the source after Revision
// and Skip further changes. While a group is clearing, only Batches and Key are used.
type Cursor struct {
	Batches  uint64 `json:"batches"`
	Key      []byte `json:"key,omitempty"`
	Copied   bool   `json:"copied,omitempty"` // all keys, whatever Key is
	Revision uint64 `json:"revision,omitempty"`
	Skip     int    `json:"skip,omitempty"`
	Session  uint64 `json:"session,omitempty"` // the last one that the target has
}

// A Batch takes a target from one cursor to the next.
type Batch struct {
	Next     Cursor    `json:"next"`
	Entries  []Entry   `json:"entries,omitempty"`  // each key once
	Sessions []Session `json:"sessions,omitempty"` // all up to Next.Session
	// CaughtUp is set if the source still serves, and the batch is all that the target lacks.
	CaughtUp bool `json:"caught_up,omitempty"`
	// End is set in the last batch. It is the End of the source's tenure.
	End   uint64 `json:"end,omitempty"`
	Bytes int    `json:"bytes"` // the approximate size
}

// An Entry is a key on its way to another group.
type Entry struct {
	Key         []byte        `json:"k"`
	Value       []byte        `json:"v,omitempty"`
	ContentType []byte        `json:"type,omitempty"`
	Created     uint64        `json:"c,omitempty"`
	Revision    uint64        `json:"r,omitempty"`
	Version     uint64        `json:"n,omitempty"`   // 0 if the key was deleted
	TTL         time.Duration `json:"ttl,omitempty"` // what is left of it
	Lease       uint64        `json:"lease,omitempty"`
}

// A Session is the latest write of a client's session, with its answer.
type Session struct {
	ID       uint64 `json:"id"`
	Sequence uint64 `json:"sequence,omitempty"`
	Request  uint64 `json:"request,omitempty"`
	Answer   []byte `json:"answer,omitempty"`
}

// A Policy is the users and roles of the metadata group.
type Policy struct {
	// Cluster is the ID of the metadata group. A restore changes it, and may set revisions back.
	Cluster string          `json:"cluster"`
	Encoded json.RawMessage `json:"encoded,omitempty"` // an auth.Policy; empty if there is none
}

// A Step is a controller's command to a group. A step that is repeated or late does no harm.
type Step struct {
	Action   Action `json:"action"`
	Group    string `json:"group"` // any other group refuses the step
	Hash     bool   `json:"hash,omitempty"`
	Spans    []Span `json:"spans,omitempty"`
	Policy   Policy `json:"policy,omitzero"`
	Revision uint64 `json:"revision,omitempty"`
	Move     Move   `json:"move,omitzero"`
	Batch    Batch  `json:"batch,omitzero"`
}

// An Action is what a step does.
type Action string

// The actions. All but the first three need a Move.
const (
	Assign    Action = "assign"  // make an empty cluster a group with Hash and Spans
	SetPolicy Action = "policy"  // adopt the users and roles in Policy, unless they are older
	Raise     Action = "raise"   // skip to Revision, unless it has passed
	Receive   Action = "receive" // target: begin
	Import    Action = "import"  // target: apply Batch, if it is the next one
	Freeze    Action = "freeze"  // source: stop serving, and keep the changes after Revision
	Cancel    Action = "cancel"  // source: never freeze, unless it has
	Clear     Action = "clear"   // delete some keys of the copy that is not served
)
