package history

import (
	"fmt"
	"math/rand/v2"
	"time"
)

// A Branch makes a simulated run follow its seed up to a time, and another seed from then on.
type Branch struct {
	At   Duration `json:"at"` // on the run's clock
	Seed int64    `json:"seed"`
	// Sibling is nil unless the branch is run for a comparison.
	Sibling *Sibling `json:"sibling,omitempty"`
}

// Brief says what one of many similar runs may leave out.
type Brief struct {
	// Sampled means that the final reads cover only the keys that were used just before a fault,
	// and a few others.
	Sampled bool `json:"sampled,omitempty"`
	// PowerFailure, unless it is 0, is the number of one of a single node's power failures, from 1.
	// The run ends there if that leaves one of the Known states; see [Simulation.CrashState].
	PowerFailure int      `json:"power_failure,omitempty"`
	Known        []string `json:"known,omitempty"`
	// Loss, if not empty, replaces the one that the plan gives to that power failure. Runs that
	// differ only in this can begin at a snapshot of that moment, and run only the recovery.
	Loss string `json:"loss,omitempty"`
	// Lists means that it finds out what else that one could have lost; see [Simulation.Losses].
	Lists bool `json:"lists,omitempty"`
}

// BriefOperations is how many operations follow the last fault of a run with [Brief.Sampled],
// besides its final reads.
const BriefOperations = 4

// A Change is what the harness of a simulation learns in the middle of its main phase.
type Change struct {
	Branch  *Branch        `json:"branch,omitempty"`  // applies from now on
	Faults  []PlannedFault `json:"faults,omitempty"`  // with their times counted from now
	Sampled bool           `json:"sampled,omitempty"` // as in [Brief]
}

// Rand is like the function [Rand], but the stream switches to the branch's seed when now reaches
// the branch's time. A nil branch never switches.
func (b *Branch) Rand(seed int64, stream string, now func() time.Duration) *rand.Rand {
	if b == nil {
		return Rand(seed, stream)
	}
	return rand.New(fork{Rand(seed, stream), Rand(b.Seed, stream), time.Duration(b.At), now})
}

type fork struct {
	before, after rand.Source
	at            time.Duration
	now           func() time.Duration
}

// Uint64 implements rand.Source.
func (f fork) Uint64() uint64 {
	if f.now() < f.at {
		return f.before.Uint64()
	}
	return f.after.Uint64()
}

// Branches is the content of branches.json. It records how often branches of a simulated run showed
// its violation, by the time at which they left the run. It is sorted by time.
type Branches []BranchPoint

// A BranchPoint is a time at which a run was branched.
type BranchPoint struct {
	At    Duration `json:"at"`
	Tries int      `json:"tries"`
	Hits  int      `json:"hits"` // the branches that showed the violation
}

// Rate returns the share of the branches that showed the violation.
func (p BranchPoint) Rate() float64 { return float64(p.Hits) / float64(max(1, p.Tries)) }

// Decided returns the index of the point from which on the violation is likely: there and at all
// later points, its rate is at least halfway from the first rate to 1, or at least 3/4. It returns
// len(b) if there is none.
func (b Branches) Decided() int {
	i := len(b)
	for i > 0 && b[i-1].Rate() >= min((1+b[0].Rate())/2, 0.75) {
		i--
	}
	return i
}

// Summary says when the violation became likely.
func (b Branches) Summary() string {
	switch i := b.Decided(); i {
	case len(b):
		return "The violation was not likely at any of the times that were tried."
	case 0:
		return fmt.Sprintf("The violation is likely from the start: %d of %d branches from there show it.", b[0].Hits, b[0].Tries)
	default:
		before, after := b[i-1], b[i]
		return fmt.Sprintf("The violation became likely between %.3f s and %.3f s: %d of %d branches before that show it, and %d of %d after.",
			time.Duration(before.At).Seconds(), time.Duration(after.At).Seconds(), before.Hits, before.Tries, after.Hits, after.Tries)
	}
}
