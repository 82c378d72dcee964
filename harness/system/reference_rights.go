package system

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/attempt"
)

// In the permission workload, each operation's key is a user name. A user with rightRole may use
// the keys rightPrefix and guardedPrefix + its name. The password is the name too.
const (
	rightPrefix   = "right/"
	guardedPrefix = "guarded/"
	rightRole     = "right"
	admin         = "root"

	rightPermissions = `{"permissions":[{"key":"` + rightPrefix + `{user}","access":"read-write"},
		{"key":"` + guardedPrefix + `{user}","access":"write"}]}`
)

const loginPath = "/v1/auth/token"

// rights holds the functions of the permission workload.
var rights = map[string]func(c *referenceClient, ctx context.Context, op history.Op) (json.RawMessage, error){
	"set-right":     (*referenceClient).setRight,
	"use-right":     (*referenceClient).useRight,
	"guarded-write": (*referenceClient).guardedWrite,
	"guarded-read":  (*referenceClient).guardedRead,
}

// setRight grants or revokes a user's permission for its key.
func (c *referenceClient) setRight(ctx context.Context, op history.Op) (json.RawMessage, error) {
	if err := c.signIn(ctx, admin, op.Key); err != nil {
		return nil, err
	}
	method := http.MethodPut
	if string(op.Value) == "false" {
		method = http.MethodDelete
	}
	_, err := c.as(ctx, admin, attempt.Request{Method: method, Path: "/v1/auth/users/" + op.Key + "/roles/" + rightRole})
	return op.Value, err
}

// useRight reads or writes a user's key as that user, and returns whether that was allowed.
func (c *referenceClient) useRight(ctx context.Context, op history.Op) (json.RawMessage, error) {
	method := http.MethodGet
	if string(op.Value) == `"write"` {
		method = http.MethodPut
	}
	return c.try(ctx, op.Key, attempt.Request{Method: method, Path: "/v1/kv/" + rightPrefix + op.Key, Body: []byte("1")})
}

// guardedWrite writes a value as a user, and returns whether that was allowed.
func (c *referenceClient) guardedWrite(ctx context.Context, op history.Op) (json.RawMessage, error) {
	return c.try(ctx, op.Key, attempt.Request{Method: http.MethodPut, Path: "/v1/kv/" + guardedPrefix + op.Key, Body: op.Value})
}

// guardedRead reads what guardedWrite has written, as the admin.
func (c *referenceClient) guardedRead(ctx context.Context, op history.Op) (json.RawMessage, error) {
	if err := c.signIn(ctx, admin, op.Key); err != nil {
		return nil, err
	}
	body, err := c.as(ctx, admin, attempt.Request{Method: http.MethodGet, Path: "/v1/kv/" + guardedPrefix + op.Key})
	return valueIn(body, err)
}

// try sends a request as a user, and returns whether it was allowed.
func (c *referenceClient) try(ctx context.Context, user string, r attempt.Request) (json.RawMessage, error) {
	if err := c.signIn(ctx, user, user); err != nil {
		return nil, err
	}
	_, err := c.as(ctx, user, r)
	switch {
	case err == nil, refusedWith(err, "key_not_found"):
		return json.RawMessage("true"), nil
	case refusedWith(err, "permission_denied"):
		return json.RawMessage("false"), nil
	}
	return nil, err
}

// as sends a request with a user's token, and forgets the token if it is no longer valid.
func (c *referenceClient) as(ctx context.Context, user string, r attempt.Request) ([]byte, error) {
	c.token = c.tokens[user]
	defer func() { c.token = "" }()
	got, err := c.do(ctx, r)
	if refusedWith(err, "unauthenticated", "token_expired") {
		delete(c.tokens, user)
	}
	return got, err
}

// signIn gets a token for who, which is the admin or the user, and creates these accounts if
// needed. It never changes a permission, so its errors are definite failures.
func (c *referenceClient) signIn(ctx context.Context, who, user string) error {
	if c.tokens[who] != "" && c.known[user] {
		return nil
	}
	if err := c.createUsers(ctx, user); err != nil {
		return fmt.Errorf("sign in as %s: %w (%w)", who, err, harness.ErrDidNotHappen)
	}
	c.known[user] = true
	return nil
}

// createUsers creates the admin and the user if they do not exist, and logs both in.
func (c *referenceClient) createUsers(ctx context.Context, user string) error {
	if err := c.login(ctx, admin); err != nil {
		_, _ = c.do(ctx, putAuth("users/"+admin, `{"password":"`+admin+`","roles":["`+admin+`"]}`))
		_, _ = c.do(ctx, putAuth("roles/"+rightRole, rightPermissions))
		// other clients may have done any of these before
		_, _ = c.do(ctx, attempt.Request{Method: http.MethodPost, Path: "/v1/auth/enable"})
		if err := c.login(ctx, admin); err != nil {
			return err
		}
	}
	if c.authLags { // once any change is acknowledged, all groups have the earlier ones too
		if _, err := c.as(ctx, admin, putAuth("roles/"+rightRole, rightPermissions)); err != nil {
			return err
		}
		c.authLags = false
	}
	if c.login(ctx, user) == nil {
		return nil
	}
	if _, err := c.as(ctx, admin, putAuth("users/"+user, `{"password":"`+user+`"}`)); err != nil {
		return err
	}
	return c.login(ctx, user)
}

// putAuth returns the request that creates a user or a role.
func putAuth(path, body string) attempt.Request {
	return attempt.Request{Method: http.MethodPut, Path: "/v1/auth/" + path, Body: []byte(body)}
}

// login gets a token for a user, unless the client has one.
func (c *referenceClient) login(ctx context.Context, user string) error {
	if c.tokens[user] != "" {
		return nil
	}
	r := attempt.Request{Method: http.MethodPost, Path: loginPath, Body: []byte(`{"user":"` + user + `","password":"` + user + `"}`)}
	var got struct{ Token string }
	if err := c.decode(ctx, r, &got, invalidJSON); err != nil {
		return err
	}
	c.tokens[user] = got.Token
	return nil
}
