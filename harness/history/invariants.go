package history

// Invariants says where a run shows the elections and the states of its nodes, so that the rules of
// their consensus protocol can be checked. With the zero value, the sources are the nodes' views,
// and the logs of the libraries that Rift recognizes.
type Invariants struct {
	Off bool `json:"off,omitempty"` // the rules do not apply to the system
	// what the terms in views are; empty if the system does not say
	Terms Terms `json:"terms,omitempty"`

	// Regular expressions for lines that a node logs. Their named groups have the values.
	Leader string `json:"leader,omitempty"` // it has won the election of a term
	Vote   string `json:"vote,omitempty"`   // it has voted for a candidate, or got a voter's vote
	Term   string `json:"term,omitempty"`   // it is in a term
	State  string `json:"state,omitempty"`  // its state has a hash at a revision

	// The nodes log each line once and in order, and a vote or an election only after they have
	// stored it. The lines of a library come from a single group.
	TrustLogs bool `json:"trust_logs,omitempty"`
}

// Terms says what [View.Term] means in a system.
type Terms string

// The values of [Terms].
const (
	ElectionTerms Terms = "election" // each has at most one leader
	OtherTerms    Terms = "other"    // such as timelines, or the term of the last applied entry
)
