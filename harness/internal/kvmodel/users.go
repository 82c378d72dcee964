package kvmodel

import (
	"net/http"
	"slices"
)

// access is a set of permissions on a key.
type access int

const (
	read access = 1 << iota
	write
)

// grant gives the client's user random permissions.
func (c *Client) grant() request {
	rights, permissions := make(map[string]access), []map[string]string{}
	for i := range keyCount {
		a := oneOf(c, 0, read, read, write, write, read|write, read|write, read|write)
		if rights[c.key(i)] = a; a != 0 {
			permissions = append(permissions, map[string]string{"from": c.key(i), "to": c.key(i + 1), "access": []string{"", "read", "write", "read-write"}[a]})
		}
	}
	r := c.setUp(http.MethodPut, "/v1/auth/roles/"+c.user(), text(map[string]any{"permissions": permissions}))
	expect := r.expect
	r.expect = func(got reply) reply {
		c.rights, c.session = rights, session{sequence: c.session.sequence}
		return expect(got)
	}
	return r
}

// may reports whether the client's user has some permissions on all keys of a span.
func (c *Client) may(a access, s span) bool {
	for i := range keyCount {
		if key := c.key(i); s.has(key) && c.rights[key]&a != a {
			return false
		}
	}
	return true
}

// mayUse reports whether the client's user may use a lease, which may be empty.
func (c *Client) mayUse(lease string) bool {
	return lease == "" || !slices.ContainsFunc(c.bound(lease), func(key string) bool { return !c.may(write, span{Key: key}) })
}

// mayRun reports whether the client's user may run both branches of a transaction.
func (c *Client) mayRun(t *txn) bool {
	return !slices.ContainsFunc(t.Compare, func(x comparison) bool { return !c.may(read, x.span) }) &&
		!slices.ContainsFunc(slices.Concat(t.Then, t.Else), func(op operation) bool {
			switch {
			case op.Txn != nil:
				return !c.mayRun(op.Txn)
			case op.Op == "get":
				return !c.may(read, op.span)
			case op.Op == "append", op.Op == "add", op.Previous, op.KeepValue:
				return !c.may(read|write, op.span) || !c.mayUse(op.Lease)
			}
			return !c.may(write, op.span) || !c.mayUse(op.Lease)
		})
}

// isForeign reports whether a lease exists, and the admin has granted it.
func (c *Client) isForeign(lease string) bool { return c.leases[lease] && c.granters[lease] == c.admin }

// attachesForeign reports whether either branch of a transaction attaches a key to such a lease.
func (c *Client) attachesForeign(t *txn) bool {
	return slices.ContainsFunc(slices.Concat(t.Then, t.Else), func(op operation) bool {
		return c.isForeign(op.Lease) || op.Txn != nil && c.attachesForeign(op.Txn)
	})
}

// unlessOwned returns a request that may be refused if it needs the ownership of a foreign lease.
// It may also succeed, since a lease gets no owner until the leader knows that all members support
// that.
func (c *Client) unlessOwned(r request, needsOwnership bool) request {
	if expect := r.expect; needsOwnership && r.user == c.user() {
		r.expect = func(got reply) reply {
			if got.Error.Code == denied {
				return refusal(denied)
			}
			return expect(got)
		}
	}
	return r
}

// someUser picks who sends a request: mostly the admin.
func (c *Client) someUser() string {
	switch {
	case c.chance(30):
		return ""
	case c.chance(3):
		return c.user()
	}
	return c.admin
}

// guarded returns a request that expects to be refused if its user is anonymous, or is the client's
// own and the request is not allowed.
func (c *Client) guarded(r request, allowed bool) request {
	switch {
	case r.user == "":
		r.expect = func(reply) reply { return refusal(unauthenticated) }
	case r.user != c.admin && !allowed:
		r.expect = func(reply) reply { return refusal(denied) }
	}
	return r
}
