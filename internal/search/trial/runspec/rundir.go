package runspec

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/usage"
	"rift/nemesis"
	"rift/reports/store"
)

// Write saves a test and its plan in a run directory, so that [Load] returns the same Spec.
func Write(dir string, t history.Test, plan history.Plan) error {
	err := errors.Join(
		history.WriteJSON(filepath.Join(dir, history.TestFile), t),
		history.WriteJSON(filepath.Join(dir, history.PlanFile), plan),
		history.WriteFile(filepath.Join(dir, history.PlanTextFile), []byte(cmp.Or(t.Plan, nemesis.Text(plan.Faults)))),
	)
	if len(t.Ops) > 0 {
		err = errors.Join(err, history.WriteFile(filepath.Join(dir, history.OpsFile), history.OpsText(t.Ops)))
	}
	return err
}

// Load reads a run directory in order to rerun its test. The nodes will run program, or the
// system's default program if that is empty.
func Load(dir, program string) (*history.Run, Spec, error) {
	if real, err := filepath.EvalSymlinks(dir); err == nil { // "latest" may move meanwhile
		dir = real
	}
	run, err := history.Load(dir)
	if err != nil {
		return nil, Spec{}, usage.Wrap(err)
	}
	if run.Test.System == "" {
		return nil, Spec{}, usage.Errorf("cannot rerun %s: its %s names no system%s", dir, history.TestFile, FirstProblem(run))
	}
	if run.Test.SystemFile != "" {
		run.Test.SystemFile = filepath.Join(dir, history.SystemFile)
	}
	if err := locateVersions(run); err != nil {
		return nil, Spec{}, err
	}
	s, err := FromTest(run.Test, program)
	if err != nil {
		if run.Test.SystemFile != "" {
			return nil, Spec{}, usage.Wrap(err) // it names the file
		}
		return nil, Spec{}, usage.Errorf("%s: %s: %w", dir, history.TestFile, err)
	}
	return run, s, nil
}

// LoadSame is like [Load], but program defaults to the one that the run tested, and the Spec
// has the run as its origin.
func LoadSame(dir, program string) (*history.Run, Spec, error) {
	run, s, err := Load(dir, program)
	if err != nil {
		return nil, Spec{}, err
	}
	same := program == "" || IsSameBuild(run, program)
	if program, err = testedProgram(run, program); err == nil && program != s.Program {
		s, err = FromTest(run.Test, program)
	}
	if s.Origin = OriginOf(run); !same {
		s.Origin = s.Origin.ForOtherBuild()
	}
	return run, s, err
}

// FromTest returns the Spec of a recorded test. If the test had no lossy disk, none of its planned
// faults needed one, so AutoDisk gives the same result again.
func FromTest(t history.Test, program string) (Spec, error) {
	if t.UpgradeFrom != "" && t.Plan != "" && !hasUpgrade(t.Plan, t.Seed, t.Time) {
		t.UpgradeFrom = "" // shrinking asks whether the system's own version fails without it
	}
	s, err := New(Options{
		Name: t.Name, System: cmp.Or(t.SystemFile, t.System), Exec: t.Exec, Program: program, Workload: t.Workload,
		Nemesis: t.Nemesis, Plan: t.Plan, Ops: t.Ops, KnownPoints: t.KnownPoints, Holds: t.Holds, Swarm: t.Swarm, KeepQuorum: t.KeepQuorum,
		Upgrade: t.Upgrade, UpgradeFrom: t.UpgradeFrom, Versions: t.Versions, Written: t.Written, Fixed: Fixed{KeepQuorum: t.MayLoseQuorum},
		Liveness: time.Duration(t.Liveness), Disk: t.Disk, DurableAfter: time.Duration(t.DurableAfter), Bugs: t.Bugs,
		Time: time.Duration(t.Time), OpTimeout: time.Duration(t.OpTimeout), Nodes: t.Nodes, Spares: t.Spares, Concurrency: fmt.Sprint(t.Concurrency),
		Rate: t.Rate, Clump: min(time.Duration(t.Clump), time.Duration(t.Time)), Seed: t.Seed, Set: t.Options, Engine: t.Engine, Date: Date{t.Date},
	})
	s.Test.Date = t.Date // even if an earlier release recorded none
	s.Test.Schedule, s.Test.Promises, s.Test.Model, s.Test.Pace = t.Schedule, t.Promises, t.Model, t.Pace
	return s, err
}

// FirstProblem returns the first problem found while loading a run, as a suffix for an error.
func FirstProblem(run *history.Run) string {
	if len(run.Problems) == 0 {
		return ""
	}
	return ": " + run.Problems[0]
}

// PlannedFaults returns the faults that were planned for a run's main phase. It is never nil.
func PlannedFaults(run *history.Run) []history.PlannedFault {
	return slices.DeleteFunc(append([]history.PlannedFault{}, run.Plan.Faults...), func(f history.PlannedFault) bool { return f.Phase != "" })
}

// RanLength returns how long a main phase must be for a run's faults at their recorded times. That
// is longer than planned if they had to wait for the system to recover, or for a failover.
func RanLength(run *history.Run) time.Duration {
	length := time.Duration(run.Test.Time)
	if start, end := store.MainPhase(run); run.Test.Plan == "" && !run.Test.OnWasm() || WaitsForFailover(run.Plan.Faults) || nemesis.IsAdaptive(run.Plan.Faults) {
		return max(length, (end - start).Truncate(time.Second))
	}
	return length
}

// TimedPlan is like [RanPlan], but its faults do not wait for events. Those that mean nothing
// without their call are left out.
func TimedPlan(run *history.Run) string {
	timed := *run
	timed.Evidence = slices.Clone(run.Evidence)
	for i := range timed.Evidence {
		timed.Evidence[i].Event = nil
	}
	timed.Plan.Faults = slices.DeleteFunc(slices.Clone(run.Plan.Faults), func(f history.PlannedFault) bool {
		return f.Trigger.AtStart() || f.Args["op"] == "call" || f.Args["mode"] == "call" || f.Args["mode"] == "message"
	})
	return RanPlan(&timed)
}

// RanPlan returns a plan with a run's faults as they actually ran: on the nodes that they hit, and
// at the recorded times.
func RanPlan(run *history.Run) string {
	start, _ := store.MainPhase(run)
	return nemesis.Ran(run.Plan.Faults, run.Evidence, start)
}
