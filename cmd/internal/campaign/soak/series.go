package soak

import (
	"fmt"
	"path/filepath"
	"slices"

	"rift/cmd/internal/run/runspec"
	"rift/harness/history"
	"rift/internal/cli/shell"
	"rift/reports"
)

// Generation is the generation of new soaks. Generation 0 has no crash points, and varies only the
// snapshot options. Generation 1 picks every run independently; see turn for what 2 adds.
// Generation 3 picks runs on WebAssembly nodes as a search does. Generation 4 also enumerates crash
// states.
const Generation = 4

// RecordFlag is the hidden flag that names the directory of a run's soak. With it, rift run prefers
// the crash points that the soak has not tried yet, and rift sim repeats only new failures.
const RecordFlag = "of-soak"

// Series generates the runs of a soak.
type Series struct {
	Options    runspec.Options // of all runs; the seed is the soak's
	Workloads  []string
	Cluster    string            // where nodes run, or history.Simulated
	Hosts      []string          // the machines of the cluster ssh
	Namespace  history.Namespace // of the cluster kubernetes
	Store      string            // the results directory
	Dir        string            // the soak's directory
	Generation int               // as in the soak's record
	// Kinds, if not nil, limits the faults to those that an earlier release picked from.
	Kinds []string
	// Given reports whether the user set a flag, which then does not vary.
	Given func(flag string) bool
}

// Run returns run number n, from 1, which depends only on the soak's seed and n.
func (s Series) Run(n int) (Run, error) {
	s, n, err := s.deployment(n)
	if err != nil {
		return Run{}, err
	}
	return s.run(n)
}

// run returns run number n of a series with one system.
func (s Series) run(n int) (Run, error) {
	turn := s.turn(n)
	o := s.Options.WithWorkload(turn.workload())
	o.Seed = int64(history.Rand(s.Options.Seed, fmt.Sprintf("soak/run/%d", n)).Uint32())
	o.Swarm = true
	if s.Cluster == history.Simulated {
		if err := o.FillForSimulation(); err != nil {
			return Run{}, err
		}
	}
	system, err := runspec.FindSystem(o.System, o.Program)
	if err != nil {
		return Run{}, err
	}
	switch {
	case s.Generation == 0:
		o.Set = runspec.DrawSet(o.Seed, system, o.Set)
	case s.searches():
		o = o.VaryWasm(int64(n), s.Given)
	case s.explores():
		o = turn.vary(o, system)
	default:
		o = o.Vary(s.Given, s.Cluster == history.Simulated)
	}
	o = o.WithoutUnfit(s.Options.Set, s.Cluster)
	spec, err := runspec.New(o)
	if err != nil {
		return Run{}, err
	}
	if s.Kinds != nil && len(o.Nemesis) == 0 {
		o.Nemesis = slices.DeleteFunc(spec.Test.Nemesis, func(kind string) bool { return !slices.Contains(s.Kinds, kind) })
		if spec, err = runspec.New(o); err != nil {
			return Run{}, err
		}
	}
	return s.describe(spec, ""), nil
}

// describe returns the run of a test. If the test has a plan, that must be in planFile.
func (s Series) describe(spec runspec.Spec, planFile string) Run {
	spec.Test.Cluster, spec.Test.Hosts, spec.Test.Namespace = s.Cluster, s.Hosts, s.Namespace
	args := runspec.Args(spec.Test, spec.Program, planFile)
	return Run{
		Workload: spec.Test.Workload, Seed: spec.Test.Seed, Faults: runspec.FaultKinds(spec.Faults()),
		Command: shell.Line(append([]string{"rift"}, args...)),
		Args:    append(args, "--store", s.Store, "--"+RecordFlag, s.Dir),
	}
}

// KindsOf returns the kinds of fault that the stored runs of the soak in dir picked from, or nil if
// it has no run.
func KindsOf(dir string, record *reports.Soak) (kinds []string) {
	seen := make(map[string]bool) // workloads
	for _, r := range record.Runs {
		if r.Dir == "" || seen[r.Workload] {
			continue
		}
		if offered := history.LoadRecords(filepath.Join(dir, r.Dir)).Test.Nemesis; len(offered) > 0 {
			seen[r.Workload], kinds = true, append(kinds, offered...)
		}
	}
	return kinds
}
