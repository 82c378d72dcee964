package runcmd

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"rift/cmd/internal/command"
	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/build"
	"rift/internal/base/cli/usage"
	"rift/internal/search/soak"
	"rift/internal/search/soak/part"
	"rift/internal/search/stores"
	"rift/internal/search/stores/pick"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runner"
	"rift/internal/search/trial/runspec"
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

func (o *searchFlags) add(c *cobra.Command) {
	f := c.Flags()
	f.StringVar(&o.seeds, "seeds", "", "search a range of seeds, such as 1..1000, for a failure; without --nemesis or --plan, the seeds pick their faults and workloads")
	f.Var(&o.part, "part", "search one part of --seeds, such as 3/100, for 'rift merge'; implies --keep-going; rerun to resume")
	f.IntVar(&o.jobs, "jobs", 0, "number of simulations to run in parallel (default: one for each core)")
	f.BoolVar(&o.keepGoing, "keep-going", false, "continue the search after a failure, and group the failures by anomaly")
	f.BoolVar(&o.keep, "keep-all", false, "keep every run directory of a search, even those of valid runs")
	command.Alias(c, "keep", "keep-all")
	f.DurationVar(&o.giveUp, "give-up", 5*time.Minute, "wall time after which a run in a search is considered hung")
}

func (o searchFlags) check(jobsGiven bool) error {
	switch {
	case jobsGiven && (o.jobs < 1 || o.jobs > trial.MaxJobs):
		return usage.Errorf("invalid --jobs %d: must be 1 to %d", o.jobs, trial.MaxJobs)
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
		Keep: defaultKeep, Size: math.MaxInt64,
		DropValid: !o.keep, UntilFailure: !o.keepGoing && (o.part.Whole() || given.Changed("keep-going")),
	}
	if o.keep {
		l.Keep, l.KeepValid = math.MaxInt, true
	}
	return l
}

// search runs a range of seeds, and prints the failures.
func (a app) search(c *cobra.Command, o *simFlags, spec runspec.Spec) error {
	s, err := a.newSearch(c, o, spec)
	if err != nil {
		return err
	}
	s.Pool = a.Pool(history.Simulated, o.store, trial.Limits{Jobs: o.search.jobs, Time: o.search.giveUp, Steady: true})
	defer s.Pool.Close()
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

// workloadFlags are the flags that ask for a particular test. Any of them keeps a search to one
// workload.
var workloadFlags = []string{"workload", "nemesis", "plan", "bug", "ops", "consistency-model", "model-arg"}

// newSearch returns the search that the flags describe. spec is their test.
func (a app) newSearch(c *cobra.Command, o *simFlags, spec runspec.Spec) (*soak.Soak, error) {
	seeds, err := part.ParseSeeds(o.search.seeds)
	p := o.search.part
	switch {
	case err != nil:
		return nil, usage.Errorf("--seeds: %w", err)
	case p.Count > seeds.Len():
		return nil, usage.Errorf("invalid --part %s: there can be at most %d parts with --seeds %s", p, seeds.Len(), o.search.seeds)
	}
	series := stores.Series{Seeds: &seeds, Schedule: o.schedule, Series: pick.Series{Options: o.test.Options, Cluster: history.Simulated}}
	if series.Options.Name = cmp.Or(o.test.Name, "search"); slices.ContainsFunc(workloadFlags, c.Flags().Changed) {
		series.Options.Name, series.Workloads = spec.Test.Name, []string{o.test.Workload}
	}
	if err := errors.Join(harness.CheckStore(o.store), series.PrepareSearch(spec.System)); err != nil {
		return nil, err
	}
	record := &reports.Soak{
		Version: reports.SoakVersion, Generation: soak.Generation, Name: series.Options.Name, Seeds: seeds.String(), System: o.test.System,
		Wanted: p.Share(seeds.Len()), Flags: givenFlags(c.Flags()),
		Rift: build.Version(), Started: time.Now(), State: reports.SoakRunning,
	}
	s := &soak.Soak{Subject: stores.New(series, a.Err), Dir: filepath.Join(p.Store(o.store), record.Name), Record: record, Part: p}
	if s.Log, s.Limits = a.Logger(), o.search.limits(c.Flags()); p.Whole() {
		return s, nil
	}
	return s, errors.Join(o.nameByContent(record.Flags), os.MkdirAll(s.Dir, 0o755))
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
	was.State, s.Record = reports.SoakRunning, was
	return nil
}
