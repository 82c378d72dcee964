// Package idle keeps connections open between the requests that poll a node. In the simulation,
// opening one costs several times as much as such a request.
package idle

import (
	"context"
	"io"
	"maps"
	"slices"
	"sync"
)

// A Pool has at most one idle connection for each address. A nil Pool keeps none.
type Pool struct {
	mu    sync.Mutex
	conns map[string]io.Closer // nil once the pool is closed
}

type key struct{}

// With returns a context that has a new pool. The caller must close that.
func With(ctx context.Context) (context.Context, *Pool) {
	p := &Pool{conns: make(map[string]io.Closer)}
	return context.WithValue(ctx, key{}, p), p
}

// From returns the pool of a context, or nil.
func From(ctx context.Context) *Pool {
	p, _ := ctx.Value(key{}).(*Pool)
	return p
}

// Take removes the connection to an address from the pool, and returns it. It returns nil if there
// is none.
func (p *Pool) Take(address string) io.Closer {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	c := p.conns[address]
	delete(p.conns, address)
	return c
}

// Put keeps a connection to an address, or closes it if the pool has no room.
func (p *Pool) Put(address string, c io.Closer) {
	if p == nil || !p.add(address, c) {
		c.Close()
	}
}

func (p *Pool) add(address string, c io.Closer) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.conns == nil || p.conns[address] != nil {
		return false
	}
	p.conns[address] = c
	return true
}

// Close closes the idle connections, in the order of their addresses. The pool then keeps no more.
func (p *Pool) Close() {
	if p == nil {
		return
	}
	p.mu.Lock()
	conns := p.conns
	p.conns = nil
	p.mu.Unlock()
	for _, address := range slices.Sorted(maps.Keys(conns)) {
		conns[address].Close()
	}
}
