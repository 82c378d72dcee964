package state

import (
	"cmp"
	"context"
	"fmt"

	"rift/node/auth"
	"rift/node/internal/command"
	"rift/node/internal/kv"
)

// Permissions are checked where an operation takes effect. A write carries the caller's identity
// into the log, and every replica checks it when applying the write; a read is checked against the
// very state that it reads. So a permission revoked at a revision is gone for all later writes,
// whichever node accepted them and however stale that node was.

type tokenKey struct{}

// WithToken returns a context whose operations are authorized by the token.
func WithToken(ctx context.Context, token string) context.Context {
	return context.WithValue(ctx, tokenKey{}, token)
}

// TokenOf returns the token in a context, or "".
func TokenOf(ctx context.Context) string {
	token, _ := ctx.Value(tokenKey{}).(string)
	return token
}

// Claimant returns the claims of the caller's token, or nil if there is no token.
func (s *State) Claimant(ctx context.Context) (*auth.Claims, *auth.Refusal) {
	token := TokenOf(ctx)
	if token == "" {
		return nil, nil
	}
	return s.Auth.Read(token)
}

// Allowed returns an error unless this state's policy lets the caller pass the check.
func (s *State) Allowed(ctx context.Context, question func(*auth.Policy, *auth.Claims) *auth.Refusal) error {
	if !s.Auth.On() {
		return nil
	}
	who, refused := s.Claimant(ctx)
	if refused == nil {
		refused = question(s.Auth, who)
	}
	if refused != nil {
		return RefusalError(refused)
	}
	return nil
}

// MayRead returns an error unless the caller may read all keys in [from, to).
func (s *State) MayRead(ctx context.Context, from, to string) error {
	return s.Allowed(ctx, func(p *auth.Policy, who *auth.Claims) *auth.Refusal { return p.Allow(who, auth.Read, from, to) })
}

// MayReadAll returns an error unless the caller may read everything that a transaction reads.
func (s *State) MayReadAll(ctx context.Context, x *command.Transaction) error {
	return s.Allowed(ctx, func(p *auth.Policy, who *auth.Claims) *auth.Refusal {
		return permit(p, who, &command.Command{Op: command.OpTxn, Txn: x})
	})
}

// Permit returns the caller's claims, or an error unless the caller may run all the commands.
func (s *State) Permit(ctx context.Context, commands []command.Command) (*auth.Claims, error) {
	who, refused := s.Claimant(ctx)
	for i := 0; refused == nil && i < len(commands); i++ {
		refused = cmp.Or(permit(s.Auth, who, &commands[i]), s.permitLeases(who, &commands[i]))
	}
	if refused != nil {
		return nil, RefusalError(refused)
	}
	return who, nil
}

// authorized applies a command of a log entry. It refuses anonymous commands that need a user.
func (t *transition) authorized(c *command.Command) Result {
	switch c.Op {
	case command.OpBehalf:
		return t.applyOnBehalf(c)
	case command.OpPut, command.OpDelete, command.OpTxn, command.OpAuth, command.OpSession, command.OpLease, command.OpOnce:
		if refused := permit(t.next.Auth, nil, c); refused != nil && !t.defects.LateRevoke {
			return Result{Cluster: t.next.Revision, denied: refused}
		}
	}
	return t.apply(c)
}

// applyOnBehalf applies an OpBehalf.
func (t *transition) applyOnBehalf(c *command.Command) Result {
	who, commands := c.Behalf()
	for i := range commands {
		refused := permit(t.next.Auth, &who, &commands[i])
		// Older members do not check leases. While there may be any, only the leader does.
		if refused == nil && t.format() >= command.Format2 {
			refused = t.view().permitLeases(&who, &commands[i])
		}
		if refused != nil && t.defects.DeniedWrite {
			t.apply(&commands[i])
		}
		if refused != nil && !t.defects.LateRevoke {
			return Result{Cluster: t.next.Revision, denied: refused}
		}
	}
	each := make([]Result, len(commands))
	for i := range commands {
		each[i] = t.apply(&commands[i])
	}
	return Result{Applied: true, Cluster: t.next.Revision, each: &each}
}

// permit returns a refusal unless a user may run a command. Ops without a case here need the root
// role.
func permit(p *auth.Policy, who *auth.Claims, c *command.Command) *auth.Refusal {
	if !p.On() {
		return nil
	}
	switch c.Op {
	case command.OpAuth:
		change, err := auth.DecodeChange(c.Value)
		if err != nil {
			return &auth.Refusal{Reason: auth.Unfit, Message: err.Error()}
		}
		return change.Allowed(p, who)
	case command.OpTxn:
		for _, list := range c.Txn.Lists() {
			for i := range *list {
				if refused := permit(p, who, &(*list)[i]); refused != nil {
					return refused
				}
			}
		}
		return p.Known(who)
	case command.OpOnce:
		_, write := c.Attempted()
		return permit(p, who, write)
	case command.OpSession, command.OpLease: // the id of a session is secret; see also permitLeases
		return p.Known(who)
	case command.OpGet:
		return permitKeys(p, who, auth.Read, c)
	case command.OpAppend, command.OpAdd: // they return the new value
		return p.AllowKey(who, auth.ReadWrite, c.Key)
	case command.OpPut, command.OpDelete:
		// These reveal the key's value.
		if c.Condition != command.Always || c.Flags&(command.WithPrevious|command.ReuseValue) != 0 {
			return permitKeys(p, who, auth.ReadWrite, c)
		}
		return permitKeys(p, who, auth.Write, c)
	default:
		return p.AllowAdmin(who)
	}
}

// permitKeys returns a refusal unless a user may access the key or the range of a command.
func permitKeys(p *auth.Policy, who *auth.Claims, access auth.Access, c *command.Command) *auth.Refusal {
	if c.Range != nil {
		return p.Allow(who, access, c.Key, c.Range.To)
	}
	return p.AllowKey(who, access, c.Key)
}

// policyRecord holds all users and roles.
const policyRecord recordKind = "auth"

// changeAuth applies an OpAuth.
func (t *transition) changeAuth(c *command.Command) Result {
	change, err := auth.DecodeChange(c.Value)
	if err != nil {
		panic(fmt.Sprintf("a change of the users and roles in the log: %v", err))
	}
	return t.nextPolicy(&change)
}

// age applies an OpAge.
func (t *transition) age(c *command.Command) Result {
	return t.nextPolicy(&auth.Change{Action: auth.Elapse, Span: c.Duration()})
}

func (t *transition) nextPolicy(c *auth.Change) Result {
	next, refused := t.next.Auth.Apply(c)
	if refused != nil {
		return Result{Cluster: t.next.Revision, denied: refused}
	}
	t.next.Auth = next
	t.keepRecord(policyRecord, "", string(next.Marshal()))
	return Result{Applied: true, Cluster: t.next.Revision, Revision: next.Revision}
}

// readPolicy decodes policyRecord into s.Auth.
func (s *State) readPolicy() (err error) {
	kept, _ := s.record(policyRecord, "")
	s.Auth, err = auth.Unmarshal([]byte(kept))
	return err
}

// RefusalError converts a refusal to the error that a client gets.
func RefusalError(r *auth.Refusal) *kv.Error {
	code := kv.Code(r.Reason)
	if r.Reason == auth.Unfit {
		code = kv.CodeOperationRefused
	}
	return kv.Definite(code, "%s", r.Message)
}
