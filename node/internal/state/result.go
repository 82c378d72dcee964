package state

import (
	"time"

	"rift/node/auth"
	"rift/node/internal/kv"
	"rift/node/values"
)

// A Result is what a command did. If the condition did not hold, applied is false and value and
// revision are the key's current ones (revision 0: the key does not exist).
type Result struct {
	Applied  bool
	Existed  bool         // the key existed before the command
	value    values.Value // only where the condition failed: the current value
	Revision uint64       // the revision at which the key was last changed, 0 if it does not exist
	Cluster  uint64       // the state machine's revision after the command
	before   *item        // what the key held before; nil if it did not exist
	after    *item        // what a put made of it
	Txn      *Outcome
	TTL      time.Duration // of a lease that was granted or kept alive
	// why the command was not carried out, whatever the key holds; always definite
	refused *kv.Error
	denied  *auth.Refusal // why the command was not carried out
	each    *[]Result     // of opBehalf: of each of its commands
}

// EachResult returns the result of each command that was asked for, whether or not onBehalf has
// wrapped them. If whoever asks may not have them carried out, that is the error.
func EachResult(results []Result) ([]Result, error) {
	if results[0].each != nil {
		results = *results[0].each
	}
	if results[0].denied != nil {
		return nil, RefusalError(results[0].denied)
	}
	return results, nil
}

// Refusal returns why a command was not carried out; nil if it was, or if only its condition does
// not hold.
func (r *Result) Refusal() error {
	switch {
	case r.denied != nil:
		return RefusalError(r.denied)
	case r.refused != nil:
		return r.refused
	}
	return nil
}

// Mismatch returns the error of a command whose condition does not hold for its key.
func (r *Result) Mismatch(key string) *kv.Error {
	e := kv.Definite(kv.CodeCompareFailed, "the key %q is not as the condition says", key)
	if r.Existed {
		current := (&item{value: r.value, revision: r.Revision}).shown(key)
		if r.before != nil {
			current = r.before.shown(key)
		}
		e.Current = &current
	}
	return e
}

// Previous returns what the key held before the command; nil if it did not exist.
func (r *Result) Previous(key string) *kv.Item {
	if r.before == nil {
		return nil
	}
	it := r.before.shown(key)
	return &it
}

// Written returns what a put has made of its key, without the value.
func (r *Result) Written(key string) kv.Item {
	if r.after == nil {
		return kv.Item{Key: key}
	}
	return r.after.outlined(key)
}

// OutcomeError returns why a command has changed nothing; nil if it has done what it was to do.
func (r *Result) OutcomeError() error {
	switch {
	case r.Refusal() != nil:
		return r.Refusal()
	case r.Txn != nil && r.Txn.Refused != nil:
		return r.Txn.Refused
	case !r.Applied:
		return kv.Definite(kv.CodeCompareFailed, "the condition does not hold")
	}
	return nil
}

// An Outcome is what a transaction did.
type Outcome struct {
	Succeeded bool         `json:"succeeded"` // all comparisons held
	Steps     []StepAnswer `json:"results"`   // one for each operation of the chosen branch
	// why the transaction cannot be carried out, always definite; nil if it can
	Refused *kv.Error `json:"-"`
}

// A StepAnswer is the key of an operation as it is after that operation.
type StepAnswer struct {
	Key         string `json:"key"`
	Value       string `json:"value"`
	Encoding    string `json:"encoding,omitempty"` // as in Item; empty until the answer is written
	ContentType string `json:"content_type,omitempty"`
	Found       bool   `json:"found"`
	Revision    uint64 `json:"revision"` // 0 if the key does not exist, like the next two
	Created     uint64 `json:"create_revision"`
	Version     uint64 `json:"version"`
	Lease       string `json:"lease,omitempty"`
	KeyEncoding string `json:"key_encoding,omitempty"` // like Encoding

	Previous *kv.Item     `json:"previous,omitempty"` // with the flag WithPrevious
	Range    *RangeAnswer `json:"range,omitempty"`    // of an operation on a range
	Txn      *Outcome     `json:"txn,omitempty"`      // of a nested transaction
}

// stepAnswerOf is a key as the state machine answers it.
func stepAnswerOf(key string, it item, exists bool) StepAnswer {
	return StepAnswer{Key: key, Value: it.value.String(), ContentType: it.contentType, Found: exists, Revision: it.modified(), Created: it.created, Version: it.version, Lease: it.leaseID()}
}
