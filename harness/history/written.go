package history

import (
	"crypto/sha256"
	"fmt"
)

// PlanDigest returns the value of [Test.Written] for a plan.
func PlanDigest(plan string) string { return fmt.Sprintf("%.6x", sha256.Sum256([]byte(plan))) }

// HasWrittenPlan reports whether the test's plan is the user's, which must run as written. A plan
// that Rift has derived from it, such as a shrunk one, is not.
func (t Test) HasWrittenPlan() bool { return t.Written == PlanDigest(t.Plan) }

// A Narrowing records that a fault of a plan hit less than its target. A list of them is the
// content of [NarrowedFile].
type Narrowing struct {
	Fault  int      `json:"fault"`
	Quorum bool     `json:"quorum,omitempty"` // it spared nodes or links to keep a quorum
	Busy   []string `json:"busy,omitempty"`   // nodes that another fault was using
}
