package control

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"rift/internal/base/sched"
	"rift/node/internal/kv"
	"rift/node/internal/peers"
	"rift/node/internal/shard"
)

const (
	// A node has firstTimeout to answer. Each further try of a call waits that much longer.
	firstTimeout = 500 * time.Millisecond
	maxTries     = 6
	tryPause     = 20 * time.Millisecond
)

// A client calls groups. It repeats calls, so they must be safe to repeat.
type client struct {
	http      http.Client
	joinToken string
	preferred sync.Map // a group's name → the address to try first
}

func newClient(o *Options) *client {
	dial := func(ctx context.Context, _, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, maxTries*firstTimeout)
		defer cancel()
		return o.Dial(ctx, address)
	}
	transport := &http.Transport{DialContext: dial, MaxIdleConnsPerHost: 16, IdleConnTimeout: time.Minute}
	return &client{joinToken: o.JoinToken, http: http.Client{Transport: transport}}
}

// A call is a request with its answer, both as JSON.
type call struct {
	method, target string
	in, out        any
	token          string
	linearizable   bool          // see shard.LinearizableHeader
	slow           time.Duration // how long the node may work on it, besides the timeout
}

// do sends a call to one node of a group after another, until one decides it. The error is a
// *kv.Error. It is definite only if those of all tries were.
func (c *client) do(ctx context.Context, g shard.Group, x call) error {
	if len(g.Nodes) == 0 {
		return kv.Definite(kv.CodeBadRequest, "the group is not in the shard map")
	}
	preferred, _ := c.preferred.LoadOrStore(g.Name, g.Nodes[0])
	address, definite := preferred.(string), true
	for try := 1; ; try++ {
		limited, cancel := context.WithTimeout(ctx, x.slow+time.Duration(try)*firstTimeout)
		err := c.send(limited, address, x)
		cancel()
		if err == nil {
			return nil
		}
		e, answered := errors.AsType[*kv.Error](err)
		if !answered {
			e = kv.Indefinite(kv.CodeNoLeader, "%v", err)
		}
		decided := e.Definite && !e.Retryable() && e.Code != kv.CodeTimeout
		if definite = definite && e.Definite; !decided {
			address = nextNode(g, address, e)
			c.preferred.Store(g.Name, address)
		}
		if decided || try == maxTries || !sched.Sleep(ctx, time.Duration(try-1)*tryPause) {
			e.Message, e.Definite, e.Leader = "group "+g.Name+": "+e.Message, definite, nil
			return e
		}
	}
}

// nextNode returns the address to try after a failure.
func nextNode(g shard.Group, failed string, e *kv.Error) string {
	if e.Code == kv.CodeNotLeader && e.Leader != nil && e.Leader.HTTP != "" && e.Leader.HTTP != failed {
		return e.Leader.HTTP
	}
	return g.Nodes[(slices.Index(g.Nodes, failed)+1)%len(g.Nodes)]
}

// send sends a call to one node.
func (c *client) send(ctx context.Context, address string, x call) error {
	var body bytes.Buffer
	if x.in != nil {
		if err := json.NewEncoder(&body).Encode(x.in); err != nil {
			return err
		}
	}
	r, err := http.NewRequestWithContext(ctx, x.method, "http://"+address+x.target, &body)
	if err != nil {
		return err
	}
	r.Host = peers.Host
	signed := peers.Exchange{Method: x.method, Address: address, Target: x.target, Body: body.Bytes(), Header: r.Header}
	if err := peers.Prove(ctx, &c.http, c.joinToken, &signed); err != nil {
		return err
	}
	if x.linearizable {
		r.Header.Set(shard.LinearizableHeader, "true")
	}
	if x.token != "" {
		r.Header.Set("Authorization", "Bearer "+x.token)
	}
	response, err := c.http.Do(r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	got := peers.Exchange{Address: address, Status: response.StatusCode}
	if got.Answer, err = io.ReadAll(io.LimitReader(response.Body, peers.MaxAnswer)); err != nil {
		return err
	}
	if e := got.Failure(); e != nil {
		return e
	}
	if x.out == nil {
		return nil
	}
	return json.Unmarshal(got.Answer, x.out)
}

// step sends a step to a group, and returns its transfer.
func (c *client) step(ctx context.Context, g shard.Group, s shard.Step) (x shard.Transfer, err error) {
	s.Group = g.Name
	err = c.do(ctx, g, call{method: http.MethodPost, target: "/v1/group/step", in: s, out: &x})
	if err == nil && s.Move.ID != 0 && s.Move.ID != x.Move.ID {
		err = kv.Definite(kv.CodeCompareFailed, "move %d has finished", s.Move.ID)
	}
	return x, err
}

// hasCode reports whether err has one of the codes.
func hasCode(err error, codes ...kv.Code) bool {
	return err != nil && slices.Contains(codes, kv.ErrorOf(err).Code)
}
