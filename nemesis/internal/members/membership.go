// Package members implements the faults that change the members of a cluster or its leader:
// membership, wipe, transfer and leader-kill. Start with Change, and with Membership, the interface
// that a cluster has to provide.
package members

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
)

// Change is the fault that replaces, adds and removes members.
var Change = fault.Kind{
	Name: "membership",
	Doc: "Replaces, removes and adds members, and adds and promotes learners. The targets expel and demote cut a node off, " +
		"remove or demote it, and let it run on unaware. Each of these changes keeps a live majority. " +
		"The target secede cuts off the leader, and asks it to remove all others.",
	Targets:   membershipTargets,
	Class:     faultclass.Admin,
	Simulated: true,
	Effects:   []history.Effect{history.EffectChange},
	How: "the system is asked to remove and promote members; a removed node is killed, and rejoins with an empty disk and a new identity " +
		"as a learner",
	Needs:     "a system that supports membership changes, such as a system file with members; grow needs --spares",
	Proof:     "the nodes report the configuration before and after, confirmed by a majority; with secede, a request reaches the leader while it is cut off",
	Exclusive: true,
	Draw:      drawMembership,
	New:       newMembership,
	Fits:      fitsChange,
	Able: func(c fault.Cluster) error {
		_, err := membershipOf(c)
		return err
	},
}

func fitsChange(s fault.Setting) error {
	switch target := s.Planned.Target; {
	case !slices.Contains(s.Abilities, AbilityReplace):
		return needsAbility(AbilityMembership, "members.list and members.remove")(s)
	case target == Wipe:
		return errors.New("a member of this system cannot return without its data; use the target replace")
	case target == Promote && !slices.Contains(s.Abilities, AbilityLearners):
		return errors.New("the target promote needs members.promote in the system file")
	case target == Grow && s.Test.Spares == 0:
		return errors.New("the target grow needs --spares")
	case target == Grow || target == "" && s.Test.Spares > 0:
		return nil
	}
	return fault.NeedsMinority(s)
}

// Targets of a membership fault.
const (
	Replace = "replace" // a voter loses its disk and is removed, and a new member takes its place
	Shrink  = "shrink"  // a voter is removed; Heal adds a new member in its place
	Promote = "promote" // a voter is replaced by a learner, which Heal promotes
	Grow    = "grow"    // a spare node becomes a voter; Heal removes it
	// a voter loses its disk, but is not removed; Heal starts it with its old identity
	Wipe = "wipe"
	// a voter is cut off and removed, and runs on after the cut; Heal replaces it
	Expel = "expel"
	// like Expel, but it only loses its vote if the system supports that; Heal promotes it
	Demote = "demote"
	// the leader is cut off and asked to remove the other voters; Heal replaces those that are gone
	Secede = "secede"
)

// membershipTargets has all targets, the most common ones first.
var membershipTargets = []string{Replace, Shrink, Promote, Grow, Wipe, Expel, Demote, Secede}

// argNode is the argument that selects the node: "one" (the default) for any node, "leader", or a
// node's name.
const argNode = "node"

// Range of the duration of a generated fault. The change itself takes a second or two.
const (
	membershipMin = 4 * time.Second
	membershipMax = 9 * time.Second
	secedeExtra   = 3 * time.Second // the others must elect a leader, and serve beside the old one
)

func drawMembership(r *rand.Rand, allowed []string) history.PlannedFault {
	p := history.PlannedFault{Target: allowed[r.IntN(len(allowed))], For: history.Duration(fault.Between(r, membershipMin, membershipMax))}
	if p.Target == Secede {
		p.For += history.Duration(secedeExtra)
	} else if p.Target != Grow && r.IntN(4) == 0 {
		p.Args = map[string]string{argNode: fault.Leader}
	}
	return p
}

func newMembership(p history.PlannedFault) (fault.Fault, error) {
	if err := fault.Check(p, membershipTargets, []string{argNode}); err != nil {
		return nil, err
	}
	node, given := p.Args[argNode]
	switch {
	case p.Target == Secede && given && node != fault.Leader:
		return nil, fmt.Errorf("invalid membership argument node %q: must be leader for the target secede", node)
	case p.Target == Secede:
		return &secession{planned: p}, nil
	case !given:
		node = fault.One
	case node == "" || strings.ContainsAny(node, "+, "):
		return nil, fmt.Errorf("invalid membership argument node %q: must be one, leader or a node name", node)
	case p.Target == Grow && node == fault.Leader:
		return nil, errors.New("invalid membership argument node \"leader\": grow adds a spare node, so it must be one or the name of a spare node")
	}
	return &membership{planned: p, wanted: node}, nil
}

// membership is one membership fault. Its fields record the steps that were taken, so that Heal can
// continue from any point at which Inject has ended.
type membership struct {
	planned history.PlannedFault
	wanted  string // argument node
	target  string // as planned, unless Expel stands in for Demote
	random  *rand.Rand

	node        string   // the node that it changes; "": none
	before      []Member // the configuration at the beginning
	oldIdentity string   // the identity to remove; "": none, or it was removed
	newIdentity string   // the identity with which the node joins; "": none yet
	joining     bool     // whether the node was started with that identity
	healed      bool
	admits      bool // whether new members are added by a request

	// For Expel and Demote:
	cut         fault.Fault // nil unless the node may be cut off
	isolated    bool        // the cut was proven
	reconnected time.Time
	awaited     bool          // the demoted node has had its time to follow a leader
	outage      time.Duration // see awaitLeader
}

// admitTime limits a heal that adds a member by a request. Many systems refuse that until all
// members have been connected for a while, which other faults can prevent for a long time.
const admitTime = 2 * time.Minute

// HealTime returns the time limit for Heal, or 0 for the default.
func (f *membership) HealTime() time.Duration {
	if f.admits || f.target == Demote {
		return admitTime
	}
	return 0
}

// step is one step of a fault. A step that was already taken does nothing.
type step func(*membership, context.Context, operator) error

// procedure has the steps to inject a fault, and those to heal it after any of the former.
type procedure struct{ inject, heal []step }

var (
	kill    step = (*membership).kill
	remove  step = (*membership).remove
	join    step = (*membership).join
	promote step = (*membership).promote
	retire  step = (*membership).retire

	isolate   step = (*membership).isolate
	reconnect step = (*membership).reconnect
	linger    step = (*membership).linger
	evict     step = (*membership).evict
	demote    step = (*membership).demote
	restore   step = (*membership).restore
)

// procedures has the steps for each target. Shrink removes a healthy node, as operators do. Replace
// and Promote kill the node first, as if its disk had failed.
var procedures = map[string]procedure{
	Replace: {[]step{kill, remove, join, promote}, []step{remove, join, promote}},
	Shrink:  {[]step{remove, kill}, []step{remove, join, promote}},
	Promote: {[]step{kill, remove, join}, []step{remove, join, promote}},
	Grow:    {[]step{join, promote}, []step{retire}},
	Wipe:    {nil, []step{join, promote}}, // injected by loseData
	Expel:   {[]step{isolate, remove, reconnect}, []step{reconnect, linger, evict, join, promote}},
	Demote:  {[]step{isolate, demote, reconnect}, []step{demote, reconnect, linger, restore}},
}

// Inject takes the steps for its target.
func (f *membership) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	m, err := membershipOf(c)
	if err != nil {
		return history.Evidence{}, err
	}
	o := operator{m, c, f.planned.ID}
	if err := f.choose(ctx, o, r); err != nil {
		f.release(o)
		// nothing was changed, so Inject may be called again
		*f = membership{planned: f.planned, wanted: f.wanted}
		return fault.Skip(err.Error()), nil
	}
	f.admits, f.target, f.random = admitterOf(m) != nil, f.planned.Target, r
	if f.target == Demote && !demotes(m) {
		f.target = Expel
	}
	if f.planned.Target == Wipe {
		return f.loseData(ctx, o)
	}
	e, err := f.take(ctx, o, procedures[f.target].inject, f.inForce)
	if err == nil && f.isolated {
		e.Summary += fmt.Sprintf(" while %s was cut off; it is connected again, with its old data", f.node)
	}
	return e, final(err)
}

// final returns the error of an injection that has changed something. It hides errors such as
// fault.ErrNoLeader, for which the runner would record the fault as skipped and inject it again.
func final(err error) error {
	if err == nil {
		return nil
	}
	return errors.New(err.Error())
}

// Heal restores the number of voters.
func (f *membership) Heal(ctx context.Context, c fault.Cluster) (history.Evidence, error) {
	if f.node == "" || f.healed {
		return fault.Skip("no member was changed"), nil
	}
	m, err := membershipOf(c)
	if err != nil {
		return history.Evidence{}, err
	}
	o := operator{m, c, f.planned.ID}
	e, err := f.take(ctx, o, procedures[f.target].heal, f.isHealed)
	if errors.Is(err, errLeaderless) { // it keeps the node, which no longer counts for a quorum
		f.healed, e.Proven, e.Summary = true, true, fmt.Sprintf("%s stays a learner: %s", f.node, err)
		e.Measures = map[string]float64{history.MeasureOutage: fault.Milliseconds(f.outage)}
		return e, nil
	}
	if err != nil || !e.Proven {
		return e, err // Heal will be called again
	}
	f.healed = true
	f.release(o)
	return e, nil
}

// take takes steps, and asks the nodes for the members afterwards. The evidence is proven if proven
// returns true for them.
func (f *membership) take(ctx context.Context, o operator, steps []step, proven func(c fault.Cluster, now []Member) bool) (history.Evidence, error) {
	e := history.Evidence{Nodes: []string{f.node}}
	elapsed := fault.Stopwatch(ctx)
	if err := f.run(ctx, o, steps); err != nil {
		return e, err
	}
	e.Applied = elapsed()
	var now []Member
	if err := o.retry(ctx, func(ctx context.Context) (err error) {
		now, err = o.askMembers(ctx)
		return err
	}); err != nil {
		return e, err
	}
	e.Proven = proven(o.cluster, now)
	e.Measures = map[string]float64{"voters_before": float64(len(votersOf(f.before))), "voters_after": float64(len(votersOf(now)))}
	e.Summary = fmt.Sprintf("%s %s: members changed from [%s] to [%s]", f.target, f.node, formatMembers(f.before), formatMembers(now))
	return e, nil
}

// run takes steps until one fails.
func (f *membership) run(ctx context.Context, o operator, steps []step) error {
	for _, step := range steps {
		if err := step(f, ctx, o); err != nil {
			return err
		}
	}
	return nil
}

// inForce reports whether the injected fault has the wanted effect.
func (f *membership) inForce(c fault.Cluster, now []Member) bool {
	member, isMember := findMember(now, f.newIdentity)
	_, up := c.Host(f.node)
	switch f.target {
	case Expel:
		return f.isolated && !slices.ContainsFunc(now, func(m Member) bool { return m.Node == f.node })
	case Demote:
		return f.isolated && isMember && !member.Voter
	case Shrink:
		return !up && !slices.ContainsFunc(now, func(m Member) bool { return m.Node == f.node })
	case Promote:
		return up && isMember && !member.Voter
	default:
		return up && isMember && member.Voter
	}
}

// isHealed reports whether the number of voters is the same as before the fault.
func (f *membership) isHealed(c fault.Cluster, now []Member) bool {
	member, isMember := findMember(now, f.newIdentity)
	_, up := c.Host(f.node)
	if f.planned.Target == Grow {
		return !up && !isMember
	}
	return up && isMember && member.Voter
}
