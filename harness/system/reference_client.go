package system

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/attempt"
	"rift/harness/internal/kvmodel"
	"rift/harness/internal/ops"
	"rift/harness/internal/scenario"
)

// referenceBounded is the consistency of reads that may be up to a second old, for the workload
// stale-bound.
const referenceBounded = "max-stale"

// referenceOptimistic is the value of the option transactions with which the client computes them.
const referenceOptimistic = "optimistic"

// referenceClient is one connection to one reference node.
type referenceClient struct {
	attempt.Connection
	reads string // the consistency of reads; empty: linearizable

	revision uint64 // the newest revision that this client knows of
	// the revision up to which its watches have reported all changes; 0: it has not watched
	heard  uint64
	tokens map[string]string // of users who have signed in
	known  map[string]bool   // users known to exist
	token  string            // sent with requests; empty: none
	user   string            // whose token is sent otherwise; empty: nobody's
	// authLags means that some groups may not require tokens yet, although a login succeeds.
	authLags bool

	scenarios func() []scenario.Scenario
	scripted  *scenario.Client
	model     *kvmodel.Client // nil before the first random request

	watches []*polledWatch

	leased bool   // whether locks are bound to a lease
	lease  string // that lease; empty: none yet

	session *clientSession // if nil, a write with a lost response stays indeterminate

	// a transaction that reads and writes is two requests: it reads, and then writes if no key has
	// changed
	optimistic bool
}

// Open returns a client. Its first call opens the connection.
func (s Reference) Open(_ context.Context, n harness.Node, t history.Test) (harness.Client, error) {
	return s.client(n, t), nil
}

func (s Reference) client(n harness.Node, t history.Test) *referenceClient {
	c := newReferenceClient(n, t)
	if s.Transport != nil {
		c.HTTP.Transport = s.Transport(n)
	} else if s.tls != nil {
		c.scripted.TLS = s.tlsFor(n)
		c.HTTP.Transport = attempt.Transport(attempt.Dialer(n), c.scripted.TLS)
	}
	return c
}

func newReferenceClient(n harness.Node, t history.Test) *referenceClient {
	c := &referenceClient{
		Connection: attempt.Connect(n, referenceHTTP),
		reads:      t.Options["consistency"], optimistic: t.Options["transactions"] == referenceOptimistic,
		leased: t.Options["locks"] == "lease", tokens: make(map[string]string), known: make(map[string]bool),
		scenarios: unshardedScenarios, scripted: &scenario.Client{Address: address(n, referenceHTTP), Dialer: attempt.Dialer(n)},
	}
	if t.Options["auth"] == "yes" {
		c.user = worker
	}
	if t.Options["sessions"] == "yes" {
		c.session = &clientSession{patience: time.Duration(t.OpTimeout) / 3}
	}
	return c
}

// Close closes the client's connections.
func (c *referenceClient) Close() error {
	c.scripted.Close()
	return c.Connection.Close()
}

// Invoke executes one operation. It retries only writes in sessions.
func (c *referenceClient) Invoke(ctx context.Context, op history.Op) (json.RawMessage, error) {
	switch op.F {
	case "read":
		return c.read(ctx, op.Key)
	case "write":
		_, err := c.do(ctx, attempt.Request{Method: http.MethodPut, Path: "/v1/kv/" + url.PathEscape(op.Key), Body: op.Value})
		return op.Value, err
	case "delete":
		_, err := c.do(ctx, attempt.Request{Method: http.MethodDelete, Path: "/v1/kv/" + url.PathEscape(op.Key)})
		return nil, err
	case "put-ttl":
		return c.putTTL(ctx, op)
	case "cas":
		return c.cas(ctx, op)
	case "add":
		_, err := c.do(ctx, attempt.Request{Method: http.MethodPut, Path: "/v1/kv/" + url.PathEscape(ops.SetPrefix(op.Key)+string(op.Value)), Body: op.Value})
		return op.Value, err
	case "list":
		return c.list(ctx, op.Key)
	case "replica-txn":
		return c.replicaTxn(ctx, op)
	case history.ScenarioFunction:
		return c.runScenario(ctx, op)
	case "read-at":
		return c.readAt(ctx, op)
	case "compact":
		return c.compact(ctx, op)
	case "watch":
		return c.watch(ctx, op)
	}
	if f, ok := transactions[op.F]; ok {
		return f(c, ctx, op)
	}
	if f, ok := ranged[op.F]; ok {
		return f(c, ctx, op)
	}
	if f, ok := rights[op.F]; ok {
		return f(c, ctx, op)
	}
	return nil, fmt.Errorf("unsupported function %q (%w)", op.F, harness.ErrDidNotHappen)
}

// item is a key in the node's response.
type item struct {
	Value string `json:"value"`
}

func (c *referenceClient) read(ctx context.Context, key string) (json.RawMessage, error) {
	return valueIn(c.do(ctx, attempt.Request{Method: http.MethodGet, Path: "/v1/kv/" + url.PathEscape(key), Query: c.consistency()}))
}

// valueIn returns the value in the response to a read, or null if the key does not exist.
func valueIn(body []byte, err error) (json.RawMessage, error) {
	if refusedWith(err, "key_not_found") {
		return json.RawMessage("null"), nil
	}
	if err != nil {
		return nil, err
	}
	var got item
	if err := json.Unmarshal(body, &got); err != nil {
		return nil, fmt.Errorf("read: invalid JSON in the response: %w", err)
	}
	return ops.AsJSON(got.Value), nil
}

func (c *referenceClient) consistency() url.Values {
	switch c.reads {
	case "":
		return nil
	case referenceBounded:
		return url.Values{"max-stale": {"1s"}}
	default:
		return url.Values{"consistency": {c.reads}}
	}
}

func (c *referenceClient) cas(ctx context.Context, op history.Op) (json.RawMessage, error) {
	var pair [2]json.RawMessage
	if err := json.Unmarshal(op.Value, &pair); err != nil {
		return nil, fmt.Errorf("cas: invalid value %s: must be [old, new] (%w)", op.Value, harness.ErrDidNotHappen)
	}
	query := url.Values{"prev-value": {string(pair[0])}}
	if string(pair[0]) == "null" {
		query = url.Values{"prev-revision": {"0"}}
	}
	_, err := c.do(ctx, attempt.Request{Method: http.MethodPut, Path: "/v1/kv/" + url.PathEscape(op.Key), Query: query, Body: pair[1]})
	if refusedWith(err, "compare_failed", "key_not_found") {
		return op.Value, harness.ErrMismatch
	}
	return op.Value, err
}

// putTTL writes a value that expires. The operation's value is [value, time to live].
func (c *referenceClient) putTTL(ctx context.Context, op history.Op) (json.RawMessage, error) {
	value, ttl, err := ops.TTL(op)
	if err != nil {
		return nil, err
	}
	_, err = c.do(ctx, attempt.Request{Method: http.MethodPut, Path: "/v1/kv/" + url.PathEscape(op.Key), Query: url.Values{"ttl": {ttl.String()}}, Body: value})
	return op.Value, err
}

func (c *referenceClient) list(ctx context.Context, set string) (json.RawMessage, error) {
	query := url.Values{"prefix": {ops.SetPrefix(set)}}
	maps.Copy(query, c.consistency())
	var got struct{ Items []item }
	if err := c.decode(ctx, attempt.Request{Method: http.MethodGet, Path: "/v1/kv", Query: query}, &got, "list: "+invalidJSON); err != nil {
		return nil, err
	}
	elements := make([]json.RawMessage, len(got.Items))
	for i, it := range got.Items {
		elements[i] = ops.AsJSON(it.Value)
	}
	return json.Marshal(elements)
}

// refusal is an error that the node returned.
type refusal struct {
	Code     string `json:"code"`
	Message  string `json:"message"`
	Definite bool   `json:"definite"`
	Revision uint64 `json:"revision"` // at which to resume a watch
}

func (r *refusal) Error() string { return r.Code + ": " + r.Message }

// Unwrap returns harness.ErrDidNotHappen for a definite refusal.
func (r *refusal) Unwrap() error {
	if r.Definite {
		return harness.ErrDidNotHappen
	}
	return nil
}

// refusedWith reports whether a node returned an error with one of the codes.
func refusedWith(err error, codes ...string) bool {
	refused, ok := errors.AsType[*refusal](err)
	return ok && slices.Contains(codes, refused.Code)
}

// do sends one request. It retries a write in a session if the response is lost.
func (c *referenceClient) do(ctx context.Context, r attempt.Request) ([]byte, error) {
	if c.session != nil && isWrite(r) {
		return c.doInSession(ctx, r)
	}
	return c.call(ctx, r)
}

// invalidJSON begins the error for a response that cannot be decoded.
const invalidJSON = "invalid JSON in the response"

// decode sends a request, and decodes the response into out. If it cannot, the error begins with
// problem.
func (c *referenceClient) decode(ctx context.Context, r attempt.Request, out any, problem string) error {
	body, err := c.do(ctx, r)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(body, out); err != nil {
		return fmt.Errorf("%s: %w", problem, err)
	}
	return nil
}

// call sends one request, without retries, and returns the response body.
func (c *referenceClient) call(ctx context.Context, r attempt.Request) ([]byte, error) {
	if c.token == "" && c.user != "" && r.Path != loginPath {
		return c.callAsUser(ctx, r)
	}
	if c.token != "" {
		r.Header = r.Header.Clone()
		if r.Header == nil {
			r.Header = http.Header{}
		}
		r.Header.Set("Authorization", "Bearer "+c.token)
	}
	status, got, err := c.Send(ctx, r)
	if err != nil || status < 300 {
		return got, err
	}
	var wrapped struct {
		Error *refusal `json:"error"`
	}
	if json.Unmarshal(got, &wrapped) == nil && wrapped.Error != nil {
		return nil, wrapped.Error
	}
	return nil, fmt.Errorf("HTTP %d %s: %s", status, http.StatusText(status), strings.TrimSpace(string(got[:min(len(got), 200)])))
}

// View asks a node for its view of the cluster.
func (s Reference) View(ctx context.Context, n harness.Node) (history.View, error) {
	c := s.client(n, history.Test{})
	defer c.Close()
	var status struct {
		State    string              `json:"state"`
		Leader   struct{ ID string } `json:"leader"`
		Term     uint64              `json:"term"`
		Commit   uint64              `json:"commit_index"`
		Applied  uint64              `json:"applied_index"`
		Revision uint64              `json:"revision"`
		Snapshot uint64              `json:"snapshot_index"`
		Hash     string              `json:"state_hash"`
		Voters   []string            `json:"voters"`
	}
	if err := c.decode(ctx, attempt.Request{Method: http.MethodGet, Path: "/v1/status"}, &status, "status of "+n.Name); err != nil {
		return history.View{}, err
	}
	return history.View{
		Node: n.Name, State: status.State, Leader: status.Leader.ID, Term: status.Term, Commit: status.Commit, Applied: status.Applied,
		Revision: status.Revision, Snapshot: status.Snapshot, StateHash: status.Hash, Voters: status.Voters,
	}, nil
}
