package command

import (
	"bytes"
	"cmp"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"rift/cmd/internal/check/promise"
	"rift/harness/history"
	"rift/internal/base/cli/usage"
	"rift/internal/base/textfile"
	"rift/internal/search/trial/runspec"
)

// TestFlags are the flags that describe a test. The commands run, sim, soak and plan share them.
type TestFlags struct {
	runspec.Options
	PlanFile, OpsFile string // --plan and --ops
}

// Add adds the flags to c.
func (t *TestFlags) Add(c *cobra.Command) {
	f := c.Flags()
	f.StringVar(&t.Name, "name", "", "name of the test and of its directory under --store (default: the workload)")
	f.StringVar(&t.System, "system", "node", "system under test: a name from 'rift list', or a system file such as kv.yaml")
	f.StringVar(&t.Program, "bin", "", "node program to use instead of the system's own")
	f.StringVarP(&t.Workload, "workload", "w", "register", "workload for the clients to run; see 'rift list' (default: register, or else the first that the system supports)")
	f.StringSliceVar(&t.Nemesis, "nemesis", nil, "faults to inject, each FAULT or FAULT:TARGET; join targets with + to pick among them, as in kill:leader+minority (default: none)")
	f.StringVar(&t.PlanFile, "plan", "", "file with a fault plan to use instead of --nemesis; see 'rift help plan'")
	f.StringVar(&t.OpsFile, "ops", "", "file of operations to run instead of generated ones, as written by 'rift shrink'")
	f.BoolVar(&t.Swarm, "swarm", false, "inject a random subset of the --nemesis faults, at a random rate; without --nemesis, choose from all faults and also vary the system's options")
	f.BoolVar(&t.KeepQuorum, "keep-quorum", false, "always leave a majority of the nodes running and connected (default: from the system file)")
	f.StringVar(&t.Upgrade, "upgrade", "", "program or image that the upgrade fault switches nodes to")
	f.StringVar(&t.UpgradeFrom, "upgrade-from", "", "older program or image to start the nodes with; they are upgraded during the run, and a soak does that in a third of its runs")
	f.DurationVar(&t.Liveness, "liveness", 0, "at the end of the run, leave faults on a minority of the nodes, and require the rest to complete operations within this time")
	f.StringVar(&t.Promises, promise.ConsistencyModel, "",
		"model to check transactions against, such as serializable (default: the system's, or else the workload's)")
	f.StringToStringVar(&t.Model, "model-arg", nil,
		"guarantees to check, as `name=value`: at-least-once=true (default: from the system file)")
	f.StringVar((*string)(&t.Pace), "pace", "",
		"how long to delay the next generated fault so that the cluster can recover: auto, a duration, or 0s for no delay (default: from the system file, or auto)")
	f.StringVar(&t.Disk, "disk", runspec.AutoDisk, "disk for the nodes' data: auto, host, ext4, xfs, btrfs or strict. The last four lose unsynced writes in a power failure; auto picks ext4 if a fault needs that")
	f.DurationVar(&t.DurableAfter, "durable-after", 0, "time after which a lossy disk persists unsynced writes, like kernel writeback (default: never)")
	f.StringSliceVar(&t.Bugs, "bug", nil, "planted bugs to enable (see 'rift list'); a single bug also sets the default workload and faults")
	f.DurationVarP(&t.Time, "time", "t", 60*time.Second, "duration of the main phase")
	f.DurationVar(&t.OpTimeout, "op-timeout", time.Second, "time after which an operation is indeterminate; a workload or system file may change the default")
	f.IntVarP(&t.Nodes, "nodes", "n", 5, "number of nodes, 1 to 9 (default: 5 for the reference node; for a system file, its nodes field, or 3)")
	f.IntVar(&t.Spares, "spares", 0, "number of extra nodes that membership faults can add to the cluster")
	f.StringVarP(&t.Concurrency, "concurrency", "c", "2n", "number of clients, or clients per node such as 3n; without --plan, a single node gets 4")
	f.Float64Var(&t.Rate, "rate", 0, "total operations per second (0: unlimited)")
	f.DurationVar(&t.Clump, "clump", 0, "with --rate, issue the operations of each such period together, so that they overlap")
	f.Int64Var(&t.Seed, "seed", 0, "seed for faults and operations (default: random, printed at the start)")
	f.StringToStringVar(&t.Set, "set", nil, "workload and system options, as `name=value`: consistency=stale")
	HideDefault(c, "nodes", "workload")
}

// HideDefault keeps help from printing the initial values of flags whose defaults depend on other
// arguments. Their descriptions must state the defaults instead.
func HideDefault(c *cobra.Command, names ...string) {
	for _, name := range names {
		f := c.Flags().Lookup(name)
		if f.DefValue = "0"; f.Value.Type() == "string" { // pflag omits a zero value
			f.DefValue = ""
		}
	}
}

// Spec validates the flags and returns the test that they describe. It reads the files that they
// name, and picks a random seed if none was given.
func (t *TestFlags) Spec(c *cobra.Command) (runspec.Spec, error) {
	if !c.Flags().Changed("seed") {
		t.Seed = int64(rand.Uint32()) // short enough to type
	}
	if err := t.ReadFiles(); err != nil {
		return runspec.Spec{}, err
	}
	if err := TakeSystem(c, &t.System); err != nil {
		return runspec.Spec{}, err
	}
	t.Fixed = Fixed(c.Flags())
	if err := t.FillForSystem(); err != nil {
		return runspec.Spec{}, err
	}
	if !t.Fixed.Time {
		t.Time = max(t.Time, t.FittingTime())
	}
	t.FillForBug()
	o := t.Options
	if t.Swarm && len(t.Nemesis) == 0 {
		cluster, _ := c.Flags().GetString("cluster") // empty for a command without the flag
		o = t.Vary().WithoutUnfit(t.Set, cluster)
	}
	s, err := runspec.New(o)
	s.PlanFile, s.OpsFile = t.PlanFile, t.OpsFile
	// The plan in a run directory must still reproduce its run.
	if err == nil && t.PlanFile != "" && !Has(filepath.Dir(t.PlanFile), history.PlanFile) {
		err = s.CheckQuorum()
	}
	return s, err
}

// ReadFiles reads the plan and the operations, if the flags name files with them.
func (t *TestFlags) ReadFiles() error {
	if t.PlanFile != "" {
		text, err := textfile.ReadFile(t.PlanFile)
		if err != nil {
			return usage.Errorf("--plan: %w", err)
		}
		t.Plan = cmp.Or(string(text), "\n") // an empty file is a plan too
		t.Written = history.PlanDigest(t.Plan)
	}
	if t.OpsFile != "" {
		text, err := textfile.ReadFile(t.OpsFile)
		if err != nil {
			return usage.Errorf("--ops: %w", err)
		}
		if t.Ops, err = history.ReadOps(bytes.NewReader(text)); err != nil {
			return usage.Errorf("--ops: %s: %w", t.OpsFile, err)
		}
	}
	return nil
}

// Fixed returns the options of a test that some flags have set.
func Fixed(flags *pflag.FlagSet) runspec.Fixed {
	set := flags.Changed
	return runspec.Fixed{
		Workload: set("workload"), Time: set("time"), Nodes: set("nodes"), Spares: set("spares"), Clients: set("concurrency"),
		Rate: set("rate"), Clump: set("clump"), OpTimeout: set("op-timeout"), Disk: set("disk"), DurableAfter: set("durable-after"),
		KeepQuorum: set("keep-quorum"),
	}
}

// Alias makes a flag of c also work under another name, such as the one that it was released with.
func Alias(c *cobra.Command, alias, name string) {
	c.Long += fmt.Sprintf("\n\n  --%s is another name for --%s.", alias, name)
	earlier := c.Flags().GetNormalizeFunc()
	c.Flags().SetNormalizeFunc(func(f *pflag.FlagSet, given string) pflag.NormalizedName {
		if given == alias {
			given = name
		}
		return earlier(f, given)
	})
}
