package auth

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// An Action is what a Change does. The names are in the replicated log: never change them.
type Action string

// All actions, with the fields of a Change that they need.
const (
	// Secret, freshly drawn; there must be a user with the role root
	Enable  Action = "enable"
	Disable Action = "disable" //
	// User; Hash and Roles, or none where the user is to keep what it has
	PutUser    Action = "put-user"
	DeleteUser Action = "delete-user" // User
	SignOut    Action = "sign-out"    // User: all its tokens are void
	Grant      Action = "grant"       // User, Role
	Revoke     Action = "revoke"      // User, Role
	PutRole    Action = "put-role"    // Role, Permissions, in place of those that it had
	DeleteRole Action = "delete-role" // Role: nobody has it any more
	Elapse     Action = "elapse"      // Span: so much time has passed
)

// A Change makes the next policy out of one. It carries all that this depends on.
type Change struct {
	Action      Action        `json:"action"`
	User        string        `json:"user,omitempty"`
	Role        string        `json:"role,omitempty"`
	Hash        []byte        `json:"hash,omitempty"`
	Roles       []string      `json:"roles"` // nil: as they are; empty: none
	Permissions []Permission  `json:"permissions,omitempty"`
	Secret      []byte        `json:"secret,omitempty"`
	Span        time.Duration `json:"span,omitempty"`
	// IfRevision, if set, refuses the change unless the policy has this revision.
	IfRevision *uint64 `json:"if_revision,omitempty"`
}

// Allowed answers nil if whoever claims it may make the change: everybody while the policy is off,
// then those with the role root, and users their own password.
func (c *Change) Allowed(p *Policy, who *Claims) *Refusal {
	if own := who != nil && c.Action == PutUser && c.User == who.User && c.Roles == nil; own && p.On() {
		return p.Known(who)
	}
	return p.AllowAdmin(who)
}

// Encode writes the change as it stands in the log.
func (c *Change) Encode() string {
	b, err := json.Marshal(c)
	if err != nil {
		// only strings, numbers and bytes
		panic(fmt.Sprintf("auth: a change is always JSON: %v", err))
	}
	return string(b)
}

// DecodeChange is the inverse of Encode.
func DecodeChange(s string) (Change, error) {
	var c Change
	err := json.Unmarshal([]byte(s), &c)
	return c, err
}

// Check says what is wrong with a change whatever the policy is. It names the field.
func (c *Change) Check() error {
	switch c.Action {
	case PutUser, DeleteUser, SignOut, Grant, Revoke:
		if err := checkName("user", c.User); err != nil {
			return err
		}
	}
	switch c.Action {
	case PutRole, DeleteRole, Grant, Revoke:
		if err := checkName("role", c.Role); err != nil {
			return err
		}
	}
	if c.Role == Root && (c.Action == PutRole || c.Action == DeleteRole) {
		return errors.New("role: root is built in, and may do everything")
	}
	for i := range c.Permissions {
		if err := c.Permissions[i].check(); err != nil {
			return fmt.Errorf("permissions[%d]: %w", i, err)
		}
	}
	return nil
}

func checkName(field, name string) error {
	const allowed = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-"
	if len(name) < 1 || len(name) > 64 || strings.Trim(name, allowed) != "" {
		return fmt.Errorf("%s: %q is not 1 to 64 characters of [A-Za-z0-9._-]", field, name)
	}
	return nil
}

// Apply returns the policy after a change; or why the change does not suit this one, which then
// stays.
func (p *Policy) Apply(c *Change) (*Policy, *Refusal) {
	next := &Policy{}
	if p != nil {
		*next = *p
	}
	if c.Action == Elapse {
		next.Clock += c.Span
		return next, nil
	}
	if c.IfRevision != nil && *c.IfRevision != next.Revision {
		return p, refuse(Outdated, "the users and roles are at revision %d, not %d", next.Revision, *c.IfRevision)
	}
	next.Revision++
	next.Users, next.Roles = maps.Clone(next.Users), maps.Clone(next.Roles)
	if next.Users == nil {
		next.Users, next.Roles = map[string]User{}, map[string]Role{}
	}
	if r := next.carryOut(c); r != nil {
		return p, r
	}
	next.compile()
	if next.Enabled && !next.hasRoot() {
		return p, refuse(Unfit, "nobody would have the role %s any more", Root)
	}
	return next, nil
}

// carryOut changes a policy that nobody has seen yet.
func (p *Policy) carryOut(c *Change) *Refusal {
	switch c.Action {
	case Enable:
		switch {
		case !p.hasRoot():
			return refuse(Unfit, "first add a user with the role %s: otherwise nobody could change anything any more", Root)
		case len(c.Secret) < secretSize:
			return refuse(Unfit, "a secret of %d bytes is too short", len(c.Secret))
		}
		p.Enabled, p.Secret, p.SecretRevision = true, c.Secret, p.Revision
		return nil
	case Disable:
		p.Enabled = false
		return nil
	case PutRole:
		p.Roles[c.Role] = Role{Permissions: c.Permissions}
		return nil
	case DeleteRole:
		return p.deleteRole(c.Role)
	case PutUser:
		return p.putUser(c)
	}
	return p.changeUser(c)
}

func (p *Policy) putUser(c *Change) *Refusal {
	u, exists := p.Users[c.User]
	for _, role := range c.Roles {
		if !p.hasRole(role) {
			return refuse(UnknownRole, "there is no role %q", role)
		}
	}
	switch {
	case len(c.Hash) > 0:
		u.Hash, u.Since = c.Hash, p.Revision
	case !exists:
		return refuse(Unfit, "there is no user %q yet: a new one needs a password", c.User)
	}
	if c.Roles != nil {
		u.Roles = slices.Compact(slices.Sorted(slices.Values(c.Roles)))
	}
	p.Users[c.User] = u
	return nil
}

// changeUser carries out what needs a user that exists.
func (p *Policy) changeUser(c *Change) *Refusal {
	u, exists := p.Users[c.User]
	if !exists {
		return refuse(UnknownUser, "there is no user %q", c.User)
	}
	switch c.Action {
	case DeleteUser:
		delete(p.Users, c.User)
		return nil
	case SignOut:
		u.Since = p.Revision
	case Grant, Revoke:
		if !p.hasRole(c.Role) {
			return refuse(UnknownRole, "there is no role %q", c.Role)
		}
		u.Roles = slices.DeleteFunc(slices.Clone(u.Roles), func(r string) bool { return r == c.Role })
		if c.Action == Grant {
			u.Roles = slices.Sorted(slices.Values(append(u.Roles, c.Role)))
		}
	default:
		return refuse(Unfit, "there is no change %q", c.Action)
	}
	p.Users[c.User] = u
	return nil
}

func (p *Policy) deleteRole(role string) *Refusal {
	if _, exists := p.Roles[role]; !exists {
		return refuse(UnknownRole, "there is no role %q", role)
	}
	delete(p.Roles, role)
	for name, u := range p.Users {
		u.Roles = slices.DeleteFunc(slices.Clone(u.Roles), func(r string) bool { return r == role })
		p.Users[name] = u
	}
	return nil
}

func (p *Policy) hasRole(role string) bool {
	_, exists := p.Roles[role]
	return exists || role == Root
}

// hasRoot reports whether anybody may change the policy.
func (p *Policy) hasRoot() bool {
	for _, u := range p.Users {
		if slices.Contains(u.Roles, Root) {
			return true
		}
	}
	return false
}
