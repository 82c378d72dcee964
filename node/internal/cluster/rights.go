package cluster

import (
	"context"
	"slices"

	"github.com/hashicorp/raft"

	"rift/node/auth"
	"rift/node/internal/command"
	"rift/node/internal/state"
)

// Rules returns the state whose users and roles authorize a request. That is the given one, which
// has the data, unless the bug late-revoke is enabled.
func (n *Node) Rules(s *state.State) *state.State {
	if n.hooks.rules != nil {
		return n.hooks.rules(s)
	}
	return s
}

// catchingUp reports whether this node leads, but has not yet applied the entries of earlier terms.
// After a restart, these may include the one that has enabled authentication.
func (n *Node) catchingUp() bool {
	return n.raft.State() == raft.Leader && !n.gate.opened(n.raft.CurrentTerm())
}

// Administers returns an error unless the caller may change the cluster itself.
func (n *Node) Administers(ctx context.Context) error {
	if !n.catchingUp() && !n.authenticates() {
		return nil // at worst it has just been switched on
	}
	s, err := n.View(ctx)
	if err != nil {
		return err
	}
	return s.Allowed(ctx, (*auth.Policy).AllowAdmin)
}

// stateForToken returns the state by which to identify the caller of a write.
func (n *Node) stateForToken(ctx context.Context) (*state.State, error) {
	if state.TokenOf(ctx) != "" && n.catchingUp() {
		return n.View(ctx)
	}
	return n.Machine.State(), nil
}

// withOwners makes the caller the owner of the leases that the commands grant. While a member is
// too old for that, leases get no owner, so that clients keep working during an upgrade.
func (n *Node) withOwners(ctx context.Context, commands []command.Command) ([]command.Command, error) {
	if !slices.ContainsFunc(commands, func(c command.Command) bool { return c.GrantsLease() }) {
		return commands, nil
	}
	s, err := n.stateForToken(ctx)
	if err != nil {
		return nil, err
	}
	who, _ := s.Claimant(ctx) // authored refuses an invalid token
	if who == nil || !s.Auth.On() || s.Format() < command.Format4 && !n.allUnderstand(command.Format4) {
		return commands, nil
	}
	commands = slices.Clone(commands)
	for i := range commands {
		if commands[i].GrantsLease() {
			commands[i].Owner = who.User
		}
	}
	return commands, nil
}

// authored attaches the caller's identity to the commands, if authentication is on. It rejects
// those that are certain to be denied, so that they do not fill the log.
func (n *Node) authored(ctx context.Context, commands []command.Command) ([]command.Command, error) {
	s, err := n.stateForToken(ctx)
	if err != nil {
		return nil, err
	}
	if !s.Auth.On() {
		return commands, nil
	}
	who, err := n.Rules(s).Permit(ctx, commands)
	if err != nil && n.hooks.unjudged {
		if known, refused := s.Claimant(ctx); refused == nil {
			who, err = known, nil
		}
	}
	if err != nil { // by what this node knows; there may be news
		newest, failed := n.View(ctx)
		if failed != nil {
			return nil, failed
		}
		if who, err = n.Rules(newest).Permit(ctx, commands); err != nil {
			return nil, err
		}
	}
	if who == nil { // authentication has been switched off meanwhile
		return commands, nil
	}
	return []command.Command{command.OnBehalf(who, commands)}, nil
}

// Judge checks each command against the caller's permissions in the latest state, and returns an
// error for each that is denied.
func (n *Node) Judge(ctx context.Context, commands []command.Command) (refused []error, err error) {
	s, err := n.View(ctx)
	if err != nil {
		return nil, err
	}
	refused = make([]error, len(commands))
	for i := range commands {
		_, refused[i] = n.Rules(s).Permit(ctx, commands[i:i+1])
	}
	return refused, nil
}
