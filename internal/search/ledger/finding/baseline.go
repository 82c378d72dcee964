package finding

import (
	"fmt"

	"rift/harness/history"
	"rift/internal/search/ledger/tally"
)

// An Origin says whether the change from a base build to the tested one has caused a failure.
type Origin string

// The origins of a failure.
const (
	AlreadyPresent Origin = "already present"
	Introduced     Origin = "introduced"
	MoreFrequent   Origin = "more frequent"
	OriginUnknown  Origin = "origin unknown"
)

// A Baseline is the result of trying a failure on the base build. It is zero until then.
type Baseline struct {
	Origin Origin `json:"origin"`
	// Own and Base count the tries with other timing. There are none if the same seed has failed.
	Own  tally.Tally `json:"own,omitzero"`
	Base tally.Tally `json:"base,omitzero"`
	// AtLeast, if not 0, is the number of anomalies from which a try has counted as failed.
	AtLeast int `json:"at_least,omitempty"`
	// Race is the function in which threads were held when the base failed, if the tries named one.
	Race string `json:"race,omitempty"`
	// Obstacle is a sentence that says why the tries prove nothing, if their number does not.
	Obstacle string `json:"obstacle,omitempty"`
	// Cost is what the comparison has cost so far.
	Cost history.Duration `json:"cost,omitempty"`
	// Final means that the failure gets no further tries.
	Final bool `json:"final,omitempty"`
}

// Excuses reports whether the base build has the failure too.
func (b Baseline) Excuses() bool { return b.Origin == AlreadyPresent }

// Blames reports whether the change has caused the failure, or made it much more frequent.
func (b Baseline) Blames() bool { return b.Origin == Introduced || b.Origin == MoreFrequent }

// String gives the evidence in a sentence.
func (b Baseline) String() string {
	switch {
	case b.Origin == "":
		return "It was not tried on the base build."
	case b.Obstacle != "":
		return b.Obstacle
	case b.Excuses() && b.Base.Tries == 0:
		return "The base build fails the same test in the same way."
	case b.AtLeast > 0:
		return fmt.Sprintf("The base build fails too, but does less harm. This build has at least %d such violations in %d of %d tries, and the base build in %d of %d.",
			b.AtLeast, b.Own.Failed, b.Own.Tries, b.Base.Failed, b.Base.Tries)
	}
	return fmt.Sprintf("With other timing, this build fails %d of %d tries, and the base build %d of %d.", b.Own.Failed, b.Own.Tries, b.Base.Failed, b.Base.Tries)
}
