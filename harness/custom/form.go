package custom

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"rift/harness"
	"rift/harness/custom/process"
	"rift/harness/history"
	"rift/internal/sleep"
	"rift/internal/systemfile"
)

const (
	askTime     = time.Second      // bounds one question to one node
	commandTime = 10 * time.Second // bounds one command that reports whether a node serves
	// bounds a client's first read, for which its program has to start
	firstReadTime = 10 * time.Second
)

// lateError is the error of nodes that do not serve in time.
type lateError struct {
	after time.Duration
	what  error
	ctx   error
}

// Error says what is still missing.
func (e lateError) Error() string {
	return fmt.Sprintf("after %s, %s", e.after.Round(time.Second), strings.ReplaceAll(e.what.Error(), " ("+harness.ErrDidNotHappen.Error()+")", ""))
}

// Unwrap returns the error of the context that has ended.
func (e lateError) Unwrap() error { return e.ctx }

// former is a driver that knows when its nodes are one cluster that serves.
type former interface {
	Form(ctx context.Context, all []harness.Node) error
}

// Form waits until all nodes serve, and after faults until they have caught up. It gives up early
// if the program of the clients never works.
func (s *System) Form(ctx context.Context, all []harness.Node) error {
	const between = 100 * time.Millisecond
	start := time.Now()
	var what error
	for {
		now := s.missing(ctx, all)
		clients := s.serving(all)
		if d, ok := s.driver.(former); ok && now == nil && len(clients) > 0 {
			if err := d.Form(ctx, clients); err != nil {
				return err
			}
		}
		if now == nil {
			if s.isPrepared() {
				s.catchUp(ctx, clients)
			}
			return nil
		}
		if errors.Is(now, process.ErrNeverWorked) {
			return now
		}
		if what == nil || ctx.Err() == nil {
			what = now // when the time is over, every question fails
		}
		if !sleep.For(ctx, between) {
			return lateError{time.Since(start), what, ctx.Err()}
		}
	}
}

// missing returns why the nodes do not all serve yet; nil if they do.
func (s *System) missing(ctx context.Context, all []harness.Node) error {
	for _, n := range all {
		if err := s.serves(ctx, n); err != nil {
			return fmt.Errorf("%s does not serve: %w", n.Name, err)
		}
	}
	clients := s.serving(all)
	if len(clients) > 0 && s.TellsLeader() {
		if err := s.missingViews(ctx, clients); err != nil {
			return err
		}
	}
	if len(clients) > 0 && s.readsAtOnce() {
		return s.missingReads(ctx, clients)
	}
	return nil
}

// missingViews returns which node cannot tell yet what it believes, or follows another leader than
// the others; nil if there is none.
func (s *System) missingViews(ctx context.Context, nodes []harness.Node) error {
	leader := ""
	for _, n := range nodes {
		ctx, cancel := context.WithTimeout(ctx, askTime)
		defer cancel()
		v, err := s.View(ctx, n)
		switch {
		case err != nil:
			return fmt.Errorf("%s does not serve: %w", n.Name, err)
		case leader != "" && v.Leader != "" && v.Leader != leader:
			return fmt.Errorf("%s follows %s, and others follow %s", n.Name, v.Leader, leader)
		}
		leader = cmp.Or(v.Leader, leader)
	}
	return nil
}

// serves returns nil if a node serves, as far as one can tell without a client: by the command that
// the file has for that, or else by its port.
func (s *System) serves(ctx context.Context, n harness.Node) error {
	r := s.now()
	if ready := s.role(n, r.test).Ready; !ready.IsZero() && r.hosts != nil {
		ctx, cancel := context.WithTimeout(ctx, commandTime)
		defer cancel()
		if err := s.exec(ctx, r.hosts, n, r.all, ready, r.test); err != nil {
			return fmt.Errorf("its command ready: fails: %w", err)
		}
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	return accepts(ctx, n, s.ports(n).Client)
}

// ports returns the ports of a node.
func (s *System) ports(n harness.Node) systemfile.Ports { return s.role(n, s.now().test).Ports }

// accepts returns nil if a node accepts connections on a port.
func accepts(ctx context.Context, n harness.Node, port uint16) error {
	d := net.Dialer{}
	if n.From.IsValid() {
		d.LocalAddr = &net.TCPAddr{IP: n.From.AsSlice()}
	}
	conn, err := d.DialContext(ctx, "tcp", netip.AddrPortFrom(n.IP, port).String())
	if err != nil {
		return fmt.Errorf("nothing answers on its port %d", port)
	}
	return conn.Close()
}

// missingReads has each node read a key, and returns why the nodes do not serve; nil if they do. A
// node may refuse to read, as a follower of some systems does, but one must succeed.
func (s *System) missingReads(ctx context.Context, nodes []harness.Node) error {
	var refused error
	served := false
	for _, n := range nodes {
		_, err := s.invoke(ctx, n, history.Op{F: "read", Key: readyKey})
		switch {
		case err == nil:
			served = true
		case errors.Is(err, harness.ErrDidNotHappen):
			refused = fmt.Errorf("no node answers a read; %s: %w", n.Name, err)
		default:
			return fmt.Errorf("%s does not answer a read: %w", n.Name, err)
		}
	}
	if !served {
		return refused
	}
	return nil
}

// readsAtOnce reports whether clients can read before the system has been prepared for them.
func (s *System) readsAtOnce() bool {
	f := s.driver.Functions()
	return slices.Contains(f, "read") && !slices.Contains(s.file.Client.Functions, "setup") && s.file.Client.SQL == nil && s.file.Setup.IsZero()
}

// isPrepared reports whether clients can use the system.
func (s *System) isPrepared() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.prepared
}

// View asks a node what it believes. If the clients cannot tell that, a node that accepts
// connections is up.
func (s *System) View(ctx context.Context, n harness.Node) (history.View, error) {
	if d := s.viewerOf(s.role(n, s.now().test)); d != nil {
		return d.View(ctx, n)
	}
	if err := accepts(ctx, n, s.ports(n).Client); err != nil {
		return history.View{}, err
	}
	return history.View{Node: n.Name, State: "up"}, nil
}
