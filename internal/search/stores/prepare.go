package stores

import (
	"cmp"
	"context"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/base/cli/usage"
	"rift/internal/base/secret"
	"rift/internal/search/ledger"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runner"
	"rift/internal/search/trial/runspec"
	"rift/internal/systemfile/modelarg"
	"rift/workloads"
)

// Prepare completes the series of a soak: it applies the defaults of the system, and picks the
// workloads if there are none. It returns an error unless the first run of each is valid.
func (s *Series) Prepare() error {
	if err := s.complete(); err != nil {
		return err
	}
	if err := s.checkWorkloads(); err != nil {
		return err
	}
	setups, err := s.Setups()
	if err == nil && s.OnlyStates && len(setups) == 0 {
		return usage.Errorf("--crash-states needs kill or power faults on a lossy disk, which --nemesis, --disk host, " +
			"--cluster kubernetes and WebAssembly nodes rule out; for the reference node in the simulation, add --engine native")
	}
	return err
}

// complete is like Prepare, but tries no run.
func (s *Series) complete() error {
	o := &s.Options
	if err := cmp.Or(o.CacheSystem(), o.FillForSystem()); err != nil {
		return err
	}
	if s.Cluster == history.Simulated {
		if err := o.ChooseEngine(); err != nil {
			return err
		}
	}
	system, err := runspec.FindSystem(o.System, o.Program)
	if err != nil {
		return err
	}
	s.System, s.Cluster = system, runner.ClusterFor(s.Cluster, system)
	err = exportSecrets(system, o.Set)
	if err == nil && len(s.Workloads) == 0 {
		err = s.pickWorkloads(system)
	}
	return err
}

// PrepareSearch is like Prepare for a search, whose options are complete and valid.
func (s *Series) PrepareSearch(system harness.System) error {
	if s.System = system; len(s.Workloads) == 0 {
		s.Workloads = slices.DeleteFunc(runspec.WorkloadsOf(system), func(name string) bool {
			one := s.Options
			one.Workload = name
			_, err := runspec.New(one)
			return err != nil || s.runs(name) != nil
		})
	}
	return exportSecrets(system, s.Options.Set)
}

// exportSecrets moves the secrets among some options to the environment, so that records get
// placeholders.
func exportSecrets(s harness.System, set map[string]string) error {
	if c, ok := s.(interface {
		ExportSecrets(options map[string]string, known secret.Set) error
	}); ok && len(set) > 0 {
		return c.ExportSecrets(set, runspec.SecretsAround(s))
	}
	return nil
}

// runs returns an error if a workload cannot run on the series' kind of cluster.
func (s *Series) runs(workload string) error {
	if s.Cluster == history.Simulated {
		return runspec.RunsOnEngine(workload, s.Options.Engine)
	}
	return runspec.RunsOn(workload, s.Cluster)
}

// pickWorkloads selects all workloads of a system that fit the options.
func (s *Series) pickWorkloads(system harness.System) error {
	unfit := func(w string) error { return cmp.Or(s.Options.Fits(w, system), s.runs(w)) }
	fitting := slices.DeleteFunc(runspec.WorkloadsOf(system), func(w string) bool { return unfit(w) != nil })
	if s.Workloads = s.Options.WithoutKeyless(fitting); len(s.Workloads) == 0 {
		return usage.Errorf("no workload of %s can run with these flags: %w", system.Name(), unfit(runspec.WorkloadsOf(system)[0]))
	}
	return nil
}

// checkWorkloads returns an error if a workload cannot run, or a guarantee applies to none.
func (s *Series) checkWorkloads() error {
	o, names := s.Options, strings.Join(s.Workloads, ", ")
	for _, w := range s.Workloads {
		if _, err := usage.Find("--workloads", w, workloads.All, func(w workloads.Workload) string { return w.Name }); err != nil {
			return err
		}
	}
	if o.Promises != "" && !slices.ContainsFunc(s.Workloads, runspec.HasTransactions) {
		return usage.Errorf("--consistency-model %s needs a transactional workload, and none of these is one: %s", o.Promises, names)
	}
	for name, value := range o.Model {
		if err := modelarg.CheckValue(name, value); err != nil {
			return usage.Errorf("--model-arg: %w", err)
		}
		if !slices.ContainsFunc(s.Workloads, func(w string) bool { return runspec.ModelOf(w, o.Model)[name] != "" }) {
			return usage.Errorf("--model-arg %s applies to none of the workloads: %s", name, names)
		}
	}
	for _, w := range s.Workloads {
		one := *s
		one.Workloads = []string{w}
		if _, err := one.Run(1); err != nil {
			return err
		}
	}
	return nil
}

// Starts returns an error unless the system of a prepared series starts in the simulation. If
// it does not, the run stays in the pool's results directory. If it does, the pool has a snapshot
// from which the soak's first run can begin.
func (s Series) Starts(ctx context.Context, p *trial.Pool) error {
	if err := native.Able(ctx); err != nil {
		return err
	}
	run, err := s.startingRun()
	if err != nil {
		return err
	}
	p.Showf("checking that the store runs in the simulation")
	start := func(t history.Test) error {
		made, err := p.Keep(ctx, trial.Trial{Test: t, Build: trial.Build{Program: run.Program}, HasSiblings: true, Repeat: trial.Repeat{Later: true}})
		if err == nil {
			discard(made.Dir)
			return nil
		}
		return StartError{err}
	}
	first, err := s.firstRun()
	if err != nil {
		return start(run.Test)
	}
	load := run.Test
	load.Seed = first.Test.Seed
	if err = start(runspec.WithLoad(first.Test, load)); err != nil && ctx.Err() == nil && !maps.Equal(first.Test.Options, run.Test.Options) {
		return start(run.Test) // the simulation is not to blame for a setting with which the store does not start
	}
	return err
}

// A StartError means that a store did not start in the simulation, which need not be the cause.
type StartError struct{ error }

// Unwrap returns the error of the run.
func (e StartError) Unwrap() error { return e.error }

// startingRun returns a run that does little more than start the system.
func (s Series) startingRun() (Run, error) {
	o := &s.Options
	o.Workload, o.Nemesis, o.Time, o.Rate = s.Workloads[0], nil, time.Second, 20
	o.Promises, o.Model, o.Clump, o.Liveness = "", nil, 0, 0
	filled := s.picker().Options
	filled.Swarm = o.Swarm
	return s.describe(filled, "")
}

// firstRun returns the run with which a soak begins, unless it is one of its parts.
func (s Series) firstRun() (Run, error) {
	subject := New(s, io.Discard)
	subject.record = new(ledger.Soak)
	if subject.listItems(); s.Seeds != nil || len(subject.items) == 0 {
		return s.Run(1)
	}
	return subject.sequenceOf(subject.byPriority()[0]).run(1)
}
