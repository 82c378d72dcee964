package replay

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/harness"
	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/usage"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/runner"
	"rift/internal/search/trial/runspec"
)

// AtViolation is the value of --stop-at that stands for the moment just before the first violation.
const AtViolation = "violation"

// FailingNode is the value of --debug that stands for the node of the first violation.
const FailingNode = "auto"

// Stop repeats a run of unmodified programs up to a time or [AtViolation], and saves the state of
// its nodes.
func Stop(ctx context.Context, r runner.Runner, run *history.Run, s runspec.Spec, when string) error {
	stop, err := stopFor(ctx, run, s, when)
	if err != nil {
		return err
	}
	noteOtherBuild(r.Err, run)
	return r.Stop(ctx, s, run, stop)
}

// A Debugging says where to open gdb.
type Debugging struct {
	When string   // as for [Stop]
	Node string   // or [FailingNode]
	Args []string // for gdb
}

// Debug repeats a run of unmodified programs under gdb.
func Debug(ctx context.Context, r runner.Runner, run *history.Run, s runspec.Spec, d Debugging) error {
	stop, err := stopFor(ctx, run, s, d.When)
	if err != nil {
		return err
	}
	nodes := harness.NodeNames(run.Test.Nodes + run.Test.Spares)
	if run.Test.Exec != nil {
		if nodes = []string{native.CommandNode}; d.When == AtViolation && !stop.AtFailure && len(run.Executions) > 0 {
			stop = lastMoment(run)
		}
	}
	switch {
	case d.Node == FailingNode:
		stop.Node = cmp.Or(stop.Node, nodes[0])
	case !slices.Contains(nodes, d.Node):
		return usage.Errorf("invalid --debug=%s: must be one of %s", d.Node, strings.Join(nodes, ", "))
	case d.Node != stop.Node:
		stop.Node, stop.AtFailure = d.Node, false
	}
	noteOtherBuild(r.Err, run)
	return r.Debug(ctx, s, run, stop, d.Args)
}

// lastMoment returns the stop just before a command gets its first fault, or else before it exits.
// Its violation shows only later, when there is no process left to debug.
func lastMoment(run *history.Run) native.Stop {
	end := run.Executions[0].End
	for _, e := range run.Evidence {
		if e.Event != nil {
			end = min(end, e.Event.Time)
		}
	}
	return native.Stop{At: end - 2*time.Microsecond} // a system call takes one
}

// stopFor returns the stop at a time or [AtViolation].
func stopFor(ctx context.Context, run *history.Run, s runspec.Spec, when string) (native.Stop, error) {
	if run.Test.Engine != history.Native {
		return native.Stop{}, usage.Errorf("--stop-at and --debug need a run of `rift sim` with a system file or with --engine native; for this one, try `%s`",
			shell.Rift("sim", "--engine", history.Native, "--from", run.Dir))
	}
	if when != AtViolation {
		at, err := time.ParseDuration(when)
		if err != nil || at <= 0 {
			return native.Stop{}, usage.Errorf("invalid --stop-at %q: must be %s, or a time of the run such as 12.5s", when, AtViolation)
		}
		return native.Stop{At: at}, nil
	}
	if check, ok := run.LastCheck(); ok { // the files are as the check has found them
		return native.Stop{At: check.Start - native.CheckPause/2}, nil
	}
	report := judge.Run(ctx, run, s.Workload)
	if report.Verdict != checker.Invalid {
		return native.Stop{}, usage.Errorf("%s has no violation to stop at; give --stop-at a time, such as 12.5s", run.Dir)
	}
	return stopAtViolation(run, report), nil
}

// stopAtViolation returns the stop at the first of a report's violations that has a time: before
// an operation, a check or a broken invariant, or as a node crashes or exits. Others last until the
// end of the run.
func stopAtViolation(run *history.Run, report checker.Report) native.Stop {
	const moment = time.Millisecond
	stop := native.Stop{At: max(0, run.Length()-moment)}
	if at, _, found := runner.FirstViolation(run, report); found {
		stop.At = at
	}
	for _, result := range report.Results {
		for _, a := range result.Anomalies {
			if result.Verdict != checker.Invalid {
				continue
			}
			dump, hasStack := finding.StackDump(run, a)
			exit, exited := finding.Exit(run, a)
			switch stop.Node = cmp.Or(stop.Node, a.Node); {
			case a.Observed > 0 && a.Observed < stop.At:
				stop = native.Stop{At: a.Observed, Node: a.Node}
			case a.Disagreement() > moment && a.Disagreement()-moment < stop.At:
				stop = native.Stop{At: a.Disagreement() - moment, Node: a.Node}
			case hasStack && dump.Time < stop.At:
				stop = native.Stop{At: dump.Time, Node: dump.Node, AtFailure: dump.Signal != ""}
			case !hasStack && exited && exit.Time < stop.At:
				stop = native.Stop{At: exit.Time - moment, Node: exit.Node, AtFailure: true}
			}
		}
	}
	return stop
}
