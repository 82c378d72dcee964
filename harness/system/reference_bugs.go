package system

import "rift/harness"

// Bugs returns the planted bugs of the reference node, each with the test that finds it.
func (Reference) Bugs() []harness.Bug {
	return []harness.Bug{
		{
			Name: "stale-read", Doc: "a node serves reads from its local state, without contacting a quorum",
			Workload: "register", Nemesis: []string{"partition", "pause"}, Checker: "linearizable",
		},
		{
			Name: "dirty-read", Doc: "the leader serves reads of uncommitted writes",
			Workload: "register", Nemesis: []string{"partition:isolate-leader+one-way", "kill:leader"}, Checker: "linearizable",
		},
		{
			Name: "lost-ack", Doc: "a write is acknowledged before a quorum has it",
			Workload: "set", Nemesis: []string{"partition:isolate-leader", "kill:leader"}, Checker: "set",
		},
		{
			Name: "cas-race", Doc: "compare-and-swap does its comparison outside the state machine",
			Workload: "register", Nemesis: []string{"kill", "partition"}, Checker: "linearizable",
		},
		{
			// Transfers raise the term. Then all nodes except a paused one restart, and count terms
			// from the beginning. When the paused node wakes, the last term in its log is higher
			// than theirs. While two others are down, only this node can be elected, and it
			// overwrites writes that were acknowledged meanwhile.
			Name: "forget-vote", Doc: "a node forgets its persisted term and vote when it restarts",
			Workload: "set", Checker: "set", Plan: `
at 500ms every 12s transfer for 100ms
at 1s every 12s transfer for 100ms
at 1500ms every 12s transfer for 100ms
at 2s every 12s transfer for 100ms
at 3s every 12s pause one for 5s
at 3500ms every 12s kill all for 300ms
at 7500ms every 12s kill minority for 3s
`,
		},
		{
			// Two nodes are down while the other three acknowledge writes. Then one of the three
			// loses its disk. It comes back together with the first two, while the rest is down.
			// These three are a majority without the acknowledged writes.
			Name: "join-without-catchup", Doc: "a new or wiped node votes before it has caught up",
			Workload: "set", Checker: "set", Plan: `
at 1s every 14s kill minority for 5s
at 4500ms every 14s membership wipe for 2500ms
lane rest at 5s every 14s kill all for 5s
`,
			Options: map[string]string{"snapshot-threshold": "100000"},
		},
		{
			// If a leader's clock is set back, its lease lasts too long, and the others elect a new
			// leader meanwhile.
			Name: "split-clock-lease", Doc: "the leader serves reads under a lease measured by the wall clock",
			Workload: "register", Checker: "linearizable", Plan: `
at 1s every 10s clock leader skew=bump offset=-1m for 7s
at 2s every 10s partition isolate-leader for 5s
`,
		},
		{
			Name: "late-revoke", Doc: "permissions are cached, so revocations take effect late",
			Workload: "permission", Nemesis: []string{"kill", "partition"}, Checker: "linearizable",
		},
		{
			Name: "snapshot-drop", Doc: "a restored snapshot lacks the newest keys",
			Workload: "set", Nemesis: []string{"kill:minority+one+leader"}, Checker: "set",
			Options: map[string]string{"snapshot-threshold": "200", "trailing-logs": "100"},
		},
		{
			// Followers learn of a commit slightly later than the client that asked for it.
			Name: "stale-revision-read", Doc: "a read at a revision that the node has not reached returns older data",
			Workload: "revisions", Nemesis: []string{"partition"}, Checker: "revisions",
		},
		{
			Name: "watch-gap", Doc: "a resumed watch starts after the requested revision",
			Workload: "watch", Nemesis: []string{"kill", "partition"}, Checker: "revisions",
		},
		{
			Name: "watch-replay", Doc: "a resumed watch starts before the requested revision",
			Workload: "changes", Nemesis: []string{"kill", "partition"}, Checker: "changes",
		},
		{
			Name: "watch-hides-delete", Doc: "a watch omits a deletion if the key exists again when the event is sent",
			Workload: "changes", Nemesis: []string{"kill", "partition"}, Checker: "changes",
		},
		{
			Name: "sticky-lease", Doc: "a put without a lease leaves the key attached to its old one",
			Workload: "leases", Nemesis: []string{"kill", "partition"}, Checker: "changes",
		},
		{
			Name: "lease-leak", Doc: "a lease that ends keeps one of its keys, if it has several",
			Workload: "leases", Nemesis: []string{"kill", "partition"}, Checker: "changes",
		},
		{
			Name: "lost-renewal", Doc: "renewing a lease is acknowledged, but does not extend it",
			Workload: "leases", Nemesis: []string{"kill", "partition"}, Checker: "changes",
		},
		{
			Name: "torn-value", Doc: "a value of more than 4 KiB loses its last partial block",
			Workload: "values", Nemesis: []string{"kill", "partition"}, Checker: "values",
		},
		{
			Name: "denied-write", Doc: "a write that is denied for lack of permission is applied anyway",
			Workload: "permission", Nemesis: []string{"kill", "partition"}, Checker: "permissions",
		},
		{
			// A node that is cut off still serves reads when its data is too old.
			Name: "unbounded-stale", Doc: "reads limited to one second of staleness return data of any age",
			Workload: "stale-bound", Checker: "stale-bound", Plan: `
at 1s every 6s partition leader-minority for 4s
`,
			Options: map[string]string{"consistency": referenceBounded},
		},
		{
			// Optimistic transactions fail often.
			Name: "dirty-abort", Doc: "an aborted transaction keeps its earlier writes",
			Workload: "list-append", Nemesis: []string{"kill", "partition"}, Checker: "list-append",
			Options: map[string]string{"transactions": "optimistic"},
		},
		{
			Name: "fractured-read", Doc: "a read-only transaction reads each key at a different time",
			Workload: "bank", Nemesis: []string{"kill", "partition"}, Checker: "bank",
		},
		{
			Name: "lost-update", Doc: "append and add are computed outside the state machine, then written unconditionally",
			Workload: "counter", Nemesis: []string{"kill", "partition"}, Checker: "counter-bounds",
		},
		{
			Name: "write-skew", Doc: "transactions are checked only for write-write conflicts",
			Workload: "write-skew", Nemesis: []string{"kill", "partition"}, Checker: "rw-register",
		},
		{
			Name: "phantom", Doc: "a transaction misses keys that another one inserts into a range that it read",
			Workload: "predicate", Nemesis: []string{"kill", "partition"}, Checker: "rw-register",
		},
		{
			// A single fault, so that the hang has time to outlast the declared recovery time.
			Name: "hung-read", Doc: "after a node has been without a leader, its read-only transactions hang",
			Workload: "bank", Checker: "recovery", Plan: `
at 1s partition n2 for 5s
`,
		},
		{
			// The leader is silent for a shorter time than an election takes, or is killed, while
			// forwarded requests are on their way.
			Name: "double-apply", Doc: "a follower resends a forwarded request when the response is lost",
			Workload: "list-append", Checker: "list-append", Plan: `
at 1s every 5s pause leader for 400ms
at 3s every 5s kill leader for 2s
`,
		},
		{
			// The leader's clock is set ahead by more than the length of a lease.
			Name: "early-expiry", Doc: "leases expire by the leader's wall clock",
			Workload: "lock", Checker: "mutual-exclusion", Plan: `
at 1s every 6s clock leader skew=bump offset=200h for 3s
`,
			Options: map[string]string{"locks": "lease"},
		},
		{
			// The leader is silent for longer than a client waits before it retries, or is killed
			// when other nodes already have the write.
			Name: "double-retry", Doc: "only the leader remembers a session's writes, and only after they complete",
			Workload: "list-append", Checker: "list-append", Plan: `
at 1s every 5s pause leader for 450ms
at 3s every 5s kill leader for 1s
`,
			Options: map[string]string{"sessions": "yes"},
		},
		{
			// The leader is paused for longer than an election takes. When it resumes, it serves
			// the requests that arrived meanwhile.
			Name: "zombie-leader", Doc: "a leader that resumes from a pause serves reads from its old state",
			Workload: "register", Checker: "linearizable", Plan: `
at 1s every 6s pause leader for 3s
`,
		},
		{
			// The leader's clock is set a minute ahead, so keys expire a minute early.
			Name: "clock-ttl", Doc: "keys expire by the leader's wall clock",
			Workload: "ttl", Checker: "ttl", Plan: `
at 1s every 6s clock leader skew=bump offset=1m for 3s
`,
		},
		{
			Name: "missed-write", Doc: "one member skips a write that all the others apply",
			Workload: "durability", Nemesis: []string{"partition"}, Checker: "durability",
		},
		{
			Name: "fuzzy-backup", Doc: "a backup reads the keys while they change",
			Workload: "backup", Nemesis: []string{"kill", "partition"}, Checker: "backup",
		},
		{
			Name: "no-restart", Doc: "a killed node fails to restart",
			Workload: "set", Nemesis: []string{"kill"}, Checker: "recovery",
		},
		{
			// A node that has just synced may save the writes, so this takes several tries. Other
			// faults would crowd some out where nodes are slow to restart.
			Name: "no-fsync", Doc: "writes are acknowledged before the log is durable",
			Workload: "set", Checker: "set", Plan: "at 2s every 10s power all loss=all for 1s",
		},
		{
			// Data that could not be synced are in the files until the power fails. A healthy node
			// has exited by then, and is running again when the second power failure comes.
			// Fsyncs fail only early, before a snapshot could end a node with the bug too. Such a
			// node would miss the power failure, and the next one would keep it from starting.
			Name: "fsync-eio-continue", Doc: "a failed fsync is treated as a success",
			Workload: "set", Checker: "set", Plan: `
at 1s disk-error all op=fsync share=1 for 4s
at 2s power all loss=all for 1s
at 8s every 14s power one loss=all for 2s
at 11s every 14s disk-error one op=write nth=2 for 3s
`,
		},
		{
			// Data for which there was no space are in memory until all nodes are killed. Healthy
			// nodes have exited before.
			Name: "ignore-enospc", Doc: "a log write to a full disk is treated as a success",
			Workload: "set", Checker: "set", Plan: `
at 1s every 12s disk-slow minority mode=fsync delay=20ms for 3s
at 5s every 12s disk-full all for 4s
at 7s every 12s kill all for 3s
lane late at 11s every 12s kill one for 1s
`,
		},
		{
			// The logs are long enough for a healthy node to start from an older snapshot, or from
			// the log alone.
			Name: "torn-snapshot", Doc: "a snapshot is restored even if its checksum is wrong",
			Workload: "set", Checker: "set", Plan: `
at 5s every 4s truncate one path=state.bin bytes=4096 for 1s
at 7s every 4s bit-flip one path=state.bin for 1s
`,
			Options: map[string]string{"snapshot-threshold": "100", "trailing-logs": "1000000"},
		},
	}
}
