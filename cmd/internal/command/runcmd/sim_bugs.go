package runcmd

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
	"rift/harness/sim"
	"rift/internal/cli/usage"
	"rift/internal/harness/runspec"
	"rift/internal/harness/search/bughunt"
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
  rift sim bugs --only stale-read --starts 3 -- --time 10s`,
		Args: cobra.ArbitraryArgs,
		RunE: func(c *cobra.Command, args []string) error {
			o.args = args
			if err := o.check(c.ArgsLenAtDash()); err != nil {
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
	f.IntVar(&o.jobs, "jobs", 1, "number of searches to run in parallel")
	f.DurationVarP(&o.time, "time", "t", 20*time.Second, "duration of the main phase")
	f.DurationVar(&o.within, "within", 0, "stop after this much wall time (0: no limit)")
	f.DurationVar(&o.giveUp, "give-up", 5*time.Minute, "wall time after which a run is considered hung")
	f.StringVar(&o.results, "results", "", "file to save progress to and resume from")
	return c
}

func (o simBugsFlags) check(atDash int) error {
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
		return usage.Errorf("invalid --time %s: must be positive", o.time)
	case o.within < 0:
		return usage.Errorf("invalid --within %s: must be positive, or 0 for no limit", o.within)
	}
	return searchFlags{jobs: o.jobs, giveUp: o.giveUp}.check(true)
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
	hunt := bughunt.Hunt{
		System: o.system, Bugs: bugs, Schedules: o.schedules, Starts: o.starts, Tries: o.bound, Length: o.time,
		Jobs: o.jobs, File: o.results, Store: o.store, Args: append([]string{"--give-up", o.giveUp.String()}, o.args...),
		Progress: a.Err, Search: a.searchQuietly,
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
