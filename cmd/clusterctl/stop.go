package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"
)

// killTimeout is the max time for a process to exit after SIGKILL.
const killTimeout = 10 * time.Second

func (a *app) stopCommand() *cobra.Command {
	var timeout time.Duration
	c := &cobra.Command{
		Use:   "stop [ALIAS...]",
		Short: "Stop the nodes",
		Long: `Stop shuts down all nodes in the configuration, or the named ones: first the followers, then the leader. Each gets
SIGTERM, and SIGKILL if it does not exit in time. Only nodes started by "clusterctl start" are stopped. Data and logs
are kept.`,
		Example: `  clusterctl stop
  clusterctl stop node2 node3
  clusterctl stop --timeout 5s`,
		ValidArgsFunction: a.aliases,
		RunE: a.withConfig(func(c *cobra.Command, config *config, names []string) error {
			return a.stopParts(c.Context(), config, names, timeout)
		}),
	}
	timeoutFlag(c, &timeout, 20*time.Second, "how long to wait for the followers, and then for the leader, to shut down")
	return c
}

func (a *app) stop(ctx context.Context, c *config, names []string, timeout time.Duration) error {
	chosen, err := c.choose(names)
	if err != nil {
		return err
	}
	unlock, err := lock(c.dataDir)
	if errors.Is(err, os.ErrNotExist) {
		fmt.Fprintln(a.out, "no node was ever started")
		return nil
	}
	if err != nil {
		return err
	}
	defer unlock()
	leader := cmp.Or(currentLeader(c.survey(ctx)), c.leader)
	isLeader := func(r replica) bool { return r.alias == leader }
	followers := slices.DeleteFunc(slices.Clone(chosen), isLeader)
	leaders := slices.DeleteFunc(chosen, func(r replica) bool { return !isLeader(r) })
	return errors.Join(a.stopAll(ctx, followers, timeout), a.stopAll(ctx, leaders, timeout))
}

// stopAll stops nodes concurrently.
func (a *app) stopAll(ctx context.Context, nodes []replica, timeout time.Duration) error {
	outcomes, errs := make([]string, len(nodes)), make([]error, len(nodes))
	var stopping sync.WaitGroup
	for i, r := range nodes {
		stopping.Go(func() { outcomes[i], errs[i] = r.stop(ctx, timeout) })
	}
	stopping.Wait()
	for i, r := range nodes {
		if errs[i] != nil {
			errs[i] = fmt.Errorf("%s: %w", r.alias, errs[i])
			continue
		}
		fmt.Fprintf(a.out, "%s: %s\n", r.alias, outcomes[i])
	}
	return errors.Join(errs...)
}

// stop ends the node's process and removes its PID file. It returns the outcome as text.
func (r replica) stop(ctx context.Context, timeout time.Duration) (string, error) {
	p, err := findProcess(r)
	if err != nil {
		return "", err
	}
	outcome := "was not running"
	if p != nil {
		defer p.close()
		if outcome, err = p.terminate(ctx, timeout); err != nil {
			return "", err
		}
	}
	if err := os.Remove(r.pidFile()); err != nil && !errors.Is(err, os.ErrNotExist) {
		return "", fmt.Errorf("remove the PID file: %w", err)
	}
	return outcome, nil
}

// terminate ends a process with SIGTERM, or after the timeout with SIGKILL.
func (p *process) terminate(ctx context.Context, timeout time.Duration) (string, error) {
	if err := p.signal(unix.SIGTERM); err != nil {
		return "", err
	}
	terminating, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := p.wait(terminating)
	if err == nil {
		return fmt.Sprintf("stopped (process %d)", p.pid), nil
	}
	if ctx.Err() != nil || !errors.Is(err, context.DeadlineExceeded) {
		return "", fmt.Errorf("wait for process %d after SIGTERM: %w", p.pid, err)
	}
	if err := p.signal(unix.SIGKILL); err != nil {
		return "", err
	}
	killed, cancel := context.WithTimeout(ctx, killTimeout)
	defer cancel()
	if err := p.wait(killed); err != nil {
		return "", fmt.Errorf("wait for process %d after SIGKILL: %w", p.pid, err)
	}
	return fmt.Sprintf("killed, since it did not exit within %s (process %d)", timeout, p.pid), nil
}
