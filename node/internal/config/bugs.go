package config

// A Bug is a planted bug: it breaks a guarantee on purpose, to show that a test finds it.
type Bug struct {
	Name        string
	Description string // one sentence
}

// Bugs returns all planted bugs, sorted by name. Config.Bugs enables them.
func Bugs() []Bug {
	return []Bug{
		{"cas-race", "compare-and-swap compares outside the state machine, then writes unconditionally"},
		{"clock-ttl", "keys expire by the leader's wall clock"},
		{"denied-write", "a write that is denied for lack of permission is applied anyway"},
		{"dirty-abort", "a failed transaction keeps its earlier writes"},
		{"dirty-read", "reads on the leader see writes before they are committed"},
		{"double-apply", "a follower resends a forwarded request when the response is lost"},
		{"double-retry", "only the leader deduplicates session writes, and only once they have completed"},
		{"early-expiry", "leases expire by the leader's wall clock"},
		{"forget-vote", "a restarted node forgets its persisted term and vote"},
		{"fractured-read", "a read-only transaction reads each key at a different moment"},
		{"fsync-eio-continue", "a failed fsync counts as a success"},
		{"fuzzy-backup", "a backup reads the second half of the keys later than the first"},
		{"hung-read", "once a read-only transaction has failed for want of a leader, all later ones on that node hang"},
		{"ignore-enospc", "a log write that fails on a full disk counts as a success"},
		{"join-without-catchup", "a joining node votes at once with an empty log, even after losing its data"},
		{"late-revoke", "permissions are checked against a cache, not when the operation takes effect"},
		{"lease-leak", "a lease that ends keeps one of its keys, if it has several"},
		{"lost-ack", "the leader acknowledges a write once it is in its own log, before a quorum has it"},
		{"lost-renewal", "renewing a lease is acknowledged, but does not extend it"},
		{"lost-update", "append and add are computed outside the state machine, then written blindly"},
		{"missed-write", "member n2 skips one write, the 100th log entry"},
		{"no-fsync", "writes are acknowledged before the log is durable"},
		{"no-restart", "a node that has voted cannot restart"},
		{"phantom", "transactions detect changes to the keys that they read, but not new keys in their ranges"},
		{"snapshot-drop", "a restored snapshot lacks the most recently written keys"},
		{"split-clock-lease", "a leader serves unconfirmed reads during a lease that it measures by the wall clock"},
		{"stale-read", "linearizable reads are served from local state, without the leader or a quorum"},
		{"stale-revision-read", "a read at a revision that the node has not reached is served from its current state"},
		{"sticky-lease", "a put without a lease leaves the key attached to its old one"},
		{"torn-snapshot", "a snapshot is restored despite a wrong checksum"},
		{"torn-value", "a value of more than 4 KiB loses its last partial block"},
		{"unbounded-stale", "max-stale is ignored: reads are served from local state of any age"},
		{"watch-gap", "a resumed watch starts after the requested revision"},
		{"watch-hides-delete", "a watch omits a deletion if the key exists again when the event is sent"},
		{"watch-replay", "a resumed watch starts before the requested revision"},
		{"write-skew", "transactions detect only write-write conflicts (snapshot isolation)"},
		{"zombie-leader", "a leader that resumes after a pause serves reads from its old state"},
	}
}

func bugNames() []string {
	var names []string
	for _, b := range append(Bugs(), ShardBugs()...) {
		names = append(names, b.Name)
	}
	return names
}

// ShardBugs returns the planted bugs that appear only in a sharded deployment, sorted by name.
func ShardBugs() []Bug {
	return []Bug{
		{"cached-read", "a gateway serves linearizable reads from its cache"},
		{"merge-resurrect", "merging shards of two groups brings deleted keys back"},
		{"move-early-copy", "a move copies before it stops writes, and never sends the rest"},
		{"move-watch-gap", "a watch that follows a shard to another group resumes at the current revision"},
		{"split-boundary", "the key at which a shard was split is left behind when the shard moves"},
		{"stale-map", "groups trust the gateways' routing, and gateways learn of a new map a second late"},
	}
}
