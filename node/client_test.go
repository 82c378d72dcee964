package node

import (
	"rift/node/internal/kv"
	"rift/node/internal/state"
)

// What clients read of the answers.
type (
	errorAnswer   struct{ Error *Error }
	sessionAnswer struct{ Session string }
	loginAnswer   struct{ Token string }
	listAnswer    struct{ Items []Item }
	txnAnswer     struct{ Results []state.StepAnswer }
	leaseAnswer   struct {
		Lease, TTL, Left string
		Keys             []string
	}
)

// The headers of a write that is to be done once.
const (
	headerSession  = "Rift-Session"
	headerSequence = "Rift-Sequence"
)

// The limits of what a client may send.
const (
	maxBody = kv.MaxValue
)
