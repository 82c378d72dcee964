// Package kvmodel sends random requests to the reference node's HTTP API, and compares each
// response with a sequential model.
//
// A [Client] has keys, leases, a user and a session of its own, so other clients affect only the
// revisions that it sees. The model (store.go) follows docs/node/http.md, and shares no code with
// the node. The requests are in writes.go and reads.go.
package kvmodel

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"rift/harness/history"
	"rift/harness/internal/attempt"
	"rift/harness/internal/ops"
)

// A Sender sends a request once. Its errors are those of [attempt.Connection.Send].
type Sender interface {
	Send(ctx context.Context, r attempt.Request) (status int, body []byte, err error)
}

// A Client makes one request at a time. It must be replaced after an indeterminate error, since the
// model cannot know the store's state then.
type Client struct {
	store
	to      Sender
	id      int
	admin   string // a user with the root role, whose password is its name
	random  *rand.Rand
	prepare []request // still to be sent before any other

	tokens    map[string]string // by user
	rights    map[string]access // of the client's own user, by key
	seen      uint64            // the highest revision in any response
	compacted uint64            // the client's last compaction
	values    int               // how many it has generated
	session   session
}

// The shape of a client's data.
const (
	keyCount   = 4
	leaseCount = 2
)

// New returns a client. No other client of the store may have had its ID. Authentication must be
// enabled.
func New(to Sender, id int, admin string) *Client {
	c := &Client{store: store{keys: table{}, leases: map[string]bool{}, granters: map[string]string{}}, to: to, id: id, admin: admin, tokens: map[string]string{}}
	c.prepare = []request{
		c.login(admin),
		c.setUp(http.MethodPut, "/v1/auth/roles/"+c.user(), `{"permissions":[]}`),
		c.setUp(http.MethodPut, "/v1/auth/users/"+c.user(), fmt.Sprintf(`{"password":%q,"roles":[%[1]q]}`, c.user())),
		c.login(c.user()),
		c.setUp(http.MethodPut, "/v1/sessions/"+c.hex(0)+"?ttl=24h", ""),
	}
	return c
}

func (c *Client) user() string     { return fmt.Sprint("m", c.id) }
func (c *Client) key(i int) string { return fmt.Sprintf("m%d/%c", c.id, 'a'+i) }
func (c *Client) hex(i int) string { return fmt.Sprintf("%014x%02x", 1<<40+c.id, i) }

// A request is a request with what the model expects of it.
type request struct {
	attempt.Request
	name  string // of its kind
	user  string // empty: anonymous
	reads bool   // it changes nothing
	// expect returns the right response, and updates the model. It takes from the actual one what
	// other clients decide, such as revisions.
	expect func(got reply) reply
}

func (c *Client) login(user string) request {
	return request{
		Request: attempt.Request{Method: http.MethodPost, Path: "/v1/auth/token", Body: fmt.Appendf(nil, `{"user":%q,"password":%[1]q,"lifetime":"720h"}`, user)},
		name:    "login", reads: true,
		expect: func(got reply) reply {
			c.tokens[user] = got.Token
			return reply{Token: cmp.Or(got.Token, "TOKEN")}
		},
	}
}

// setUp returns a request of the admin that must succeed.
func (c *Client) setUp(method, path, body string) request {
	return request{
		Request: attempt.Request{Method: method, Path: path, Body: []byte(body)}, name: "administration", user: c.admin,
		expect: func(got reply) reply { return reply{Cluster: got.Cluster} },
	}
}

// Step makes the request that a seed picks, and perhaps a read after it. An error means that a
// fault may have cut it short.
func (c *Client) Step(ctx context.Context, seed uint64) (history.ScenarioResult, error) {
	for len(c.prepare) > 0 {
		result, err := c.do(ctx, c.prepare[0])
		if err != nil || result.Wrong != nil {
			return result, err
		}
		c.prepare = c.prepare[1:]
	}
	c.random = rand.New(rand.NewPCG(seed, 0))
	first := c.pick((*Client).writeKey, (*Client).writeKey, (*Client).transact, (*Client).transact, (*Client).transact,
		(*Client).readKey, (*Client).readRange, (*Client).watch, (*Client).useLease,
		oneOf(c, (*Client).deleteRange, (*Client).retry, (*Client).retry, (*Client).grant, (*Client).compact))
	result, err := c.do(ctx, first)
	if err != nil || result.Wrong != nil || first.reads || c.chance(2) {
		return result, err
	}
	// A read right after a write often finds that write's revision still the latest.
	read, err := c.do(ctx, c.pick((*Client).readKey, (*Client).readRange, (*Client).readRange, (*Client).watch))
	if err == nil {
		read.Request, read.Responses = result.Request+"; then "+read.Request, read.Responses+1
		result = read
	}
	return result, nil
}

// pick returns a request from one of the generators.
func (c *Client) pick(generators ...func(*Client) request) (r request) {
	for r.expect == nil {
		r = oneOf(c, generators...)(c)
	}
	return r
}

// do sends a request, and checks its response.
func (c *Client) do(ctx context.Context, r request) (history.ScenarioResult, error) {
	result := history.ScenarioResult{Name: r.name, Request: r.String()}
	got, err := c.send(ctx, r)
	if err != nil {
		if r.reads {
			err = ops.ChangedNothing(err)
		}
		return result, fmt.Errorf("%s: %w", r.name, err)
	}
	want := r.expect(got)
	if want.Error.Code != "" && want.Error.Revision == 0 {
		got.Error.Revision = 0
	}
	if got.Error.Message, got.Error.Definite = "", false; text(got) != text(want) {
		result.Wrong = &history.WrongResponse{Request: result.Request, Want: text(want), Got: text(got)}
	} else {
		result.Responses = 1
	}
	return result, nil
}

// send returns a success, or an error that no fault can cause.
func (c *Client) send(ctx context.Context, r request) (got reply, err error) {
	if r.Header = r.Header.Clone(); r.Header == nil {
		r.Header = http.Header{}
	}
	if r.user != "" {
		r.Header.Set("Authorization", "Bearer "+c.tokens[r.user])
	}
	status, body, err := c.to.Send(ctx, r.Request)
	if err != nil {
		return got, err
	}
	if err := json.Unmarshal(body, &got); err != nil || status >= http.StatusMultipleChoices && got.Error.Code == "" {
		return got, fmt.Errorf("HTTP %d: %.200q", status, body)
	}
	if e := got.Error; e.Code != "" && !slices.Contains(verdicts, e.Code) {
		if err = fmt.Errorf("%s: %s", e.Code, e.Message); e.Definite {
			err = ops.ChangedNothing(err)
		}
	}
	return got, err
}

// String returns the request as the history shows it.
func (r request) String() string {
	s := r.Method + " " + r.Path
	if len(r.Query) > 0 {
		s += "?" + r.Query.Encode()
	}
	if len(r.Body) > 0 && r.name != "login" {
		s += " " + string(r.Body)
	}
	if sequence := r.Header.Get(sequenceHeader); sequence != "" {
		s += ", as write " + sequence + " of its session"
	}
	return s + ", by " + cmp.Or(r.user, "nobody")
}

// text returns the JSON of a request or a response, with its operators unescaped.
func text(v any) string {
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	_ = e.Encode(v) // cannot fail
	return strings.TrimSpace(b.String())
}

// current returns the revision that a response must report if it claims one: at least the highest
// so far, and more if it has made a new one.
func (c *Client) current(claimed uint64, wrote bool) uint64 {
	if wrote {
		c.seen++
	}
	c.seen = max(c.seen, claimed)
	return c.seen
}

func oneOf[T any](c *Client, values ...T) T { return values[c.random.IntN(len(values))] }

// chance returns true once in n calls.
func (c *Client) chance(n int) bool { return c.random.IntN(n) == 0 }

func (c *Client) someKey() span { return span{Key: c.key(c.random.IntN(keyCount))} }

func (c *Client) someRange() span {
	first := oneOf(c, 0, c.random.IntN(keyCount))
	return span{c.key(first), c.key(oneOf(c, keyCount, first+1+c.random.IntN(keyCount-first)))}
}

func (c *Client) someLease() string { return c.hex(1 + c.random.IntN(leaseCount)) }

// someValue returns a new integer, a new array, a new string or the empty one.
func (c *Client) someValue() string {
	c.values++
	n := strconv.Itoa(c.values)
	return oneOf(c, n, n, n, "["+n+"]", "["+n+"]", "v"+n, "")
}

// someRevision returns a revision near the latest one, the last compaction, or a recent change.
func (c *Client) someRevision() uint64 {
	near := oneOf(c, c.seen, c.seen, cmp.Or(c.compacted, c.seen))
	if n := len(c.events); n > 0 && c.chance(2) {
		near = c.events[n-1-c.random.IntN(min(n, oneOf(c, 1, 4, 30)))].Revision
	}
	return max(2, near+c.random.Uint64N(3)) - 1
}
