package verdict

// A Suspicion is an anomaly that rests on something that Rift has only inferred, such as the
// meaning of a number in a node's view. It never affects a verdict.
type Suspicion struct {
	Anomaly
	// what Rift has assumed, in a sentence
	Assumes string `json:"assumes"`
	// the line of the system file that would make the assumption a rule
	Declare string `json:"declare,omitempty"`
}
