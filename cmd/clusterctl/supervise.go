package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"rift/internal/base/sched"
	"rift/node"
)

// A supervisor restarts nodes that exited, but were not stopped.
type supervisor struct {
	*app
	config *config

	mu sync.Mutex // guards out
}

// The pause before a restart doubles each time, from minRestartPause to maxRestartPause. After a
// node has run for stableTime, it is minRestartPause again.
const (
	minRestartPause = 500 * time.Millisecond
	maxRestartPause = time.Minute
	stableTime      = time.Minute
	lockPause       = 50 * time.Millisecond // between two tries to get the lock
)

// supervise restarts nodes that exit, until ctx is done or all nodes have been stopped.
func (a *app) supervise(ctx context.Context, c *config, names []string) error {
	for _, part := range c.parts() {
		if _, err := part.program(); err != nil {
			return err
		}
	}
	nodes, err := c.whole().choose(names)
	if err != nil {
		return err
	}
	s := &supervisor{app: a, config: c}
	s.printf("supervising %d nodes; they keep running after clusterctl exits", len(nodes))
	return sched.Each(ctx, len(nodes), func(i int) error { return s.superviseNode(ctx, nodes[i]) })
}

func (s *supervisor) printf(format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	fmt.Fprintf(s.out, format+"\n", args...)
}

// superviseNode restarts a node whenever it ends. It returns when the node was stopped or ctx ends.
func (s *supervisor) superviseNode(ctx context.Context, r replica) error {
	pause := minRestartPause
	for {
		l, err := s.find(r)
		if err != nil {
			return fmt.Errorf("%s: %w", r.alias, err)
		}
		if l != nil {
			began := time.Now()
			err := l.process.wait(ctx)
			l.process.close()
			if err != nil {
				return nil // ctx has ended
			}
			// reap the process, if it is a child of this one
			_, _ = unix.Wait4(l.process.pid, nil, unix.WNOHANG, nil)
			if time.Since(began) > stableTime {
				pause = minRestartPause
			}
		}
		again, err := s.restart(ctx, r, l, pause)
		if err != nil {
			s.printf("%s: %v", r.alias, err)
		}
		if !again {
			return nil
		}
		pause = min(2*pause, maxRestartPause)
	}
}

// find returns the node's process, with the current size of its log, or nil if it does not run.
func (s *supervisor) find(r replica) (*launch, error) {
	p, err := findProcess(r)
	if p == nil || err != nil {
		return nil, err
	}
	l := &launch{replica: r, process: p}
	if info, err := os.Stat(r.logFile()); err == nil {
		l.logged = info.Size()
	}
	return l, nil
}

// restart restarts a node after a pause. It returns false if the node was stopped or removed, or
// ctx has ended. A stopped node has no PID file: stop removes it before it releases the lock.
func (s *supervisor) restart(ctx context.Context, r replica, ended *launch, pause time.Duration) (again bool, err error) {
	c := s.config.partOf(r)
	unlock, err := c.waitForLock(ctx)
	if err != nil {
		return false, nil // ctx has ended
	}
	_, statErr := os.Stat(r.pidFile())
	unlock()
	if errors.Is(statErr, os.ErrNotExist) {
		s.printf("%s: stopped", r.alias)
		return false, nil
	}
	log := ""
	if ended != nil {
		log = ended.logExcerpt()
	}
	if strings.Contains(log, node.ErrRemoved.Error()) {
		s.printf("%s: removed from the cluster", r.alias)
		return false, nil
	}
	s.printf("%s: the node exited; restarting in %s%s", r.alias, pause, log)
	if !sched.Sleep(ctx, pause) {
		return false, nil
	}
	if unlock, err = c.waitForLock(ctx); err != nil {
		return false, nil
	}
	defer unlock()
	if _, err := os.Stat(r.pidFile()); errors.Is(err, os.ErrNotExist) {
		s.printf("%s: stopped", r.alias)
		return false, nil
	}
	if pid, err := r.pid(); pid != 0 || err != nil { // another program has started it
		return true, err
	}
	program, err := c.program()
	if err != nil {
		return true, err
	}
	l, err := r.start(program, c.flagsOf(r))
	if err != nil {
		return true, fmt.Errorf("start: %w", err)
	}
	defer l.process.close()
	s.printf("%s: started as process %d", r.alias, l.process.pid)
	return true, nil
}

// waitForLock waits until no other program starts or stops nodes.
func (c *config) waitForLock(ctx context.Context) (unlock func(), err error) {
	for {
		if unlock, err = lock(c.dataDir); err == nil {
			return unlock, nil
		}
		if !sched.Sleep(ctx, lockPause) {
			return nil, ctx.Err()
		}
	}
}
