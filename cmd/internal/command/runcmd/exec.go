package runcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
	"rift/harness"
	"rift/harness/history"
	"rift/harness/sim"
	"rift/harness/sim/native"
	"rift/internal/base/build"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/usage"
	"rift/internal/search/commands"
	"rift/internal/search/ledger"
	"rift/internal/search/soak"
	"rift/internal/search/soak/part"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runspec"
	"rift/internal/search/trial/suite"
)

// This file has what rift soak and rift sim do differently for a command.

// defaultTestTime is the --time of a soak of a command without a check, if it has no other limit.
const defaultTestTime = "5m"

// The flags that apply to a command, besides those that always do.
var (
	execSoakFlags = []string{"time", "runs", "jobs", "part", "run-time", "keep", "disk-budget", "give-up", "known", "resume", "crash-states", "nemesis"}
	execSimFlags  = []string{"time", "plan", "holds", delaysFlag, onlyFlag, surroundingsFlag, "seeds", "jobs", "keep-going", "keep-all", "give-up"}
)

// build returns the programs of a command, if this machine can simulate them.
func (a app) build(ctx context.Context, c suite.Command) ([]history.Exec, error) {
	programs, err := suite.Build(ctx, c, a.Err)
	if err != nil {
		return nil, err
	}
	if err := native.Able(ctx); err != nil {
		return nil, cmp.Or(a.ReachSimulation(ctx, history.Native), err)
	}
	return programs, nil
}

// survey builds a command, and plans its test.
func (a app) survey(ctx context.Context, c suite.Command, o runspec.Options, limits trial.Limits) (*commands.Subject, *ledger.Command, error) {
	scope, err := commands.ScopeOf(c, o.Nemesis)
	if err != nil {
		return nil, nil, err
	} else if scope != nil {
		o.Nemesis = scope.Kinds
	}
	programs, err := a.build(ctx, c)
	if err != nil {
		return nil, nil, err
	}
	pool := a.Pool(history.Simulated, c.Store, limits)
	defer pool.Close()
	plan, err := commands.Survey(ctx, pool, o, programs)
	if errors.Is(err, trial.ErrTimeout) {
		err = fmt.Errorf("a run without delays took longer than %s; test less at once, or allow more with --time and --give-up", limits.Time)
	}
	if err != nil {
		return plan, nil, err
	}
	plan.Scope = scope
	dir, err := filepath.Abs(c.Dir)
	return plan, &ledger.Command{Args: c.Args, Dir: dir, Check: c.Check}, err
}

// checkCommand is like check, for the soak of a command.
func (a app) checkCommand(c *cobra.Command, o *soakFlags) (err error) {
	o.cluster = history.Simulated
	if err := cmp.Or(command.OnlyFlags(c.Flags(), execSoakFlags...), o.checkLimits(c.Flags())); err != nil {
		return err
	}
	if o.onlyStates && o.command.Check == "" {
		return usage.Errorf("--crash-states needs --check, which examines what a crash of the command has left")
	}
	options := o.test.Options
	options.Fixed.Time = c.Flags().Changed("run-time")
	o.subject, o.surveyed, err = a.survey(c.Context(), *o.command, options, trial.Limits{Jobs: o.jobs, Time: min(o.giveUp, max(cmp.Or(o.time, o.giveUp), time.Minute))})
	return err
}

// simCommandLine runs a command once for each of its programs, or searches its seeds.
func (a app) simCommandLine(c *cobra.Command, o *simFlags, cmd suite.Command) error {
	if err := cmp.Or(command.OnlyFlags(c.Flags(), execSimFlags...), o.test.ReadFiles(), harness.CheckStore(o.store)); err != nil {
		return err
	}
	options := o.test.Options
	if options.Fixed.Time = c.Flags().Changed("time"); !options.Fixed.Time {
		options.Time = runspec.ExecTime
	}
	if !c.Flags().Changed("seed") {
		options.Seed = int64(rand.Uint32())
	}
	if o.search.seeds != "" {
		return a.searchCommand(c, o, cmd, options)
	}
	specs, err := a.specsOf(c.Context(), cmd, options, o)
	for _, s := range specs {
		if err == nil && c.Context().Err() == nil {
			err = a.simulate(c.Context(), a.Runner(history.Simulated, o.store), s, sim.Early{})
		}
	}
	return err
}

// specsOf returns a run for each program of a command. If it has a check but no plan, the seed
// picks one of its crash states.
func (a app) specsOf(ctx context.Context, c suite.Command, o runspec.Options, flags *simFlags) (specs []runspec.Spec, err error) {
	if c.Check != "" && o.Plan == "" {
		plan, _, err := a.survey(ctx, c, o, trial.Limits{Time: trial.Overtime})
		if err != nil {
			return nil, err
		}
		s, err := runspec.FromTest(plan.States.Test(history.Rand(o.Seed, "command/state").IntN(plan.States.Len())), "")
		return []runspec.Spec{s}, err
	}
	around, err := history.ParseSurroundings(flags.surroundings)
	if err != nil {
		return nil, usage.Errorf("--%s: %w", surroundingsFlag, err)
	}
	programs, err := a.build(ctx, c)
	for _, e := range programs {
		var s runspec.Spec
		if e.Only, e.Surroundings = flags.onlyTest, around; err == nil && flags.delays != "" {
			e.Delays, err = parseDelays(flags.delays)
		}
		if o.Exec = &e; err == nil {
			s, err = runspec.New(o)
		}
		specs = append(specs, s)
	}
	return specs, err
}

func parseDelays(text string) (*history.Delays, error) {
	var d history.Delays
	var last string
	text, d.InCode = strings.CutSuffix(text, ",code")
	if _, err := fmt.Sscanf(text, "%d,%d,%s", &d.Skip, &d.Count, &last); err != nil || d.Last.UnmarshalText([]byte(last)) != nil {
		return nil, usage.Errorf("invalid --%s %q: must be two counts and a duration, such as 10,12,1ms", delaysFlag, text)
	}
	return &d, nil
}

// searchCommand runs a command with a range of seeds.
func (a app) searchCommand(c *cobra.Command, o *simFlags, cmd suite.Command, options runspec.Options) error {
	seeds, err := part.ParseSeeds(o.search.seeds)
	if err != nil {
		return usage.Errorf("--seeds: %w", err)
	}
	if cmd.Check != "" || options.Plan != "" {
		return usage.Errorf("--seeds does not apply to a command with a check; `rift soak` tries each of its crash states")
	}
	options.Name = cmp.Or(options.Name, "search")
	plan, surveyed, err := a.survey(c.Context(), cmd, options, trial.Limits{Jobs: o.search.jobs, Time: o.search.giveUp})
	if err != nil {
		return err
	}
	if !plan.Searchable() {
		return usage.Errorf("--seeds needs a single test program, none of whose tests always fails; use `%s`", shell.Rift(append([]string{"soak", "--"}, cmd.Args...)...))
	}
	s := &soak.Soak{Subject: plan, Dir: filepath.Join(o.store, options.Name), Record: &ledger.Soak{
		Version: ledger.Version, Generation: soak.Generation, Name: options.Name, Seeds: seeds.String(), System: shell.Line(cmd.Args), Command: surveyed,
		Wanted: seeds.Len(), Flags: givenFlags(c.Flags()), Rift: build.Version(), Started: time.Now(), State: ledger.Running,
	}}
	s.Log, s.Limits = a.Logger(), o.search.limits(c.Flags())
	s.Pool = a.Pool(history.Simulated, o.store, trial.Limits{Jobs: o.search.jobs, Time: o.search.giveUp, Steady: true})
	defer s.Pool.Close()
	return a.work(c.Context(), s)
}
