package control_test

import (
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"rift/node"
	"rift/node/internal/kv"
	"rift/node/internal/nodetest"
	"rift/node/internal/shard"
	"rift/node/internal/shard/control"
)

// A deployment has the groups meta, g1 and g2, with one node each. At first g1 owns all keys.
type deployment struct {
	testing.TB
	options control.Options
	nodes   map[string]string
	token   string
}

// deploy starts the nodes. Tune may be nil.
func deploy(t testing.TB, tune func(*node.Config)) *deployment {
	d := &deployment{TB: t, nodes: map[string]string{}}
	d.options = control.Options{JoinToken: "a join token for tests", Dial: nodetest.Host().Dial, Logger: slog.New(slog.DiscardHandler)}
	for _, name := range []string{"meta", "g1", "g2"} {
		c := nodetest.Config(name)
		if c.JoinToken = d.options.JoinToken; tune != nil {
			tune(&c)
		}
		n, err := node.Start(c, nodetest.Host(), d.options.Logger)
		if err != nil {
			t.Fatal(err)
		}
		nodetest.Found(t, n.Init)
		t.Cleanup(func() { n.Shutdown() })
		d.nodes[name] = n.HTTPAddr()
		d.options.Layout.Groups = append(d.options.Layout.Groups, shard.Group{Name: name, Nodes: []string{n.HTTPAddr()}})
	}
	d.options.Meta, d.options.Layout.Groups = d.options.Layout.Groups[0].Nodes, d.options.Layout.Groups[1:]
	return d
}

// run starts a controller that calls onStep, if not nil, at each step of a move.
func (d *deployment) run(ctx context.Context, onStep func(step string)) *control.Controller {
	o := d.options
	o.Logger = slog.New(slog.NewTextHandler(io.Discard, &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == "step" && onStep != nil {
			onStep(a.Value.String())
		}
		return a
	}}))
	c := control.New(o)
	if err := c.Bootstrap(ctx); err != nil {
		d.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() { c.Run(ctx) })
	d.Cleanup(running.Wait)
	return c
}

// settle returns the map once it lists no move.
func (d *deployment) settle(c *control.Controller) *shard.Map {
	d.Helper()
	for deadline := time.Now().Add(4 * nodetest.Patience); ; time.Sleep(10 * time.Millisecond) {
		m, err := c.Refresh(d.Context())
		if err == nil && len(m.Moves) == 0 {
			return m
		}
		if time.Now().After(deadline) {
			d.Fatalf("the moves do not end: %+v, %v", m, err)
		}
	}
}

// change asks for a change of the map, which must not be refused.
func (d *deployment) change(f func(context.Context, control.Request) (*shard.Map, error), r control.Request) {
	d.Helper()
	if _, err := f(d.Context(), r); err != nil && kv.ErrorOf(err).Definite {
		d.Fatal(err)
	}
}

// An answer has the fields of all answers that tests look at.
type answer struct {
	kv.Item
	Token string
	Error kv.Error
}

// ask sends a request, such as "GET /v1/kv/a", to a group.
func (d *deployment) ask(group, request, body string) (a answer) {
	method, target, _ := strings.Cut(request, " ")
	r, _ := http.NewRequest(method, "http://"+d.nodes[group]+target, strings.NewReader(body))
	if d.token != "" {
		r.Header.Set("Authorization", "Bearer "+d.token)
	}
	response, err := http.DefaultClient.Do(r)
	if err == nil {
		defer response.Body.Close()
		err = json.NewDecoder(response.Body).Decode(&a)
	}
	if err != nil {
		d.Errorf("%s: %v", request, err)
	}
	return a
}

// route is like ask, but follows redirects.
func (d *deployment) route(request, body string) answer {
	a := d.ask("g1", request, body)
	for a.Error.Shard != nil && d.Context().Err() == nil {
		time.Sleep(time.Millisecond)
		a = d.ask(a.Error.Shard.Group, request, body)
	}
	return a
}
