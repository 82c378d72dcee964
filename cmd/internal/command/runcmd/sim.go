package runcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"rift/cmd/internal/command"
	"rift/harness/history"
	"rift/harness/sim"
	"rift/harness/sim/native"
	"rift/internal/base/cli/usage"
	"rift/internal/search/replay"
	"rift/internal/search/trial"
	"rift/internal/search/trial/rerun"
	"rift/internal/search/trial/runner"
	"rift/internal/search/trial/runspec"
)

// engineHelp describes --engine.
const engineHelp = "how simulated nodes run: native (unmodified programs), wasm (the reference node as WebAssembly), or auto"

// dateHelp describes --date.
const dateHelp = "when the simulated clocks of unmodified programs begin, such as 2030-06-15T14:00:00Z (default: $" + runspec.DateVariable + ", or " + runspec.DefaultDay + ")"

// These hidden flags are in the command lines that stored runs of earlier releases show.
const (
	knownPointsFlag  = "known-points"
	delaysFlag       = "delays"
	onlyFlag         = "only-test"
	surroundingsFlag = "surroundings"
)

// simFlags are the flags of rift sim. rift run has all but from and search.
type simFlags struct {
	test         command.TestFlags
	schedule     string
	from         string
	points       string // a file with the test's known crash points
	delays       string // see history.Delays
	onlyTest     string // see history.Exec
	surroundings string // likewise
	check        string
	store        string
	search       searchFlags
}

func (a app) simCommand() *cobra.Command {
	var o simFlags
	c := &cobra.Command{
		Use:   "sim [SYSTEM | -- COMMAND]",
		Short: "Run one test of your choice in the simulation, where it repeats exactly",
		Long: `Runs a test like 'rift run --cluster sim': in virtual time, with a simulated
network and disks. The same seed produces the same bytes under any load. It does
not need root.

--seeds repeats a test until it fails, which suits a bug that you suspect. To look
for bugs that you do not know of, use 'rift soak'.

A system file runs its unmodified programs, one thread at a time, on Linux for
x86-64 (--engine native). The reference node runs as WebAssembly by default,
which is faster and works on any machine (--engine wasm).

A command after -- runs once, with the schedule of its seed. With --check, the
seed picks one of its crash states, unless there is a --plan.

Faults of native: ` + strings.Join(native.Kinds(), ", ") + `, and those of the system file.

Faults of wasm: ` + strings.Join(sim.Kinds(), ", ") + `.`,
		Example: `  rift sim kv.yaml --seeds 1..100
  rift sim --seed 7 -- go test ./cache
  rift sim --seed 42 --nemesis kill,partition,pause
  rift sim --bug stale-read --time 20s --seed 1
  rift sim --seeds 1..100000 --part 3/100`,
		Args: command.SystemOrCommand,
		RunE: func(c *cobra.Command, _ []string) error {
			if rerun.IsGiven(c.Flags()) {
				return a.rerun(c, &o, history.Simulated)
			}
			if o.from != "" && !o.search.part.Whole() {
				return usage.Errorf("--from and --part cannot be used together")
			}
			if err := o.search.check(c.Flags().Changed("jobs")); err != nil {
				return err
			}
			switch cmd, err := command.TakeCommand(c, o.store); {
			case err != nil:
				return err
			case cmd != nil:
				return a.simCommandLine(c, &o, *cmd)
			}
			return a.sim(c, &o)
		},
	}
	o.add(c)
	c.AddCommand(a.simBugsCommand())
	return c
}

func (o *simFlags) add(c *cobra.Command) {
	o.addTest(c)
	o.search.add(c)
	c.Flags().StringVar(&o.from, "from", "", "run directory of a test on real nodes, to try to reproduce with the same faults")
	command.CheckFlag(c, &o.check)
	c.Flags().StringVar(&o.delays, delaysFlag, "", "which of a command's holds take effect, and the longest time of the last")
	c.Flags().StringVar(&o.onlyTest, onlyFlag, "", "the only one of a command's tests that runs")
	c.Flags().StringVar(&o.surroundings, surroundingsFlag, "", "a command's time of day, its time zone, and its order of files, tests and ports")
	_ = errors.Join(c.Flags().MarkHidden(delaysFlag), c.Flags().MarkHidden(onlyFlag), c.Flags().MarkHidden(surroundingsFlag)) // they exist
	command.Alias(c, "run-time", "time")
	useSimDefaults(c.Flags())
}

// addTest adds the flags of a single test.
func (o *simFlags) addTest(c *cobra.Command) {
	o.test.Add(c)
	f := c.Flags()
	f.StringVar(&o.schedule, "schedule", sim.Schedules[0], "goroutine scheduling of WebAssembly nodes: seeded (random, from the seed) or fifo")
	f.StringVar(&o.test.Engine, "engine", runspec.Engines[0], engineHelp)
	f.Var(&o.test.Date, "date", dateHelp)
	f.StringSliceVar(&o.test.Holds, "holds", nil, "`functions` in which unmodified programs' threads are held to expose races, or all, or none (default: the seed decides)")
	f.StringVar(&o.points, knownPointsFlag, "", "file with the crash points that a soak had tried before this run")
	_ = f.MarkHidden(knownPointsFlag) // the flag exists
	f.Lookup("bin").Usage = "node program to use instead of the system's own; for WebAssembly nodes, instead of node.wasm"
	command.StoreFlag(c, &o.store)
	rerun.AddFlags(f)
}

// useSimDefaults changes the defaults that differ for simulated runs.
func useSimDefaults(flags *pflag.FlagSet) {
	for name, value := range map[string]string{
		"time": runspec.SimTime.String(), "rate": fmt.Sprint(runspec.SimRate), "concurrency": runspec.SimConcurrency,
	} {
		if f := flags.Lookup(name); !f.Changed {
			f.DefValue = value
			_ = f.Value.Set(value) // the value is valid
		}
	}
}

func (a app) sim(c *cobra.Command, o *simFlags) error {
	ctx := c.Context()
	if o.from != "" {
		return a.simulateFrom(ctx, o)
	}
	spec, err := o.spec(c)
	if err == nil {
		err = a.reachEngine(ctx, spec.Test.Engine)
	}
	switch {
	case err != nil:
		return err
	case o.search.seeds != "":
		return a.search(c, o, spec)
	}
	return a.simulate(ctx, a.Runner(history.Simulated, o.store), spec, sim.Early{})
}

// simulateFrom tries to reproduce a run on real nodes.
func (a app) simulateFrom(ctx context.Context, o *simFlags) error {
	if err := command.CheckRunDir(o.from); err != nil {
		return err
	}
	pool := a.Pool(history.Simulated, o.store, trial.Limits{Jobs: o.search.jobs})
	defer pool.Close()
	verdict, err := replay.InSimulation(ctx, pool, o.from, o.test.Options)
	if err == nil {
		a.Conclude(verdict)
	}
	return err
}

// reachEngine is like [command.App.ReachSimulation], but also returns an error if this platform
// lacks the engine. Otherwise, a search or a soak would only find that out in each of its runs.
func (a app) reachEngine(ctx context.Context, engine string) error {
	if engine != history.Native || runtime.GOOS == "linux" && runtime.GOARCH == "amd64" {
		return a.ReachSimulation(ctx, engine)
	}
	return native.Able(ctx)
}

// spec validates the flags, applies the simulation's defaults, and returns the test. A search
// without --nemesis or --plan implies --swarm.
func (o *simFlags) spec(c *cobra.Command) (spec runspec.Spec, err error) {
	if err := command.TakeSystem(c, &o.test.System); err != nil {
		return spec, err
	}
	if o.search.seeds != "" && len(o.test.Nemesis) == 0 && o.test.PlanFile == "" && o.test.Plan == "" {
		o.test.Swarm = true
	}
	err = errors.Join(usage.OneOf("--schedule", o.schedule, sim.Schedules), o.readPoints())
	if err := cmp.Or(err, o.test.FillForSimulation()); err != nil {
		return spec, err
	}
	if spec, err = o.test.Spec(c); spec.Test.Engine != history.Native {
		spec.Test.Schedule = o.schedule
	}
	return spec, err
}

// readPoints reads the test's known crash points, if a file is given.
func (o *simFlags) readPoints() error {
	if o.points == "" {
		return nil
	}
	text, err := os.ReadFile(o.points)
	if err == nil {
		err = json.Unmarshal(text, &o.test.KnownPoints)
	}
	if err != nil {
		return usage.Errorf("--%s %s: %w", knownPointsFlag, o.points, err)
	}
	return nil
}

// simulate runs one simulated test. It prints a notice if loading the node program takes long.
func (a app) simulate(ctx context.Context, r runner.Runner, s runspec.Spec, early sim.Early) error {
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
	made, err := r.Simulate(ctx, s, program, early)
	if err != nil {
		return err
	}
	a.Conclude(made.Report.Verdict)
	return nil
}
