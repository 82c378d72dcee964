package cluster

// deniedWrite applies a write before it checks the permission, and does not undo it.
func deniedWrite(n *Node) { n.hooks.unjudged, n.Machine.Defects.DeniedWrite = true, true }

// leaseLeak stops one key early when it deletes the keys of a lease.
func leaseLeak(n *Node) { n.Machine.Defects.LeaseLeak = true }

// lostRenewal acknowledges a renewal, but keeps the lease's old deadline.
func lostRenewal(n *Node) { n.Machine.Defects.LostRenewal = true }

// stickyLease takes "no lease" in a put to mean "the same lease". That lease later deletes a value
// that was meant to stay.
func stickyLease(n *Node) { n.Machine.Defects.StickyLease = true }

// tornValue stores large values in whole blocks, and drops the rest.
func tornValue(n *Node) { n.Machine.Defects.TornValue = true }

// watchHidesDelete looks up a key's current state to decide whether an event is a deletion. So a
// watch that is behind misses the deletions of keys that have been created again.
func watchHidesDelete(n *Node) { n.Machine.Defects.WatchHidesDelete = true }

// watchReplay starts a watch one revision early, so a resumed watch repeats events.
func watchReplay(n *Node) {
	n.hooks.resumeAt = func(revision uint64) uint64 { return max(revision, 2) - 1 }
}
