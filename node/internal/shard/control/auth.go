package control

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"rift/internal/base/sched"
	"rift/node/auth"
	"rift/node/internal/kv"
	"rift/node/internal/shard"
)

// Users and roles are changed in the metadata group. The other groups have copies, including the
// secret that signs tokens. So one token is valid everywhere, and each group checks permissions
// itself.

// authPause is the interval between periodic copies.
const authPause = 2 * time.Second

// policy reads the users and roles of the metadata group. It returns nil if there never were any.
func (c *Controller) policy(ctx context.Context) (*auth.Policy, error) {
	p, err := c.encodedPolicy(ctx)
	if err != nil {
		return nil, err
	}
	return auth.Unmarshal(p.Encoded)
}

func (c *Controller) encodedPolicy(ctx context.Context) (p shard.Policy, err error) {
	err = c.client.do(ctx, c.meta, call{method: http.MethodGet, target: "/v1/group/policy", out: &p})
	return p, err
}

// SyncAuth copies the users and roles to all groups.
func (c *Controller) SyncAuth(ctx context.Context) error {
	p, err := c.encodedPolicy(ctx)
	if err != nil || len(p.Encoded) == 0 {
		return err
	}
	m, err := c.Refresh(ctx) // fails if a blank cluster has replaced the metadata group
	if err != nil {
		return err
	}
	return eachGroup(m, func(g shard.Group) error {
		_, err := c.client.step(ctx, g, shard.Step{Action: shard.SetPolicy, Policy: p})
		return err
	})
}

// keepAuth completes the copies that a crash or an outage has prevented, until ctx ends.
func (c *Controller) keepAuth(ctx context.Context) {
	for sched.Sleep(ctx, authPause) {
		if err := c.SyncAuth(ctx); err != nil {
			c.options.Logger.Debug("could not copy the users and roles", "reason", err)
		}
	}
}

// Authorize returns an error if authentication is on, unless the value of an Authorization header
// has a token with the role root.
func (c *Controller) Authorize(ctx context.Context, header string) error {
	p, err := c.policy(ctx)
	if !p.On() {
		return unchanged(err)
	}
	var who *auth.Claims
	var refused *auth.Refusal
	if scheme, token, _ := strings.Cut(header, " "); strings.EqualFold(scheme, "Bearer") {
		who, refused = p.Read(token)
	}
	if refused == nil {
		refused = p.AllowAdmin(who)
	}
	if refused != nil {
		return kv.Definite(kv.Code(refused.Reason), "%s", refused.Message)
	}
	return nil
}

// callMeta calls the metadata group as a client. If that wants a token, the controller signs one
// for the first user with the role root.
func (c *Controller) callMeta(ctx context.Context, x call) error {
	x.token, _ = c.token.Load().(string)
	err := c.client.do(ctx, c.meta, x)
	if !hasCode(err, kv.CodeUnauthenticated, kv.CodeTokenExpired, kv.CodePermissionDenied) {
		return err
	}
	if x.method != http.MethodGet && !kv.ErrorOf(err).Definite {
		return err // an earlier try may have had an effect
	}
	p, failed := c.policy(ctx)
	if failed != nil {
		return failed
	}
	x.token = rootToken(p)
	c.token.Store(x.token)
	return c.client.do(ctx, c.meta, x)
}

func rootToken(p *auth.Policy) string {
	if !p.On() {
		return ""
	}
	users := slices.Sorted(maps.Keys(p.Users))
	i := slices.IndexFunc(users, func(name string) bool { return slices.Contains(p.Users[name].Roles, auth.Root) })
	return p.Token(users[i], time.Hour) // an enabled policy always has one
}
