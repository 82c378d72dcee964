package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"rift/internal/base/atomicfile"
	"rift/internal/base/sched"
)

// probeTimeout is the timeout for requests that a node serves locally.
const probeTimeout = time.Second

func (a *app) startCommand() *cobra.Command {
	var timeout time.Duration
	var supervise bool
	c := &cobra.Command{
		Use:   "start [ALIAS...]",
		Short: "Start the nodes, and wait until they are ready",
		Long: `Start launches all nodes in the configuration, or the named ones, and waits until each can serve reads and writes. The
first start founds the cluster on the node named as leader, and the others join. Later, nodes that have data keep it,
and a node that has lost its data joins again. Start founds nothing while a node at a configured address belongs to a
cluster, or accepts connections without responding. The nodes keep running after clusterctl exits.

A node is never started twice. Without names, start only waits for the nodes that are running. It exits with 1 if a named
node is running, or if all nodes are. If a node that it started does not become ready, the error quotes its log.

With --supervise, clusterctl keeps running and restarts nodes that exit without "clusterctl stop". The delay starts at
half a second and doubles each time, up to a minute. An interrupt stops the supervisor, but not the nodes.`,
		Example: `  clusterctl start
  clusterctl start -c config.yaml --timeout 1m
  clusterctl start node3
  clusterctl start --supervise`,
		ValidArgsFunction: a.aliases,
		RunE: a.withConfig(func(c *cobra.Command, config *config, names []string) error {
			ctx, cancel := context.WithTimeout(c.Context(), timeout)
			defer cancel()
			if !supervise {
				return a.startAndWait(ctx, config, names)
			}
			if err := a.startParts(ctx, config, names); err != nil {
				return err
			}
			return a.supervise(c.Context(), config, names)
		}),
	}
	timeoutFlag(c, &timeout, 30*time.Second, "how long to wait for the nodes to become ready")
	c.Flags().BoolVar(&supervise, "supervise", false, "keep running, and restart nodes that exit")
	return c
}

// startAndWait starts the named nodes. Without names, it starts those that do not run, and also
// waits for the others.
func (a *app) startAndWait(ctx context.Context, c *config, names []string) error {
	start := a.start
	if c.sharded() {
		start = a.startDeployment
	}
	running := slices.DeleteFunc(c.whole().replicas, func(r replica) bool { pid, _ := r.pid(); return pid == 0 })
	if err := start(ctx, c, names); err != nil || len(names) > 0 {
		return err
	}
	errs := make([]error, len(running))
	var waiting sync.WaitGroup
	for i, r := range running {
		waiting.Go(func() { errs[i] = c.partOf(r).client(probeTimeout).awaitRunning(ctx, r) })
	}
	waiting.Wait()
	return errors.Join(errs...)
}

// awaitRunning waits until a node that was already running is ready, or has exited.
func (c *client) awaitRunning(ctx context.Context, r replica) error {
	for {
		// The last probe must outlast ctx, to give the node's own reason.
		reason := c.joined(context.WithoutCancel(ctx), r)
		if reason == nil {
			return nil
		}
		if pid, _ := r.pid(); pid == 0 || !sched.Sleep(ctx, readyPause) {
			return fmt.Errorf("%s: was already running, but is not ready: %w\n  see %s", r.alias, reason, r.logFile())
		}
	}
}

// joined is like ready, for a node whose cluster has been founded. A node without data does not
// know that, so its own error would suggest founding another.
func (c *client) joined(ctx context.Context, r replica) error {
	if r.gateway {
		return c.ready(ctx, r)
	}
	status, err := c.status(ctx, r)
	switch {
	case err != nil:
		return err
	case status.Term == 0:
		return errors.New("the node has no data, and waits for the cluster's leader to admit it; a majority of the nodes must be running")
	}
	return c.ready(ctx, r)
}

// startMissing starts those of the nodes that do not run. Unlike start, it returns nil if all run.
func (a *app) startMissing(ctx context.Context, c *config, names []string) error {
	chosen, err := c.choose(names)
	if err != nil {
		return err
	}
	var missing []string
	for _, r := range chosen {
		pid, err := r.pid()
		if err != nil {
			return err
		}
		if pid == 0 {
			missing = append(missing, r.alias)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	return a.start(ctx, c, missing)
}

func (a *app) start(ctx context.Context, c *config, names []string) error {
	program, err := c.program()
	if err != nil {
		return err
	}
	if err := c.checkClientCertificate(); err != nil {
		return err
	}
	if err := atomicfile.MkdirAll(c.dataDir, 0o755); err != nil {
		return fmt.Errorf("create data_dir: %w", err)
	}
	unlock, err := lock(c.dataDir)
	if err != nil {
		return err
	}
	defer unlock()
	nodes, err := a.notRunning(c, names)
	if err != nil {
		return err
	}
	var errs []error
	for _, r := range nodes {
		errs = append(errs, r.checkAddresses())
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	if c.deployment != nil {
		if err := c.deployment.makeJoinToken(); err != nil {
			return err
		}
	}
	if c.sharded() {
		return a.launch(ctx, c, program, nodes)
	}
	isNew, err := c.isNew(ctx)
	if err != nil {
		return err
	}
	if isNew {
		if nodes, err = a.startFounder(ctx, c, program, nodes); err != nil {
			return err
		}
	}
	if err := errors.Join(c.markFounded(), c.markDeployment()); err != nil {
		return err
	}
	return a.launch(ctx, c, program, nodes)
}

// startFounder founds a new cluster on the configured leader, which it starts if that is among the
// nodes. It returns the other nodes.
func (a *app) startFounder(ctx context.Context, c *config, program string, nodes []replica) (others []replica, err error) {
	founder, client := c.founder(), c.client(probeTimeout)
	if !slices.Contains(nodes, founder) {
		if err := c.foundIfWaiting(ctx, client); err != nil {
			return nil, fmt.Errorf("there is no cluster to join yet: also start %s, which founds it (%w)", c.leader, err)
		}
		return nodes, nil
	}
	l, err := founder.start(program, c.flagsOf(founder))
	if err != nil {
		return nil, fmt.Errorf("%s: start: %w", founder.alias, err)
	}
	fmt.Fprintf(a.out, "%s: started as process %d\n", founder.alias, l.process.pid)
	err = l.await(ctx, func() error {
		if err := c.foundIfWaiting(ctx, client); err != nil {
			return err
		}
		return client.ready(ctx, founder)
	})
	if err != nil {
		return nil, err
	}
	fmt.Fprintf(a.out, "%s: ready at %s://%s\n", founder.alias, client.scheme, founder.http)
	return slices.DeleteFunc(nodes, func(r replica) bool { return r == founder }), nil
}

// notRunning returns those of the named nodes that do not run, the leader first. It returns an
// error if a named node runs, or if all nodes run.
func (a *app) notRunning(c *config, names []string) ([]replica, error) {
	chosen, err := c.choose(names)
	if err != nil {
		return nil, err
	}
	var missing []replica
	var running []error
	for _, r := range chosen {
		pid, err := r.pid()
		switch {
		case err != nil:
			return nil, err
		case pid == 0 && r.alias == c.leader:
			missing = slices.Insert(missing, 0, r)
		case pid == 0:
			missing = append(missing, r)
		default:
			running = append(running, fmt.Errorf("%s: already running as process %d", r.alias, pid))
		}
	}
	if len(running) > 0 && (len(names) > 0 || len(missing) == 0) {
		return nil, errors.Join(running...)
	}
	for _, r := range running {
		fmt.Fprintln(a.out, r)
	}
	return missing, nil
}

// launch starts nodes, and waits until all are ready or have failed.
func (a *app) launch(ctx context.Context, c *config, program string, nodes []replica) error {
	client := c.client(probeTimeout)
	errs := make([]error, len(nodes))
	var waiting sync.WaitGroup
	for i, r := range nodes {
		l, err := r.start(program, c.flagsOf(r))
		if err != nil {
			errs[i] = fmt.Errorf("%s: start: %w", r.alias, err)
			continue
		}
		fmt.Fprintf(a.out, "%s: started as process %d\n", r.alias, l.process.pid)
		waiting.Go(func() { errs[i] = l.await(ctx, func() error { return client.joined(ctx, r) }) })
	}
	waiting.Wait()
	for i, r := range nodes {
		if errs[i] == nil {
			fmt.Fprintf(a.out, "%s: ready at %s://%s\n", r.alias, client.scheme, r.http)
		}
	}
	return errors.Join(errs...)
}

// flagsOf returns the flags of a node, except those for its alias, addresses and data.
func (c *config) flagsOf(r replica) []string {
	flags := slices.Clone(c.flags)
	if c.deployment != nil { // first, so that the configuration can name another file
		flags = slices.Insert(flags, 0, "-join-token-file", c.deployment.joinTokenFile())
	}
	if c.caFile != "" {
		flags = append(flags, "-cert-file", c.certFile, "-key-file", c.keyFile, "-peer-ca-file", c.caFile)
	}
	if c.clientCAFile != "" {
		flags = append(flags, "-client-ca-file", c.clientCAFile)
	}
	if join := c.joinFrom(r); len(join) > 0 && !r.gateway {
		flags = append(flags, "-join", strings.Join(join, ","))
	}
	return flags
}

// joinFrom returns the addresses at which a node asks to join, the leader of the configuration
// first. That node has none while the cluster is new, since the others do not run yet.
func (c *config) joinFrom(r replica) []string {
	if r.alias == c.leader && !c.isMarked() {
		return nil
	}
	var addresses []string
	for _, other := range c.replicas {
		switch {
		case other.alias == r.alias:
		case other.alias == c.leader:
			addresses = slices.Insert(addresses, 0, other.http)
		default:
			addresses = append(addresses, other.http)
		}
	}
	return addresses
}
