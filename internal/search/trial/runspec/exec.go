package runspec

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/build"
	"rift/internal/base/cli/usage"
	"rift/nemesis"
	"rift/workloads"
)

// This file has what differs for the test of a command, which has neither nodes nor clients.

// ExecTime is the simulated time after which a command counts as hung, unless more is known.
const ExecTime = 30 * time.Minute

// execWorkload is the workload of a command. It generates nothing, and package judge checks it.
var execWorkload = workloads.Workload{
	Name: history.CommandWorkload, Doc: "runs a command once", Checkers: func() []checker.Named { return nil },
}

// execSystem is the system of a command. The simulation starts that itself, so of the methods of a
// system, only Name may be called.
type execSystem struct {
	harness.System
	exec *history.Exec
}

func (s execSystem) Name() string { return s.exec.Name }

// newExec is like New for options that have a command. Most of the others do not apply.
func newExec(o Options) (s Spec, err error) {
	s = Spec{Workload: execWorkload, System: execSystem{exec: o.Exec}}
	o.Engine, o.Name = history.Native, cmp.Or(o.Name, execWorkload.Name)
	if err := cmp.Or(o.checkHolds(), checkName(o.Name), checkProgram(o.Program)); err != nil {
		return s, err
	}
	if len(o.Exec.Args) == 0 || o.Time <= 0 {
		return s, usage.Errorf("invalid command %q with a time limit of %s: both are required", o.Exec.Args, o.Time)
	}
	exec := *o.Exec
	exec.Program = cmp.Or(absolute(o.Program), exec.Program)
	s.Test = history.Test{
		Name: o.Name, System: exec.Name, Workload: execWorkload.Name, Exec: &exec, Cluster: history.Simulated, Engine: o.Engine, Nodes: 1,
		Time: history.Duration(o.Time), Plan: o.Plan, Written: o.Written, Holds: o.Holds, Seed: o.Seed, Version: build.Version(), Go: build.Read().Go,
	}
	if s.Test.Date, err = o.Date.For(s.Test, s.System); err != nil {
		return s, err
	}
	faults, err := nemesis.Expand(o.Plan, o.Seed, o.Time)
	if err != nil {
		return s, usage.Wrap(err)
	}
	if err := checkExecFaults(faults, exec); err != nil {
		return s, err
	}
	if exec.Check != "" && cmp.Or(o.Disk, AutoDisk) == AutoDisk {
		o.Disk = DefaultDisk
	} else if exec.Check != "" && o.Disk == HostDisk {
		return s, usage.Errorf("invalid --disk %s: --check needs a disk that can crash: %s", o.Disk, strings.Join(harness.DiskModels, ", "))
	}
	return s, o.setDisk(&s.Test, faults)
}

// checkExecFaults returns an error unless a command supports the faults of a plan.
func checkExecFaults(faults []history.PlannedFault, exec history.Exec) error {
	for _, f := range faults {
		t := f.Trigger
		switch {
		case exec.Check == "":
			return usage.Errorf("a plan for a command needs --check, which examines what the faults have left")
		case !slices.Contains([]string{"kill", "power", "disk-error"}, f.Kind):
			return usage.Errorf("invalid fault %s for a command: must be kill, power or disk-error", f.Kind)
		case t == nil && f.Kind != "power", t != nil && t.On != history.OnBefore && t.On != history.OnAfter:
			return usage.Errorf(`invalid fault %q for a command: must wait for a file call, as in "before sync nth 2"; only a power failure can also follow the exit`, f)
		}
	}
	return nil
}
