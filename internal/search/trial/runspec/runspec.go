// Package runspec defines what a run will do. A [Spec] is built from the user's [Options], or
// loaded from a run directory in order to rerun it. The Spec then determines everything else: the
// fault plan and the operation streams.
package runspec

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"rift/harness"
	"rift/harness/custom"
	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/harness/system"
	"rift/internal/base/build"
	"rift/internal/base/cli/usage"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/systemfile"
	"rift/internal/systemfile/modelarg"
	"rift/nemesis"
	"rift/workloads"
)

// A Spec is a test with its names resolved, validated as far as possible before anything starts.
type Spec struct {
	// Unkept means that nobody will replay the run, so its plan need not describe its operations.
	Unkept bool

	Test     history.Test
	Workload workloads.Workload
	System   harness.System
	Program  string // --bin; empty: the system's default
	// Recorded, if not nil, holds the faults of an earlier run, which replace the generated ones.
	Recorded []history.PlannedFault
	Origin   Origin
	// PlanFile and OpsFile are the user's files with the test's plan and operations, if any.
	PlanFile, OpsFile string
	// Unshrunk is the command line of the run that this one is shrunk from, if any.
	Unshrunk string

	faults   []nemesis.Choice // candidates for generated faults
	hostDisk bool             // --disk host
}

// New validates the options and resolves the names in them.
func New(o Options) (Spec, error) {
	if o.Exec != nil {
		return newExec(o)
	}
	s := Spec{Program: o.Program, hostDisk: o.Disk == HostDisk}
	var err error
	if s.Workload, err = FindWorkload(o.Workload); err != nil {
		return s, err
	}
	if o.Workload == execWorkload.Name {
		return s, usage.Errorf("workload %s needs a command after --", o.Workload)
	}
	if s.System, err = o.findSystem(); err != nil {
		return s, err
	}
	if err := o.checkNames(s.Workload, s.System); err != nil {
		return s, err
	}
	if err := harness.Learn(s.System, history.Test{Nodes: o.Nodes, Options: o.Set}); err != nil {
		return s, usage.Wrap(err)
	}
	if o.Promises, err = FindLevel(o.Promises, s.Workload); err != nil {
		return s, err
	}
	if err := o.dropFaults(); err != nil {
		return s, err
	}
	if s.faults, err = nemesis.ParseChoices(o.Nemesis); err != nil {
		return s, usage.Wrap(err)
	}
	if o.Plan != "" && (len(o.Nemesis) > 0 || o.Swarm) {
		return s, usage.Errorf("--plan cannot be used together with --nemesis or --swarm")
	}
	if err := o.checkHolds(); err != nil {
		return s, err
	}
	if o.DefaultOpTimeout {
		o.OpTimeout = max(o.OpTimeout, s.Workload.OpTimeout)
	}
	if err := o.checkSize(s.System); err != nil {
		return s, err
	}
	clients, err := o.checkNumbers()
	if err != nil {
		return s, err
	}
	if err := checkOps(o.Ops, clients, s.System); err != nil {
		return s, err
	}
	if t := harness.TraitsOf(s.System); o.Nodes > t.MaxNodes {
		return s, usage.Errorf("invalid --nodes %d: must be at most %d for %s: %s", o.Nodes, t.MaxNodes, s.System.Name(), t.MaxNodesReason)
	}
	if c, ok := s.System.(*custom.System); ok && o.Nodes < c.LeastNodes() {
		return s, usage.Errorf("invalid --nodes %d: must be at least %d for %s, which has several kinds of node", o.Nodes, c.LeastNodes(), o.System)
	}
	o.Name = cmp.Or(o.Name, s.Workload.Name)
	if err := checkName(o.Name); err != nil {
		return s, err
	}
	s.Test = o.test(s, clients)
	if s.Test.Date, err = o.Date.For(s.Test, s.System); err != nil {
		return s, err
	}
	if err := o.setGuarantees(&s); err != nil {
		return s, err
	}
	s.Test.Roles, s.Test.Groups = harness.RolesOf(s.System, s.Test), harness.GroupsOf(s.System, s.Test)
	if filepath.Base(o.System) != history.SystemFile { // a recorded run is repeated as it was
		if err := s.checkKeys(); err != nil {
			return s, err
		}
	}
	s.Test.Versions = o.Versions
	if err := cmp.Or(checkVersions(s.Test), s.fitFaults()); err != nil {
		return s, err
	}
	if o.KnownPoints != nil && !s.PicksPoints() { // as in a shrunk run, whose plan names its points
		s.Test.KnownPoints = nil
	}
	faults := s.Faults()
	if err := s.findVersions(faults, o.Versions); err != nil {
		return s, err
	}
	return s, o.setDisk(&s.Test, faults)
}

func checkName(name string) error {
	if strings.ContainsAny(name, "/\\\x00") || name == "." || name == ".." || name == "latest" {
		return usage.Errorf(`invalid --name %q: must be a directory name without slashes, other than "latest"`, name)
	}
	return nil
}

// checkHolds checks --holds as far as that is possible without the nodes' programs.
func (o Options) checkHolds() error {
	switch {
	case len(o.Holds) > 0 && o.Engine != history.Native:
		return usage.Errorf("--holds needs unmodified programs: name a system file, or add --engine native")
	case slices.Contains(o.Holds, "") || len(o.Holds) > 1 && (slices.Contains(o.Holds, history.NoHolds) || slices.Contains(o.Holds, history.AllHolds)):
		return usage.Errorf("invalid --holds %q: must be none, all, or a list of functions", strings.Join(o.Holds, ","))
	}
	return nil
}

// test returns the record of the options that is saved in the run directory.
func (o Options) test(s Spec, clients int) history.Test {
	t := history.Test{
		Name: o.Name, System: s.System.Name(), Workload: s.Workload.Name, Nodes: o.Nodes, Spares: o.Spares, Concurrency: clients, Rate: o.Rate,
		Clump: history.Duration(o.Clump), Time: history.Duration(o.Time), OpTimeout: history.Duration(o.OpTimeout), Nemesis: o.Nemesis, Plan: o.Plan, Ops: o.Ops, Bugs: o.Bugs, Options: o.Set,
		KnownPoints: o.KnownPoints, Holds: o.Holds, Swarm: o.Swarm, Promises: o.Promises, Written: o.Written,
		Liveness: history.Duration(o.Liveness),
		Without:  s.Workload.Without(s.System.Functions()), Seed: o.Seed, Engine: o.Engine, Version: build.Version(), Go: build.Read().Go,
	}
	if t.Upgrade, t.UpgradeFrom = o.versions(s.System); hasFile(o.System) {
		t.SystemFile = o.System
	}
	return t
}

// setGuarantees sets the test's model, pace and quorum from the options and the system file.
func (o Options) setGuarantees(s *Spec) error {
	if err := modelarg.Check(s.Workload, o.Model); err != nil {
		return usage.Errorf("--model-arg: %w", err)
	}
	if err := o.Pace.Check(); err != nil {
		return usage.Errorf("--pace: %w", err)
	}
	var file systemfile.File
	if c, ok := s.System.(*custom.System); ok {
		file = c.File()
	}
	s.Test.Model = modelarg.Select(s.Workload, file.Model, o.Model)
	s.Test.Pace = cmp.Or(o.Pace, history.Pace(file.Pace), history.AutoPace)
	s.Test.Checks, s.Test.Exempt = file.CheckSpecs(s.Workload.Name), file.Spared()
	s.Test.Design = harness.TraitsOf(s.System).Design
	s.Test.Dependencies, s.Test.ObjectStore = file.Dependencies, file.ObjectStore()
	s.Test.Guarantees, s.Test.Feature = s.Workload.Guarantees(), s.Workload.Uses()
	s.Test.Reads = slices.Concat(s.Workload.Reads, file.Reads(s.Workload.Name))
	s.Test.KeepQuorum = o.KeepQuorum || file.KeepQuorum && !o.Fixed.KeepQuorum
	s.Test.MayLoseQuorum = file.KeepQuorum && !s.Test.KeepQuorum
	return nil
}

// fitFaults checks that the requested faults apply to this test. A swarm without --nemesis gets all
// applicable faults, and so do scenarios without any. They are recorded by name, so that the plan
// stays the same when Rift gains new ones.
func (s *Spec) fitFaults() error {
	setting := nemesis.Setting{Test: s.Test, Abilities: harness.Abilities(s.System), OwnDisk: s.hostDisk}
	targets := slices.DeleteFunc(harness.NodeNames(s.Test.Nodes), s.Test.IsExempt)
	setting.Test.Nodes = len(targets)
	setting.Test.Roles = slices.DeleteFunc(slices.Clone(s.Test.Roles), func(role string) bool { return slices.Contains(s.Test.Exempt, role) })
	if staged := len(s.faults) == 1 && nemesis.HasScenarios(s.Test); staged || s.Test.Swarm && len(s.faults) == 0 {
		s.Test.Nemesis = slices.Clone(s.Test.Nemesis)
		for _, c := range nemesis.Fitting(setting) {
			planned := c.Kind.Name == nemesis.UpgradeKind && s.Test.UpgradeFrom != "" // it has one anyway
			unfit := planned || s.leavesOut(c.Kind.Name) || s.isTooHarsh(c.Kind) || s.checkEngine(c.Kind.Name) != nil || s.lacksTargets(c)
			if !unfit && !(staged && nemesis.Composite(c.Kind.Name)) {
				s.faults, s.Test.Nemesis = append(s.faults, c), append(s.Test.Nemesis, c.Kind.Name)
			}
		}
	}
	s.fitTargets(setting)
	if sharded, ok := s.System.(harness.Sharded); ok {
		s.faults = nemesis.AimAtMoves(s.faults, sharded.Movers())
	}
	planned, err := nemesis.Expand(s.Test.Plan, s.Test.Seed, time.Duration(s.Test.Time))
	if err != nil {
		return usage.Wrap(err)
	}
	if err := nemesis.CheckTargets(planned, targets, lists.Filter(harness.NodeNames(s.Test.Nodes), s.Test.IsDependency)); err != nil {
		return usage.Wrap(err)
	}
	if err := s.leaveOutLeader(planned); err != nil {
		return err
	}
	for _, f := range s.faults {
		for _, target := range f.Targets {
			planned = append(planned, history.PlannedFault{Kind: f.Kind.Name, Target: target})
		}
	}
	if s.Test.UpgradeFrom != "" {
		planned = append(planned, history.PlannedFault{Kind: nemesis.UpgradeKind, Target: nemesis.All})
	}
	for _, p := range planned {
		if err := s.checkEngine(p.Kind); err != nil {
			return usage.Wrap(err)
		}
	}
	if err := nemesis.Fit(planned, setting); err != nil {
		return usage.Wrap(err)
	}
	return nil
}

// checkEngine returns an error if the test simulates unmodified programs, and that lacks a kind of
// fault.
func (s *Spec) checkEngine(kind string) error {
	if s.Test.Engine != history.Native {
		return nil
	}
	return native.Check(kind)
}

// memberKinds lists the kinds of fault that use the requests under `members` in a system file.
var memberKinds = []string{"membership", "transfer", "unsafe-remove"}

// leavesOut reports whether a swarm leaves out one of the system file's operations, because of the
// test's workload.
func (s *Spec) leavesOut(kind string) bool {
	file := fileOf(s.System)
	if file.Client.Etcd != nil && slices.Contains(s.Workload.Needs, "set-right") { // the file's requests have no token
		return nemesis.Admin(kind) || slices.Contains(memberKinds, nemesis.BaseOf(kind))
	}
	return nemesis.Admin(kind) && !slices.ContainsFunc(file.Admin, func(o systemfile.Operation) bool {
		return o.Name == kind && !slices.Contains(o.Except, s.Test.Workload)
	})
}

// isTooHarsh reports whether a swarm leaves out a kind of fault unless the system file guarantees
// that the system survives it. Test templates are written for network faults and pauses, and damage
// needs replicas that can make up for any node.
func (s *Spec) isTooHarsh(k nemesis.Kind) bool {
	if k.Class == faultclass.Damage && s.Test.Design.HasVitalCopy() {
		return !slices.Contains(fileOf(s.System).Survives, k.Name)
	}
	if s.Workload.Name != history.TemplatesWorkload || nemesis.Learned(k.Name) {
		return false
	}
	_, survived := s.System.(harness.Resilient).Survives(s.Test)
	if k.Name == nemesis.CrashPoints {
		return !slices.Contains(survived, "power")
	}
	mild := k.Harmless && k.Class != faultclass.Clocks && !slices.Contains(k.Effects, history.EffectExit)
	return !mild && !slices.Contains(survived, k.Name)
}

// fileOf returns the file that defines a system, or the zero File if there is none.
func fileOf(s harness.System) systemfile.File {
	if c, ok := s.(interface{ File() systemfile.File }); ok {
		return c.File()
	}
	return systemfile.File{}
}

// fitTargets removes the targets of the membership fault that the test does not support, unless
// the user named them or none would remain. On a single node, faults at crash points get the target
// "all", so that they do not wait for that node to fall behind.
func (s *Spec) fitTargets(setting nemesis.Setting) {
	for i, c := range s.faults {
		if c.Kind.Name == nemesis.CrashPoints && s.Test.Nodes == 1 {
			s.faults[i].Targets = []string{nemesis.All}
		}
		if c.Kind.Base != "membership" || !slices.Contains(s.Test.Nemesis, c.Kind.Name) {
			continue
		}
		fitting := slices.DeleteFunc(slices.Clone(c.Targets), func(target string) bool {
			return nemesis.Fit([]history.PlannedFault{{Kind: c.Kind.Name, Target: target}}, setting) != nil
		})
		if len(fitting) > 0 {
			s.faults[i].Targets = fitting
		}
	}
}

// FindWorkload returns the workload with that name.
func FindWorkload(name string) (workloads.Workload, error) {
	if name == execWorkload.Name {
		return execWorkload, nil
	}
	return usage.Find("--workload", name, workloads.All, func(w workloads.Workload) string { return w.Name })
}

// FindSystem returns the system with the given name, or the one defined by the system file at that
// path. If program is not empty, its nodes run that program.
func FindSystem(name, program string) (harness.System, error) {
	if err := checkProgram(program); err != nil {
		return nil, err
	}
	program = absolute(program) // nodes have another working directory
	if IsSystemFile(name) {
		return readSystem(name, program)
	}
	var names []string
	for i, make := range system.All {
		own, known := systemNames.Load(i)
		if !known {
			own, _ = systemNames.LoadOrStore(i, make("").Name())
		}
		if names = append(names, own.(string)); own == name {
			return make(program), nil
		}
	}
	if hasFile(name) {
		return readSystem(name, program)
	}
	return nil, usage.OneOf("--system", name, append(names, ReadySystems()...))
}

// systemNames has the names of [system.All] by index. Some of those must parse a file to tell.
var systemNames sync.Map

// WorkloadsOf returns the names of the workloads that the system's client supports.
func WorkloadsOf(s harness.System) []string {
	return lists.Map(workloads.Fitting(harness.FunctionsOf(s)), func(w workloads.Workload) string { return w.Name })
}

// RunsOn returns an error if the named workload cannot run on a kind of cluster.
func RunsOn(workload, cluster string) error {
	w, _ := FindWorkload(workload) // an unknown one needs nothing
	if err := harness.RestoresOn(cluster); err != nil && slices.Contains(w.Needs, history.BackupFunction) {
		return usage.Errorf("workload %s: %w", workload, err)
	}
	return nil
}

// RunsOnEngine is like [RunsOn] for an engine of the simulation.
func RunsOnEngine(workload, engine string) error {
	if w, _ := FindWorkload(workload); engine != history.Native && slices.Contains(w.Needs, history.ScenarioFunction) {
		return usage.Errorf("workload %s needs gRPC and streams, which WebAssembly nodes lack; add --engine native", workload)
	}
	return RunsOn(workload, history.Simulated)
}
