package runcmd

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
	"rift/harness"
	"rift/harness/history"
	"rift/harness/sim"
	"rift/internal/base/cli/usage"
	"rift/internal/search/bughunt"
	"rift/internal/search/soak"
	"rift/internal/search/soak/part"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runspec"
)

// simBugsFlags are the flags of rift sim bugs.
type simBugsFlags struct {
	system    string
	store     string
	only      []string
	schedules []string
	starts    int
	bound     int64
	jobs      int
	time      time.Duration
	within    time.Duration
	giveUp    time.Duration
	results   string
	args      []string // extra flags for rift sim
}

func (a app) simBugsCommand() *cobra.Command {
	var o simBugsFlags
	c := &cobra.Command{
		Use:   "bugs",
		Short: "Measure how many seeds it takes to find each planted bug",
		Long: `Searches for each planted bug with the workload and faults that should expose
it, as far as the simulation supports them. From each of several starting seeds,
it tries consecutive seeds until a run fails. It prints a Markdown table with
the median number of seeds, virtual time and wall time to the first failure, and
exits with 0 only if every bug was found from every starting seed.

All bugs are tried from the first starting seed, then all from the second, and
so on. When --within expires, the results so far are printed. With --results,
progress is saved to a file, and the same command resumes from there.

Flags after -- are passed to 'rift sim'.`,
		Example: `  rift sim bugs --jobs 2 --within 15m --results store/bugs.jsonl
  rift sim bugs --only stale-read --starts 3 -- --rate 200`,
		Args: cobra.ArbitraryArgs,
		RunE: func(c *cobra.Command, args []string) error {
			o.args = args
			if err := o.check(c.ArgsLenAtDash(), c.Flags().Changed("jobs")); err != nil {
				return err
			}
			return a.simBugs(c.Context(), o)
		},
	}
	f := c.Flags()
	f.StringVar(&o.system, "system", "node", "system under test")
	f.StringVar(&o.store, "store", "store", "results directory for failing runs")
	f.StringSliceVar(&o.only, "only", nil, "search only for these bugs")
	f.StringSliceVar(&o.schedules, "schedule", sim.Schedules, "goroutine schedules to try; each gets its own row")
	f.IntVar(&o.starts, "starts", 10, "number of starting seeds (1, 1001, 2001, ...)")
	f.Int64Var(&o.bound, "bound", 30, "max seeds to try from each starting seed, 1 to 1000")
	f.IntVar(&o.jobs, "jobs", 0, "number of searches to run in parallel (default: one for each core)")
	f.DurationVarP(&o.time, "run-time", "t", runspec.SimTime, "duration of each run's main phase")
	command.Alias(c, "time", "run-time")
	f.DurationVar(&o.within, "within", 0, "stop after this much wall time (0: no limit)")
	f.DurationVar(&o.giveUp, "give-up", 5*time.Minute, "wall time after which a run is considered hung")
	f.StringVar(&o.results, "results", "", "file to save progress to and resume from")
	return c
}

func (o simBugsFlags) check(atDash int, jobsGiven bool) error {
	for _, name := range o.schedules {
		if err := usage.OneOf("--schedule", name, sim.Schedules); err != nil {
			return err
		}
	}
	switch {
	case len(o.args) > 0 && atDash != 0:
		return usage.Errorf("unexpected argument %q: flags for `rift sim` must follow --", o.args[0])
	case o.starts < 1:
		return usage.Errorf("invalid --starts %d: must be at least 1", o.starts)
	case o.bound < 1 || o.bound > bughunt.MaxTries:
		return usage.Errorf("invalid --bound %d: must be 1 to %d", o.bound, bughunt.MaxTries)
	case o.time <= 0:
		return usage.Errorf("invalid --run-time %s: must be positive", o.time)
	case o.within < 0:
		return usage.Errorf("invalid --within %s: must be positive, or 0 for no limit", o.within)
	}
	return searchFlags{jobs: o.jobs, giveUp: o.giveUp}.check(jobsGiven)
}

func (a app) simBugs(ctx context.Context, o simBugsFlags) error {
	system, err := runspec.FindSystem(o.system, "")
	if err != nil {
		return err
	}
	bugs, err := runspec.FindBugs(system, o.only)
	if err != nil {
		return err
	}
	if o.within > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, o.within)
		defer cancel()
	}
	pool := a.Pool(history.Simulated, o.store, trial.Limits{Jobs: o.jobs, Time: o.giveUp, Steady: true})
	defer pool.Close()
	hunt := bughunt.Hunt{
		Bugs: bugs, Schedules: o.schedules, Starts: o.starts, Tries: o.bound, Length: o.time, File: o.results, Pool: pool,
		Search: func(b harness.Bug, schedule string, seeds part.Seeds) (*soak.Soak, error) {
			return a.searchFor(o, b, schedule, seeds)
		},
	}
	attempts, err := hunt.Run(ctx)
	if errors.Is(err, bughunt.ErrFile) {
		return usage.Errorf("--results: %w", err)
	}
	if err != nil {
		return err
	}
	if all := hunt.Write(a.Out, attempts); !all {
		a.Exit = command.ExitUnknown
	}
	return nil
}

// searchFor returns the search for a planted bug, as changed by the flags for rift sim.
func (a app) searchFor(hunt simBugsFlags, b harness.Bug, schedule string, seeds part.Seeds) (*soak.Soak, error) {
	c, o := &cobra.Command{}, new(simFlags)
	o.add(c)
	t := &o.test
	t.System, t.Name, t.Nemesis, t.Plan = hunt.system, b.Name, b.Nemesis, b.Plan
	o.store, o.schedule, o.search.seeds = hunt.store, schedule, seeds.String()
	f := c.Flags() // a search varies what its flags leave open
	if err := errors.Join(f.Set("bug", b.Name), f.Set("workload", b.Workload), f.Set("time", hunt.time.String()), f.Parse(hunt.args)); err != nil {
		return nil, usage.Wrap(err)
	}
	spec, err := o.spec(c)
	if err != nil {
		return nil, err
	}
	return a.newSearch(c, o, spec)
}
