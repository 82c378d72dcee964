package runcmd

import (
	"context"
	"fmt"
	"time"

	"github.com/docker/go-units"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"rift/cmd/internal/command"
	"rift/cmd/internal/program/emulator"
	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/cli/usage"
	"rift/internal/search/ledger"
	"rift/internal/search/soak"
	"rift/internal/search/soak/part"
	"rift/internal/search/stores"
	"rift/internal/search/stores/pick"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runspec"
	"rift/internal/search/trial/suite"
	"rift/reports"
)

// soakFlags are the flags of rift soak.
type soakFlags struct {
	engine     string
	test       command.TestFlags // shared by all runs
	workloads  []string
	time       time.Duration // for the whole soak
	runs       int
	jobs       int
	part       part.Part
	cluster    string
	hosts      []string
	namespace  history.Namespace
	store      string
	keep       int
	budget     string
	maxBytes   int64 // budget, parsed
	giveUp     time.Duration
	resume     bool
	gate       bool
	onlyStates bool
	base       string
	known      string        // the path of a file
	listed     []string      // its failures
	series     stores.Series // what check has made of the flags
	subject    soak.Subject
	pool       *trial.Pool // in which the store has started already; may be nil

	onlyReal    bool   // a resumed soak did not begin with both real and simulated nodes
	failedStart string // why the store did not start in the simulation
	lacksDisk   bool   // see [stores.Series]

	checkScript string          // --check
	command     *suite.Command  // nil unless the soak tests one
	surveyed    *ledger.Command // its record
}

// defaultSoakTime is the --time of a soak that has no other limit.
const defaultSoakTime = "1h"

// defaultKeep is how many recent runs without a violation are kept in full.
const defaultKeep = 20

// sharedFlags are the flags of rift run that apply to every run of a soak.
var sharedFlags = []string{
	"name", "system", "bin", "nemesis", "keep-quorum", "upgrade", "upgrade-from", "liveness", "consistency-model", "model-arg",
	"pace", "disk", "durable-after", "bug", "op-timeout", "nodes", "spares", "concurrency", "rate", "clump", "seed", "set",
}

func (a app) soakCommand() *cobra.Command {
	var o soakFlags
	c := &cobra.Command{
		Use:   "soak [SYSTEM | -- COMMAND]",
		Short: "Search a store or a command for bugs, and list each with its cause",
		Long: `Runs tests for an hour, or until --time or --runs is reached. In short runs, it
tries every kind of fault, each workload, both ends of each setting, crash
states and storms of faults. It reports which guarantees held, and lists one
finding for each cause of a failure.

Your store runs in the simulation, on all cores, if this machine can do that, and
otherwise on real nodes. The reference node divides --time between both.

--base tests a change. Each failure is also tried on the build from before it, and
the soak stops at the first that the change has caused or made much more frequent.

--gate is the soak of 'make chaos'. It simulates each workload, deployment and
storage engine of the reference node, and stops at the first failure. Its seed
alone decides what it runs. It replaces the summary of an earlier gate with its
--name, and includes a 'rift run' that has just had the same --name and --seed.

A command after -- takes the place of a store. It runs in the simulation under
many schedules, for five minutes by default, and each test that fails is a finding.
With --check, Rift instead tries every crash state and disk error of the command,
and runs the check on what is left. Your files never change.

Runs are saved in store/<name>, with a summary that is updated as the soak runs
(soak.html, soak.md, soak.xml, soak.json). A simulated soak begins with the cases in
./regressions and the last soak's findings, and says which are new, still failing,
fixed or returned. For scripts, use 'rift report store/<name> --format findings'.

Exit codes:
  0  no guarantee was violated, and the required faults took effect
  1  a violation was found that --known does not list, or that --base lacks
  2  evidence is missing, or a run may hide a failure; the verdict says which
  3  the tests could not be run`,
		Example: `  rift soak kv.yaml
  rift soak kv.yaml --time 8h --known known.txt
  rift soak -- go test ./...
  rift soak kv.yaml --time 3m --base ../main/kv.yaml
  rift soak --check './tool verify' -- ./tool import data.csv
  rift soak --resume
  rift soak --time 30m --run-time 25s --rate 150 --workloads register,set,bank --seed 7
  rift soak --runs 100 --system etcd --nemesis kill,partition,power
  rift soak --time 8h --seed 7 --part 3/100
  rift soak kv.yaml --crash-states`,
		Args: command.SystemOrCommand,
		RunE: func(c *cobra.Command, _ []string) error { return a.soak(c, &o) },
	}
	o.add(c)
	return c
}

func (o *soakFlags) add(c *cobra.Command) {
	run, f := &cobra.Command{}, c.Flags()
	o.test.Add(run)
	for _, name := range sharedFlags {
		f.AddFlag(run.Flags().Lookup(name))
	}
	f.Lookup("name").Usage = "name of the soak and of its directory under --store (default: soak-<time>, or soak-<seed> with --part)"
	f.Lookup("concurrency").Usage = "number of clients, or clients per node such as 3n (default: picked for each run)"
	f.Lookup("nodes").Usage = "number of nodes, 1 to 9 (default: picked for each run, from the sizes that the system allows)"
	command.HideDefault(c, "concurrency")
	f.Lookup("nemesis").Usage = "faults to choose from (default: all that apply)"
	f.Lookup("seed").Usage = "seed for the whole soak, which then ignores earlier soaks (default: random, printed at the start)"
	f.StringSliceVarP(&o.workloads, "workloads", "w", nil, "workloads to run in rotation (default: all that the system supports)")
	f.DurationVarP(&o.time, "time", "t", 0, "time limit; shrinking may exceed it (default: "+defaultSoakTime+", or "+defaultTestTime+" for tests; none with --runs or --crash-states)")
	f.IntVar(&o.runs, "runs", 0, "total number of runs, across all parts")
	f.IntVar(&o.jobs, "jobs", 0, "in the simulation, number of runs at once (default: one for each core)")
	f.Var(&o.part, "part", "run one part of the soak, such as 3/100, for 'rift merge'; all parts need the same --seed")
	f.DurationVar(&o.test.Time, "run-time", time.Minute, "duration of each run's main phase, which turns crash states off; unless it is set, the soak picks a short one for each run. For a command, the simulated time after which it counts as hung")
	f.StringVar(&o.cluster, "cluster", "auto", clusterHelp+" (default: sim if it can run your store, else auto)")
	command.HideDefault(c, "cluster")
	f.StringVar(&o.engine, "engine", runspec.Engines[0], "with --cluster sim, "+engineHelp)
	f.Var(&o.test.Date, "date", dateHelp)
	command.HostsFlag(c, &o.hosts)
	command.NamespaceFlags(c, &o.namespace)
	f.IntVar(&o.keep, "keep", defaultKeep, "number of recent runs without a violation to keep in full")
	f.StringVar(&o.budget, "disk-budget", "10GB", "max disk space for all runs of the soak")
	f.DurationVar(&o.giveUp, "give-up", trial.Overtime, "kill a run that takes this much longer than its main phase; "+gateOvertime+" with --gate")
	f.StringVar(&o.known, "known", "", "file with the IDs of findings to accept for now")
	f.StringVar(&o.base, "base", "", "program, image or system file from before a change; only what the change has caused then fails the soak")
	f.BoolVar(&o.onlyStates, "crash-states", false, "only try every crash state once, and then stop")
	f.BoolVar(&o.resume, "resume", false, "continue the most recent soak that was stopped or killed, or the one with --name")
	f.BoolVar(&o.gate, "gate", false, "run one round of simulated tests of the reference node, and stop at the first failure")
	command.CheckFlag(c, &o.checkScript)
	command.StoreFlag(c, &o.store)
}

// checkLimits validates the flags that limit any soak, and reads its list of known findings.
func (o *soakFlags) checkLimits(given *pflag.FlagSet) (err error) {
	switch {
	case o.time < 0:
		return usage.Errorf("invalid --time %s: must be positive", o.time)
	case o.runs < 0:
		return usage.Errorf("invalid --runs %d: must be at least 1", o.runs)
	case o.time == 0 && o.runs == 0 && !o.onlyStates && !o.gate:
		return usage.Errorf("--time or --runs must be positive, such as --time 8h")
	case o.runs > 0 && o.part.Count > o.runs:
		return usage.Errorf("invalid --part %s: there can be at most %d parts with --runs %[2]d", o.part, o.runs)
	case o.onlyStates && given.Changed("run-time"):
		return usage.Errorf("--crash-states and --run-time cannot be used together: each run lasts until it has tried its states")
	case o.test.Time <= 0:
		return usage.Errorf("invalid --run-time %s: must be positive", o.test.Time)
	case given.Changed("jobs") && (o.jobs < 1 || o.jobs > trial.MaxJobs):
		return usage.Errorf("invalid --jobs %d: must be 1 to %d", o.jobs, trial.MaxJobs)
	case o.jobs > 1 && o.cluster != history.Simulated && !o.hasRounds(given):
		return usage.Errorf("--jobs %d needs --cluster sim: runs on real nodes would disturb each other's timing", o.jobs)
	case o.keep < 0:
		return usage.Errorf("invalid --keep %d: must not be negative", o.keep)
	case o.giveUp <= 0:
		return usage.Errorf("invalid --give-up %s: must be positive", o.giveUp)
	}
	if o.maxBytes, err = units.FromHumanSize(o.budget); err != nil || o.maxBytes <= 0 {
		return usage.Errorf("invalid --disk-budget %q: must be a size such as 500MB or 10GB", o.budget)
	}
	if o.known != "" {
		o.listed, err = soak.ReadKnown(o.known)
	}
	return err
}

// check validates the flags before anything starts, and prepares the series of runs.
func (o *soakFlags) check(ctx context.Context, given *pflag.FlagSet) (err error) {
	if err := checkCluster(given, o.cluster); err != nil {
		return err
	}
	if err := o.checkLimits(given); err != nil {
		return err
	}
	test := o.test.Options
	if test.Fixed = command.Fixed(given); o.cluster == history.Simulated {
		test.Engine = o.engine
	}
	test.Fixed.Workload, test.Fixed.Time = given.Changed("workloads"), given.Changed("run-time")
	o.series = stores.Series{
		Series: pick.Series{Options: test, Workloads: o.workloads, Cluster: o.cluster}, Hosts: o.hosts, Namespace: o.namespace,
		Base: o.base, OnlyStates: o.onlyStates, LacksDisk: o.lacksDisk, Deployments: o.hasDeployments(given),
	}
	if o.hasRounds(given) {
		if o.series.Rounds, err = o.rounds(ctx, test); err != nil {
			return err
		}
		o.series.Options.Bugs = nil // they may be those of any deployment
	}
	return o.series.Prepare()
}

// soak starts or resumes a soak.
func (a app) soak(c *cobra.Command, o *soakFlags) error {
	if o.gate {
		if err := o.takeGate(c.Flags()); err != nil {
			return err
		}
	}
	if err := harness.CheckStore(o.store); err != nil {
		return err
	}
	s, err := a.openSoak(c, o)
	if err != nil {
		if o.pool != nil {
			o.pool.Close()
		}
		return err
	}
	defer s.Unlock()
	defer unmarkIfSaved(s.Dir)
	defer s.Pool.Close()
	fmt.Fprintf(a.Out, "seed %d\ndirectory %s\n", s.Record.Seed, s.Dir)
	if s.Record.Command == nil && !emulator.Inside() { // there, every other run would seem dead
		a.Runner(o.cluster, o.store).Sweep(c.Context())
	}
	err = a.work(c.Context(), s)
	if n := s.Record.Counts; o.failedStart != "" && n.Unmade > 0 && n.Valid+n.Invalid+n.Unknown == 0 {
		fmt.Fprintln(a.Out, "The store started neither in the simulation nor on real nodes, so check its system file. The first error was:", o.failedStart)
	}
	return err
}

// work runs a soak or a search, prints its summary, and sets the exit code.
func (a app) work(ctx context.Context, s *soak.Soak) error {
	if err := s.Work(ctx); err != nil {
		return err
	}
	if err := reports.WriteSoakSummary(a.Out, s.Dir, s.Record); err != nil {
		return err
	}
	if n := s.Record.Counts; n.Unmade > 0 && n.Valid+n.Invalid == 0 && s.Record.Build.Restarts == 0 {
		a.Exit = command.ExitFailed
		return nil
	}
	a.Conclude(s.Record.Gate())
	return nil
}
