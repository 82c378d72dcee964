package custom

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"rift/harness"
	"rift/harness/custom/process"
	"rift/harness/custom/web"
	"rift/harness/history"
	"rift/harness/internal/attempt"
	"rift/harness/internal/host"
	"rift/harness/internal/ops"
	"rift/internal/base/lists"
	"rift/internal/base/sched"
	"rift/internal/systemfile"
)

const (
	askTime     = time.Second      // limits one request to one node
	commandTime = 10 * time.Second // limits one readiness command
	// limits a client's first read, which includes starting its program
	firstReadTime = 10 * time.Second
)

// lateError reports that the nodes were not ready in time.
type lateError struct {
	after time.Duration
	what  error
	ctx   error
}

// Error describes what is still missing, and after how long.
func (e lateError) Error() string {
	return fmt.Sprintf("after %s, %s", e.after.Round(time.Second), e.Missing())
}

// Missing returns what is still missing, without the time.
func (e lateError) Missing() string { return ops.WithoutOutcome(e.what) }

// Unwrap returns the context's error.
func (e lateError) Unwrap() error { return e.ctx }

// As exposes the node that was not ready. The rest of the cause stays hidden: it may wrap the
// deadline or outcome of a single request.
func (e lateError) As(target any) bool {
	node, ok := target.(*host.NodeError)
	return ok && errors.As(e.what, node)
}

func notReady(n harness.Node, err error) error {
	return host.Blame(n.Name, fmt.Errorf("%s is not ready: %w", n.Name, err))
}

// former is a driver that can wait for its nodes to form a cluster.
type former interface {
	Form(ctx context.Context, all []harness.Node) error
}

// joiner is a driver that can check whether a running node has joined the cluster.
type joiner interface {
	Joined(ctx context.Context, n harness.Node) error
}

// Form waits until all nodes are ready. It gives up early if the client program never works, or if
// a new cluster keeps returning an error that only a change to the system file can fix.
func (s *System) Form(ctx context.Context, all []harness.Node) error {
	const between = 100 * time.Millisecond
	if err := s.initialize(ctx, all); err != nil {
		return err
	}
	defer s.setWaiting(nil)
	start := time.Now()
	curable := start // when the error last looked transient
	var what error
	for {
		now := s.missing(ctx, all)
		if d, ok := s.driver.(former); ok && now == nil && len(s.serving(all)) > 0 {
			return d.Form(ctx, s.serving(all))
		}
		wrong, isWrong := errors.AsType[ops.Misconfigured](now)
		if s.state().prepared || !isWrong {
			curable = time.Now()
		}
		patience := s.retryTime
		if !wrong.Doubtful {
			patience /= 5
		}
		if now == nil || errors.Is(now, process.ErrNeverWorked) {
			return now
		}
		if what == nil || ctx.Err() == nil {
			what = now // after the deadline, every request fails
		}
		s.setWaiting(what)
		if time.Since(curable) >= patience || !sched.Sleep(ctx, between) {
			return lateError{time.Since(start), what, ctx.Err()}
		}
	}
}

// initialize runs the file's init and join once the nodes that clients talk to have opened their
// ports.
func (s *System) initialize(ctx context.Context, all []harness.Node) error {
	clients := s.serving(all)
	if !s.file.HasFormingSteps() || len(clients) == 0 || s.state().initialized {
		return nil
	}
	others := lists.Filter(s.ofClientRole(all), func(n harness.Node) bool { return n.Name != clients[0].Name })
	err := s.retry(ctx, func() error {
		for _, n := range s.ofClientRole(all) {
			asking, cancel := context.WithTimeout(ctx, askTime)
			err := accepts(asking, n, s.ports(n).Peer)
			cancel()
			if err != nil {
				return ops.ChangedNothing(notReady(n, err))
			}
		}
		return nil
	})
	if err == nil {
		err = s.runUntilSuccess(ctx, "init", s.file.Init, s.now())
	}
	if err == nil {
		err = s.joinAll(ctx, others)
	}
	s.update(func(p *progress) { p.initialized = err == nil })
	return err
}

// Waiting returns why the cluster is not ready, while Form or Prepare is waiting for it.
func (s *System) Waiting() string { return s.state().waiting }

func (s *System) setWaiting(err error) {
	s.update(func(p *progress) {
		if p.waiting = ""; err != nil {
			p.waiting = ops.WithoutOutcome(err)
		}
	})
}

// missing returns why the nodes are not all ready, or nil if they are.
func (s *System) missing(ctx context.Context, all []harness.Node) error {
	for _, n := range all {
		if err := s.serves(ctx, n); err != nil {
			return notReady(n, err)
		}
	}
	clients := s.serving(all)
	if len(clients) == 0 {
		return nil
	}
	if s.TellsLeader() {
		if err := s.missingViews(ctx, clients); err != nil {
			return err
		}
	}
	if s.canRead() {
		if err := s.missingReads(ctx, clients); err != nil {
			return err
		}
	}
	if p := s.state(); (p.running || p.prepared && s.file.Recovery > 0) && s.hasRegisters() {
		_, err := s.mark(ctx, clients) // a store that only reads has not recovered
		return err
	}
	return nil
}

// missingViews returns an error if a node has no view yet, or disagrees about the leader.
func (s *System) missingViews(ctx context.Context, nodes []harness.Node) error {
	leader, p := "", s.state()
	oneLeader := !p.manyLeaders && (p.prepared || !s.mayAllLead())
	// The file's setup may be what joins the nodes.
	j, joins := s.driver.(joiner)
	joins = joins && (p.prepared || s.file.Setup.IsZero())
	for _, n := range nodes {
		ctx, cancel := context.WithTimeout(ctx, askTime)
		defer cancel()
		v, err := s.View(ctx, n)
		if err == nil && joins {
			err = j.Joined(ctx, n)
		}
		switch {
		case err != nil:
			return notReady(n, err)
		case oneLeader && leader != "" && v.Leader != "" && v.Leader != leader:
			return host.Blame(n.Name, fmt.Errorf("%s follows %s, but others follow %s", n.Name, v.Leader, leader))
		}
		leader = cmp.Or(v.Leader, leader)
	}
	return nil
}

// serves checks a node without a client: with the system file's ready command, or else by
// connecting to its port.
func (s *System) serves(ctx context.Context, n harness.Node) error {
	r := s.now()
	if ready := s.role(n, r.test).Ready; !ready.IsZero() && r.hosts != nil {
		ctx, cancel := context.WithTimeout(ctx, commandTime)
		defer cancel()
		if err := s.exec(ctx, r.hosts, n, r.all, ready, r.test); err != nil {
			return fmt.Errorf("the `ready:` command failed: %w", err)
		}
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	return s.listens(ctx, n)
}

// listens returns nil if a node accepts connections on its client port. A witness may listen only
// for its peers.
func (s *System) listens(ctx context.Context, n harness.Node) error {
	err := accepts(ctx, n, s.ports(n).Client)
	if err != nil && s.isWitness(n) {
		return accepts(ctx, n, s.ports(n).Peer)
	}
	return err
}

// ports returns the ports of a node.
func (s *System) ports(n harness.Node) systemfile.Ports { return s.role(n, s.now().test).Ports }

// accepts returns nil if a node accepts connections on port, or if port is 0.
func accepts(ctx context.Context, n harness.Node, port uint16) error {
	if port == 0 {
		return nil
	}
	conn, err := attempt.Dialer(n).DialContext(ctx, "tcp", netip.AddrPortFrom(n.IP, port).String())
	if err != nil {
		return fmt.Errorf("cannot connect to port %d", port)
	}
	return conn.Close()
}

// missingReads reads a key through each node. A node may reject the read, as followers do in some
// systems, but at least one read must succeed.
func (s *System) missingReads(ctx context.Context, nodes []harness.Node) error {
	var refused error
	served := false
	for _, n := range nodes {
		_, err := s.invoke(ctx, n, history.Op{F: "read", Key: ReadyKey})
		switch {
		case err == nil:
			served = true
		case errors.Is(err, harness.ErrDidNotHappen):
			if errors.As(err, new(web.UnlistedError)) && !s.state().prepared {
				err = fmt.Errorf("%w; if that is how the store reports a missing key, list it in `missing:` of %s.read", err, s.file.Client.Protocol().Field)
			}
			refused = host.Blame(n.Name, fmt.Errorf("no node serves reads; %s: %w", n.Name, err))
		default:
			return host.Blame(n.Name, fmt.Errorf("%s does not serve reads: %w", n.Name, err))
		}
	}
	if !served {
		return refused
	}
	return nil
}

// canRead reports whether clients can read by now.
func (s *System) canRead() bool {
	needsSetup := slices.Contains(s.file.Client.Functions, setupFunction) || s.file.Client.SQL != nil || !s.file.Setup.IsZero()
	return slices.Contains(s.driver.Functions(), "read") && (!needsSetup || s.state().prepared)
}

// View returns a node's view of the cluster. A witness counts as up when it accepts connections,
// and so does any node if the clients have no view function.
func (s *System) View(ctx context.Context, n harness.Node) (history.View, error) {
	role := s.role(n, s.now().test)
	d := s.viewerOf(role)
	if _, asked := s.file.Client.HTTP[view]; d == nil && asked && role.Name == s.file.Clients {
		d, _ = s.driver.(Viewer) // for the position alone
	}
	if d != nil && (role.View != "" || !s.isWitness(n)) {
		v, err := d.View(ctx, n)
		v.Leader = s.directory().Name(v.Leader)
		if v.Revision == 0 { // hashes of unknown positions cannot be compared
			v.StateHash = ""
		}
		return v, err
	}
	if err := s.listens(ctx, n); err != nil {
		return history.View{}, err
	}
	return history.View{Node: n.Name, State: history.Up}, nil
}
