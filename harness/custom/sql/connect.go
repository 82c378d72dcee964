package sql

import (
	"context"
	"fmt"
	"net/netip"
	"sync"
	"time"

	"rift/harness"
)

// refusalTime is how long nobody connects to a server that is starting or shutting down. PostgreSQL
// starts a process even for a connection that it refuses, so clients that all keep trying would
// cost more than the recovery that they wait for.
const refusalTime = 200 * time.Millisecond

// connect connects to a node, unless that has just refused a connection.
func (d *Driver) connect(ctx context.Context, a account, n harness.Node) (connection, error) {
	if err := d.refusals.admit(n.IP); err != nil {
		return nil, fmt.Errorf("not connecting again so soon: %w", err)
	}
	c, err := d.dial(ctx, a, n)
	d.refusals.note(n.IP, err)
	return c, err
}

// refusals holds the servers that have refused their last connection. It is safe for concurrent
// use.
type refusals struct {
	mu   sync.Mutex
	last map[netip.Addr]refusal
}

type refusal struct {
	err   error
	until time.Time // when the next connection may be tried
}

// admit returns a server's recent refusal, or nil. Once that has expired, it admits one caller. The
// others must wait for that one's result, or for another period.
func (r *refusals) admit(ip netip.Addr) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	last, refuses := r.last[ip]
	if now := time.Now(); refuses && !now.Before(last.until) {
		r.last[ip] = refusal{last.err, now.Add(refusalTime)}
		return nil
	}
	return last.err
}

// note records the result of connecting to a server.
func (r *refusals) note(ip netip.Addr, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !notYet(err) {
		delete(r.last, ip)
		return
	}
	if r.last == nil {
		r.last = make(map[netip.Addr]refusal)
	}
	r.last[ip] = refusal{err, time.Now().Add(refusalTime)}
}
