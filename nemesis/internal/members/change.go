package members

import (
	"slices"

	"rift/internal/base/lists"
	"rift/nemesis/internal/fault"
)

// Member is one member of the system under test, as reported by its nodes.
type Member struct {
	// the name by which the system knows the member; a node that has lost its data gets a new one
	Identity string
	Node     string // the node on which it runs
	Voter    bool   // false: a learner, which gets all writes but does not count for a quorum
}

func findMember(members []Member, identity string) (Member, bool) {
	return lists.Find(members, func(m Member) bool { return m.Identity == identity })
}

// votersOf returns the identities of the members that vote.
func votersOf(members []Member) []string {
	var list []string
	for _, m := range members {
		if m.Voter {
			list = append(list, m.Identity)
		}
	}
	return list
}

// formatMembers formats a configuration for a summary, such as "n1, n2, n3-2; learners n4".
func formatMembers(members []Member) string {
	text := fault.Listed(votersOf(members))
	var learners []string
	for _, m := range members {
		if !m.Voter {
			learners = append(learners, m.Identity)
		}
	}
	if len(learners) > 0 {
		text += "; learners " + fault.Listed(learners)
	}
	return text
}

// changeKind is a kind of change of the configuration.
type changeKind string

const (
	addLearner   changeKind = "add"
	giveVote     changeKind = "promote"
	takeVote     changeKind = "demote"
	removeMember changeKind = "remove"
)

// change is one step from a configuration to the next.
type change struct {
	kind   changeKind
	member Member
}

func (c change) String() string { return string(c.kind) + " " + c.member.Identity }

// outcome says what is known of a requested change.
type outcome int

const (
	unknownOutcome outcome = iota // it was made, may still be made, or was not made
	made
	refused // it was not made, and never will be
)

// apply returns the configuration after the change.
func (c change) apply(members []Member) []Member {
	rest := slices.DeleteFunc(slices.Clone(members), func(m Member) bool { return m.Identity == c.member.Identity })
	isMember := len(rest) < len(members)
	switch {
	case c.kind == addLearner && isMember, c.kind == giveVote && !isMember:
		return members
	case c.kind == removeMember:
		return rest
	}
	m := c.member
	m.Voter = c.kind == giveVote
	return append(rest, m)
}

// doneIn reports whether the change has been made in a configuration.
func (c change) doneIn(members []Member) bool {
	m, isMember := findMember(members, c.member.Identity)
	switch c.kind {
	case addLearner:
		return isMember
	case giveVote:
		return isMember && m.Voter
	case takeVote:
		return isMember && !m.Voter
	default:
		return !isMember
	}
}
