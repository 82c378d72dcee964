package process

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/sched"
)

const (
	// spare is the number of extra processes per node, so that a killed one is replaced at once.
	spare = 2
	// A program that exited without ever responding is restarted with exponential backoff.
	minPause = 50 * time.Millisecond
	maxPause = 500 * time.Millisecond
)

// A stock says how many processes a pool starts in advance.
type stock struct {
	size  int // workers at this node; 0: no processes are ready in advance
	spare int
}

// stockFor returns the stock for each node of a test. In the simulation a process starts in no
// time, so one is enough to see that the program works.
func stockFor(t history.Test, nodes int) stock {
	if t.Cluster == history.Simulated {
		return stock{size: 1}
	}
	return stock{(harness.FinalWorkers(t) + nodes - 1) / max(1, nodes), spare}
}

// pool has the processes for one node.
type pool struct {
	driver *Driver
	node   harness.Node
	launch launch
	stock

	prober atomic.Pointer[prober] // the latest one that is not in use; may be nil

	mu     sync.Mutex
	closed bool
	ready  []*child // started, and not used yet
	used   map[*child]bool
	all    sync.WaitGroup // that run

	pause time.Duration // after which the next process may be started; 0: at once
	next  time.Time     // when that is
	words string        // the last output of the latest process that never responded
	since time.Time     // when the first process exited although it could reach the node
}

// take returns a process, one that is ready if possible.
func (p *pool) take() (*child, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	defer func() { go p.fill() }()
	if err := p.startError(); errors.Is(err, ErrNeverWorked) {
		return nil, err
	}
	p.tidy()
	if len(p.ready) == 0 {
		c, err := p.start()
		if err != nil {
			return nil, err
		}
		p.ready = append(p.ready, c)
	}
	c := p.ready[0]
	p.ready = p.ready[1:]
	p.used[c] = true
	return c, nil
}

// tidy drops ready processes that have exited. The lock must be held.
func (p *pool) tidy() {
	p.ready = slices.DeleteFunc(p.ready, func(c *child) bool {
		if c.runs() {
			return false
		}
		c.close()
		return true
	})
}

// start starts a process, unless the pool is backing off. The lock must be held.
func (p *pool) start() (*child, error) {
	if p.closed {
		return nil, errors.New("cannot start a client after the run has finished")
	}
	if time.Now().Before(p.next) {
		return nil, p.startError()
	}
	c, err := p.launch.start()
	if err != nil {
		return nil, fmt.Errorf("start client %q: %w", p.driver.trouble.client, err)
	}
	p.all.Go(func() {
		<-c.ended
		p.ended(c)
	})
	return c, nil
}

// startError describes the last process that exited without responding, or returns nil if another
// has responded since. The lock must be held.
func (p *pool) startError() error {
	if p.pause == 0 {
		return nil
	}
	err := fmt.Errorf("client %q exited on startup: %s", p.driver.trouble.client, p.words)
	if time.Since(p.since) > p.driver.patience && !p.driver.trouble.worked.Load() {
		return neverWorked{err}
	}
	return err
}

// ended records that a process has exited.
func (p *pool) ended(c *child) {
	if c.lingers.Load() {
		p.driver.trouble.add(errors.New("did not exit when its input was closed"))
	}
	if c.answered.Load() || c.killed() || c.dismissed.Load() {
		return
	}
	words := c.lastWords()
	reachable := p.driver.trouble.worked.Load() || p.reachable()
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	if p.pause == 0 || !reachable {
		p.since = now
	}
	p.words = words
	if now.After(p.next) && !p.closed { // processes that were started together end together
		p.pause = min(max(2*p.pause, minPause), maxPause)
		p.next = now.Add(p.pause)
		time.AfterFunc(p.pause, p.fill)
	}
}

// reachable reports whether the node accepts connections.
func (p *pool) reachable() bool {
	const soon = 200 * time.Millisecond
	conn, err := net.DialTimeout("tcp", p.driver.address(p.node), soon)
	if err != nil {
		return false
	}
	conn.Close()
	return true
}

// recentError formats startError as a suffix for another error. The lock must not be held.
func (p *pool) recentError() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.startError(); err != nil {
		return "; earlier, " + err.Error()
	}
	return ""
}

// works records that a process has responded.
func (p *pool) works() {
	p.driver.trouble.worked.Store(true)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pause, p.next = 0, time.Time{}
}

// awaitFirst waits until a process has responded, or has run long enough to count as started. It
// fails if none does.
func (p *pool) awaitFirst(ctx context.Context) error {
	const between, while = 20 * time.Millisecond, 3 * time.Second
	for p.size > 0 && !p.driver.trouble.worked.Load() {
		p.mu.Lock()
		err := p.startError()
		runs := slices.ContainsFunc(p.ready, func(c *child) bool { return c.runs() && time.Since(c.started) > while })
		p.mu.Unlock()
		if runs {
			return nil
		}
		if errors.Is(err, ErrNeverWorked) {
			return err
		}
		if !sched.Sleep(ctx, between) {
			return errors.Join(err, ctx.Err())
		}
	}
	return nil
}

// fill starts processes until there are enough.
func (p *pool) fill() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.tidy()
	for p.size > 0 && len(p.ready) < p.spare+max(0, p.size-len(p.used)) {
		c, err := p.start()
		if err != nil {
			return
		}
		p.ready = append(p.ready, c)
	}
}

// giveBack stops a process that take returned. An unused one returns to the pool, since it may
// still be starting.
func (p *pool) giveBack(c *child) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.used, c)
	if !c.asked && c.runs() && !c.killed() && !p.closed {
		p.ready = append([]*child{c}, p.ready...)
		return
	}
	go func() {
		idle, began := c.runs() && c.answered.Load() && !c.dismissed.Load(), time.Now()
		if c.part(p.driver.stopTime); idle && !c.killed() {
			p.driver.silence.noteExit(time.Since(began))
		}
		p.fill()
	}()
}

// close kills all processes and waits for them.
func (p *pool) close() {
	if c := p.prober.Swap(nil); c != nil && c.expiry.Stop() {
		c.drop()
	}
	p.mu.Lock()
	p.closed = true
	for _, c := range p.ready { // they have nothing to finish
		c.kill()
		c.close()
	}
	for c := range p.used {
		c.kill() // its client was left behind
	}
	p.mu.Unlock()
	p.all.Wait()
}
