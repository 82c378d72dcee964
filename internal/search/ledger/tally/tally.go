// Package tally counts the tries of a failure's test, and decides from the counts whether a build
// has that failure.
//
// Each [Rule] compares the build in question with a control that is known to have the failure. No
// rule answers [Absent] for a build that has failed a try, or that has passed none.
package tally

// A Result says what one run shows about a failure.
type Result int

// The results of a run. Only Passed and Failed are evidence.
const (
	Inconclusive Result = iota // the run has no verdict on the failure
	Passed
	Failed
	Untested   // the operations that the failure involved did not succeed
	Unreadable // the store misbehaved and its final reads failed, so it may have lost the data
	Hidden     // the run has another violation, which may hide the failure
)

// A Tally counts the tries of one build.
type Tally struct {
	Failed int `json:"failed"`
	Tries  int `json:"tries"` // that passed or failed
	// Skipped counts the other tries, which are no evidence.
	Skipped int `json:"skipped,omitempty"`
}

// Add counts a try.
func (t *Tally) Add(r Result) {
	switch r {
	case Failed:
		t.Failed++
		t.Tries++
	case Passed:
		t.Tries++
	default:
		t.Skipped++
	}
}

// Passed returns how many tries have passed.
func (t Tally) Passed() int { return t.Tries - t.Failed }

// All returns how many tries have run.
func (t Tally) All() int { return t.Tries + t.Skipped }
