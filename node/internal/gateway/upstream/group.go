package upstream

import (
	"context"
	"encoding/json"
	"net/http"
	"sync/atomic"
	"time"

	"rift/internal/base/sched"
	"rift/node/internal/kv"
)

const (
	// electionWait is how long a request looks for a leader.
	electionWait = 3 * time.Second
	// The pause between two attempts doubles from minPause to maxPause.
	minPause = 2 * time.Millisecond
	maxPause = 50 * time.Millisecond
)

// A Group sends requests to the leader of a Raft group. While there is none, it sends them to any
// member that answers, which can still serve serializable reads and watches.
type Group struct {
	Name string

	client  *Client
	verify  Check
	target  atomic.Pointer[target]
	status  atomic.Pointer[Status]
	suspect chan struct{} // has an element if a request has failed since the last check
	led     time.Time     // when a leader last answered quickly; only Run uses it
}

// A Check returns an error unless the node at an address may get a group's requests. It runs after
// a connection is made, and before its first request. If another process takes the address, the
// connection breaks, so no request reaches a node that has not passed. A nil Check accepts all.
type Check func(ctx context.Context, address string) error

// A target is the node that gets a group's requests.
type target struct {
	address string
	ctx     context.Context // ends when the node is replaced
	cancel  context.CancelFunc
}

// NewGroup returns a group that sends its requests to an address until Run finds a better one.
func NewGroup(name, address string, c *Client, check Check) *Group {
	g := &Group{Name: name, client: c, verify: check, suspect: make(chan struct{}, 1)}
	g.choose(&Status{address: address})
	return g
}

// Try calls send with the leader's address. It does so again if another node may succeed, provided
// that the request only reads or has certainly not happened. A read's error is always definite.
func (g *Group) Try(ctx context.Context, readOnly bool, send func(ctx context.Context, address string) error) error {
	began := time.Now()
	for attempt := 0; ; attempt++ {
		err := g.target.Load().call(ctx, readOnly, send)
		if err == nil {
			return nil
		}
		e := *kv.ErrorOf(err)
		if readOnly {
			e.Definite = true
			if e.Code == kv.CodeLeadershipLost {
				e.Code = kv.CodeNoLeader
			}
		}
		if !e.Retryable() || ctx.Err() != nil {
			return &e
		}
		select {
		case g.suspect <- struct{}{}:
		default:
		}
		if attempt > 0 && time.Since(began) > electionWait || !Pause(ctx, attempt) {
			return kv.Definite(kv.CodeNoLeader, "the gateway cannot reach the leader of %s: %s", g.Name, e.Message)
		}
	}
}

// call calls send once. It interrupts a read when the node is replaced, since one that is paused or
// cut off never answers.
func (t *target) call(ctx context.Context, readOnly bool, send func(context.Context, string) error) error {
	if !readOnly {
		return send(ctx, t.address)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(t.ctx, cancel)()
	return send(ctx, t.address)
}

// Pause waits after a failed attempt, counted from 0. It returns false if ctx has ended.
func Pause(ctx context.Context, attempt int) bool {
	return sched.Sleep(ctx, min(minPause<<min(attempt, 8), maxPause))
}

// Do sends a request by the rules of Try.
func (g *Group) Do(ctx context.Context, r *Request) (response *Response, err error) {
	err = g.Try(ctx, r.ReadOnly, func(ctx context.Context, address string) error {
		response, err = g.client.do(ctx, address, r, g.verify)
		return err
	})
	return response, err
}

// Call is like Do, but decodes the response from JSON.
func (g *Group) Call(ctx context.Context, r *Request, answer any) error {
	response, err := g.Do(ctx, r)
	if err != nil {
		return err
	}
	return json.Unmarshal(response.Body, answer)
}

// Open sends a request, and returns the response whatever its status. The body can be read until
// ctx ends, and need not be closed.
func (g *Group) Open(ctx context.Context, r *Request) (response *http.Response, err error) {
	err = g.Try(ctx, false, func(ctx context.Context, address string) error {
		response, err = g.client.open(ctx, address, r, g.verify)
		return err
	})
	return response, err
}

// OnReplaced calls f when the node that now gets the requests is replaced, unless stop is called
// first.
func (g *Group) OnReplaced(f func()) (stop func() bool) {
	return context.AfterFunc(g.target.Load().ctx, f)
}
