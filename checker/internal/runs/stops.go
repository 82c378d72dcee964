package runs

import (
	"regexp"
	"slices"
	"time"

	"rift/checker/verdict"
	"rift/harness/history"
)

// This file decides what it means that a node stopped. Its two tables are those of
// docs/reference/verdicts.md, and a test keeps them equal.

// A strain is an effect of a fault that may make a node stop deliberately. A larger one excuses
// more.
type strain int

const (
	unstrained strain = iota
	slowed            // it is throttled
	starved           // it lacks memory or file descriptors
	failing           // its disk returns errors
	corrupted         // its files are corrupted
)

// stopTime is how long after a fault's heal a node may still stop because of it.
const stopTime = 10 * time.Second

// strains says which faults give their nodes reason to stop, and for how long.
var strains = [...]struct {
	name   string
	effect history.Effect
	after  time.Duration // the heal
	// The fault may leave damage that a node finds when it restarts, so each restart counts too.
	restarts bool
}{
	unstrained: {name: "No fault"},
	slowed:     {"Slow", history.EffectSlow, stopTime, false},
	starved:    {"Out of resources", history.EffectStarve, stopTime, false},
	failing:    {"Disk errors", history.EffectDiskError, stopTime, true},
	corrupted:  {"Damaged files", history.EffectDamage, history.Never, false},
}

// A stop is a sign that a node, or a part of it, has stopped: a report in its log, or its exit.
type stop struct {
	kind    string   // of the log pattern, or crashSignal or plainExit
	signal  string   // of a crashSignal
	cause   []string // the lines that give the reason
	listed  bool     // one of them matches the system's `stops`
	guessed bool     // it is a fatal line by the default pattern, not by the system's `fatal`
	// of a crashSignal: it directly follows a fatal line; a SIGSEGV may stand for an abort
	afterFatal, mayBeAbort bool
	// of a plainExit: no fault had been injected yet, and the OOM killer did not cause it
	unprovoked bool
}

// stopRules gives the verdict for a stop under each strain. The first rule that matches decides.
var stopRules = func() []stopRule {
	const ok, unknown, invalid = verdict.Valid, verdict.Unknown, verdict.Invalid
	type under = [len(strains)]verdict.Verdict
	return []stopRule{
		{"reports a data race", ofKind(dataRace), under{invalid, invalid, invalid, invalid, invalid}},
		{"exits before the run's first fault", func(s stop) bool { return s.unprovoked }, under{invalid, invalid, invalid, invalid, invalid}},
		{"exits later", ofKind(plainExit), under{unknown, ok, ok, ok, ok}},
		{"logs a fatal line", func(s stop) bool { return s.guessed }, under{unknown, ok, ok, ok, ok}},
		{
			"leaves a network, timeout, shutdown or out-of-memory exception uncaught that is in `stops`",
			func(s stop) bool { return s.external() && s.listed },
			under{ok, ok, ok, ok, ok},
		},
		{"leaves another such exception uncaught", stop.external, under{unknown, unknown, unknown, unknown, unknown}},
		{
			"crashes with a line in `stops`, or aborts after a fatal line",
			func(s stop) bool { return s.listed || s.afterFatal && (s.aborts() || s.traps()) },
			under{invalid, ok, ok, ok, ok},
		},
		{"logs a line in `fatal`", ofKind(fatalLog), under{invalid, invalid, ok, ok, ok}},
		{
			"aborts without a crash report, or its runtime runs out of a resource",
			func(s stop) bool { return s.aborts() || s.kind == fatalError && s.has(injectedError) },
			under{invalid, invalid, ok, ok, ok},
		},
		{"cannot read a mapped file (SIGBUS)", stop.busError, under{invalid, invalid, invalid, ok, ok}},
		{
			"executes an illegal instruction, or crashes over an error that faults inject",
			func(s stop) bool { return s.traps() || s.kind != crashSignal && s.has(injectedError) },
			under{invalid, invalid, unknown, unknown, unknown},
		},
		{
			"has a segfault, or another error that is never deliberate",
			func(s stop) bool { return s.kind == crashSignal || s.has(programError) },
			under{invalid, invalid, invalid, invalid, unknown},
		},
		// Failed calls often end in an assertion or exception that does not name the error.
		{"fails an assertion, or leaves an exception uncaught", ofKind(failedAssertion, uncaught), under{invalid, invalid, unknown, unknown, unknown}},
		{"panics or crashes otherwise", func(stop) bool { return true }, under{invalid, invalid, invalid, unknown, unknown}},
	}
}()

// A stopRule is a row of stopRules.
type stopRule struct {
	does     string // what the node does, for the manual
	matches  func(stop) bool
	verdicts [len(strains)]verdict.Verdict
}

// under returns the verdict for the stop under a strain. It is valid if the node was right to stop.
func (s stop) under(strain strain) verdict.Verdict {
	at := slices.IndexFunc(stopRules, func(r stopRule) bool { return r.matches(s) })
	return stopRules[at].verdicts[strain]
}

// crashSignals has the signals that mean a crash in any language, with the words that shells and
// supervisors have for them.
var crashSignals = map[string]string{
	"SIGSEGV": "Segmentation fault", "SIGABRT": "Aborted", "SIGBUS": "Bus error", "SIGILL": "Illegal instruction",
	"SIGFPE": "Floating point exception",
}

var (
	// injectedError matches the errors that faults cause.
	injectedError = regexp.MustCompile(`(?i)input/output error|no space left|too many open files|cannot allocate|out of memory|resource temporarily unavailable|` +
		`memory ?error|bad_alloc|\b(eio|enospc|emfile|enomem)\b`)
	// badMapping matches a runtime's report of a mapped file that cannot be read, unless the report
	// also matches segfault.
	badMapping = regexp.MustCompile(`^fatal error: fault|unexpected fault address|^\[signal SIGBUS|^Fatal Python error: Bus error|^#  SIGBUS`)
	segfault   = regexp.MustCompile(`^\[signal SIGSEGV|^Fatal Python error: Segmentation fault|^#  SIGSEGV`)
	// programError matches panics that are never deliberate.
	programError = regexp.MustCompile(segfault.String() + `|runtime error|^\[signal SIG|^fatal error: |Sanitizer: |index out of bounds|` +
		`(NullPointer|IndexOutOfBounds|ClassCast|ConcurrentModification)Exception|^(Type|Name|Attribute|Index|UnboundLocal)Error\b`)
	// externalError matches exceptions that a lost peer, a shutdown or a busy machine can cause.
	externalError = regexp.MustCompile(`(?i)connect|socket|time(d )?out|broken ?pipe|unreachable|no ?route|unknownhost|nodedown|` +
		`already in use|eaddrinuse|interrupt|shutdown in progress|shutting down|rejectedexecution|closedchannel|memory ?error|bad_alloc|start_failure`)
)

func ofKind(kinds ...string) func(stop) bool {
	return func(s stop) bool { return slices.Contains(kinds, s.kind) }
}

func (s stop) has(p *regexp.Regexp) bool { return slices.ContainsFunc(s.cause, p.MatchString) }

// external reports whether the stop is an exception that a lost peer or a shutdown can cause. Those
// are no strain, since they reach every node.
func (s stop) external() bool {
	return s.kind == uncaught && s.has(externalError) && !s.has(programError)
}

// aborts reports whether the node called abort, the usual way for a C program to stop on purpose.
func (s stop) aborts() bool { return s.signal == "SIGABRT" }

// traps reports whether the signal is one that some programs stop with on purpose.
func (s stop) traps() bool { return s.signal == "SIGILL" || s.signal == "SIGSEGV" && s.mayBeAbort }

func (s stop) busError() bool {
	return s.signal == "SIGBUS" || s.kind != crashSignal && s.has(badMapping) && !s.has(segfault)
}
