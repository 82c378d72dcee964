package custom

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"rift/harness"
	"rift/harness/custom/web"
	"rift/harness/history"
	"rift/harness/internal/directory"
	"rift/harness/internal/ops"
	"rift/internal/base/lists"
	"rift/internal/base/sched"
	"rift/internal/systemfile"
	"rift/nemesis"
)

var _ harness.Membership = (*System)(nil)

// A node that is added again keeps its name, so the store knows nothing of the identities that the
// harness gives to its lives. A node is added only after its removal was seen, so a member on a
// node always has the identity with which the node was last admitted.

// A member is an entry in the store's list of members.
type member struct {
	node    harness.Node
	id      string
	learner bool
}

// memberAbilities returns what the file's members field makes possible.
func (s *System) memberAbilities() (all []string) {
	m := s.file.Members
	if m != nil && m.Remove != nil {
		all = append(all, nemesis.AbilityReplace)
	}
	if m != nil && m.Refused != "" {
		all = append(all, nemesis.AbilityRefuseRemoval)
	}
	if m != nil && m.Promote != nil {
		all = append(all, nemesis.AbilityLearners)
	}
	if m != nil && m.Transfer != nil {
		all = append(all, nemesis.AbilityTransfer)
	}
	return all
}

// members returns the file's members field, which is empty if there is none.
func (s *System) members() systemfile.Members {
	return *cmp.Or(s.file.Members, new(systemfile.Members))
}

// identity returns the identity with which a node was last admitted.
func (s *System) identity(node string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return cmp.Or(s.identities[node], node)
}

// learnerTest returns the path at which a learner has a value, and that value.
func learnerTest(l systemfile.MemberList) (path, value string) {
	path, value, _ = strings.Cut(l.Learner, "=")
	return path, cmp.Or(value, "true")
}

// list asks a node for the members.
func (s *System) list(ctx context.Context, via harness.Node) ([]member, error) {
	l := s.members().List
	if l.Steps == nil {
		return nil, errors.New("the system file has no members.list")
	}
	response, _, err := s.perform(ctx, via, l.Steps, nil)
	if err != nil {
		return nil, fmt.Errorf("members.list on %s: %s", via.Name, ops.WithoutOutcome(err))
	}
	if l.Node == "" {
		return s.parseLines(string(response))
	}
	var entries []json.RawMessage
	if found, _ := web.Find(response, l.Each); json.Unmarshal(found, &entries) != nil || len(entries) == 0 {
		return nil, fmt.Errorf("members.list.each: no array of members at %s in %.200q", cmp.Or(l.Each, "."), response)
	}
	all := make([]member, len(entries))
	for i, entry := range entries {
		ref, err := web.Text(entry, l.Node)
		if err != nil {
			return nil, fmt.Errorf("members.list.node: %w", err)
		}
		var known bool
		if all[i].node, known = s.directory().Find(ref); !known {
			return nil, fmt.Errorf("members.list.node: %q is not the name or address of a node", ref)
		}
		if all[i].id, err = web.Text(entry, cmp.Or(l.ID, l.Node)); err != nil {
			return nil, fmt.Errorf("members.list.id: %w", err)
		}
		if path, value := learnerTest(l); path != "" {
			found, _ := web.Text(entry, path) // many encoders leave out false
			all[i].learner = cmp.Or(found, "false") == value
		}
	}
	return all, nil
}

// findMember asks a node for the member with an identity.
func (s *System) findMember(ctx context.Context, via harness.Node, identity string) (m member, found bool, err error) {
	all, err := s.list(ctx, via)
	i := slices.IndexFunc(all, func(m member) bool { return s.identity(m.node.Name) == identity })
	if i < 0 {
		return member{}, false, err
	}
	return all[i], true, nil
}

// Members asks the leader for the members.
func (s *System) Members(ctx context.Context, nodes []harness.Node) (all []nemesis.Member, err error) {
	nodes = s.serving(nodes)
	views := make([]history.View, len(nodes))
	asking, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	_ = sched.Each(asking, len(nodes), func(i int) error {
		views[i], _ = s.View(asking, nodes[i]) // a node that does not respond is not the leader
		views[i].Node = nodes[i].Name
		return nil
	})
	leader, ok := harness.LeaderOf(views)
	if !ok {
		return nil, nemesis.ErrNoLeader
	}
	via, _ := s.directory().Find(leader.Node)
	listed, err := s.list(ctx, via)
	for _, m := range listed {
		all = append(all, nemesis.Member{Identity: s.identity(m.node.Name), Voter: !m.learner})
	}
	return all, err
}

// Joined reports whether n follows a leader, or knows that it is a learner. It does not ask n for
// the members, since learners often refuse such requests. A new member that has not joined gets the
// file's join.
func (s *System) Joined(ctx context.Context, n harness.Node, _ string) (bool, error) {
	asking, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	v, err := s.View(asking, n)
	// A node that has yet to join may lead a cluster of its own.
	found, isNew := s.newcomers.Load(n.Name)
	unasked := isNew && found.(newcomer).asked.IsZero()
	if err == nil && !unasked && (v.Leader != "" || v.State == "learner") {
		s.newcomers.Delete(n.Name)
		return true, nil
	}
	return false, cmp.Or(s.joinNewcomer(ctx, n), err)
}

// Admit asks the leader to add a node that is down, unless it already has. It succeeds only once
// all other nodes list the new member, which may ask any of them when it starts.
func (s *System) Admit(ctx context.Context, leader, n harness.Node, identity string, others []harness.Node) error {
	s.mu.Lock()
	s.identities[n.Name] = identity
	if _, known := s.nodes.Find(n.Name); !known { // a spare
		s.nodes = append(slices.Clip(s.nodes), directory.Entry{Node: n})
	}
	s.mu.Unlock()
	add := s.members().Add
	if add == nil {
		return nil
	}
	_, added, err := s.findMember(ctx, leader, identity)
	if err == nil && !added {
		err = s.change(ctx, leader, "add", add, member{node: n})
	}
	for _, other := range s.ofClientRole(others) {
		if err != nil {
			break
		}
		if _, added, err = s.findMember(ctx, other, identity); err == nil && !added {
			err = fmt.Errorf("%s does not list %s as a member", other.Name, n.Name)
		}
	}
	return err
}

// LaunchMember returns how to start a node that joins the others.
func (s *System) LaunchMember(n harness.Node, _ string, others []harness.Node, t history.Test) (harness.Launch, error) {
	all := append(slices.Clone(others), n) // so that $FIRST is another node
	role, m := s.role(n, t), s.members()
	v, err := s.variables(n, all, t)
	if err != nil {
		return harness.Launch{}, err
	}
	for _, name := range slices.Sorted(maps.Keys(m.Env)) {
		if v[name], err = systemfile.Expand(m.Env[name], v); err != nil {
			return harness.Launch{}, fmt.Errorf("members.env %s: %w", name, err)
		}
	}
	if s.file.Join != nil {
		s.newcomers.Store(n.Name, newcomer{variables: v})
	}
	if !m.Run.IsZero() {
		role.Run = m.Run
	}
	l, err := s.launch(role, role.Run, v, t)
	return l, errors.Join(err, s.compose(&l, n, all, t))
}

// Promote gives a member its vote. Without members.promote, it succeeds once the member has one.
func (s *System) Promote(ctx context.Context, via harness.Node, identity string) error {
	m, err := s.existing(ctx, via, identity)
	switch steps := s.members().Promote; {
	case err != nil || !m.learner:
		return err
	case steps == nil:
		return ops.ChangedNothing(fmt.Errorf("%s has no vote yet", m.node.Name))
	default:
		return s.change(ctx, via, "promote", steps, m)
	}
}

// Demotes reports whether the file has a way to demote a member.
func (s *System) Demotes() bool { return s.members().Demotes() }

// Demote takes the vote of the member on a node. Without members.demote, it removes the member and
// adds it again, and continues where an earlier call has failed.
func (s *System) Demote(ctx context.Context, via, n harness.Node, identity string) error {
	m, found, err := s.findMember(ctx, via, identity)
	switch steps := s.members(); {
	case err != nil || m.learner:
		return ops.ChangedNothing(err)
	case found && steps.Demote != nil:
		return s.change(ctx, via, "demote", steps.Demote, m)
	case steps.Demote != nil:
		return ops.ChangedNothing(fmt.Errorf("%s does not list %s as a member", via.Name, identity))
	case found:
		if err := s.change(ctx, via, "remove", steps.Remove, m); err != nil {
			return err
		}
	}
	if err := s.change(ctx, via, "add", s.members().Add, member{node: n}); err != nil {
		return errors.New(ops.WithoutOutcome(err)) // the removal did happen
	}
	return nil
}

// Remove removes a member.
func (s *System) Remove(ctx context.Context, via harness.Node, identity string) error {
	m, err := s.existing(ctx, via, identity)
	if err != nil {
		return err
	}
	return s.remove(ctx, via, m)
}

// Removal looks a member up, and returns a function that asks via to remove it.
func (s *System) Removal(ctx context.Context, via harness.Node, identity string) (func(context.Context) error, error) {
	m, err := s.existing(ctx, via, identity)
	return func(ctx context.Context) error { return s.remove(ctx, via, m) }, err
}

// remove runs members.remove, and recognizes the error in members.refused.
func (s *System) remove(ctx context.Context, via harness.Node, m member) error {
	err := s.change(ctx, via, "remove", s.members().Remove, m)
	if pattern := s.members().Refused; err != nil && pattern != "" {
		if refused, _ := regexp.MatchString(pattern, ops.WithoutOutcome(err)); refused { // the file's patterns are valid
			return marked{"refused: " + ops.WithoutOutcome(err), errors.Join(nemesis.ErrRejected, harness.ErrDidNotHappen)}
		}
	}
	return err
}

// Transfer makes a member the leader. If to is empty, that is the next node.
func (s *System) Transfer(ctx context.Context, leader harness.Node, to string) error {
	voters := lists.Map(s.ofClientRole(s.now().all), func(n harness.Node) member { return member{node: n} })
	if s.members().List.Steps != nil {
		listed, err := s.list(ctx, leader)
		if err != nil {
			return ops.ChangedNothing(err)
		}
		voters = slices.DeleteFunc(listed, func(m member) bool { return m.learner })
	}
	i := slices.IndexFunc(voters, func(m member) bool { return s.identity(m.node.Name) == to })
	if to == "" && len(voters) > 1 {
		i = (1 + slices.IndexFunc(voters, func(m member) bool { return m.node.Name == leader.Name })) % len(voters)
	}
	if i < 0 {
		return ops.ChangedNothing(fmt.Errorf("no voter to take over from %s", leader.Name))
	}
	return s.change(ctx, leader, "transfer", s.members().Transfer, voters[i])
}

// existing returns the member that a change is about. If it fails, no change was requested.
func (s *System) existing(ctx context.Context, via harness.Node, identity string) (member, error) {
	m, found, err := s.findMember(ctx, via, identity)
	if err == nil && !found {
		err = fmt.Errorf("%s does not list %s as a member", via.Name, identity)
	}
	return m, ops.ChangedNothing(err)
}

// change runs the steps of a change on the leader.
func (s *System) change(ctx context.Context, leader harness.Node, name string, steps []systemfile.Step, m member) error {
	if steps == nil {
		return ops.ChangedNothing(fmt.Errorf("the system file has no members.%s", name))
	}
	_, _, err := s.perform(ctx, leader, steps, map[string]string{"MEMBER": m.node.Name, "MEMBER_IP": m.node.IP.String(), "MEMBER_ID": m.id})
	if err != nil {
		return fmt.Errorf("members.%s on %s: %w", name, leader.Name, err)
	}
	return nil
}
