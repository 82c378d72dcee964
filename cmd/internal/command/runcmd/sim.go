package runcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rift/cmd/internal/campaign/search"
	"rift/cmd/internal/campaign/soak"
	"rift/cmd/internal/command"
	"rift/cmd/internal/repro/replay"
	"rift/cmd/internal/run/runner"
	"rift/cmd/internal/run/runspec"
	"rift/harness/history"
	"rift/harness/sim"
	"rift/harness/sim/native"
	"rift/internal/cli/usage"
)

// engineHelp describes --engine.
const engineHelp = "how simulated nodes run: native (unmodified programs), wasm (the reference node as WebAssembly), or auto"

// simFlags are the flags of rift sim.
type simFlags struct {
	test     command.TestFlags
	schedule string
	from     string
	soak     string // the directory of the soak that the run belongs to
	store    string
	search   searchFlags
	// those that a search picks from; nil if the flags imply one
	workloads []string
}

func (a app) simCommand() *cobra.Command {
	var o simFlags
	c := &cobra.Command{
		Use:   "sim [SYSTEM]",
		Short: "Run a test in the deterministic simulation",
		Long: `Runs a test like 'rift run', with the same workloads, faults and checkers, but
in a simulation: in virtual time, with a simulated network and disks. The same
seed produces the same bytes under any load. It does not need root.

A system file runs its unmodified programs, one thread at a time, on Linux for
x86-64 (--engine native). The reference node runs as WebAssembly by default,
which is faster and works on any machine (--engine wasm).

Faults of native: ` + strings.Join(native.Kinds(), ", ") + `, and those of the system file.

Faults of wasm: ` + strings.Join(sim.Kinds(), ", ") + `.`,
		Example: `  rift sim kv.yaml --seeds 1..100
  rift sim --seed 42 --nemesis kill,partition,pause
  rift sim --bug stale-read --time 20s --seed 1
  rift sim --seeds 1..100000 --part 3/100`,
		Args: command.OptionalSystem,
		RunE: func(c *cobra.Command, _ []string) error { return a.sim(c, o) },
	}
	o.test.Add(c)
	o.search.add(c)
	f := c.Flags()
	f.StringVar(&o.schedule, "schedule", sim.Schedules[0], "goroutine scheduling of WebAssembly nodes: seeded (random, from the seed) or fifo")
	f.StringVar(&o.test.Engine, "engine", runspec.Engines[0], engineHelp)
	f.StringVar(&o.from, "from", "", "run directory of a test on real nodes, to try to reproduce with the same faults")
	f.StringVar(&o.soak, soak.RecordFlag, "", "directory of the soak whose failures need not be repeated")
	_ = f.MarkHidden(soak.RecordFlag) // the flag exists
	command.StoreFlag(c, &o.store)
	for name, value := range simDefaults {
		f.Lookup(name).DefValue = value
		_ = f.Set(name, value) // the value is valid
		f.Lookup(name).Changed = false
	}
	f.Lookup("bin").Usage = "node program to use; for WebAssembly nodes, instead of node.wasm"
	c.AddCommand(a.simBugsCommand())
	return c
}

func (a app) sim(c *cobra.Command, o simFlags) error {
	ctx, r := c.Context(), a.Runner("", o.search.part.Store(o.store))
	if o.from != "" {
		if !o.search.part.Whole() {
			return usage.Errorf("--from and --part cannot be used together")
		}
		if err := command.CheckRunDir(o.from); err != nil {
			return err
		}
		verdict, err := replay.InSimulation(ctx, r, o.from, o.test.Options)
		if err == nil {
			a.Conclude(verdict)
		}
		return err
	}
	if err := command.TakeSystem(c, &o.test.System); err != nil {
		return err
	}
	if err := errors.Join(o.search.check(), o.fill()); err != nil {
		return err
	}
	spec, err := o.spec(c)
	switch given := c.Flags().Changed; {
	case err != nil:
		return err
	case o.search.worker:
		return search.SeedRuns{
			Options: o.test.Options, Workloads: o.workloads, Schedule: o.schedule, KeepAll: o.search.keep, Runner: r, Given: given,
		}.Work(ctx, os.Stdin, a.Out)
	case o.search.seeds != "":
		return a.searchSeeds(c, o, spec.Test.Name)
	}
	if spec.Test.Engine != history.Native {
		spec.Test.Schedule = o.schedule
	}
	r.Store = o.store
	if o.soak != "" {
		r.Seen = soak.Seen(o.soak)
	}
	return a.simulate(ctx, r, spec)
}

// fill validates --schedule and applies the simulation's defaults. A search without --nemesis or
// --plan implies --swarm.
func (o *simFlags) fill() error {
	if err := usage.OneOf("--schedule", o.schedule, sim.Schedules); err != nil {
		return err
	}
	if (o.search.seeds != "" || o.search.worker) && len(o.test.Nemesis) == 0 && o.test.PlanFile == "" {
		o.test.Swarm = true
	}
	return o.test.FillForSimulation()
}

// workloadFlags are the flags that ask for a particular test. Any of them keeps a search to one
// workload.
var workloadFlags = []string{"workload", "nemesis", "plan", "bug", "ops", "consistency-model", "model-arg"}

// spec validates the flags, and returns their test. For a search, it also lists the workloads.
func (o *simFlags) spec(c *cobra.Command) (runspec.Spec, error) {
	spec, err := o.test.Spec(c)
	if err != nil || o.search.seeds == "" && !o.search.worker || slices.ContainsFunc(workloadFlags, c.Flags().Changed) {
		return spec, err
	}
	if !o.search.part.Whole() { // its runs must be next to its journal
		o.test.Name = cmp.Or(o.test.Name, "search")
		spec.Test.Name = o.test.Name
	}
	o.workloads = slices.DeleteFunc(runspec.WorkloadsOf(spec.System), func(name string) bool {
		one := o.test.Options
		one.Workload = name
		_, err := runspec.New(one)
		return err != nil || runspec.RunsOnEngine(name, one.Engine) != nil
	})
	return spec, nil
}

// simulate runs one simulated test. It prints a notice if loading the node program takes long.
func (a app) simulate(ctx context.Context, r runner.Runner, s runspec.Spec) error {
	printed := make(chan struct{})
	late := time.AfterFunc(2*time.Second, func() {
		defer close(printed)
		fmt.Fprintln(a.Err, "rift: loading the simulated node; after a new build, this takes about 10 s of CPU time")
	})
	program, err := runner.LoadProgram(ctx, s.Test.Engine, s.Program)
	if !late.Stop() {
		<-printed
	}
	if err != nil {
		return err
	}
	defer program.Close(context.WithoutCancel(ctx))
	made, err := r.Simulate(ctx, s, program, sim.Early{})
	if err != nil {
		return err
	}
	a.Conclude(made.Report.Verdict)
	return nil
}

// simDefaults are the flag defaults that differ for simulated runs.
var simDefaults = map[string]string{
	"time": runspec.SimTime.String(), "rate": fmt.Sprint(runspec.SimRate), "concurrency": runspec.SimConcurrency, "bin": "",
}
