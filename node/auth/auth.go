// Package auth decides who may read and write which keys. It is pure: no clock, no randomness, no
// input or output, so that the replicated state machine can ask it, and every replica comes to the
// same answer.
//
// A Policy is one immutable version of all users and roles. A Change, which is an entry of the
// replicated log, makes the next one of it. A client shows a token, which names its user; what the
// user may do stands in the policy alone, and never in the token. So a right that is withdrawn is
// gone at a definite place in the log, whatever tokens are still about.
//
//	auth         policies, users, roles, and the decision
//	permission   ranges of keys
//	change       what may become of a policy
//	token        signed claims of who somebody is
//	password     hashes; the only slow part, for whoever hands out tokens
package auth

import (
	"encoding/json"
	"fmt"
	"time"
)

// Root is the role, and the name of the user, that may do everything, changes of the policy
// included.
const Root = "root"

// A Policy is one version of the rules. The nil Policy is that of a store in which nobody has ever
// made any: it is off. Nothing in a policy changes once it is made.
type Policy struct {
	Enabled  bool            `json:"enabled"`
	Revision uint64          `json:"revision"` // how many changes led to it
	Users    map[string]User `json:"users"`
	Roles    map[string]Role `json:"roles"`
	// Clock is how much time has passed while it was enabled, as far as the leaders have told.
	// Tokens expire by it.
	Clock time.Duration `json:"clock"`
	// Secret signs tokens. SecretRevision is the revision at which it was drawn: older tokens are
	// void.
	Secret         []byte `json:"secret"`
	SecretRevision uint64 `json:"secret_revision"`

	rights map[string]rights // of each user
}

// A User is somebody who can show a password.
type User struct {
	Hash  []byte   `json:"hash"` // of the password
	Roles []string `json:"roles"`
	// Since is the revision from which on tokens of this user are good: those from before the
	// password was last set are void.
	Since uint64 `json:"since"`
}

// A Role is a set of permissions with a name.
type Role struct {
	Permissions []Permission `json:"permissions"`
}

// A Reason says, for programs, why something is refused.
type Reason string

// All reasons.
const (
	Unauthenticated  Reason = "unauthenticated"   // nobody knows who asks
	TokenExpired     Reason = "token_expired"     // the token was good, for a while
	PermissionDenied Reason = "permission_denied" // it is known who asks, and the answer is no
	UnknownUser      Reason = "unknown_user"
	UnknownRole      Reason = "unknown_role"
	Unfit            Reason = "unfit"          // the change does not suit the policy as it is
	Outdated         Reason = "compare_failed" // the policy is not at Change.IfRevision
)

// A Refusal is why something is refused. It is definite: what was asked for has not happened.
type Refusal struct {
	Reason  Reason
	Message string
}

// Error returns the reason and the message.
func (r *Refusal) Error() string { return string(r.Reason) + ": " + r.Message }

func refuse(reason Reason, format string, args ...any) *Refusal {
	return &Refusal{reason, fmt.Sprintf(format, args...)}
}

// On reports whether anybody is asked for anything.
func (p *Policy) On() bool { return p != nil && p.Enabled }

// Known tells who somebody is, or why a claim is not good any more. A nil claim is nobody's.
func (p *Policy) Known(c *Claims) *Refusal {
	if c == nil {
		return refuse(Unauthenticated, "a token is needed; POST /v1/auth/token gives one for a user and a password")
	}
	user, ok := p.Users[c.User]
	switch {
	case !ok:
		return refuse(Unauthenticated, "the token is of the user %q, who is gone", c.User)
	case c.Issued < user.Since || c.Secret != p.SecretRevision:
		return refuse(Unauthenticated, "the token of %q was revoked", c.User)
	case c.Expires <= p.Clock:
		return refuse(TokenExpired, "the token of %q has expired; ask for a new one", c.User)
	}
	return nil
}

// Allow answers nil if whoever claims it may access all keys from from (included) to to (excluded;
// empty: to the end). It is fast and makes no garbage when the answer is yes.
func (p *Policy) Allow(c *Claims, access Access, from, to string) *Refusal {
	if !p.On() {
		return nil
	}
	if r := p.Known(c); r != nil {
		return r
	}
	if own := p.rights[c.User]; own.root || own.covers(access, from, to) {
		return nil
	}
	return refuse(PermissionDenied, "%q may not %s %s", c.User, access, describe(from, to))
}

// AllowKey is Allow for one key.
func (p *Policy) AllowKey(c *Claims, access Access, key string) *Refusal {
	if !p.On() {
		return nil
	}
	if r := p.Known(c); r != nil {
		return r
	}
	if own := p.rights[c.User]; own.root || own.coversKey(access, key) {
		return nil
	}
	return refuse(PermissionDenied, "%q may not %s the key %q", c.User, access, key)
}

// AllowAdmin answers nil if whoever claims it has the role root: for changes of the policy and of
// the cluster.
func (p *Policy) AllowAdmin(c *Claims) *Refusal {
	if !p.On() {
		return nil
	}
	if r := p.Known(c); r != nil {
		return r
	}
	if p.rights[c.User].root {
		return nil
	}
	return refuse(PermissionDenied, "%q lacks the role %s", c.User, Root)
}

// Marshal writes the whole policy, for snapshots; of equal policies the same bytes.
func (p *Policy) Marshal() []byte {
	if p == nil {
		return nil
	}
	b, err := json.Marshal(p)
	if err != nil {
		// only strings, numbers and bytes
		panic(fmt.Sprintf("auth: a policy is always JSON: %v", err))
	}
	return b
}

// Unmarshal is the inverse of Marshal.
func Unmarshal(b []byte) (*Policy, error) {
	if len(b) == 0 {
		return nil, nil
	}
	p := &Policy{}
	if err := json.Unmarshal(b, p); err != nil {
		return nil, fmt.Errorf("read the users and roles: %w", err)
	}
	p.compile()
	return p, nil
}
