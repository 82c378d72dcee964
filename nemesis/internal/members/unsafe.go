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
	"rift/internal/base/sched"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/board"
	"rift/nemesis/internal/commands"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/lifecycle"
)

// AbilityRefuseRemoval is the ability of a system to refuse the removal of a voter if the live ones
// that remain would be no majority. Membership.Remove then wraps commands.ErrRejected.
const AbilityRefuseRemoval = "refuse-removal"

// UnsafeRemove is the fault that requests a change of members which the system must refuse.
var UnsafeRemove = fault.Kind{
	Name: "unsafe-remove",
	Doc: "Kills as many followers as the cluster can lose, and then asks the leader to remove a healthy one, which would leave no live majority. " +
		"The run is invalid if the system accepts that while no other fault is active.",
	Targets:   []string{fault.Minority},
	Class:     faultclass.Admin,
	Simulated: true,
	Effects:   []history.Effect{history.EffectExit, history.EffectKill, history.EffectDown},
	How:       "SIGKILL, and 3 s later a request to the leader; if the member was removed after all, the heal replaces it",
	Needs:     "an odd number of voters, and a system that guarantees the refusal, such as a system file with members.refused",
	Proof:     "the leader responds with the expected error, or reports success",
	Exclusive: true,
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		return history.PlannedFault{Target: allowed[0], For: history.Duration(noticeTime + fault.Between(r, time.Second, 2*time.Second))}
	},
	New: func(p history.PlannedFault) (fault.Fault, error) {
		if err := fault.Check(p, []string{fault.Minority}, nil); err != nil {
			return nil, err
		}
		return &unsafeRemove{planned: p, notice: noticeTime}, nil
	},
	Fits: fault.FitsAll(needsAbility(AbilityRefuseRemoval, "members.refused"), fault.NeedsMinority, needsOddNodes),
	Able: Change.Able,
}

// noticeTime is how long the leader has to notice that members were killed.
const noticeTime = 3 * time.Second

func needsOddNodes(s fault.Setting) error {
	if s.Test.Nodes%2 == 0 && len(s.Test.Roles) <= 1 {
		return fmt.Errorf("invalid --nodes %d: must be odd, because no single removal is unsafe otherwise", s.Test.Nodes)
	}
	return nil
}

// unsafeRemove is one request for an unsafe removal.
type unsafeRemove struct {
	planned history.PlannedFault
	notice  time.Duration
	system  Membership
	killed  []string // claimed, and not yet started again
	healthy Member   // the voter to remove; claimed unless it is zero
	// replaces that voter, if the request may have removed it; otherwise nil
	repair *membership
	// The system responded that the outcome is unknown, while no other fault was active. An unsafe
	// removal may be unable to commit until the heal.
	pending bool
	removed bool // the pending removal took effect
}

// Inject kills followers, and requests the removal.
func (f *unsafeRemove) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	m, err := membershipOf(c)
	if err != nil {
		return history.Evidence{}, err
	}
	f.system = m
	o := operator{m, c, f.planned.ID}
	before, err := f.choose(ctx, o, r)
	defer f.releaseOthers(c)
	if err != nil {
		f.killed, f.healthy = nil, Member{}
		return fault.Skip(err.Error()), nil
	}
	e, elapsed := history.Evidence{Nodes: slices.Sorted(slices.Values(f.killed))}, fault.Stopwatch(ctx)
	undisturbed := c.Board().Undisturbed(f.planned.ID)
	if err := sched.Each(ctx, len(f.killed), func(i int) (err error) {
		if h, up := c.Host(f.killed[i]); up {
			_, err = lifecycle.Kill(ctx, c, h)
		}
		return err
	}); err != nil {
		return e, err
	}
	e.Applied = elapsed()
	fault.InForce(ctx)
	ctx = context.WithoutCancel(ctx) // the kills must not be in vain if the phase ends now
	fault.Wait(ctx, f.notice)
	e.Summary = fmt.Sprintf("killed %s, and asked to remove %s from [%s]", fault.Joined(e.Nodes), f.healthy.Identity, formatMembers(before))
	err = f.request(ctx, o, before)
	switch {
	case errors.Is(err, commands.ErrRejected):
		e.Proven, e.Measures = true, map[string]float64{history.MeasureAccepted: 0}
		e.Summary += ": it was " + strings.TrimPrefix(err.Error(), ErrRefused.Error()+": ")
	case err != nil:
		f.pending = f.repair != nil && undisturbed() && !errors.Is(err, context.DeadlineExceeded)
		return e, final(fmt.Errorf("remove %s: %w", f.healthy.Identity, err))
	case undisturbed():
		e.Proven, e.Measures = true, map[string]float64{history.MeasureAccepted: 1}
		e.Summary += ": it succeeded, but must be refused, since the live voters that remain are no majority"
	default:
		e.Proven = true
		e.Summary += ": it succeeded, but other faults may have hidden from the leader which members were alive"
	}
	return e, nil
}

// releaseOthers releases the nodes that the heal does not need.
func (f *unsafeRemove) releaseOthers(c fault.Cluster) {
	for _, node := range c.Nodes() {
		if node != f.healthy.Node && !slices.Contains(f.killed, node) {
			c.Board().Release(node, f.planned.ID)
		}
	}
}

// choose picks the followers to kill and the one to remove, and returns the members. It claims all
// voters, since the leader can respond only while the rest are up.
func (f *unsafeRemove) choose(ctx context.Context, o operator, r *rand.Rand) ([]Member, error) {
	members, err := o.askMembers(ctx)
	if err != nil {
		return nil, err
	}
	leader, err := fault.AskLeader(ctx, o.cluster)
	if err != nil {
		return nil, err
	}
	live, err := o.live(ctx)
	if err != nil {
		return nil, err
	}
	voters := slices.DeleteFunc(slices.Clone(members), func(m Member) bool { return !m.Voter })
	if len(voters) < 3 || len(voters)%2 == 0 {
		return nil, fmt.Errorf("no single removal is unsafe with the members [%s]", formatMembers(members))
	}
	if i := slices.IndexFunc(voters, func(m Member) bool { return !live(m.Node) }); i >= 0 {
		return nil, fmt.Errorf("%s is down, cut off or held by another fault", voters[i].Node)
	}
	minority := len(voters) / 2
	followers := slices.DeleteFunc(slices.Clone(voters), func(m Member) bool { return m.Node == leader })
	slices.SortFunc(followers, func(a, b Member) int { return strings.Compare(a.Node, b.Node) })
	r.Shuffle(len(followers), func(i, j int) { followers[i], followers[j] = followers[j], followers[i] })
	f.healthy = followers[minority]
	if err := o.View().check(change{removeMember, f.healthy}, live); err != nil { // another change is pending
		return nil, err
	}
	for _, m := range followers[:minority] {
		f.killed = append(f.killed, m.Node)
	}
	for _, m := range voters {
		if err := o.cluster.Board().Claim(m.Node, f.planned.ID, board.Changing); err != nil {
			return nil, err
		}
	}
	return members, nil
}

// request asks for the removal once. Unless that definitely failed, it prepares the repair.
func (f *unsafeRemove) request(ctx context.Context, o operator, before []Member) error {
	ctx, cancel := fault.Bound(ctx, fault.LeaderWait+answerTime)
	defer cancel()
	now, err := o.askMembers(ctx)
	if err != nil {
		return err
	}
	if formatMembers(now) != formatMembers(before) {
		return fmt.Errorf("the members have changed to [%s]", formatMembers(now))
	}
	c := change{removeMember, f.healthy}
	if err := o.View().begin(c, func(string) bool { return true }); err != nil {
		return err
	}
	err = o.Remove(ctx, f.healthy.Identity)
	o.View().end(c, outcomeOf(err))
	if outcomeOf(err) != refused {
		p := f.planned
		p.Target = Shrink
		f.repair = &membership{target: Replace, planned: p, node: f.healthy.Node, before: before, admits: admitterOf(o.Membership) != nil}
		if err != nil { // the repair completes the removal
			f.repair.oldIdentity = f.healthy.Identity
		}
	}
	return err
}

// HealTime returns the time limit for Heal, or 0 for the default.
func (f *unsafeRemove) HealTime() time.Duration {
	if f.repair == nil {
		return 0
	}
	return f.repair.HealTime()
}

// Heal starts the killed nodes, and replaces a member that was removed.
func (f *unsafeRemove) Heal(ctx context.Context, c fault.Cluster) (e history.Evidence, err error) {
	if f.healthy == (Member{}) {
		return fault.Skip("no node was killed"), nil
	}
	e = history.Evidence{Nodes: f.killed, Proven: true, Summary: "restarted the killed nodes"}
	if len(f.killed) > 0 {
		start := func(node string) (time.Duration, error) { return lifecycle.Start(ctx, c, node) }
		if _, f.killed, err = lifecycle.Restore(ctx, c, f.planned.ID, f.killed, start); err != nil {
			return e, err
		}
	}
	if f.pending {
		members, err := operator{f.system, c, f.planned.ID}.askMembers(ctx)
		if err != nil {
			return history.Evidence{}, err
		}
		f.pending = false
		f.removed = !slices.ContainsFunc(members, func(m Member) bool { return m.Identity == f.healthy.Identity })
	}
	if f.removed {
		e.Measures = map[string]float64{history.MeasureAccepted: 1}
		e.Summary += fmt.Sprintf(", and found %s removed, although that was requested while it would leave no live majority", f.healthy.Identity)
	}
	if f.repair != nil {
		repaired, err := f.repair.Heal(ctx, c)
		if err != nil || !repaired.Proven {
			return repaired, err // Heal will be called again
		}
		e.Summary += "; " + repaired.Summary
	}
	c.Board().Release(f.healthy.Node, f.planned.ID)
	f.healthy = Member{}
	return e, nil
}
