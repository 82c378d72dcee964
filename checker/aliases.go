// Package checker judges histories and runs: every checker stands here under the name by which
// workloads, commands and programs outside know it. The packages below have the code, each for one
// kind of thing that is judged.
package checker

import (
	"context"

	"rift/checker/internal/decode"
	"rift/checker/internal/objects"
	"rift/checker/internal/registers"
	"rift/checker/internal/replicas"
	"rift/checker/internal/runs"
	"rift/checker/internal/sets"
	"rift/checker/linear"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Verdicts, and what runs checkers.
type (
	Anomaly  = verdict.Anomaly
	Arrow    = verdict.Arrow
	OpName   = verdict.OpName
	Checker  = verdict.Checker
	Frontier = verdict.Frontier
	Named    = verdict.Named
	Report   = verdict.Report
	Result   = verdict.Result
	Table    = verdict.Table
	Verdict  = verdict.Verdict
)

// Linearizability.
type (
	Call         = linear.Call
	Linearizable = linear.Linearizable
	Model        = linear.Model
)

// Promises about registers that are weaker than linearizability.
type (
	Causal     = registers.Causal
	Durability = registers.Durability
	Sequential = registers.Sequential
	Sessions   = registers.Sessions
	StaleBound = registers.StaleBound
)

// Promises about sets that only grow.
type (
	Prefix  = sets.Prefix
	Set     = sets.Set
	SetFull = sets.SetFull
)

// Promises about other objects.
type (
	Bank            = objects.Bank
	CounterBounds   = objects.CounterBounds
	Election        = objects.Election
	MutualExclusion = objects.MutualExclusion
	Revisions       = objects.Revisions
	Sync            = objects.Sync
	SyncSides       = objects.SyncSides
	TotalQueue      = objects.TotalQueue
	TTL             = objects.TTL
	UniqueIDs       = objects.UniqueIDs
)

// What replicas hold and do inside.
type (
	Convergence = replicas.Convergence
	Entry       = replicas.Entry
	EachGroup   = replicas.EachGroup
	Invariants  = replicas.Invariants
	Transition  = replicas.Transition
	Watch       = replicas.Watch
)

// The run itself: its faults, its load, and how the system served meanwhile.
type (
	Availability   = runs.Availability
	Evidence       = runs.Evidence
	FinalReads     = runs.FinalReads
	KeyService     = runs.KeyService
	Liveness       = runs.Liveness
	LogPattern     = runs.LogPattern
	CodeAssertions = runs.Assertions
	NodeLogs       = runs.NodeLogs
	Recovery       = runs.Recovery
	Stats          = runs.Stats
)

// Constants of the packages below.
const (
	CountChecked           = replicas.CountChecked
	CountKeys              = verdict.CountKeys
	CountOperations        = verdict.CountOperations
	DefaultLeastOperations = runs.DefaultLeastOperations
	DefaultLeastUnderFault = runs.DefaultLeastUnderFault
	DefaultLongUnderKind   = runs.DefaultLongUnderKind
	DefaultOrderSteps      = registers.DefaultOrderSteps
	DefaultSteps           = linear.DefaultSteps
	Invalid                = verdict.Invalid
	MonotonicReads         = registers.MonotonicReads
	MonotonicWrites        = registers.MonotonicWrites
	ReadYourWrites         = registers.ReadYourWrites
	Unknown                = verdict.Unknown
	Valid                  = verdict.Valid
	WritesFollowReads      = registers.WritesFollowReads
)

// Assertions is [replicas.Assertions].
func Assertions() (names []string) { return replicas.Assertions() }

// DamagedNodes is [runs.DamagedNodes].
func DamagedNodes(plan history.Plan, evidence []history.Evidence) (nodes []string) {
	return runs.DamagedNodes(plan, evidence)
}

// DefaultExpectedLines is [runs.DefaultExpectedLines].
func DefaultExpectedLines() []string { return runs.DefaultExpectedLines() }

// NeverHeld is [runs.NeverHeld].
func NeverHeld(r verdict.Result) []string { return runs.NeverHeld(r) }

// Held is [runs.Held].
func Held(r verdict.Result) []string { return runs.Held(r) }

// Broken is [runs.Broken].
func Broken(r verdict.Result) []string { return runs.Broken(r) }

// FatalLogPatterns is [runs.FatalLogPatterns].
func FatalLogPatterns(lines []string) []runs.LogPattern { return runs.FatalLogPatterns(lines) }

// DefaultLogPatterns is [runs.DefaultLogPatterns].
func DefaultLogPatterns() []runs.LogPattern { return runs.DefaultLogPatterns() }

// Met is [replicas.Met].
func Met(r *history.Run, trace []replicas.Transition) map[string]int { return replicas.Met(r, trace) }

// GroupTrace is [replicas.GroupTrace].
func GroupTrace(trace []replicas.Transition, t history.Test, group string) []replicas.Transition {
	return replicas.GroupTrace(trace, t, group)
}

// NewGroupWatch is [replicas.NewGroupWatch].
func NewGroupWatch(t history.Test) *replicas.Watch { return replicas.NewGroupWatch(t) }

// NewWatch is [replicas.NewWatch].
func NewWatch() *replicas.Watch { return replicas.NewWatch() }

// ParseTransition is [replicas.ParseTransition].
func ParseTransition(line string) (replicas.Transition, error) { return replicas.ParseTransition(line) }

// ReadTrace is [replicas.ReadTrace].
func ReadTrace(files []string) ([]replicas.Transition, error) { return replicas.ReadTrace(files) }

// Situations is [replicas.Situations].
func Situations() (names []string) { return replicas.Situations() }

// Observes is [decode.Observes].
func Observes(o history.Operation) bool { return decode.Observes(o) }

// Counter is [linear.Counter].
func Counter(first int) linear.Model { return linear.Counter(first) }

// FencedLock is [linear.FencedLock].
func FencedLock() linear.Model { return linear.FencedLock() }

// GrowingSet is [linear.GrowingSet].
func GrowingSet() linear.Model { return linear.GrowingSet() }

// KeyValue is [linear.KeyValue].
func KeyValue() linear.Model { return linear.KeyValue() }

// Models is [linear.Models].
func Models() []linear.Model { return linear.Models() }

// MultiRegister is [linear.MultiRegister].
func MultiRegister(first map[string]string) linear.Model { return linear.MultiRegister(first) }

// Mutex is [linear.Mutex].
func Mutex() linear.Model { return linear.Mutex() }

// OwnedMutex is [linear.OwnedMutex].
func OwnedMutex() linear.Model { return linear.OwnedMutex() }

// Queue is [linear.Queue].
func Queue() linear.Model { return linear.Queue() }

// ReentrantMutex is [linear.ReentrantMutex].
func ReentrantMutex(limit int) linear.Model { return linear.ReentrantMutex(limit) }

// Register is [linear.Register].
func Register() linear.Model { return linear.Register() }

// Right is [linear.Right].
func Right() linear.Model { return linear.Right() }

// Semaphore is [linear.Semaphore].
func Semaphore(permits int) linear.Model { return linear.Semaphore(permits) }

// Stack is [linear.Stack].
func Stack() linear.Model { return linear.Stack() }

// UnorderedQueue is [linear.UnorderedQueue].
func UnorderedQueue() linear.Model { return linear.UnorderedQueue() }

// VersionedRegister is [linear.VersionedRegister].
func VersionedRegister() linear.Model { return linear.VersionedRegister() }

// Merge is [verdict.Merge].
func Merge(verdicts ...verdict.Verdict) verdict.Verdict { return verdict.Merge(verdicts...) }

// NewReport is [verdict.NewReport].
func NewReport(results []verdict.Result, notes []string) verdict.Report {
	return verdict.NewReport(results, notes)
}

// ParseReport is [verdict.ParseReport].
func ParseReport(b []byte) (verdict.Report, error) { return verdict.ParseReport(b) }

// Run is [verdict.Run].
func Run(ctx context.Context, h history.History, checkers []verdict.Named) []verdict.Result {
	return verdict.Run(ctx, h, checkers)
}

// Safely is [verdict.Safely].
func Safely(ctx context.Context, h history.History, c verdict.Named) (r verdict.Result) {
	return verdict.Safely(ctx, h, c)
}
