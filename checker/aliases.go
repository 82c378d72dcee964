package checker

import (
	"context"

	"rift/checker/internal/changes"
	"rift/checker/internal/decode"
	"rift/checker/internal/logs"
	"rift/checker/internal/objects"
	"rift/checker/internal/own"
	"rift/checker/internal/registers"
	"rift/checker/internal/replicas"
	"rift/checker/internal/runs"
	"rift/checker/internal/sets"
	"rift/checker/internal/values"
	"rift/checker/linear"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Verdict is the outcome of a check: [Valid], [Invalid] or [Unknown].
type Verdict = verdict.Verdict

// The verdicts. Unknown is the zero value.
const (
	Unknown = verdict.Unknown // the guarantee was not tested, or the check gave up
	Valid   = verdict.Valid   // the guarantee was tested and held
	Invalid = verdict.Invalid // the guarantee was violated
)

// Checker checks a history against one guarantee. [verdict.Checker] has the contract of its method:
//
//	Check(ctx context.Context, h history.History) Result
type Checker = verdict.Checker

// Named is a Checker with a Name, which labels its result.
type Named = verdict.Named

// Result is the outcome of one checker: a Verdict, a one-sentence Summary, and the Anomalies found.
// [verdict.Result] documents its fields. A checker should also set its [verdict.Category].
type Result = verdict.Result

// Keys of Result.Counts that most checkers set.
const (
	CountOperations = verdict.CountOperations
	CountKeys       = verdict.CountKeys
)

// Table is a small table that reports show with a result: Columns, and Rows of strings.
type Table = verdict.Table

// Anomaly describes one violation: its Kind, the Rule that it violates, a Summary, and the
// operations that prove it. [verdict.Anomaly] documents its fields.
type Anomaly = verdict.Anomaly

// OpName is the name, such as T1, by which an anomaly's text refers to an operation.
type OpName = verdict.OpName

// Arrow is a dependency in an anomaly: operation From must precede operation To.
type Arrow = verdict.Arrow

// Frontier is the point where linearization fails: the longest linearization found, the state it
// leads to, and the operations that cannot extend it.
type Frontier = verdict.Frontier

// Report is the content of results.json: the verdict of a run, its reason, and all results.
type Report = verdict.Report

// Run runs the checkers in parallel on the same history, and returns their results in order. The
// result of a checker that panics, or that has not started when the context is canceled, is
// unknown.
func Run(ctx context.Context, h history.History, checkers []Named) []Result {
	return verdict.Run(ctx, h, checkers)
}

// Safely runs one checker. It returns an unknown result if the checker panics or the context is
// already canceled.
func Safely(ctx context.Context, h history.History, c Named) (r Result) {
	return verdict.Safely(ctx, h, c)
}

// Merge combines verdicts. The result is invalid if any is invalid, valid if all are valid, and
// otherwise unknown. Merging no verdicts gives unknown.
func Merge(verdicts ...Verdict) Verdict { return verdict.Merge(verdicts...) }

// NewReport merges results into a run's verdict. The reason is the summary of the first result with
// that verdict.
func NewReport(results []Result, notes []string) Report {
	return verdict.NewReport(results, notes)
}

// ParseReport parses the content of results.json.
func ParseReport(b []byte) (Report, error) { return verdict.ParseReport(b) }

// Linearizable checks that every operation appears to take effect at one instant between its
// invocation and its completion. Each key is a separate object. Its fields are:
//
//	Model   Model // the object's sequential specification
//	Steps   int   // the search budget per key; 0: DefaultSteps
//	Workers int   // keys checked in parallel; 0: one per CPU
type Linearizable = linear.Linearizable

// DefaultSteps is the default search budget of [Linearizable]: a few seconds and 250 MB per key.
const DefaultSteps = linear.DefaultSteps

// Model is the sequential specification of one object: how it responds when operations arrive one
// at a time. [linear.Model] documents its fields, and has an example.
type Model = linear.Model

// Call is one operation as a [Model] sees it: a function F, with input In and output Out.
type Call = linear.Call

// Observes reports whether a failed operation reveals something about the object. That is true of a
// cas whose error starts with "mismatch": at some point while it ran, the object did not hold the
// expected value.
func Observes(o history.Operation) bool { return decode.Observes(o) }

// Models returns every built-in model, with default parameters.
func Models() []Model { return linear.Models() }

// Register returns the model of a register with "read", "write" and "cas". Values are JSON scalars,
// and the initial value is null. A cas takes [old, new].
func Register() Model { return linear.Register() }

// VersionedRegister returns the model of a register that counts its updates. Every value is
// [version, value]. A read returns both. A write or cas is invoked with version null, and returns
// the new version, or null if the client did not learn it.
func VersionedRegister() Model { return linear.VersionedRegister() }

// MultiRegister returns the model of several registers that a transaction reads and writes
// atomically. "txn" takes [["read", key, null], ["write", key, value], ...], and returns the same
// with the values read; "r" and "w" also work. first maps keys to their initial JSON values; other
// registers start as null.
func MultiRegister(first map[string]string) Model { return linear.MultiRegister(first) }

// KeyValue returns the model of one key of a key-value store: "get" returns its value, "put"
// replaces it, "append" adds a string to its end, and "delete" removes it. A missing key reads as
// null or the empty string, and an append creates it.
func KeyValue() Model { return linear.KeyValue() }

// Counter returns the model of a counter that starts at first. "add" takes an integer (null means
// 1) and may return the new sum; "read" returns the sum.
func Counter(first int) Model { return linear.Counter(first) }

// GrowingSet returns the model of a grow-only set with "add" and "list". The Set checker is weaker,
// but takes linear time.
func GrowingSet() Model { return linear.GrowingSet() }

// Queue returns the model of a FIFO queue: "enqueue" takes a value, and "dequeue" returns the
// oldest one, or null if the queue is empty.
func Queue() Model { return linear.Queue() }

// UnorderedQueue returns the model of a queue that dequeues values in any order. A dequeue from an
// empty queue must fail. A pending dequeue is dropped, since nothing can show that it removed a
// value.
func UnorderedQueue() Model { return linear.UnorderedQueue() }

// PriorityQueue returns the model of a priority queue: "insert" takes an integer, and "poll"
// removes and returns the smallest one, or null if the queue is empty.
func PriorityQueue() Model { return linear.PriorityQueue() }

// Stack returns the model of a stack: "push" takes a value, and "pop" returns the newest one, or
// null if the stack is empty.
func Stack() Model { return linear.Stack() }

// Mutex returns the model of a lock with "acquire" and "release" that any client may release.
func Mutex() Model { return linear.Mutex() }

// OwnedMutex returns the model of a lock that only its holder may release. The holder is the
// operation's value, or else its process.
func OwnedMutex() Model { return linear.OwnedMutex() }

// ReentrantMutex returns the model of a lock that its holder may acquire up to limit times, and
// must release as many times.
func ReentrantMutex(limit int) Model { return linear.ReentrantMutex(limit) }

// FencedLock returns the model of an owned lock whose "acquire" returns a fencing token, an integer
// that increases with every acquisition. The holder is the operation's value, or else its process.
func FencedLock() Model { return linear.FencedLock() }

// Semaphore returns the model of a semaphore with the given number of permits. "acquire" and
// "release" take a number of permits; null means 1.
func Semaphore(permits int) Model { return linear.Semaphore(permits) }

// Right returns the model of a permission. "set-right" takes true to grant it or false to revoke
// it, and "use-right" returns whether the action was allowed. Initially it is not granted. A store
// violates the model if it still honors a permission after acknowledging its revocation, or denies
// one that was granted.
func Right() Model { return linear.Right() }

// Sequential checks the sequential consistency of registers: a single order of all operations on
// all keys explains every read and preserves each process's order. The functions are "read" and
// "write", with values unique per key. Its field is:
//
//	Steps int // the search budget, plus one step per operation; 0: DefaultOrderSteps
type Sequential = registers.Sequential

// DefaultOrderSteps is the default search budget of [Sequential]: a few seconds and 100 MB.
const DefaultOrderSteps = registers.DefaultOrderSteps

// Causal checks the causal consistency of registers: a process that has seen a write also sees
// everything that causally precedes it. The functions are "read" and "write", with values unique
// per key. Its field is:
//
//	Convergent bool // all processes must also order conflicting writes the same way
type Causal = registers.Causal

// Sessions checks the four session guarantees, with each process as a session. The functions are
// "read" and "write"; each key must have a single writer and unique values. Its field is:
//
//	Only []string // the guarantees to check, such as ReadYourWrites; empty: all
type Sessions = registers.Sessions

// The session guarantees, which are also the kinds of their anomalies.
const (
	ReadYourWrites    = registers.ReadYourWrites
	MonotonicReads    = registers.MonotonicReads
	MonotonicWrites   = registers.MonotonicWrites
	WritesFollowReads = registers.WritesFollowReads
)

// StaleBound checks that reads of registers are never too stale. A read's staleness is the time
// from when a newer write was acknowledged or read until the read began. The functions are "read"
// and "write", with values unique per key. Its field is:
//
//	Bound time.Duration // the maximum staleness; 0: none is allowed
type StaleBound = registers.StaleBound

// Durability checks that every acknowledged write survives to the final reads. It accepts registers
// ("read" and "write", with values unique per key) or sets ("add" and "list"). Its fields are:
//
//	EachNode bool // all nodes had caught up, so check each node's last read on its own
//	Sampled  bool // only some registers were read back, on purpose
type Durability = registers.Durability

// Backup checks that each restored backup is the state at one moment while it was taken. The
// functions are "write", with values unique per key, "backup" and "restore". Its field is:
//
//	Damaged []string // nodes with damaged files, whose backups the system may reject
type Backup = registers.Backup

// Scenarios checks that no "scenario" got a wrong response; see [history.ScenarioResult]. It has no
// fields.
type Scenarios = objects.Scenarios

// Set checks a grow-only set, like Jepsen's set checker. "add" inserts its value, and "list"
// returns all elements. Every element that was acknowledged or read must be in each node's last
// read, and no read may have a duplicate or an element that was never added. Its field is:
//
//	AnyNode bool // accept a history in which some nodes have no final read
type Set = sets.Set

// SetFull tracks each element of grow-only sets through all reads, like Jepsen's set-full checker,
// and reports how long elements took to become stable. The functions are those of [Set], with one
// set per key. Its fields are:
//
//	Eventual bool // reads may miss an element until it becomes stable
//	EachNode bool // all nodes had caught up, so check each node's last read on its own
type SetFull = sets.SetFull

// Prefix checks consistent prefix: every read of a set, however stale, returns a prefix of a single
// order of its elements. The functions are those of [Set], with one set per key. Its field is:
//
//	Sessions bool // the order need only preserve each process's adds, not real time
type Prefix = sets.Prefix

// Bank checks that money is conserved, as in Jepsen's bank test. "transfer" takes {"from", "to",
// "amount"}, and "balances" or "read" returns an object of all accounts. Its fields are:
//
//	Total     int  // the sum of all balances in every read
//	Overdraft bool // balances may be negative
type Bank = objects.Bank

// CounterBounds checks that every read of a counter includes all adds acknowledged before it began,
// and only adds invoked before it ended. "add" or "increment" takes an integer (null means 1), and
// "read" returns the sum. It is cheaper than checking the [Counter] model.
type CounterBounds = objects.CounterBounds

// EventualCounter checks an eventually consistent counter, as Maelstrom does. "add" takes an
// integer. "final-read" must return the sum of all acknowledged adds and some of the indeterminate
// ones; "read" may return anything.
type EventualCounter = objects.EventualCounter

// Echo checks that "echo" returns its argument, by itself or as the member "echo" of an object.
type Echo = objects.Echo

// Kafka checks logs in the style of Kafka for lost, duplicated, reordered and skipped records.
// "send", "poll" and "txn" take a list of ["send", key, value] and ["poll"], and return them as
// ["send", key, [offset, value]] and ["poll", {key: [[offset, value], ...]}]. "assign" and
// "subscribe" move a consumer. "commit" takes {key: offset}, and "committed" returns the same.
//
// Operations with a key are about that log alone. "send" takes a value and returns its offset.
// "poll" takes an offset and returns [[offset, value], ...] from there on, and "read-log" returns
// all records. "commit" takes an offset, and "committed" returns it, or null.
type Kafka = logs.Kafka

// TotalQueue checks that no value in a queue is lost, duplicated or unexpected. "enqueue" takes a
// unique value, "dequeue" returns one or null, and "drain" returns an array of all remaining
// values. "abandon" takes a value without acknowledging it, so the queue must deliver it again.
// Its fields are:
//
//	FIFO        bool // values must be dequeued in order
//	AtLeastOnce bool // a value may be dequeued more than once; without FIFO, a poll may miss it
type TotalQueue = objects.TotalQueue

// MutualExclusion checks that a lock never has two holders at once. The functions are those of
// [OwnedMutex], with one lock per key. Its fields are:
//
//	Fenced bool // "acquire" returns a fencing token, which must increase
//	Leased bool // locks expire, so only the tokens are checked
type MutualExclusion = objects.MutualExclusion

// Election checks that each election has one leader at a time, and that terms increase. "campaign"
// returns the term once its process leads, "resign" ends that term, and "leader" returns the
// current term or null.
type Election = objects.Election

// UniqueIDs checks that "generate" never returns the same ID twice.
type UniqueIDs = objects.UniqueIDs

// TTL checks that keys neither expire early, nor outlive their TTL, nor come back. "put-ttl" takes
// [value, TTL], with values unique per key. "read" returns the value or null; its input may give
// the time since the last fault, which enables the check for late expiry. Its field is:
//
//	Bound time.Duration // how long a key may outlive its TTL while no fault is active
type TTL = objects.TTL

// Revisions checks that all responses of a versioned store agree on one sequence of changes.
// "revise" writes a unique value to some keys and returns the revision, "read-at" returns all keys
// as of a revision, "watch" returns the changes between two revisions, and "compact" discards old
// ones. Its fields are:
//
//	Watched bool // the workload tests watches rather than reads
//	PerKey  bool // revisions need only be distinct and in real-time order per key
type Revisions = objects.Revisions

// Changes checks that all responses of a versioned store agree on one log of puts and deletions,
// that its watches are ordered, unique, reliable, atomic, resumable and bookmarkable, and that keys
// end exactly with their leases. docs/reference/streams.md defines the operations. Its field is:
//
//	LeaseBound time.Duration // how long a lease may outlive its TTL while no fault is active
type Changes = changes.Changes

// Values checks that "read" and "scan" return no damaged, foreign or stale value of a "write", and
// no key after its "delete". Values must be unique across all keys, or empty.
type Values = values.Values

// Permissions checks that permissions are linearizable, as in [Right], and that no "guarded-read"
// returns the value of a "guarded-write" that was denied. Its fields are:
//
//	Steps, Workers int // as in [Linearizable]
type Permissions = values.Permissions

// Sync checks a Git repository and a store that are kept in sync: both match at the end, no
// acknowledged value is lost, no forbidden write takes effect, and no secret is committed.
type Sync = objects.Sync

// SyncSides is the response to the "read-both" function of [Sync]. Its fields are:
//
//	Git, Store map[string]string // each side's values by key, as JSON
//	Losers     []string          // the values in the conflict log
//	Committed  []string          // the values in any commit
type SyncSides = objects.SyncSides

// Convergence checks that replicas agree: nodes at the same revision have the same state hash, all
// nodes catch up at the end, and their final reads match. Its fields Views and Phases come from the
// [history.Run].
type Convergence = replicas.Convergence

// MajorityOf returns the [Liveness] checker of a run in which a majority has not served after a
// storm, or nil if that has not happened.
func MajorityOf(r *history.Run) Checker { return runs.MajorityOf(r) }

// Invariants checks Raft's safety properties on the state transitions that nodes log. Its field
// Trace comes from [ReadTrace], and Phases from the [history.Run].
type Invariants = replicas.Invariants

// An Observation is what the views and logs of a run show about its nodes. Invariants is the
// checker for the transitions that they prove, or nil if no invariant applies to any. Suspicions
// has what they only suggest, and Notes says which logs were skipped. Exercised counts the patterns
// and the fields of views, and Advice says what to do if one of those never worked.
type Observation = replicas.Observation

// Observe reads the reference node's trace if a run has one, and otherwise its logs and views.
func Observe(r *history.Run) Observation { return replicas.Observe(r) }

// Assertions returns the names of the invariants that [Invariants] checks.
func Assertions() (names []string) { return replicas.Assertions() }

// CountChecked is the prefix of the keys in Result.Counts that say how often [Invariants] checked
// each invariant.
const CountChecked = replicas.CountChecked

// Transition is a state transition that a node logged: a line with msg=trace in slog's text format.
// Node, At and Event are always set. The other fields depend on the event:
//
//	start                            Existing
//	term, vote, role                 Term, and Candidate or Role
//	apply                            Entries, Members, Index, Revision, Hash
//	restore, snapshot, snapshot-end  Index, Revision, Hash
//	stop, fail                       Left, the number of leaked goroutines
//	transfer, torn                   none
type Transition = replicas.Transition

// Entry is an applied log entry: its Index, its Term, and the checksum Sum.
type Entry = replicas.Entry

// ParseTransition parses one log line.
func ParseTransition(line string) (Transition, error) { return replicas.ParseTransition(line) }

// ReadTrace reads the transitions from log files, keeping the order within each. It skips a line
// that a crash cut off.
func ReadTrace(files []string) ([]Transition, error) { return replicas.ReadTrace(files) }

// Watch checks the invariants on log lines as nodes write them. Its method reports whether one has
// been violated:
//
//	Line(line string) (broken bool)
type Watch = replicas.Watch

// NewWatch returns a Watch for a single cluster.
func NewWatch() *Watch { return replicas.NewWatch() }

// NewGroupWatch returns a Watch for a test whose nodes may form several groups.
func NewGroupWatch(t history.Test) *Watch { return replicas.NewGroupWatch(t) }

// EachGroup checks each group of a sharded system as a separate cluster. The worst verdict wins.
// Its fields are:
//
//	Groups []string
//	Of     func(group string) Checker
type EachGroup = replicas.EachGroup

// GroupTrace returns the transitions of a group's members.
func GroupTrace(trace []Transition, t history.Test, group string) []Transition {
	return replicas.GroupTrace(trace, t, group)
}

// Situations returns the names of the situations that [Met] detects, such as "leader killed during
// snapshot".
func Situations() (names []string) { return replicas.Situations() }

// Met returns how often a run reached each situation, omitting those it never reached. It uses the
// nodes' wall clocks, so clock faults make it inexact.
func Met(r *history.Run, trace []Transition) map[string]int { return replicas.Met(r, trace) }

// Availability measures outages, in which no operation succeeds. The verdict is invalid only if a
// limit is set and exceeded. Its fields Phases and Evidence come from the [history.Run]; the others
// are:
//
//	MostGap      time.Duration // limit between two successes in the main phase; 0: none
//	MostRecovery time.Duration // limit from a heal to the next success; 0: none
type Availability = runs.Availability

// KeyService measures the longest outage of a single key in a sharded system. Its field Evidence
// comes from the [history.Run]; the other is:
//
//	Max time.Duration // the outage limit while no fault but resharding is active; 0: none
type KeyService = runs.KeyService

// Liveness checks that a majority of the nodes makes progress while the others stay faulty. Its
// fields Plan, Evidence and Phases come from the [history.Run]; the other is:
//
//	Within time.Duration // how soon the majority must serve
type Liveness = runs.Liveness

// Recovery checks that all nodes run and serve again once every fault is healed, and that requests
// do not hang while no fault is active. Its fields Phases, Evidence, Exits, Views, Holds and Logs
// come from the [history.Run]; the others are:
//
//	Within   time.Duration // the declared recovery time; 0: none
//	Survives []string      // the fault kinds that the system claims to survive
//	Restarts []string      // further kinds after which nodes must restart, however slowly
//	Nodes    int           // the number of nodes that serve clients
//	Remote   bool          // the nodes run on other machines
//	Alone    bool          // the test has one node, which must start at its first attempt
type Recovery = runs.Recovery

// Refusals checks that no node accepted an admin operation that the system must refuse. Its field
// Evidence comes from the [history.Run].
type Refusals = runs.Refusals

// NodeLogs searches the nodes' logs and exits for crashes, data races and fatal errors. A node may
// stop deliberately under a disk or resource fault; the fields Evidence and Views, from the
// [history.Run], show when. The others are:
//
//	Files    []string     // log paths; a node is named after its file
//	Patterns []LogPattern // most severe first; nil: DefaultLogPatterns
//	Expected []string     // regular expressions to ignore; nil: DefaultExpectedLines
//	Stops    []string     // regular expressions for deliberate panics under a fault
//	Damaged  []string     // nodes whose files were damaged at an unknown time
//	Phases   []history.Phase // to find nodes that exited by themselves
//	Exits    []history.NodeExit // when and how they did; may be empty
//	Stacks   []history.StackDump // the crashes that a simulation has seen
type NodeLogs = runs.NodeLogs

// CountCaughtPanics names the count of panics that the nodes caught, in a [NodeLogs] result. They
// are not violations; if the result is valid, its summary quotes the first.
const CountCaughtPanics = runs.CountCaughtPanics

// LogPattern describes a kind of line that must not appear in a log. Its fields are:
//
//	Kind    string  // the anomaly kind, such as "panic"
//	Regexp  string  // matched against each line
//	Verdict Verdict // the verdict that one such line causes
//	Lines   int     // how many lines to quote, including the first
//	Doc     string  // the rule that such a line violates, in a sentence
type LogPattern = runs.LogPattern

// DefaultLogPatterns returns patterns for fatal log lines, for sanitizers, and for the crashes of
// Go, C, C++, Rust, JVM, Python and Erlang programs.
func DefaultLogPatterns() []LogPattern { return runs.DefaultLogPatterns() }

// FatalLogPatterns returns [DefaultLogPatterns] for a system that lists its own fatal lines. The
// regular expressions replace the default pattern for fatal log lines; nil keeps it.
func FatalLogPatterns(lines []string) []LogPattern { return runs.FatalLogPatterns(lines) }

// DefaultExpectedLines returns patterns for log lines that faults themselves cause.
func DefaultExpectedLines() []string { return runs.DefaultExpectedLines() }

// DamagedNodes returns the nodes whose files a fault has corrupted or whose disks it has failed.
func DamagedNodes(plan history.Plan, evidence []history.Evidence) (nodes []string) {
	return runs.DamagedNodes(plan, evidence)
}

// CodeAssertions checks the assertions that the system's own code logged, in the format of the
// Antithesis SDKs. Its fields are:
//
//	Files   []string // assertion logs; a node is named after its file
//	MustHit bool     // an assertion that must hold at least once, but never did, is a violation
//	Damaged []string // nodes on which a failure is not a violation; see DamagedNodes
type CodeAssertions = runs.Assertions

// Held returns the assertions in a [CodeAssertions] result that held.
func Held(r Result) []string { return runs.Held(r) }

// Broken returns the assertions in a [CodeAssertions] result that failed.
func Broken(r Result) []string { return runs.Broken(r) }

// NeverHeld returns the assertions in a [CodeAssertions] result that had to hold at least once, but
// never did.
func NeverHeld(r Result) []string { return runs.NeverHeld(r) }

// Evidence checks that a run really tested the system: every fault kind took effect and was healed,
// every phase finished, and enough operations succeeded. Otherwise the verdict is unknown; it is
// never invalid. Its fields Plan, Evidence, Phases and Problems come from the [history.Run], and
// Nodes, Roles, Groups and Swarm from its Test. The others are:
//
//	CutOff          int // the lines of the user's plan that start after the main phase
//	Written         bool // the user gave a plan, so the run must have a fault
//	LeastOperations int // 0: DefaultLeastOperations
//	LeastUnderFault int // 0: DefaultLeastUnderFault
type Evidence = runs.Evidence

// The default thresholds of [Evidence].
const (
	DefaultLeastOperations = runs.DefaultLeastOperations // successes in the whole run
	DefaultLeastUnderFault = runs.DefaultLeastUnderFault // successes while a fault is active
	DefaultLongUnderKind   = runs.DefaultLongUnderKind   // limit without a success during one kind
)

// FinalReads checks that the reads at the end of a run succeeded. Otherwise data may have been
// lost, and the verdict is unknown. Its fields are:
//
//	Wanted   []history.Op  // the required reads, by F and Key
//	Start    time.Duration // the start of the final phase
//	EachNode bool          // every node must return the keys that it served before
//	Damaged  []string      // nodes exempt from that; see DamagedNodes
type FinalReads = runs.FinalReads

// Stats counts outcomes by function and node. The verdict is unknown if some function never
// succeeded.
type Stats = runs.Stats

// PrefixClosed reports whether a violation that c finds in a prefix of a history is also a
// violation of the whole history. Such a checker can run while the test is still in progress. A
// checker that needs the final reads to detect lost data cannot.
func PrefixClosed(c Checker) bool {
	switch c.(type) {
	case Linearizable, Bank, CounterBounds, MutualExclusion, Permissions, Prefix, Sequential, Sessions, StaleBound, UniqueIDs:
		return true
	}
	return false
}

// OwnCheck checks an invariant of a system file, its Spec, against the history and the run's
// Observations.
type OwnCheck = own.Invariant

// Commands checks that no command of an Antithesis test template has reported a failure.
type Commands = own.Commands
