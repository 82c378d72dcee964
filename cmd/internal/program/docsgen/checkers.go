package docsgen

import (
	"cmp"
	"strings"
)

// A checkerRow describes a checker, or one of its methods, for checker/README.md. Paths are
// relative to the repository's root.
type checkerRow struct {
	code      string // the Go type that has the Check method
	name      string // its name in results
	guarantee string
	cost      string // time complexity; n counts operations, p processes and f faults
	source    string // where the method comes from; empty if it is Rift's own
	rejects   string // a history that it finds invalid or, if it never does that, unknown
	accepts   string // a near miss that it finds valid; empty if it is named after rejects
}

// nearMiss returns the path of the history that the checker accepts. A test file has both.
func (r checkerRow) nearMiss() string {
	twin := strings.NewReplacer("/invalid-", "/valid-near-", ".rejected.", ".accepted.")
	return cmp.Or(r.accepts, twin.Replace(r.rejects))
}

// checkerRows has at least one row for each checker. A test compares it with the sources.
var checkerRows = []checkerRow{
	{
		code: "linear.Linearizable", name: "linearizable: zones",
		guarantee: "linearizability of registers with unique values",
		cost:      "O(n log n) per key", source: "Gibbons & Korach, Testing Shared Memories, 1997",
		rejects: "checker/linear/testdata/register/invalid-stale-read",
	},
	{
		code: "linear.Linearizable", name: "linearizable: zones on chains",
		guarantee: "the same with compare-and-swap",
		cost:      "O(n log n) per key, if the values determine the order",
		rejects:   "checker/linear/testdata/register/invalid-two-cas",
	},
	{
		code: "linear.Linearizable", name: "linearizable: nesting",
		guarantee: "linearizability of stacks with unique values",
		cost:      "O(n log n) per key", source: "Abdulla et al., Efficient Linearizability Monitoring, 2025",
		rejects: "checker/linear/testdata/models/stack/invalid-order",
	},
	{
		code: "linear.Linearizable", name: "linearizable: priorities",
		guarantee: "the same for priority queues",
		cost:      "O(n log n) per key", source: "Lee & Mathur, 2025",
		rejects: "checker/linear/testdata/models/priority-queue/invalid-order",
	},
	{
		code: "linear.Linearizable", name: "linearizable: zones on appends",
		guarantee: "the same for puts and appends, if each get shows which writes it saw",
		cost:      "O(n log n) per key, plus O(log n) per append in a get",
		rejects:   "checker/linear/testdata/models/key-value/invalid-append-lost",
	},
	{
		code: "linear.Linearizable", name: "linearizable: search of registers",
		guarantee: "linearizability of multi-registers, and of appends with deletes",
		cost:      "exponential in concurrency; about O(n·p) with unique values",
		rejects:   "checker/linear/testdata/models/multi-register/invalid-fractured-read",
		accepts:   "checker/linear/testdata/models/multi-register/valid-transaction",
	},
	{
		code: "linear.Linearizable", name: "linearizable: search",
		guarantee: "linearizability of any model",
		cost:      "exponential in concurrency", source: "Wing & Gong, 1993; Lowe, Testing for Linearizability, 2017",
		rejects: "checker/linear/testdata/models/queue/invalid-order",
	},
	{
		code: "txn.Checker", name: "list-append",
		guarantee: "isolation of transactions on lists, up to strict serializability",
		cost:      "O(n), plus a bounded cycle search", source: "Kingsbury & Alvaro, Elle, 2020; Adya, Weak Consistency, 1999",
		rejects: "checker/txn/testdata/list-append/G-single.rejected.jsonl",
	},
	{
		code: "txn.Checker", name: "rw-register",
		guarantee: "the same for registers, and for predicate reads",
		cost:      "the same, plus a bounded search of the write orders",
		source:    "Cerone & Gotsman, Analysing Snapshot Isolation, 2016; Biswas & Enea, On the Complexity of Checking Transactional Consistency, 2019",
		rejects:   "checker/txn/testdata/rw-register/lost-update.rejected.jsonl",
	},
	{
		code: "sets.Set", name: "set",
		guarantee: "every node finally lists all acknowledged elements, and none that was never added",
		cost:      "O(n)", source: "Jepsen",
		rejects: "checker/internal/sets/testdata/set/invalid-lost",
	},
	{
		code: "sets.SetFull", name: "set-full",
		guarantee: "every element is in every read after its acknowledgement",
		cost:      "O(n)", source: "Jepsen",
		rejects: "checker/internal/sets/testdata/set-full/invalid-stale",
	},
	{
		code: "registers.Sequential", name: "sequential",
		guarantee: "sequential consistency of registers",
		cost:      "NP-complete in general", source: "Lamport, 1979",
		rejects: "checker/internal/registers/testdata/sequential/invalid-store-buffers",
	},
	{
		code: "registers.Causal", name: "causal",
		guarantee: "causal consistency with convergence",
		cost:      "O(n·p)", source: "Bouajjani et al., On Verifying Causal Consistency, 2017",
		rejects: "checker/internal/registers/testdata/causal/invalid-missed",
	},
	{
		code: "registers.Sessions", name: "sessions",
		guarantee: "read your writes, monotonic reads and writes, writes follow reads",
		cost:      "O(n·p)", source: "Terry et al., Session Guarantees, 1994",
		rejects: "checker/internal/registers/testdata/sessions/invalid-read-your-writes",
	},
	{
		code: "sets.Prefix", name: "prefix",
		guarantee: "consistent prefix of a growing set",
		cost:      "O(n log n)", source: "Terry, Replicated Data Consistency Explained Through Baseball, 2013",
		rejects: "checker/internal/sets/testdata/prefix/invalid-gap",
	},
	{
		code: "registers.StaleBound", name: "stale-bound",
		guarantee: "bounded staleness",
		cost:      "O(n log n)", source: "Golab, Li & Shah, Analyzing Consistency Properties for Fun and Profit, 2011",
		rejects: "checker/internal/registers/testdata/stale-bound/invalid-too-stale",
	},
	{
		code: "objects.TTL", name: "ttl",
		guarantee: "keys expire on time, and stay expired",
		cost:      "O(n) per put of a key",
		rejects:   "checker/internal/objects/testdata/ttl/invalid-expired-early",
	},
	{
		code: "objects.Revisions", name: "revisions",
		guarantee: "historical reads and watches return exactly the right changes",
		cost:      "O(n log n), plus O(n) per reported change",
		rejects:   "checker/internal/objects/testdata/revisions/invalid-missed-change",
		accepts:   "checker/internal/objects/testdata/revisions/valid-old-and-new",
	},
	{
		code: "changes.Changes", name: "changes",
		guarantee: "scans and long-lived watches agree on one log of puts and deletions, and keys end exactly with their leases",
		cost:      "O(n log n), plus O(n) per watch", source: "etcd's API guarantees",
		rejects: "checker/internal/changes/testdata/changes/invalid-missed-event",
	},
	{
		code: "values.Values", name: "values",
		guarantee: "reads and scans return no damaged, foreign or stale value, and no deleted key",
		cost:      "O(n log n)",
		rejects:   "checker/internal/values/testdata/values/invalid-resurrected",
	},
	{
		code: "values.Permissions", name: "permissions",
		guarantee: "permissions are linearizable, and denied writes have no effect",
		cost:      "O(n), plus the model `right`",
		rejects:   "checker/internal/values/testdata/permissions/invalid-forbidden-write",
	},
	{
		code: "objects.Bank", name: "bank",
		guarantee: "the total balance never changes",
		cost:      "O(n)", source: "Jepsen",
		rejects: "checker/internal/objects/testdata/bank/invalid-total",
	},
	{
		code: "objects.CounterBounds", name: "counter-bounds",
		guarantee: "a counter stays within its possible bounds",
		cost:      "O(n log n)", source: "Jepsen",
		rejects: "checker/internal/objects/testdata/counter-bounds/invalid-too-high",
	},
	{
		code: "objects.EventualCounter", name: "eventual-counter",
		guarantee: "a counter's final reads are possible sums of its adds",
		cost:      "O(n), times the number of possible sums", source: "Maelstrom",
		rejects: "checker/internal/objects/testdata/eventual-counter/invalid-gap",
	},
	{
		code: "logs.Kafka", name: "kafka",
		guarantee: "no record of a log is lost, duplicated, reordered or skipped",
		cost:      "O(n log n)", source: "Jepsen",
		rejects: "checker/internal/logs/testdata/kafka/invalid-lost-write",
	},
	{
		code: "objects.Echo", name: "echo",
		guarantee: "every response repeats its request",
		cost:      "O(n)", source: "Maelstrom",
		rejects: "checker/internal/objects/testdata/echo/invalid-other",
	},
	{
		code: "objects.TotalQueue", name: "total-queue",
		guarantee: "no value is lost, duplicated, invented or reordered",
		cost:      "O(n log n)", source: "Henzinger et al., Aspect-Oriented Linearizability Proofs, 2013",
		rejects: "checker/internal/objects/testdata/total-queue/invalid-reordered",
	},
	{
		code: "objects.MutualExclusion", name: "mutual-exclusion",
		guarantee: "one lock holder at a time, with increasing fencing tokens",
		cost:      "O(n log n)", source: "Kleppmann, How to Do Distributed Locking, 2016",
		rejects: "checker/internal/objects/testdata/mutual-exclusion/invalid-two-holders",
	},
	{
		code: "objects.Election", name: "election",
		guarantee: "one leader at a time, seen by all, with increasing terms",
		cost:      "O(n)",
		rejects:   "checker/internal/objects/testdata/election/invalid-two-leaders",
	},
	{
		code: "objects.Sync", name: "sync",
		guarantee: "Git and the store converge, with no lost value, forbidden write or leaked secret",
		cost:      "O(n log n)",
		rejects:   "checker/internal/objects/testdata/sync/invalid-lost",
	},
	{
		code: "objects.UniqueIDs", name: "unique-ids",
		guarantee: "no ID is issued twice",
		cost:      "O(n)", source: "Maelstrom",
		rejects: "checker/internal/objects/testdata/unique-ids/invalid-duplicate",
	},
	{
		code: "registers.Durability", name: "durability",
		guarantee: "every acknowledged write survives on every node",
		cost:      "O(n log n)",
		rejects:   "checker/internal/registers/testdata/durability/invalid-lost-write",
	},
	{
		code: "registers.Backup", name: "backup",
		guarantee: "a restored [backup](../guides/admin.md#backups) is one point in time, with all earlier writes",
		cost:      "O(n) per restore",
		rejects:   "checker/internal/registers/testdata/backup/invalid-inconsistent",
	},
	{
		code: "objects.Scenarios", name: "scenarios",
		guarantee: "the reference node's [scenarios](../node/testing.md#scenarios) get the expected responses",
		cost:      "O(n)",
		rejects:   "checker/internal/objects/testdata/scenarios/invalid-wrong-response",
	},
	{
		code: "replicas.Convergence", name: "convergence",
		guarantee: "all replicas agree after healing",
		cost:      "O(n)",
		rejects:   "checker/internal/replicas/convergence_test.go",
	},
	{
		code: "replicas.Invariants", name: "invariants",
		guarantee: "[one leader and one vote in a term, and terms that never fall](verdicts.md#invariants)",
		cost:      "O(n)", source: "Ongaro & Ousterhout, 2014",
		rejects: "checker/internal/replicas/invariants_test.go",
	},
	{
		code: "replicas.EachGroup", name: "convergence, invariants",
		guarantee: "both, within each group of a sharded system",
		cost:      "O(n)",
		rejects:   "internal/search/trial/judge/groups_test.go",
	},
	{
		code: "runs.Availability", name: "availability",
		guarantee: "outage and recovery times, with an optional bound",
		cost:      "O(n log n + n·f)",
		rejects:   "checker/internal/runs/availability_test.go",
	},
	{
		code: "runs.KeyService", name: "key-service",
		guarantee: "the same for each key of a sharded system",
		cost:      "O(n log n + n·f)",
		rejects:   "checker/internal/runs/testdata/key-service/invalid-one-key",
	},
	{
		code: "runs.Recovery", name: "recovery",
		guarantee: "nodes [restart and serve in time](verdicts.md#recovery), and requests do not hang",
		cost:      "O(n·f)",
		rejects:   "checker/internal/runs/testdata/recovery/invalid-down",
		accepts:   "checker/internal/runs/testdata/recovery/valid-back",
	},
	{
		code: "runs.Refusals", name: "refusals",
		guarantee: "[requests that must be refused](../guides/admin.md#admin-operations) never succeed",
		cost:      "O(f)",
		rejects:   "checker/internal/runs/testdata/refusals/invalid-accepted",
		accepts:   "checker/internal/runs/testdata/refusals/valid-refused",
	},
	{
		code: "runs.Liveness", name: "liveness",
		guarantee: "a healthy majority serves while the other nodes stay faulty",
		cost:      "O(n log n)", source: "TigerBeetle",
		rejects: "checker/internal/runs/testdata/liveness/invalid-nothing",
	},
	{
		code: "runs.FinalReads", name: "final-reads",
		guarantee: "every final read succeeded, or the run is unknown",
		cost:      "O(n)",
		rejects:   "checker/internal/runs/finalreads_test.go",
	},
	{
		code: "runs.NodeLogs", name: "node-logs",
		guarantee: "no [crash](verdicts.md#nodes-that-stop), data race or unexplained fatal line",
		cost:      "O(bytes)",
		rejects:   "checker/internal/runs/nodelogs_test.go",
	},
	{
		code: "runs.Assertions", name: "assertions",
		guarantee: "the store's own [assertions](../guides/antithesis.md)",
		cost:      "O(bytes)",
		rejects:   "checker/internal/runs/testdata/assertions/invalid-always.jsonl",
		accepts:   "checker/internal/runs/testdata/assertions/valid.jsonl",
	},
	{
		code: "own.Invariant", name: "check-NAME",
		guarantee: "one of the system file's own checks holds",
		cost:      "O(n) per observation; with a model, that of the search for a linearization",
		rejects:   "checker/internal/own/own_test.go",
	},
	{
		code: "own.Commands", name: "commands",
		guarantee: "no command of a test template exits with an error",
		cost:      "O(n)",
		rejects:   "checker/internal/own/own_test.go",
	},
	{
		code: "runs.Stats", name: "stats",
		guarantee: "every function succeeded at least once, or the run is unknown",
		cost:      "O(n)", source: "Jepsen",
		rejects: "checker/internal/runs/testdata/stats/unknown-never-succeeded",
		accepts: "checker/internal/runs/testdata/stats/valid-near-never",
	},
	{
		code: "runs.Evidence", name: "evidence",
		guarantee: "faults took effect under load and were healed, or the run is unknown",
		cost:      "O(n log n)",
		rejects:   "checker/internal/runs/evidence_test.go",
	},
}

// modelExamples has, for each model, a history that it rejects and a near miss that it accepts.
// Paths are relative to modelTestdata.
var modelExamples = map[string][2]string{
	"register":           {"register/invalid-stale-read", "register/valid-near-stale-read"},
	"versioned-register": {"models/versioned-register/invalid-version-went-back", "models/versioned-register/valid-near-version-went-back"},
	"multi-register":     {"models/multi-register/invalid-fractured-read", "models/multi-register/valid-transaction"},
	"set":                {"models/set/invalid-lost", "models/set/valid-near-lost"},
	"key-value":          {"models/key-value/invalid-append-lost", "models/key-value/valid-near-append-lost"},
	"counter":            {"models/counter/invalid-counted-twice", "models/counter/valid-near-counted-twice"},
	"queue":              {"models/queue/invalid-order", "models/queue/valid-near-order"},
	"unordered-queue":    {"models/unordered-queue/invalid-twice", "models/unordered-queue/valid-near-twice"},
	"priority-queue":     {"models/priority-queue/invalid-order", "models/priority-queue/valid-near-order"},
	"stack":              {"models/stack/invalid-order", "models/stack/valid-near-order"},
	"mutex":              {"models/mutex/invalid-two-holders", "models/mutex/valid-near-two-holders"},
	"owned-mutex":        {"models/owned-mutex/invalid-stolen", "models/owned-mutex/valid-near-stolen"},
	"reentrant-mutex":    {"models/reentrant-mutex/invalid-too-deep", "models/reentrant-mutex/valid-twice"},
	"fenced-lock":        {"models/fenced-lock/invalid-fence-reused", "models/fenced-lock/valid-fences-grow"},
	"right":              {"models/right/invalid-late-revoke", "models/right/valid-near-late-revoke"},
	"semaphore":          {"models/semaphore/invalid-three-holders", "models/semaphore/valid-near-three-holders"},
}

const modelTestdata = "checker/linear/testdata/"
