package benchcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
	"rift/cmd/internal/setup/faulttrial"
	"rift/harness"
	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/usage"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
)

// benchFlags are the flags of rift bench.
type benchFlags struct {
	test    runspec.Options
	cluster string
	each    time.Duration
	clients []int
	faults  int
	kinds   []string
	write   string
}

func (a app) benchCommand() *cobra.Command {
	o := benchFlags{test: runspec.Options{Workload: "register", Concurrency: "1", Time: time.Second, OpTimeout: 5 * time.Second}}
	c := &cobra.Command{
		Use:   "bench [SYSTEM]",
		Short: "Measure a system's throughput and latency, or the time to inject faults",
		Long: `Starts a cluster and measures writes and linearizable reads without faults, with
1, 10 and 100 clients. It uses the same client as 'rift run'. Clients and nodes
share this machine's CPUs.

With --faults, it measures the faults instead: how long each kind takes to
inject and to heal, and how much CPU rift itself uses while harmless faults are
active.`,
		Example: "  rift bench\n  rift bench --nodes 3 --each 5s --clients 1,50\n  rift bench --faults 20 --cluster local --kinds kill,wipe",
		Args:    command.OptionalSystem,
		RunE: func(c *cobra.Command, _ []string) error {
			if err := o.check(); err != nil {
				return err
			}
			if err := command.TakeSystem(c, &o.test.System); err != nil {
				return err
			}
			o.test.Fixed = command.Fixed(c.Flags())
			o.test.Fixed.OpTimeout = true
			if err := o.test.FillForSystem(); err != nil {
				return err
			}
			if done, err := a.ReachNodes(c.Context(), o.cluster); done || err != nil {
				return err
			}
			if o.faults > 0 {
				return a.benchFaults(c.Context(), o)
			}
			return a.bench(c.Context(), o)
		},
	}
	f := c.Flags()
	f.StringVar(&o.test.System, "system", "node", "system under test")
	f.StringVar(&o.test.Program, "bin", "", "node program to use instead of the system's own")
	f.IntVarP(&o.test.Nodes, "nodes", "n", 5, "number of nodes")
	f.StringVar(&o.cluster, "cluster", "auto", "where to run the nodes: docker, local, ssh or auto")
	f.DurationVar(&o.each, "each", 5*time.Second, "duration of each measurement")
	f.IntVar(&o.faults, "faults", 0, "measure faults instead, by injecting each kind this many times")
	f.StringSliceVar(&o.kinds, "kinds", nil, "fault kinds to measure with --faults, such as kill,wipe (default: all)")
	f.StringVar(&o.write, "write", "", "file to save the fault measurements to")
	f.IntSliceVar(&o.clients, "clients", []int{1, 10, 100}, "client counts to measure")
	return c
}

func (o benchFlags) check() error {
	if err := command.CheckCluster(o.cluster); err != nil {
		return err
	}
	if o.faults < 0 {
		return usage.Errorf("invalid --faults %d: must not be negative", o.faults)
	}
	if len(o.kinds) > 0 && o.faults == 0 {
		return usage.Errorf("--kinds needs --faults")
	}
	for _, name := range o.kinds {
		if _, err := nemesis.Find(name); err != nil {
			return usage.Errorf("--kinds: %w", err)
		}
	}
	if o.each <= 0 {
		return usage.Errorf("invalid --each %s: must be positive", o.each)
	}
	for _, n := range o.clients {
		if n < 1 || n > runspec.MaxClients {
			return usage.Errorf("invalid --clients %d: must be 1 to %d", n, runspec.MaxClients)
		}
	}
	return nil
}

func (a app) benchFaults(ctx context.Context, o benchFlags) error {
	wanted := faulttrial.Wanted{Times: o.faults}
	for _, k := range nemesis.Kinds {
		if slices.Contains(o.kinds, k.Name) {
			wanted.Kinds = append(wanted.Kinds, k)
		}
	}
	measured, err := faulttrial.Measure(ctx, a.Runner(o.cluster, ""), wanted, o.test.Program)
	if err != nil || o.write == "" {
		return err
	}
	if len(o.kinds) > 0 { // keep the measurements of the other kinds
		older, err := faulttrial.Read(o.write)
		if err != nil {
			return err
		}
		measured = measured.Replace(older)
	}
	return measured.Write(o.write)
}

func (a app) bench(ctx context.Context, o benchFlags) (err error) {
	s, err := runspec.New(o.test)
	if err != nil {
		return err
	}
	r := a.Runner(o.cluster, "")
	r.Sweep(ctx)
	spec, done, err := r.Scratch(ctx, s.System, s.Test)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, done()) }()
	fmt.Fprintf(a.Out, "%s, %s (%s), 100-byte values\n\n", s.System.Name(), plural.Count(s.Test.Nodes, "node"), spec.Hosts.Kind())
	const row = "%-9s %7s %11s %10s %10s %8s\n"
	fmt.Fprintf(a.Out, row, "function", "clients", "per second", "p50", "p99", "not ok")
	return harness.Bench(ctx, spec, o.loads(), func(m harness.Measured) {
		fmt.Fprintf(a.Out, row, m.F, fmt.Sprint(m.Clients), fmt.Sprintf("%.0f", m.PerSecond), millis(m.P50), millis(m.P99), fmt.Sprint(m.NotOK))
	})
}

func (o benchFlags) loads() []harness.Load {
	var all []harness.Load
	for _, f := range []string{"write", "read"} {
		for _, n := range o.clients {
			all = append(all, harness.Load{F: f, Clients: n, Time: o.each})
		}
	}
	return all
}

func millis(d time.Duration) string {
	return fmt.Sprintf("%.2f ms", float64(d)/float64(time.Millisecond))
}
