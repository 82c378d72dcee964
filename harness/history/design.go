package history

import "slices"

// A Design is what a system declares about its replication. The zero value is that of a cluster in
// which every node holds data, and the others continue without any one of them.
type Design struct {
	// no node takes over from the primary by itself
	FixedPrimary bool `json:"fixed_primary,omitempty"`
	// the nodes and the roles that vote, but hold no data and serve no clients
	Witnesses []string `json:"witnesses,omitempty"`
	// which nodes are enough to serve clients; empty if the system does not say
	Quorum Quorum `json:"quorum,omitempty"`
}

// A Quorum says which nodes are enough to serve clients.
type Quorum string

// The values of [Quorum].
const (
	AnyMajority Quorum = "majority"
	OtherQuorum Quorum = "other" // a majority may not be enough
)

// The lines of a system file that declare a fixed primary, and that any majority serves.
const FixedPrimaryLine, MajorityLine = "failover: false", "majority-serves: true"

// MayNeedMoreThanMajority reports whether the design allows that a healthy majority does not serve.
func (d Design) MayNeedMoreThanMajority() bool {
	return d.Quorum == OtherQuorum || d.Quorum == "" && (d.FixedPrimary || len(d.Witnesses) > 0)
}

// HasVitalCopy reports whether the other nodes may be unable to make up for one node's files.
func (d Design) HasVitalCopy() bool { return d.FixedPrimary || len(d.Witnesses) > 0 }

// OwesFailover reports whether a cluster of this design must be seen to replace a lost leader. If
// its writes may need every copy, only a view that names the leader can show that.
func (d Design) OwesFailover(namesLeader bool) bool {
	return !d.FixedPrimary && (namesLeader || len(d.Witnesses) == 0 || d.Quorum == AnyMajority)
}

// IsWitness reports whether a node votes, but holds no data and serves no clients.
func (t Test) IsWitness(node string) bool {
	return slices.Contains(t.Design.Witnesses, node) || slices.Contains(t.Design.Witnesses, t.Role(node))
}
