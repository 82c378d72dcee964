// Package workloads defines what clients do during a test. Each [Workload] has a generator of
// operations, the final reads, and the checkers for the resulting history.
//
// A workload is data. It names the functions that it needs, such as "read" and "write", and can
// test any system whose client has them. [All] lists the built-in workloads, and [Fitting] selects
// those that a client can run.
//
// To write a workload, build its operations with package [rift/harness/gen] and pick checkers from
// package [rift/checker], as in the example for [Workload]. A built-in workload is one file in this
// package and one entry in All.
package workloads

import (
	"cmp"
	"slices"
	"time"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
	"rift/internal/base/lists"
)

// Params are the inputs of a workload's generators.
type Params struct {
	Seed        int64
	Nodes       int
	Concurrency int
	Rate        float64 // operations per second; 0 means no limit
	Options     map[string]string
	// Without lists the workload's Optional functions that the system's client lacks.
	Without []string
	// Unordered is set if the system's queues do not keep their values in order.
	Unordered bool
	// Operations lists those that the system file defines.
	Operations []history.OwnOperation
}

// has reports whether the client has one of the workload's optional functions.
func (p Params) has(function string) bool { return !slices.Contains(p.Without, function) }

// Workload describes the operations of a test, and how to check their history.
type Workload struct {
	Name  string
	Doc   string   // a one-line description, for rift list
	Needs []string // functions that the system's client must have
	// Optional functions are used if the client has them. Otherwise they are listed in
	// Params.Without, and the workload runs without them.
	Optional []string
	// Reads lists the functions that only read, if they are not standard ones such as "read". The
	// story of a failure then does not take their responses for acknowledged writes.
	Reads []string
	// Writes lists the functions whose loss in a crash its checkers notice, unless a later write
	// hides it. A soak makes each the last write before a crash. OtherWrites lists the other
	// functions that store something.
	Writes, OtherWrites []string
	// Feature is the part of the store that it uses. Tests lists the guarantees for which a passing
	// run is evidence, and not those whose violations it easily misses: a register overwrites what
	// it has lost. A workload that declares neither tests [history.OtherResults].
	Feature history.Feature
	Tests   []history.Guarantee
	// Options declares the workload's options. Main and Final receive their values in Params.
	Options []history.Option
	// Switches describes those options that turn a feature on or off for a whole run.
	Switches []Switch
	// Main returns the generator for the main phase, which may be infinite.
	Main func(p Params) gen.Generator
	// Final returns the generator for the final reads, after all faults are healed. It receives the
	// keys that were used and the number of workers, at least one per node. It may be nil.
	Final func(p Params, keys []string, workers int) gen.Generator
	// Checkers returns the checkers for the history. The caller adds those common to all workloads.
	Checkers func() []checker.Named
	// OpTimeout is the default for --op-timeout, if operations are slow; 0: the usual default.
	OpTimeout time.Duration
	// Requests is about how many requests an operation sends, if they are many; otherwise 0. A soak
	// gives such a workload fewer operations in the simulation.
	Requests int
}

// Uses returns the workload's Feature, or else its name.
func (w Workload) Uses() history.Feature { return cmp.Or(w.Feature, history.Feature(w.Name)) }

// Guarantees returns the workload's Tests, or their default.
func (w Workload) Guarantees() []history.Guarantee {
	if w.Feature == "" && w.Tests == nil {
		return []history.Guarantee{history.OtherResults}
	}
	return w.Tests
}

// All holds the built-in workloads, in the order in which they are listed.
var All = []Workload{
	register, set, setFull, counter, queue, lock, uniqueIDs, durability, backup,
	listAppend, rwRegister, bank, longFork, writeSkew,
	sequential, causal, sessions, prefix, staleBound, ttl, revisions, watch, permission, gitSync, election, keyRevisions,
	changes, leases, values,
	kafka, predicate, replicaReads,
	scenarios, randomRequests,
	operations, templates,
}

// Fitting returns the workloads that a client with the given functions can run, possibly none. The
// first is the default.
func Fitting(functions []string) []Workload {
	return lists.Filter(All, func(w Workload) bool { return len(missing(w.Needs, functions)) == 0 })
}

// HasOption reports whether any workload has an option with a name.
func HasOption(name string) bool {
	return slices.ContainsFunc(All, func(w Workload) bool {
		return slices.ContainsFunc(w.Options, func(o history.Option) bool { return o.Name == name })
	})
}

// WritesOf returns those of a client's functions that some workload declares to store something.
func WritesOf(functions []string) (writes []string) {
	for _, w := range All {
		writes = lists.AddOnce(writes, slices.Concat(w.Writes, w.OtherWrites)...)
	}
	return lists.Filter(writes, func(f string) bool { return slices.Contains(functions, f) })
}

// Without returns the workload's optional functions that are not among the given ones.
func (w Workload) Without(functions []string) []string { return missing(w.Optional, functions) }

// missing returns the wanted functions that are not in functions.
func missing(wanted, functions []string) []string {
	return lists.Filter(wanted, func(f string) bool { return !slices.Contains(functions, f) })
}

// only returns the Checkers of a workload that has a single one.
func only(name string, c checker.Checker) func() []checker.Named {
	return func() []checker.Named { return []checker.Named{{Name: name, Checker: c}} }
}

// onEachNode returns the Final of a workload that ends with the same reads on every node.
func onEachNode(reads ...gen.Op) func(Params, []string, int) gen.Generator {
	return func(Params, []string, int) gen.Generator { return gen.EachNode(gen.UntilOK(finalAttempts, reads...)) }
}

// eachKey generates the final read of each key, and retries those that fail.
func eachKey(keys []string, read func(key string) gen.Op) gen.Generator {
	reads := lists.Map(keys, read)
	return gen.UntilOK(finalAttempts, reads...)
}
