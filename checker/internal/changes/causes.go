package changes

import (
	"slices"
	"time"

	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/harness/history"
)

// checkCauses requires a cause for each entry whose write is not known.
func (k *check) checkCauses() {
	for _, e := range k.entries {
		switch {
		case k.revisions[e.revision] != nil:
		case e.value == deleted && k.mayVanish(e.key, e.revision-1, e.shown):
		case e.value == empty && slices.ContainsFunc(k.pending, func(w *write) bool { return w.Start < e.shown.End && w.puts(e.key, empty) }):
		default:
			spans, after := proof(e.shown), ""
			if last := k.lastOf(e.key, e.revision-1); last != nil {
				spans, after = proof(last.shown, e.shown), ", after "+last.String()
			}
			k.report(phantomChange, e.key, spans, "%s reported %s%s. No client made that change, and no lease explains it.", k.who(e.shown), e, after)
		}
	}
}

// unseenPuts returns the indeterminate writes that may have put a key between two revisions, and
// before an operation completed, without any response showing it.
func (k *check) unseenPuts(key string, after, last uint64, before timeline.Span) (puts []*write) {
	if k.knows(after, last) {
		return nil
	}
	for _, w := range k.pending {
		if _, ok := w.Put[key]; ok && w.Start < before.End {
			puts = append(puts, w)
		}
	}
	return puts
}

// mayVanish reports whether an indeterminate write or a lease can have deleted a key. The operation
// shown saw it gone, after its last known entry up to a revision. If the only cause is a lease that
// cannot have ended yet, mayVanish reports that anomaly, and returns true.
func (k *check) mayVanish(key string, revision uint64, shown timeline.Span) bool {
	var put *write // the last one that is known
	after, last := uint64(0), k.lastOf(key, revision)
	if last != nil {
		if after = last.revision; last.value != deleted {
			put = k.revisions[after]
		}
	}
	if put != nil && k.mayHaveEnded(put.Lease, shown) {
		k.leaseEnded = true
		return true
	}
	deleting := func(w *write) bool {
		return w.Start < shown.End && w.deletes(key) && (w.revision == 0 || after < w.revision && w.revision <= revision)
	}
	ended := func(w *write) bool { return k.mayHaveEnded(w.Lease, shown) }
	// An empty value does not identify its put, which may be any pending one.
	if last != nil && last.value == empty && put == nil {
		if slices.ContainsFunc(k.pending, func(w *write) bool { return w.puts(key, empty) && ended(w) }) {
			return true
		}
	}
	if slices.ContainsFunc(k.indeterminate, deleting) || slices.ContainsFunc(k.unseenPuts(key, after, revision, shown), ended) {
		return true
	}
	if put == nil || k.leases[put.Lease] == nil {
		return false
	}
	l, verb := k.leases[put.Lease], "granted"
	if k.Events[l.renewed.Start].F == "renew" {
		verb = "renewed"
	}
	k.report(expiredEarly, key, proof(put.Span, l.renewed, shown),
		"%s reported %s gone %s, although its lease %d was %s for %s %s, and not revoked.", k.who(shown), key,
		words.At(k.Events[shown.End].Time), put.Lease, verb, words.Lasting(l.ttl), words.At(k.Events[l.renewed.Start].Time))
	return true
}

// mayHaveEnded reports whether a lease can have expired or been revoked before an operation
// completed. Its TTL counts from the invocation of its last renewal.
func (k *check) mayHaveEnded(id int64, before timeline.Span) bool {
	l := k.leases[id]
	return l != nil && (len(l.revokes) > 0 && l.revokes[0].Start < before.End ||
		k.Events[l.renewed.Start].Time+l.ttl <= k.Events[before.End].Time)
}

// checkLeasedKeys finds keys that a scan of the latest state returned after their lease had ended.
func (k *check) checkLeasedKeys(bound time.Duration) {
	for i := range k.snapshots {
		n := &k.snapshots[i]
		if n.source != fromScan || n.Back != nil {
			continue
		}
		for _, it := range n.Items {
			put := k.revisions[it.Revision]
			if put == nil || k.leases[put.Lease] == nil {
				continue
			}
			l := k.leases[put.Lease]
			revoked := slices.IndexFunc(l.revokes, func(s timeline.Span) bool { return k.Outcome(s) == history.OK && s.End < n.Start })
			if revoked >= 0 {
				k.report(outlivedLease, it.Key, proof(put.Span, l.revokes[revoked], n.Span),
					"%s included %s, although its lease %d had been revoked before the scan began.", k.describe(n), it.Key, put.Lease)
			} else if settled := time.Duration(n.Settled); bound > 0 && settled >= l.ttl+bound {
				k.report(outlivedLease, it.Key, proof(put.Span, l.renewed, n.Span),
					"%s included %s, although its lease %d has a TTL of %s, and %s had passed without a renewal or a fault.",
					k.describe(n), it.Key, put.Lease, words.Lasting(l.ttl), words.Lasting(settled))
			}
		}
	}
}
