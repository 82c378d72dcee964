package changes

import (
	"fmt"
	"slices"

	"rift/internal/history/keyspace"
)

// checkScans checks each snapshot against the log up to its revision.
func (k *check) checkScans() {
	for i := range k.snapshots {
		n := &k.snapshots[i]
		held := make(map[string]bool, len(n.Items))
		for j, it := range n.Items {
			held[it.Key] = true
			if problem := n.stray(j); problem != "" {
				k.report(strayKey, it.Key, proof(n.Span), "%s included %s, %s.", k.describe(n), it.Key, problem)
			} else {
				k.checkPresent(n, it)
			}
		}
		end := n.Range.End()
		if n.More && len(n.Items) > 0 {
			end = n.Items[len(n.Items)-1].Key
		}
		first, _ := slices.BinarySearch(k.keys, n.From)
		for _, key := range k.keys[first:] {
			if key >= end {
				break
			}
			if !held[key] {
				k.checkAbsent(n, key)
			}
		}
	}
}

// describe describes a snapshot as the subject of a sentence.
func (k *check) describe(n *snapshot) string {
	switch who := k.who(n.Span); n.source {
	case fromDelete:
		return fmt.Sprintf("On %s, the result of deleting %s after revision %d", who, n.Range, n.Revision)
	case fromEvent:
		return fmt.Sprintf("On %s, the previous state in a watch event at revision %d", who, n.Revision+1)
	default:
		return fmt.Sprintf("On %s, a scan of %s at revision %d", who, n.Range, n.Revision)
	}
}

// stray returns why the i-th item does not belong in the snapshot, or "".
func (n *snapshot) stray(i int) string {
	switch it := n.Items[i]; {
	case !n.Has(it.Key):
		return "which is outside its range"
	case n.source == fromDelete:
	case i > 0 && it.Key <= n.Items[i-1].Key:
		return "after " + n.Items[i-1].Key
	case n.Limit > 0 && i == n.Limit:
		return fmt.Sprintf("beyond its limit of %d", n.Limit)
	case it.Revision > n.Revision:
		return fmt.Sprintf("as of the later revision %d", it.Revision)
	case string(it.Value) == deleted:
		return "without a value"
	}
	return ""
}

// checkPresent checks a key that a snapshot has.
func (k *check) checkPresent(n *snapshot, it keyspace.Item) {
	last := k.lastOf(it.Key, n.Revision)
	switch {
	case n.source != fromDelete && last != nil && last.revision > it.Revision:
		k.report(missedChange, it.Key, proof(last.shown, n.Span), "%s had the value %s from revision %d, and so missed %s.",
			k.describe(n), it.Value, it.Revision, last)
	case n.source != fromDelete, last != nil && last.value != deleted:
	case last == nil && len(k.unseenPuts(it.Key, 0, n.Revision, n.Span)) == 0:
		k.report(strayKey, it.Key, proof(n.Span), "%s included %s, which had never been put.", k.describe(n), it.Key)
	case last != nil && len(k.unseenPuts(it.Key, last.revision, n.Revision, n.Span)) == 0:
		k.report(missedChange, it.Key, proof(last.shown, n.Span), "%s included %s, and so missed %s.", k.describe(n), it.Key, last)
	}
}

// checkAbsent checks a key that a snapshot lacks.
func (k *check) checkAbsent(n *snapshot, key string) {
	last := k.lastOf(key, n.Revision)
	if last == nil || last.value == deleted {
		return
	}
	if k.knows(last.revision, n.Revision) || !k.mayVanish(key, n.Revision, n.Span) {
		k.report(missedChange, key, proof(last.shown, n.Span), "%s lacked %s, although nothing deleted it after %s.", k.describe(n), key, last)
	}
}
