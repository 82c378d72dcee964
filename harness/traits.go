package harness

import (
	"cmp"
	"math"
	"slices"
	"time"

	"rift/harness/history"
	"rift/nemesis"
)

// Traits holds the facts about a system that do not depend on the test. Each field's zero value
// selects the default. A [System] declares its traits with the optional method
//
//	Traits() harness.Traits
//
// Use [TraitsOf] to read them.
type Traits struct {
	// Options lists the options that --set accepts for the system.
	Options []history.Option

	// MaxNodes is the largest supported cluster size. Zero means no limit.
	MaxNodes int
	// MaxNodesReason explains the limit in error messages, for example "it has no replicas".
	MaxNodesReason string

	// Cluster is the kind of cluster to use for --cluster auto, for example "local".
	Cluster string

	// SetupTime limits the time from starting the nodes until they are ready for clients, including
	// [Preparer]. The default is 90 seconds. A longer SetupTime also extends the wait for recovery
	// after faults, unless the system is [Resilient].
	SetupTime time.Duration

	// Abilities lists the features that only some faults need, such as
	// [nemesis.AbilityMembership].
	Abilities []string

	// FatalLines holds regular expressions for lines that no node may log. Nil selects the default
	// patterns; an empty slice allows every line.
	FatalLines []string
	// StopLines holds regular expressions for the panics with which a node stops on purpose.
	StopLines []string
	// VersionLine is a regular expression for the line with which a node logs its version when it
	// starts. The last group, or else the whole match, is the version.
	VersionLine string

	// Invariants says where the system shows its elections.
	Invariants history.Invariants
	// ViewFields lists what the nodes report in their views. A run is not valid if no view had one
	// of these fields.
	ViewFields []history.ViewField

	// Design says how the system replicates its data.
	Design history.Design

	// MustHit makes a run invalid if a "sometimes" or "reachable" assertion in the system's code
	// was never hit.
	MustHit bool
}

// TraitsOf returns the traits of s. If there is no limit on the cluster size, MaxNodes is
// [math.MaxInt].
//
// The deprecated single-trait methods (those of [Optioned], [Bounded], [Placed], [Patient],
// [Logged] and [Asserting], and Abilities() []string) take precedence over the Traits method. A
// type that embeds a built-in system inherits some of them, and must override those to change the
// same traits.
func TraitsOf(s System) Traits {
	var t Traits
	if s, ok := s.(interface{ Traits() Traits }); ok {
		t = s.Traits()
	}
	t.MaxNodes = cmp.Or(t.MaxNodes, math.MaxInt)
	if s, ok := s.(Optioned); ok {
		t.Options = s.Options()
	}
	if s, ok := s.(Bounded); ok {
		t.MaxNodes, t.MaxNodesReason = s.MostNodes()
	}
	if s, ok := s.(Placed); ok {
		t.Cluster = s.Cluster()
	}
	if s, ok := s.(Patient); ok {
		t.SetupTime = s.SetupTime()
	}
	if s, ok := s.(interface{ Abilities() []string }); ok {
		t.Abilities = s.Abilities()
	}
	if s, ok := s.(Logged); ok {
		t.FatalLines = s.FatalLines()
	}
	if s, ok := s.(Asserting); ok {
		t.MustHit = s.MustHit()
	}
	return t
}

// Abilities returns the abilities in the traits of s, plus [nemesis.AbilitySnapshot] if s is a
// [Snapshotter] that names its unfinished files.
func Abilities(s System) (abilities []string) {
	abilities = append(abilities, TraitsOf(s).Abilities...)
	if s, ok := s.(Snapshotter); ok && s.Unfinished() != "" && !slices.Contains(abilities, nemesis.AbilitySnapshot) {
		abilities = append(abilities, nemesis.AbilitySnapshot)
	}
	return abilities
}

// Promise records the guarantees of s in t, where the checkers find them. It keeps an isolation
// level that t already has, and any field for which s declares nothing.
func Promise(s System, t *history.Test) {
	if i, ok := s.(Isolated); ok && t.Promises == "" {
		t.Promises = i.Isolation(*t)
	}
	traits := TraitsOf(s)
	if _, ok := s.(Asserting); ok || traits.MustHit {
		t.MustHit = traits.MustHit
	}
	if _, ok := s.(Logged); ok || traits.FatalLines != nil {
		t.Fatal = traits.FatalLines
	}
	if r, ok := s.(Resilient); ok {
		within, kinds := r.Survives(*t)
		t.Recovery, t.Survives = history.Duration(within), kinds
	}
	r, ok := s.(restarter)
	if ok {
		t.Restarts = r.Restarts(*t)
	}
	if ok || traits.StopLines != nil {
		t.Stops = traits.StopLines
	}
	if t.UpgradeFrom != "" { // the user has named a version from which the system can be upgraded
		t.Survives, t.Restarts = withKind(t.Survives, nemesis.UpgradeKind), withKind(t.Restarts, nemesis.UpgradeKind)
	}
}

// withKind adds a kind of fault to those that a system survives, unless it survives none.
func withKind(kinds []string, kind string) []string {
	if len(kinds) == 0 || slices.Contains(kinds, kind) {
		return kinds
	}
	return append(slices.Clip(kinds), kind)
}

// Optioned is a system that takes options.
//
// Deprecated: Set Options in [Traits] instead.
type Optioned interface {
	Options() []history.Option
}

// Bounded is a system with a maximum number of nodes.
//
// Deprecated: Set MaxNodes and MaxNodesReason in [Traits] instead.
type Bounded interface {
	MostNodes() (limit int, why string)
}

// Placed is a system that prefers one kind of cluster.
//
// Deprecated: Set Cluster in [Traits] instead.
type Placed interface {
	Cluster() string
}

// Patient is a system that needs more than the default time to form a cluster.
//
// Deprecated: Set SetupTime in [Traits] instead.
type Patient interface {
	SetupTime() time.Duration
}

// Logged is a system that declares which lines no node may log.
//
// Deprecated: Set FatalLines in [Traits] instead.
type Logged interface {
	FatalLines() []string
}

// Asserting is a system whose code has assertions that every run must hit.
//
// Deprecated: Set MustHit in [Traits] instead.
type Asserting interface {
	MustHit() bool
}
