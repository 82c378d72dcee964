package state

import (
	"slices"

	"rift/node/internal/kv"
	"rift/node/internal/shard"
)

// The source's log decides a move: Freeze or Cancel, whichever comes first. The target serves only
// after the last batch, which only a frozen source exports. So no key ever has two owners, however
// many controllers send steps, and wherever they stop.

// checkMove refuses a move that is older than the group's transfer, or would interrupt it.
func checkMove(o *shard.Ownership, v shard.Move) error {
	if own := o.Transfer.Move.ID; v.ID == 0 || v.ID < own || v.ID > own && o.Transfer.Phase.Active() {
		return kv.Definite(kv.CodeCompareFailed, "%s is at move %d, not %d", o.Group, own, v.ID)
	}
	return nil
}

// stepMove carries out a step of a move. A step whose phase has passed does nothing.
func (t *transition) stepMove(step *shard.Step) error {
	o := new(*t.next.Shards)
	var err error
	switch {
	case step.Move.ID > o.Transfer.Move.ID:
		err = t.beginTransfer(o, step)
	case step.Action == shard.Import && o.Transfer.Phase == shard.Receiving:
		err = t.importBatch(o, &step.Batch)
	case step.Action == shard.Clear && o.Transfer.Phase.Active():
		t.clearSome(o)
	}
	if err == nil {
		t.keepShards(o)
	}
	return err
}

// beginTransfer carries out a group's first step in a move.
func (t *transition) beginTransfer(o *shard.Ownership, step *shard.Step) error {
	v := step.Move
	_, foreign := o.At(v.Span, shard.Now)
	ownsSome := slices.ContainsFunc(o.Owned, func(own shard.Tenure) bool { return own.Overlaps(v.Span) })
	o.Transfer = shard.Transfer{Move: v}
	switch {
	case step.Action == shard.Receive && !ownsSome:
		o.Transfer.Phase = shard.Receiving
	case step.Action == shard.Cancel:
		o.Transfer.Phase = shard.Cancelled
	case step.Action == shard.Freeze && foreign == nil:
		if base := t.view().HistoryBase(); step.Revision < base {
			return CompactedError(step.Revision, base)
		}
		t.next.Revision++ // so that the hub wakes the watchers
		o.Release(v, t.next.Revision)
		o.Transfer.Phase = shard.Frozen
	default:
		return kv.Definite(kv.CodeClusterMismatch, "%s cannot begin move %d with %s: its shards do not fit the map", o.Group, v.ID, step.Action)
	}
	return nil
}

// maxScan is how many keys one step looks at. All replicas must agree on it: never change it.
const maxScan = 2048

// scanSpan calls f with the keys of a span from a key on, until f returns false or maxScan is
// reached. It returns the key at which to go on, or nil at the end.
func (s *State) scanSpan(span shard.Span, from []byte, f func(key string, it *item) bool) (next []byte) {
	r := keyRange{max(span.From, string(from)), span.To}
	if s.Shards.Hash { // the keys are anywhere
		r = keyRange{from: string(from)}
	}
	scanned, more := 0, true
	for key, it := range s.items(r, s.Revision) {
		if scanned++; scanned > maxScan || !more {
			return []byte(key)
		}
		more = !span.Has(s.Shards.Position(key)) || f(key, it)
	}
	return nil
}

// clearSome deletes the next keys of the copy that the group does not serve.
func (t *transition) clearSome(o *shard.Ownership) {
	x := &o.Transfer
	if x.Phase != shard.Clearing {
		x.Phase, x.Cursor.Key = shard.Clearing, nil
	}
	var keys []string
	x.Cursor.Batches++
	x.Cursor.Key = t.view().scanSpan(x.Move.Span, x.Cursor.Key, func(key string, _ *item) bool {
		keys = append(keys, key)
		return true
	})
	t.next.Revision++
	for _, key := range keys {
		t.remove(key, t.next.Revision)
		t.dropRecord(overdueRecord, key)
	}
	switch {
	case x.Cursor.Key != nil:
	case o.Group == x.Move.Source:
		x.Phase = shard.Done
	default:
		x.Phase = shard.Cancelled
	}
}
