package runcmd

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/build"
	"rift/internal/cli/usage"
	"rift/internal/harness/runner"
	"rift/internal/harness/runspec"
	"rift/internal/harness/search/part"
	"rift/internal/harness/search/pick"
	"rift/internal/harness/search/soak"
	"rift/reports"
)

// searchFlags are the flags of a search over seeds.
type searchFlags struct {
	seeds     string
	part      part.Part
	jobs      int
	keepGoing bool
	keep      bool
	giveUp    time.Duration
}

// maxJobs limits parallel simulations. Each uses several hundred megabytes.
const maxJobs = 64

func (o *searchFlags) add(c *cobra.Command) {
	f := c.Flags()
	f.StringVar(&o.seeds, "seeds", "", "search a range of seeds, such as 1..1000, for a failure; without --nemesis or --plan, the seeds pick their faults and workloads")
	f.Var(&o.part, "part", "search one part of --seeds, such as 3/100, for 'rift merge'; implies --keep-going; rerun to resume")
	f.IntVar(&o.jobs, "jobs", 0, "number of simulations to run in parallel (default: one for each core)")
	f.BoolVar(&o.keepGoing, "keep-going", false, "continue the search after a failure, and group the failures by anomaly")
	f.BoolVar(&o.keep, "keep", false, "keep every run directory of a search, even those of valid runs")
	f.DurationVar(&o.giveUp, "give-up", 5*time.Minute, "wall time after which a run in a search is considered hung")
}

func (o searchFlags) check(jobsGiven bool) error {
	switch {
	case jobsGiven && (o.jobs < 1 || o.jobs > maxJobs):
		return usage.Errorf("invalid --jobs %d: must be 1 to %d", o.jobs, maxJobs)
	case !o.part.Whole() && o.seeds == "":
		return usage.Errorf("--part %s needs --seeds with the range for all parts, such as --seeds 1..1000", o.part)
	case o.giveUp <= 0:
		return usage.Errorf("invalid --give-up %s: must be positive", o.giveUp)
	}
	return nil
}

// limits returns the limits of the search's runs.
func (o searchFlags) limits(given *pflag.FlagSet) soak.Limits {
	l := soak.Limits{
		Jobs: cmp.Or(o.jobs, min(soak.DefaultJobs(), maxJobs)), Keep: defaultKeep, Size: math.MaxInt64, Time: o.giveUp,
		DropValid: !o.keep, UntilFailure: !o.keepGoing && (o.part.Whole() || given.Changed("keep-going")),
	}
	if o.keep {
		l.Keep = math.MaxInt
	}
	return l
}

// search runs a range of seeds, and prints the failures.
func (a app) search(c *cobra.Command, o *simFlags, spec runspec.Spec) error {
	s, err := a.newSearch(c, o, spec)
	if err != nil {
		return err
	}
	if s.Record.Kept() {
		if err := s.Lock(); err != nil {
			return err
		}
		defer s.Unlock()
		if err := resumeSearch(s); err != nil {
			return err
		}
	}
	return a.work(c.Context(), s)
}

// searchQuietly runs the search that some flags of rift sim describe, and returns its record.
func (a app) searchQuietly(ctx context.Context, args []string) (*reports.Soak, error) {
	c, o, spec, err := parseSim(args)
	if err != nil {
		return nil, err
	}
	s, err := a.newSearch(c, o, spec)
	if err != nil {
		return nil, err
	}
	progress := soak.NewProgress(io.Discard, io.Discard, s.Record)
	defer progress.End()
	return s.Record, s.Work(ctx, progress)
}

// workloadFlags are the flags that ask for a particular test. Any of them keeps a search to one
// workload.
var workloadFlags = []string{"workload", "nemesis", "plan", "bug", "ops", "consistency-model", "model-arg"}

// newSearch returns the search that the flags describe. spec is their test.
func (a app) newSearch(c *cobra.Command, o *simFlags, spec runspec.Spec) (*soak.Soak, error) {
	seeds, err := soak.ParseSeeds(o.search.seeds)
	p, given := o.search.part, c.Flags().Changed
	switch {
	case err != nil:
		return nil, usage.Errorf("--seeds: %w", err)
	case p.Count > seeds.Len():
		return nil, usage.Errorf("invalid --part %s: there can be at most %d parts with --seeds %s", p, seeds.Len(), o.search.seeds)
	}
	if err := errors.Join(harness.CheckStore(o.store), exportSecrets(spec.System, o.test.Set)); err != nil {
		return nil, err
	}
	series := soak.Series{Seeds: &seeds, Schedule: o.schedule, Series: pick.Series{
		Options: o.test.Options, Workloads: []string{o.test.Workload}, Cluster: history.Simulated,
	}}
	if series.Options.Name = spec.Test.Name; !slices.ContainsFunc(workloadFlags, given) {
		series.Options.Name, series.Workloads = cmp.Or(o.test.Name, "search"), o.workloadsOf(spec.System)
	}
	record := &reports.Soak{
		Version: reports.SoakVersion, Generation: soak.Generation, Name: series.Options.Name, Seeds: seeds.String(), System: o.test.System,
		Wanted: p.Share(seeds.Len()), Flags: givenFlags(c.Flags()), Workloads: series.Workloads,
		Rift: build.Version(), Started: time.Now(), State: reports.SoakRunning,
	}
	s := &soak.Soak{
		Dir: filepath.Join(p.Store(o.store), record.Name), Record: record, Part: p, Log: a.Logger(), Draw: series.Run, Limits: o.search.limits(c.Flags()),
	}
	if p.Whole() {
		return s, nil
	}
	return s, errors.Join(o.nameByContent(record.Flags), os.MkdirAll(s.Dir, 0o755))
}

// workloadsOf returns the workloads of a system that fit the flags.
func (o *simFlags) workloadsOf(s harness.System) []string {
	return slices.DeleteFunc(runspec.WorkloadsOf(s), func(name string) bool {
		one := o.test.Options
		one.Workload = name
		_, err := runspec.New(one)
		return err != nil || runspec.RunsOnEngine(name, one.Engine) != nil
	})
}

// nameByContent replaces the paths in the recorded flags of a part, since they differ between
// machines.
func (o *simFlags) nameByContent(flags map[string]string) error {
	digest := func(content []byte) string { return fmt.Sprintf("sha256:%.6x", sha256.Sum256(content)) }
	if o.test.PlanFile != "" {
		flags["plan"] = digest([]byte(o.test.Plan))
	}
	if o.test.OpsFile != "" {
		flags["ops"] = digest(fmt.Append(nil, o.test.Ops))
	}
	program, err := o.program()
	flags["bin"] = digest(program)
	return err
}

// program returns what defines the nodes: their WebAssembly, or else the program given with --bin,
// or the system file.
func (o *simFlags) program() ([]byte, error) {
	switch t := o.test; {
	case t.Engine != history.Native || t.Program != "":
		return runner.ReadProgram(t.Program)
	case runspec.IsSystemFile(t.System):
		return os.ReadFile(t.System)
	}
	return nil, nil
}

// resumeSearch continues with the record in the directory of a part, if there is one. The seeds
// that did not run to the end run again.
func resumeSearch(s *soak.Soak) error {
	was, err := reports.ReadSoak(s.Dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	}
	if diff := part.NewSettings(was.Rift, was.Flags).Diff(part.NewSettings(s.Record.Rift, s.Record.Flags)); diff != "" {
		return usage.Errorf("%s holds a part of a different search (%s); choose another --name or --store", s.Dir, diff)
	}
	was.Runs = slices.DeleteFunc(was.Runs, func(r reports.SoakRun) bool {
		return !slices.Contains([]reports.SoakOutcome{reports.OutcomeValid, reports.OutcomeInvalid, reports.OutcomeUnknown}, r.Outcome)
	})
	was.State, s.Record = reports.SoakRunning, was
	return s.Save()
}
