package promise

import (
	"slices"

	"rift/checker"
	"rift/checker/txn"
)

// Descriptions of functions and values that several promises share.
const (
	registerCalls = "`read` → value or `null`; `write` value; `cas` `[old, new]`"
	accessCalls   = "`read` → value or `null`; `write` value, unique per key"
	setCalls      = "`add` element; `list` or `read` → array of elements"
	lockCalls     = "`acquire`; `release`; the value names the client (`null`: the process)"
	fenceCalls    = "`acquire` → fencing token, a positive integer; `release`; the value names the client (`null`: the process)"
	queueCalls    = "`enqueue` value; `dequeue` → value"
)

// Synonyms for function names: those of Jepsen's workloads and, for registers, of key-value stores.
var (
	setSynonyms      = map[string]string{"read": "list", "broadcast": "add"}
	counterSynonyms  = map[string]string{finalRead: "read"}
	bankSynonyms     = map[string]string{"read": "balances"}
	registerSynonyms = map[string]string{"get": "read", "put": "write"}
)

// firstValue is the setting for a register's initial value.
const firstValue = "initial"

// The setting for a bank's total, which by default is taken from the first read.
const (
	bankTotal = "total"
	firstRead = "first-read"
)

// register returns the promise of one linearizable register per key.
func register(name string) Promise {
	m := checker.Register()
	return Promise{
		Name: name, Doc: m.Doc, Calls: registerCalls, synonyms: registerSynonyms,
		Settings: []Setting{{firstValue, "null", "the initial value of every register, as JSON"}},
		checkers: modelWith(func(a *arguments) checker.Model {
			a.allJSON()
			return m
		}),
	}
}

// All lists the promises. A workload's name also selects checkers; see Find.
var All = []Promise{
	register("register"),
	register("cas-register"),
	linearizable("key-value", "`get` → value, `null` or `\"\"`; `put` value; `append` string; `delete`", checker.KeyValue()),
	linearizable("versioned-register",
		"values are `[version, value]`: `read` → both; `write` and `cas` take version `null` → the new version, or `null`", checker.VersionedRegister()),
	{
		Name: "multi-register", Doc: checker.MultiRegister(nil).Doc,
		Calls:    "`txn` `[[\"read\", key, null], [\"write\", key, value]]` → the same, with the values read; `r` and `w` also work",
		Settings: []Setting{{anyName, "null", "the initial value of register KEY, as JSON"}}, transactions: true,
		checkers: modelWith(func(a *arguments) checker.Model { return checker.MultiRegister(a.allJSON()) }),
	},
	linearizable("mutex", "`acquire`; `release`", checker.Mutex()),
	linearizable("owned-mutex", lockCalls, checker.OwnedMutex()),
	{
		Name: "reentrant-mutex", Doc: "An owned mutex that its holder may acquire several times, and must release as many times.", Calls: lockCalls,
		Settings: []Setting{{"n", "2", "how many times it may be acquired, 1 or more"}},
		checkers: modelWith(func(a *arguments) checker.Model { return checker.ReentrantMutex(a.number("n", 1)) }),
	},
	{
		Name: "semaphore", Doc: "No more permits are held than exist, and only held permits are released.",
		Calls:    "`acquire` and `release` take the number of permits (`null`: 1)",
		Settings: []Setting{{"n", "2", "the number of permits, 1 or more"}},
		checkers: modelWith(func(a *arguments) checker.Model { return checker.Semaphore(a.number("n", 1)) }),
	},
	linearizable("fenced-lock", fenceCalls, checker.FencedLock()),
	linearizable("queue", queueCalls+", or `null`: empty", checker.Queue()),
	linearizable("unordered-queue", queueCalls+"; a dequeue from an empty queue must fail", checker.UnorderedQueue()),
	linearizable("priority-queue", "`insert` an integer; `poll` → the smallest, or `null`: empty", checker.PriorityQueue()),
	linearizable("stack", "`push` value; `pop` → value, or `null`: empty", checker.Stack()),
	{
		Name: "counter", Doc: checker.Counter(0).Doc, synonyms: counterSynonyms,
		Calls:    "`add` a positive or negative number (`null`: 1) → the new sum, or the same number; `read` → the sum",
		Settings: []Setting{{"n", "0", "the initial value, 0 or more"}},
		checkers: modelWith(func(a *arguments) checker.Model { return checker.Counter(a.number("n", 0)) }),
	},
	{Name: "linearizable-set", Doc: checker.GrowingSet().Doc, Calls: setCalls, synonyms: setSynonyms, checkers: modelOf(checker.GrowingSet())},
	{
		Name: "set", needsEnd: always, Doc: "A grow-only set loses no element, and contains only elements that were added.",
		Calls: setCalls, synonyms: setSynonyms,
		checkers: single("set", func(*arguments) checker.Checker { return checker.Set{} }),
	},
	{
		Name: "set-full", needsEnd: ifEventual, Doc: "Once an element is acknowledged, every read includes it.", Calls: setCalls, synonyms: setSynonyms,
		Settings: []Setting{{"eventual", "false", "true: reads may miss an element temporarily"}},
		checkers: single("set-full", func(a *arguments) checker.Checker { return checker.SetFull{Eventual: a.boolean("eventual")} }),
	},
	{
		Name: "prefix", Doc: "Every read of a set returns a prefix of a single order of its elements.", Calls: setCalls, synonyms: setSynonyms,
		Settings: []Setting{{"sessions", "false", "true: only the order of each process's own adds must be kept"}},
		checkers: single("prefix", func(a *arguments) checker.Checker { return checker.Prefix{Sessions: a.boolean("sessions")} }),
	},
	transactions(txn.ListAppend, "`txn` `[[\"append\", key, value], [\"r\", key, null]]` → the same, with the lists read; "+
		"`replica-txn` only reads, and is checked by `replica-reads`"),
	transactions(txn.Register, "`txn` `[[\"w\", key, value], [\"r\", key, null]]` → the same, with the values read; "+
		"`predicate-txn` may also have `[\"select\", [from, to], null]` → `[[key, value], ...]` in place of `null`: the rows with values in that range, inclusive",
		Setting{"keys", "none", "what to assume about each key: none, sequential or linearizable"}),
	{
		Name: "bank", Doc: "Transfers conserve money: the balances have the same total in every read.", synonyms: bankSynonyms,
		reshape:  nameAccounts,
		Calls:    "`transfer` `{\"from\", \"to\", \"amount\"}`; `balances` or `read` → object of all accounts, or array of balances or of `[account, balance]`",
		Settings: []Setting{{bankTotal, firstRead, "the total of all accounts"}, {"overdraft", "false", "true: accounts may go below zero"}},
		checkers: single("bank", func(a *arguments) checker.Checker {
			c := checker.Bank{Overdraft: a.boolean("overdraft")}
			if a.given[bankTotal] != firstRead {
				c.Total = a.number(bankTotal, 0)
			}
			return c
		}),
	},
	{
		Name: "sequential", Doc: "A single order of all operations explains every read and preserves each process's order.",
		Calls: registerCalls, synonyms: registerSynonyms,
		checkers: single("sequential", func(*arguments) checker.Checker { return checker.Sequential{} }),
	},
	{
		Name: "causal", Doc: "A process that has seen a write also sees everything that causally precedes it.", Calls: accessCalls,
		Settings: []Setting{{"convergent", "true", "false: processes may disagree on the order of conflicting writes"}},
		checkers: single("causal", func(a *arguments) checker.Checker { return checker.Causal{Convergent: a.boolean("convergent")} }),
	},
	{
		Name: "sessions", Doc: "Read your writes, monotonic reads, monotonic writes, and writes follow reads.",
		Calls:    accessCalls + ", with one writer per key",
		Settings: []Setting{{"only", "all", "or one guarantee: read-your-writes, monotonic-reads, monotonic-writes, writes-follow-reads"}},
		checkers: single("sessions", sessions),
	},
	{
		Name: "stale-bound", Doc: "No read is staler than the bound.", Calls: accessCalls, timed: true,
		Settings: []Setting{{"bound", "0s", "the maximum staleness of a read"}},
		checkers: single("stale-bound", func(a *arguments) checker.Checker { return checker.StaleBound{Bound: a.duration("bound")} }),
	},
	{
		Name: "durability", needsEnd: always, Doc: "Every acknowledged write survives to the end.",
		Calls:    accessCalls + "; or `add` element, `list` → array of elements",
		checkers: single("durability", func(*arguments) checker.Checker { return checker.Durability{} }),
	},
	{
		Name: "counter-bounds", Doc: "Every read of a counter lies between its lowest and highest possible value.",
		Calls:    "`add` or `increment` a number (`null`: 1); `read` → the sum",
		synonyms: counterSynonyms,
		checkers: single("counter-bounds", func(*arguments) checker.Checker { return checker.CounterBounds{} }),
	},
	{
		Name: "eventual-counter", needsEnd: always, reshape: nameFinalReads,
		Doc:      "Every final read is the sum of all acknowledged adds and some of the indeterminate ones.",
		Calls:    "`add` a number (`null`: 1); `read` → the sum; `final-read`, or a `read` marked `final`, → the same",
		checkers: single("eventual-counter", func(*arguments) checker.Checker { return checker.EventualCounter{} }),
	},
	{
		Name: "kafka", needsEnd: always, Doc: "Logs lose, duplicate and reorder no record, and consumers skip none.",
		Calls: "with a key: `send` value → offset; `poll` offset → `[[offset, value], ...]`, any number of records from there on; " +
			"`read-log` → all records, up to date; `commit` offset; `committed` → the latest offset, or `null`. " +
			"Without a key, as in Jepsen: `send`, `poll` or `txn` `[[\"send\", key, value], [\"poll\"]]` → `[[\"send\", key, [offset, value]], [\"poll\", {key: [[offset, value]]}]]`; " +
			"`assign` or `subscribe` keys; `commit` `{key: offset}`; `committed` → the same",
		synonyms: map[string]string{
			"commit-offsets": "commit", "commit_offsets": "commit", "list-committed-offsets": "committed", "list_committed_offsets": "committed",
		},
		checkers: single("kafka", func(*arguments) checker.Checker { return checker.Kafka{} }),
	},
	{
		Name: "total-queue", needsEnd: always, Doc: "Every enqueued value is dequeued exactly once, and no other value is.",
		Calls: queueCalls + ", or `null`: empty; `drain` → array of values; `abandon` → like `dequeue`, but the value is not acknowledged and must come back",
		Settings: []Setting{
			{"fifo", "false", "true: values must be dequeued in order"},
			{"at-least-once", "false", "true: a value may be dequeued more than once"},
		},
		checkers: single("total-queue", func(a *arguments) checker.Checker {
			return checker.TotalQueue{FIFO: a.boolean("fifo"), AtLeastOnce: a.boolean("at-least-once")}
		}),
	},
	{
		Name: "mutual-exclusion", Doc: "No two clients hold a lock at the same time, and fencing tokens increase.",
		Calls: lockCalls + "; a fenced `acquire` → fencing token",
		Settings: []Setting{
			{"fenced", "false", "true: `acquire` returns a fencing token"},
			{"leased", "false", "true: locks expire, so only the tokens are checked"},
		},
		checkers: single("mutual-exclusion", func(a *arguments) checker.Checker {
			return checker.MutualExclusion{Fenced: a.boolean("fenced"), Leased: a.boolean("leased")}
		}),
	},
	{
		Name: "election", Doc: "An election has one leader at a time, every client sees that leader, and terms increase.",
		Calls:    "`campaign` → term; `resign`; `leader` → term or null",
		checkers: single("election", func(*arguments) checker.Checker { return checker.Election{} }),
	},
	{
		Name: "unique-ids", Doc: "No ID is generated twice.", Calls: "`generate` → identifier",
		checkers: single("unique-ids", func(*arguments) checker.Checker { return checker.UniqueIDs{} }),
	},
	{
		Name: "echo", Doc: "Every response repeats its request.", Calls: "`echo` value → the value, or `{\"echo\": value}`",
		checkers: single("echo", func(*arguments) checker.Checker { return checker.Echo{} }),
	},
}

// single builds one checker from the settings.
func single(name string, c func(a *arguments) checker.Checker) func(*arguments) []checker.Named {
	return func(a *arguments) []checker.Named { return []checker.Named{{Name: name, Checker: c(a)}} }
}

// modelWith builds a linearizability checker whose model depends on the settings.
func modelWith(m func(a *arguments) checker.Model) func(*arguments) []checker.Named {
	return single("linearizable", func(a *arguments) checker.Checker { return checker.Linearizable{Model: m(a)} })
}

// modelOf builds a linearizability checker for a model without settings.
func modelOf(m checker.Model) func(*arguments) []checker.Named {
	return modelWith(func(*arguments) checker.Model { return m })
}

func linearizable(name, calls string, m checker.Model) Promise {
	return Promise{Name: name, Doc: m.Doc, Calls: calls, checkers: modelOf(m)}
}

func transactions(kind txn.Kind, calls string, more ...Setting) Promise {
	return Promise{
		Name: kind.String(), Calls: calls, transactions: true,
		Doc:      "Transactions satisfy the consistency model; each cycle that violates it is explained edge by edge.",
		Settings: append([]Setting{{ConsistencyModel, string(txn.StrictSerial), "the model that the database guarantees"}}, more...),
		checkers: single(kind.String(), func(a *arguments) checker.Checker {
			c := txn.Checker{Kind: kind, Expect: a.level()}
			if kind == txn.Register {
				c.Keys = keyAssumption(a)
			}
			return c
		}),
	}
}

func keyAssumption(a *arguments) txn.KeyAssumption {
	names := []string{txn.NoAssumption: "none", txn.SequentialKeys: "sequential", txn.LinearizableKeys: "linearizable"}
	return txn.KeyAssumption(max(0, slices.Index(names, a.oneOf("keys", names))))
}

func sessions(a *arguments) checker.Checker {
	guarantees := []string{"all", checker.ReadYourWrites, checker.MonotonicReads, checker.MonotonicWrites, checker.WritesFollowReads}
	if only := a.oneOf("only", guarantees); only != "all" {
		return checker.Sessions{Only: []string{only}}
	}
	return checker.Sessions{}
}

func always(map[string]string) bool { return true }

// ifEventual reports whether reads may lag.
func ifEventual(given map[string]string) bool { return given["eventual"] == "true" }
