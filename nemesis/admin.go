package nemesis

import (
	"slices"
	"time"

	"rift/harness/history"
	"rift/nemesis/internal/commands"
	"rift/nemesis/internal/disks"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/members"
)

// Errors of a [Cluster] that runs the admin operations of a system file:
//
//	Administer(ctx, operation, node string) error
var (
	ErrNotSent  = commands.ErrNotSent  // the node never got the request
	ErrRejected = commands.ErrRejected // the node refused an operation that it must refuse
)

// Abilities of a system whose members are added by a request, as a system file describes them.
const (
	// AbilityReplace means that members can be removed and added. Unlike with [AbilityMembership],
	// a member that has lost its data cannot return.
	AbilityReplace = members.AbilityReplace
	// AbilityLearners means that a new member has no vote until it is promoted.
	AbilityLearners = members.AbilityLearners
)

// Abilities that are guarantees. A swarm uses the faults that test them only if a system has them.
const (
	// AbilityRefuseRemoval means that the system refuses to remove a voter if the live ones that
	// remain would be no majority. The error then wraps [ErrRejected].
	AbilityRefuseRemoval = members.AbilityRefuseRemoval
	// AbilityChecksums means that a node detects damage to its files, and never serves it.
	AbilityChecksums = disks.AbilityChecksums
)

// Admin reports whether a kind is an admin operation.
func Admin(kind string) bool {
	k := lookUp(kind)
	return k != nil && slices.Contains(k.Effects, history.EffectAdmin)
}

// SplitAdmin separates the admin operations from the other choices.
func SplitAdmin(choices []Choice) (admin, others []Choice) {
	for _, c := range choices {
		if Admin(c.Kind.Name) {
			admin = append(admin, c)
		} else {
			others = append(others, c)
		}
	}
	return admin, others
}

// WithAdmin adds a lane of admin operations to a swarm's plan. The lane ignores the plan's quiet
// times, and has a random subset of the operations at a random density. One seed in five gets none.
// The result depends only on the arguments.
func WithAdmin(seed int64, length time.Duration, plan []history.PlannedFault, admin []Choice) []history.PlannedFault {
	r := history.Rand(seed, "nemesis/swarm/admin")
	if len(admin) == 0 || r.IntN(5) == 0 && len(plan) > 0 {
		return plan
	}
	longest := fault.LogUniform(r, 300*time.Millisecond, 5*time.Second)
	l := lane{name: "admin", tempo: tempo{gap: fault.Span{Max: longest}}}
	for _, i := range r.Perm(len(admin))[:1+r.IntN(len(admin))] {
		l.choices = append(l.choices, admin[i])
	}
	return numbered(slices.Concat(plan, l.fill(nil, r, window{min(minLength, length/8), length - length/16})))
}
