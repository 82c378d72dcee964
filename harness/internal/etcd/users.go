package etcd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"

	"rift/harness/history"
	"rift/harness/internal/ops"
)

// In the permission workload, each operation's key is a user's name, which is also its password and
// the name of a role. That role may read and write the keys below usersPrefix + the name.
const (
	root        = "root"
	usersPrefix = "users/"
)

// userFunctions lists the functions that turn on authentication.
var userFunctions = []string{"set-right", "use-right", "guarded-write", "guarded-read"}

// The errors of authentication and authorization. A request that gets one has had no effect.
const (
	noUser           = "etcdserver: user name is empty"
	invalidToken     = "etcdserver: invalid auth token"
	permissionDenied = "etcdserver: permission denied"
	oldPermissions   = "etcdserver: revision of auth store is old"
	roleNotGranted   = "etcdserver: role is not granted to the user"
)

// Tokens holds the tokens that nodes have issued. Getting one takes a quorum, so all clients of a
// node share them. The zero value is ready to use.
type Tokens struct{ byLogin sync.Map }

// A login identifies a token.
type login struct{ node, user string }

// token returns a user's token for the client's node, or "".
func (c *client) token(user string) string {
	if c.tokens == nil {
		return ""
	}
	token, _ := c.tokens.byLogin.Load(login{c.Base, user})
	text, _ := token.(string)
	return text
}

// signIn gets a new token for a user.
func (c *client) signIn(ctx context.Context, user string) error {
	var got struct{ Token string }
	if err := c.send(ctx, request{path: "auth/authenticate", in: account{user, user}}, &got); err != nil {
		return ops.ChangedNothing(fmt.Errorf("sign in as %s: %w", user, err))
	}
	c.tokens.byLogin.Store(login{c.Base, user}, got.Token)
	return nil
}

// callAs is like call for any user. If the node wants a token, it signs in and tries once more.
func (c *client) callAs(ctx context.Context, user, path string, in, out any) error {
	err := c.send(ctx, request{path, c.token(user), in}, out)
	if c.tokens == nil || !refusedWith(err, noUser) && !refusedWith(err, invalidToken) {
		return err
	}
	if err := c.signIn(ctx, user); err != nil {
		return err
	}
	return c.send(ctx, request{path, c.token(user), in}, out)
}

// account is the request that creates a user or a role, or signs in.
type account struct {
	Name     string `json:"name"`
	Password string `json:"password,omitempty"`
}

// createUser turns on authentication and creates a user, unless other clients have. A slow cluster
// may need several operations for that, so it remembers each step. It never grants a role to that
// user, so its errors are definite failures.
func (c *client) createUser(ctx context.Context, user string) error {
	keys := []byte(usersPrefix + user + "/")
	permission := map[string]any{"permType": "READWRITE", "key": keys, "range_end": afterPrefix(keys)}
	for _, s := range []struct {
		setupStep
		in any
	}{
		{setupStep{"auth/user/add", root}, account{root, root}},
		{setupStep{"auth/role/add", root}, account{Name: root}},
		{setupStep{"auth/user/grant", root}, map[string]string{"user": root, "role": root}},
		{setupStep{"auth/enable", root}, struct{}{}},
		{setupStep{"auth/role/add", user}, account{Name: user}},
		{setupStep{"auth/role/grant", user}, map[string]any{"name": user, "perm": permission}},
		{setupStep{"auth/user/add", user}, account{user, user}},
	} {
		if slices.Contains(c.setUp, s.setupStep) {
			continue
		}
		err := c.call(ctx, s.path, s.in, nil)
		if err != nil && !refusedWith(err, "etcdserver: user name already exists") && !refusedWith(err, "etcdserver: role name already exists") {
			return ops.ChangedNothing(fmt.Errorf("create the user %s: %w", user, err))
		}
		c.setUp = append(c.setUp, s.setupStep)
	}
	return nil
}

// A setupStep is a request that creates a part of a user.
type setupStep struct{ path, user string }

// invokeAsUser executes an operation of the permission workload.
func (c *client) invokeAsUser(ctx context.Context, op history.Op) (json.RawMessage, error) {
	if c.tokens == nil {
		return nil, ops.ChangedNothing(errNoUsers)
	}
	user := op.Key
	if err := c.createUser(ctx, user); err != nil {
		return nil, err
	}
	plain, guarded := []byte(usersPrefix+user+"/plain"), []byte(usersPrefix+user+"/guarded")
	switch {
	case op.F == "set-right":
		return op.Value, c.setRole(ctx, user, string(op.Value) == "true")
	case op.F == "guarded-read":
		return c.read(ctx, string(guarded))
	case op.F == "guarded-write":
		return allowed(c.callAs(ctx, user, "kv/put", putRequest{Key: guarded, Value: op.Value}, nil))
	case string(op.Value) == `"write"`:
		return allowed(c.callAs(ctx, user, "kv/put", putRequest{Key: plain, Value: []byte("1")}, nil))
	}
	return allowed(c.callAs(ctx, user, "kv/range", rangeRequest{Key: plain}, nil))
}

// setRole grants or revokes a user's role.
func (c *client) setRole(ctx context.Context, user string, granted bool) error {
	if granted {
		return c.call(ctx, "auth/user/grant", map[string]string{"user": user, "role": user}, nil)
	}
	if err := c.call(ctx, "auth/user/revoke", map[string]string{"name": user, "role": user}, nil); !refusedWith(err, roleNotGranted) {
		return err
	}
	return nil
}

// allowed returns whether a request was allowed, given its error.
func allowed(err error) (json.RawMessage, error) {
	switch {
	case err == nil:
		return json.RawMessage("true"), nil
	case refusedWith(err, permissionDenied):
		return json.RawMessage("false"), nil
	}
	return nil, err
}

// errNoUsers is the error of a function that the system file has not enabled.
var errNoUsers = errors.New("the system file does not have `etcd: {users: true}`")
