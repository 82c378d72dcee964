package runcmd

import (
	"crypto/sha256"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"rift/cmd/internal/campaign/merge"
	"rift/cmd/internal/campaign/part"
	"rift/cmd/internal/campaign/search"
	"rift/cmd/internal/command"
	"rift/cmd/internal/program/build"
	"rift/cmd/internal/run/runner"
	"rift/cmd/internal/run/runspec"
	"rift/harness/history"
	"rift/internal/cli/usage"
)

// searchFlags are the flags of a search over seeds.
type searchFlags struct {
	seeds     string
	part      part.Part
	jobs      int
	keepGoing bool
	keep      bool
	giveUp    time.Duration
	worker    bool
}

// maxJobs limits parallel simulations. Each uses several hundred megabytes.
const maxJobs = 64

func (o *searchFlags) add(c *cobra.Command) {
	f := c.Flags()
	f.StringVar(&o.seeds, "seeds", "", "search a range of seeds, such as 1..1000, for a failure; without --nemesis or --plan, the seeds pick their faults and workloads")
	f.Var(&o.part, "part", "search one part of --seeds, such as 3/100, for 'rift merge'; implies --keep-going; rerun to resume")
	f.IntVar(&o.jobs, "jobs", 1, "number of simulations to run in parallel, each in its own process")
	f.BoolVar(&o.keepGoing, "keep-going", false, "continue the search after a failure, and group the failures by anomaly")
	f.BoolVar(&o.keep, "keep", false, "keep every run directory of a search, not only those of failures")
	f.DurationVar(&o.giveUp, "give-up", 5*time.Minute, "wall time after which a run in a search is considered hung")
	f.BoolVar(&o.worker, "worker", false, "run the seeds read from standard input")
	_ = f.MarkHidden("worker") // the flag exists
}

func (o searchFlags) check() error {
	switch {
	case o.jobs < 1 || o.jobs > maxJobs:
		return usage.Errorf("invalid --jobs %d: must be 1 to %d", o.jobs, maxJobs)
	case !o.part.Whole() && o.seeds == "":
		return usage.Errorf("--part %s needs --seeds with the range for all parts, such as --seeds 1..1000", o.part)
	case o.giveUp <= 0:
		return usage.Errorf("invalid --give-up %s: must be positive", o.giveUp)
	}
	return nil
}

// searchSeeds runs a range of seeds in worker processes and prints the failures.
func (a app) searchSeeds(c *cobra.Command, o simFlags, name string) error {
	seeds, err := search.ParseSeeds(o.search.seeds)
	if err != nil {
		return usage.Errorf("--seeds: %w", err)
	}
	s := search.Search{
		Workers: search.Workers{Args: a.Args, Jobs: o.search.jobs, Wall: o.search.giveUp, Unmodified: o.test.Engine == history.Native},
		Seeds:   seeds, KeepGoing: o.search.keepGoing, Progress: a.Err,
	}
	if !o.search.part.Whole() {
		if s.Journal, err = o.openJournal(c.Flags(), name, seeds); err != nil {
			return err
		}
		defer s.Journal.Close()
		s.KeepGoing = s.KeepGoing || !c.Flags().Changed("keep-going")
	}
	found, err := s.Run(c.Context())
	if err != nil {
		return err
	}
	a.Conclude(found.Verdict())
	return found.Write(a.Out)
}

// openJournal starts or resumes this part of the named search.
func (o simFlags) openJournal(given *pflag.FlagSet, name string, seeds search.Seeds) (*search.Journal, error) {
	p := o.search.part
	if p.Count > seeds.Len() {
		return nil, usage.Errorf("invalid --part %s: there can be at most %d parts with --seeds %s", p, seeds.Len(), o.search.seeds)
	}
	program, err := o.program()
	if err != nil {
		return nil, err
	}
	// Identify files by content, because their paths differ between machines.
	digest := func(content []byte) string { return fmt.Sprintf("sha256:%.6x", sha256.Sum256(content)) }
	flags := givenFlags(given)
	flags["bin"] = digest(program)
	if o.test.PlanFile != "" {
		flags["plan"] = digest([]byte(o.test.Plan))
	}
	if o.test.OpsFile != "" {
		flags["ops"] = digest(fmt.Append(nil, o.test.Ops))
	}
	return search.OpenJournal(p.Store(o.store), search.Header{Name: name, Seeds: seeds, Part: p, Settings: part.NewSettings(build.Version(), flags)})
}

// program returns what defines the nodes: their WebAssembly, or else the program given with --bin,
// or the system file.
func (o simFlags) program() ([]byte, error) {
	switch t := o.test; {
	case t.Engine != history.Native || t.Program != "":
		return runner.ReadProgram(t.Program)
	case runspec.IsSystemFile(t.System):
		return os.ReadFile(t.System)
	}
	return nil, nil
}

func (a app) mergeCommand() *cobra.Command {
	o := merge.Options{Out: a.Out, Progress: a.Err}
	c := &cobra.Command{
		Use:   "merge DIR...",
		Short: "Combine a soak or simulation that was split across machines",
		Long: `Finds the output of 'rift soak --part' or 'rift sim --part' in the given
directories, copies the runs into one results directory, and prints a combined
summary with the failures grouped. It lists missing, unfinished and duplicate
parts, and rejects parts that ran with different flags or builds. The parts are
not modified, so a merge can be repeated.

Exit codes:
  0  all parts finished, no run failed, and at least half of the runs are valid
  1  a run failed
  2  otherwise, or if a seed of a search hung or could not be simulated`,
		Example: `  rift merge store
  rift merge downloads --name night --store merged`,
		RunE: func(c *cobra.Command, dirs []string) error {
			if o.Folders = dirs; len(dirs) == 0 {
				return usage.Errorf("missing DIR: expected one or more directories that contain parts, such as store")
			}
			verdict, err := merge.Run(c.Context(), o)
			a.Conclude(verdict)
			return err
		},
	}
	c.Flags().StringVar(&o.Name, "name", "", "name of the soak or search to merge, if there are several")
	command.StoreFlag(c, &o.Store)
	return c
}
