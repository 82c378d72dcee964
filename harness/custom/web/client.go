package web

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"reflect"
	"slices"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/attempt"
)

// maxRedirects is how often a request is sent on.
const maxRedirects = 3

// client is one connection to one node. It makes one attempt for each operation.
type client struct {
	driver   *Driver
	host     string
	requests map[string]*request
	http     *http.Client
}

// Close closes the connection.
func (c *client) Close() error {
	c.http.CloseIdleConnections()
	return nil
}

// Invoke carries out one operation.
func (c *client) Invoke(ctx context.Context, op history.Op) (json.RawMessage, error) {
	r := c.requests[op.F]
	if r == nil {
		return nil, fmt.Errorf("the file has no request for %s (%w)", op.F, harness.ErrDidNotHappen)
	}
	values := map[string]string{"KEY": op.Key, "VALUE": string(op.Value)}
	if op.F == "cas" {
		return c.cas(ctx, op, values)
	}
	a, err := c.do(ctx, r, values)
	if err != nil {
		return nil, err
	}
	if r.tells() {
		value, err := r.read(a, values)
		return value, r.harmless(err)
	}
	if held, err := r.held(a, values); err != nil || !held {
		return nil, fmt.Errorf("the answer %s does not say that it took effect", quote(a.body))
	}
	return op.Value, nil
}

// cas writes a value in place of another.
func (c *client) cas(ctx context.Context, op history.Op, values map[string]string) (json.RawMessage, error) {
	var pair [2]json.RawMessage
	if err := json.Unmarshal(op.Value, &pair); err != nil {
		return nil, fmt.Errorf("cas: value %s given, [old, new] wanted (%w)", op.Value, harness.ErrDidNotHappen)
	}
	values["OLD"], values["NEW"] = string(pair[0]), string(pair[1])
	r := c.requests["cas"]
	if string(pair[0]) == "null" {
		if r = c.requests[create]; r == nil {
			return nil, fmt.Errorf("the file has no request for %s, a cas of a key that does not exist (%w)", create, harness.ErrDidNotHappen)
		}
	}
	versioned := r.uses(version)
	if versioned {
		if err := c.look(ctx, pair[0], values); err != nil {
			return op.Value, err
		}
	}
	a, err := c.do(ctx, r, values)
	if err != nil {
		return op.Value, err
	}
	held, err := r.held(a, values)
	switch {
	case err != nil:
		return nil, err
	case held:
		return op.Value, nil
	case versioned: // the value may be the same as before
		return nil, fmt.Errorf("the key was written since it was read (%w)", harness.ErrDidNotHappen)
	}
	return op.Value, harness.ErrMismatch
}

// look reads a key, and adds the version of its value to values. It fails if the value is not the
// one that is expected.
func (c *client) look(ctx context.Context, expected json.RawMessage, values map[string]string) error {
	r := c.requests["read"]
	a, err := c.do(ctx, r, values)
	if err != nil {
		return neverHappened(err)
	}
	value, err := r.read(a, values)
	if err != nil {
		return neverHappened(err)
	}
	if !equal(value, expected) {
		return harness.ErrMismatch
	}
	values[version], err = r.readVersion(a, values)
	return neverHappened(err)
}

func equal(a, b json.RawMessage) bool {
	var x, y any
	return json.Unmarshal(a, &x) == nil && json.Unmarshal(b, &y) == nil && reflect.DeepEqual(x, y)
}

// neverHappened marks an error as one after which nothing has happened.
func neverHappened(err error) error {
	if err == nil || errors.Is(err, harness.ErrDidNotHappen) {
		return err
	}
	return fmt.Errorf("%w (%w)", err, harness.ErrDidNotHappen)
}

// harmless marks the errors of functions that change nothing.
func (r *request) harmless(err error) error {
	switch r.function {
	case "read", "list", "balances", "read-at", "watch", "leader":
		return neverHappened(err)
	}
	return err
}

// held reports whether an answer says that the operation took effect.
func (r *request) held(a answer, values map[string]string) (bool, error) {
	if !r.ok(a) {
		return false, nil // it is one of Mismatch
	}
	if r.Value == "" {
		return true, nil
	}
	found, err := r.value.find(a.body, values)
	if errors.Is(err, errNowhere) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("no value at %s of the answer %s: %w", r.Value, quote(a.body), err)
	}
	return string(found) == "true", nil
}

// do makes a request. It returns answers of success, and those that say that a key is missing or
// that a comparison did not hold.
func (c *client) do(ctx context.Context, r *request, values map[string]string) (answer, error) {
	host := c.host
	for range maxRedirects + 1 {
		req, err := r.fill(ctx, host, values)
		if err != nil {
			return answer{}, neverHappened(err)
		}
		got, body, err := attempt.Do(c.http, req)
		if err != nil {
			return answer{}, r.harmless(err)
		}
		a := answer{got.StatusCode, got.Header, body}
		if r.ok(a) || r.tells() && slices.Contains(r.Missing, a.status) || r.compares() && slices.Contains(r.Mismatch, a.status) {
			return a, nil
		}
		if !r.Follow || a.status < 300 || a.status > 399 {
			return a, c.refusal(r, a)
		}
		if host, err = c.sentOn(got); err != nil {
			return a, neverHappened(err)
		}
	}
	return answer{}, fmt.Errorf("sent on more than %d times (%w)", maxRedirects, harness.ErrDidNotHappen)
}

func (r *request) compares() bool { return r.function == "cas" || r.function == create }

// refusal returns the error that an answer stands for.
func (c *client) refusal(r *request, a answer) error {
	err := fmt.Errorf("HTTP %d %s: %s", a.status, http.StatusText(a.status), quote(a.body))
	for _, p := range c.driver.refuses {
		if p.MatchString(err.Error()) {
			return neverHappened(err)
		}
	}
	if slices.Contains(r.Fail, a.status) {
		return neverHappened(err)
	}
	return r.harmless(err)
}

// sentOn returns the node to which a redirect leads. It may be named or have an address.
func (c *client) sentOn(got *http.Response) (host string, err error) {
	location, err := got.Location()
	if err != nil {
		return "", fmt.Errorf("HTTP %d without a place to go on: %w", got.StatusCode, err)
	}
	return c.driver.nodeAt(location)
}

// nodeAt returns the address of the node that a URL leads to. Requests go to nodes alone.
func (d *Driver) nodeAt(u *url.URL) (host string, err error) {
	name := u.Hostname()
	ip, _ := netip.ParseAddr(name) // else it is a name
	for _, n := range d.nodes {
		if n.Name == name || ip.IsValid() && n.IP == ip {
			if u.Port() != "" {
				return n.IP.String() + ":" + u.Port(), nil
			}
			return d.address(n), nil
		}
	}
	return "", fmt.Errorf("sent on to %s, which is no node", u.Host)
}
