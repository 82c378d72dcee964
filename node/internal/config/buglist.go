package config

// A Bug is a way of breaking a promise on purpose, so that whoever tests the store can be tested.
type Bug struct {
	Name        string
	Description string // one sentence
}

// Bugs returns all bugs, in the order of their names. A node has those that its Config names.
func Bugs() []Bug {
	return []Bug{
		{"cas-race", "compare-and-swap compares outside the state machine and then writes unconditionally"},
		{"clock-ttl", "keys expire by the leader's wall clock"},
		{"dirty-abort", "a transaction that fails leaves its earlier writes"},
		{"dirty-read", "reads on the leader see writes before they are committed"},
		{"double-apply", "a follower sends a forwarded request again when its answer was lost"},
		{"double-retry", "what was done in sessions is known to the leader alone, and only once it is done"},
		{"early-expiry", "leases end by the leader's wall clock"},
		{"forget-vote", "a restarted node does not read back the term and the vote that it had persisted"},
		{"fractured-read", "a transaction that only reads takes each key from another moment"},
		{"fsync-eio-continue", "a failed fsync is taken for done"},
		{"ignore-enospc", "a log write that finds the disk full is taken for done"},
		{"join-without-catchup", "a node that joins votes at once, with an empty log, also one that has lost the log it had"},
		{"late-revoke", "who may do what is looked up in a cache, and not where an operation takes effect"},
		{"lost-ack", "the leader acknowledges a write when it is in its own log, before a quorum has it"},
		{"lost-update", "append and add are computed outside the state machine and then written blindly"},
		{"missed-write", "the member n2 leaves out one write, the 100th entry of the log"},
		{"no-fsync", "writes are acknowledged before the log is durable"},
		{"no-restart", "a node that has voted does not start again"},
		{"snapshot-drop", "a restored snapshot misses the keys that were written last"},
		{"split-clock-lease", "a leader serves reads unconfirmed during a lease that it keeps by the wall clock"},
		{"stale-read", "linearizable reads are served from the local state without asking the leader or a quorum"},
		{"stale-revision-read", "a read at a revision that the node has not seen yet is served from what it has"},
		{"torn-snapshot", "a snapshot is restored whatever its checksum says"},
		{"unbounded-stale", "max-stale is not looked at: such reads are served from the local state, however old"},
		{"watch-gap", "a watch that resumes at a revision begins behind it"},
		{"write-skew", "transactions are checked for conflicts between writes only (snapshot isolation)"},
		{"zombie-leader", "a leader that wakes from a pause serves reads on what it knew before"},
	}
}

func bugNames() []string {
	var names []string
	for _, b := range append(Bugs(), ShardBugs()...) {
		names = append(names, b.Name)
	}
	return names
}
