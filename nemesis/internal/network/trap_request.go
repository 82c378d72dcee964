package network

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"rift/harness/history"
	"rift/internal/base/remote"
	"rift/internal/base/sched"
	"rift/internal/wire"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/sockets"
	"rift/nemesis/packets"
)

// A caughtRequest is a request or response that a [Trap] holds.
type caughtRequest struct {
	wire.Catch
	response bool
	callee   string
	taps     *Taps
	senders  map[string]int // of the request's write, when it was caught
}

// String describes the message: `the response to "COMMIT"`.
func (r *caughtRequest) String() string {
	if r.response {
		return fmt.Sprintf("the response to %q", r.Name)
	}
	return fmt.Sprintf("the request %q", r.Name)
}

// repeated returns a clause that says who has sent the request's write again, or "". A write that
// had been sent before is routine, and proves no retry.
func (r *caughtRequest) repeated() string {
	if r.Digest == 0 || len(r.senders) != 1 || slices.Max(slices.Collect(maps.Values(r.senders))) > 1 {
		return ""
	}
	now := r.taps.senders(r.Digest)
	for _, node := range slices.Sorted(maps.Keys(now)) {
		if now[node] > r.senders[node] {
			return fmt.Sprintf(", and %s sent %q again", node, r.Write)
		}
	}
	return ""
}

// Await returns a trap with the first request or response of some nodes that a filter accepts. It
// returns nil if the context ends first. The event has no time. The caller must close the trap.
func (ts *Taps) Await(ctx context.Context, c fault.Cluster, nodes []string, f wire.Filter) (first *Trap, e history.Event, err error) {
	const interval = 100 * time.Millisecond // between checks for nodes that have been restarted
	ctx, stop := context.WithCancel(ctx)
	var (
		wg    sync.WaitGroup
		once  sync.Once
		armed = make(map[string]namespace) // by node
	)
	for ok := true; ok; ok = err == nil && fault.Wait(ctx, interval) {
		err = ts.Set(c)
		taps := ts.current()
		for _, node := range nodes {
			t, tapped := taps[node]
			if in, ok := armed[node]; !tapped || ok && in == t.namespace {
				continue
			}
			armed[node] = t.namespace
			ref, failed := setRequestTrap.Call(context.Background(), t.Ref, f)
			if failed != nil { // it has just been replaced
				continue
			}
			wg.Go(func() {
				won := false
				if caught, err := awaitRequest.Call(ctx, ref, remote.None{}); err == nil {
					once.Do(func() { won, first = true, ts.newTrap(c, node, requestCatcher{ref}, caught, f.Response) })
					stop()
				}
				if !won {
					_ = ref.Close()
				}
			})
		}
	}
	stop()
	if wg.Wait(); first == nil {
		return nil, e, err
	}
	const maxLead = 2 * time.Second
	r := first.request
	e = history.Event{Node: first.node, Peer: r.callee, Request: r.Name, Lead: min(r.Quiet/2, maxLead), Nth: 1}
	if e.Text = fmt.Sprintf("when %s sent %q to %s", first.node, r.Name, r.callee); r.response {
		e.Text = fmt.Sprintf("when %s responded to %q of %s", r.callee, r.Name, first.node)
	}
	return first, e, nil
}

func (ts *Taps) newTrap(c fault.Cluster, node string, catcher Catcher, caught wire.Catch, response bool) *Trap {
	r := &caughtRequest{Catch: caught, response: response, taps: ts}
	for _, other := range fault.Linked(c) {
		if address := c.Peer(other).Addr(); other != node && (address == caught.From.Addr() || address == caught.To.Addr()) {
			r.callee = other
		}
	}
	if r.Digest != 0 {
		r.senders = ts.senders(r.Digest)
	}
	return &Trap{node: node, catcher: catcher, request: r, message: packets.Message{From: caught.From, To: caught.To, Bytes: caught.Bytes}}
}

// Keep makes Release do nothing, so that the message waits until Lose or Close.
func (t *Trap) Keep() { t.taken.Store(true) }

// Close lets the message of a request's trap pass.
func (t *Trap) Close() { t.end() }

// Lose resets both ends of the connection of a request's trap, so that its message never arrives.
// It returns how many were open.
func (t *Trap) Lose(ctx context.Context, c fault.Cluster) (ends int, err error) {
	defer t.end()
	if own, ok := c.(Tapper); ok {
		return own.ResetConnection(t.message.From, t.message.To), nil
	}
	for _, node := range []string{t.node, t.request.callee} {
		h, _ := c.Host(node)
		if _, exists := findNamespace(h); !exists {
			continue
		}
		n, failed := resetBetween.Call(ctx, h.Machine, connectionRequest{h.NetNS, t.message.From, t.message.To})
		if _, exists := findNamespace(h); failed != nil && exists {
			err = fmt.Errorf("on %s: %w", node, failed)
		}
		ends += n
	}
	return ends, err
}

// requestCatcher is a Catcher whose message has been caught.
type requestCatcher struct{ ref remote.Ref[*wire.Trap] }

func (r requestCatcher) Await(context.Context) (packets.Message, error) {
	return packets.Message{}, nil
}
func (r requestCatcher) Release() { _ = r.ref.Close() }
func (r requestCatcher) Close()   { r.Release() }

func (r requestCatcher) Waiting() int {
	if holds, _ := holdsRequest.Get(r.ref); holds {
		return 1
	}
	return 0
}

type connectionRequest struct {
	NetNS      string
	One, Other netip.AddrPort
}

var (
	setRequestTrap = remote.NewMethod("requests.trap", func(t *wire.Tap, ctx context.Context, f wire.Filter) (remote.Ref[*wire.Trap], error) {
		trap := t.Trap(f)
		return remote.Keep(ctx, trap, func() error {
			trap.Release()
			return nil
		}), nil
	})
	awaitRequest = remote.NewMethod("requests.await", func(t *wire.Trap, ctx context.Context, _ remote.None) (wire.Catch, error) {
		if !sched.Wait(ctx, t.Caught()) {
			return wire.Catch{}, ctx.Err()
		}
		return t.Catch(), nil
	})
	holdsRequest = remote.NewGetter("requests.holds", func(t *wire.Trap) (bool, error) { return t.Holds(), nil })
	resetBetween = remote.NewFunc("sockets.reset-between", func(_ context.Context, r connectionRequest) (int, error) {
		all, err := sockets.List(r.NetNS)
		if err != nil {
			return 0, err
		}
		wanted := sockets.Connection{Local: r.One, Remote: r.Other}
		return sockets.Reset(r.NetNS, slices.DeleteFunc(all, func(s sockets.Connection) bool { return !s.Same(wanted) }))
	})
)
