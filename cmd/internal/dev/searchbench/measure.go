package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"rift/cmd/internal/dev/tool"
	"rift/harness/history"
)

// A build is a rift program that tests a system.
type build struct {
	rift, system string
	store        string // its results directory
}

// figures are what is measured of a build.
type figures struct {
	start     float64 // CPU seconds of a run without faults, and with next to no load
	perSecond float64 // CPU seconds for each virtual second of the same test
	faults    float64 // distinct faults for each CPU second of a default soak
}

// measure measures the build. soakFlags are added to its soak.
func (b build) measure(ctx context.Context, soakFlags ...string) (f figures, err error) {
	if err := os.RemoveAll(b.store); err != nil {
		return f, err
	}
	idle := []string{"sim", "--nemesis", "none", "--time", "100ms", "--seed", "1"}
	for range 2 { // the first one builds images and fills caches
		if f.start, _, err = b.run(ctx, "start", idle...); err != nil {
			return f, err
		}
	}
	var cpu, virtual float64
	for _, seed := range []string{"1", "2", "3"} {
		used, runs, err := b.run(ctx, "seed-"+seed, "sim", "--nemesis", "kill", "--time", "20s", "--rate", "70", "--concurrency", "3", "--seed", seed)
		if err != nil {
			return f, err
		}
		cpu, virtual = cpu+used, virtual+runs[0].Length().Seconds()
	}
	used, runs, err := b.run(ctx, "soak", slices.Concat([]string{"soak", "--cluster", "sim", "--seed", "1", "--time", soakTime.String(), "--keep", "100000"}, soakFlags)...)
	f.perSecond, f.faults = cpu/virtual, float64(distinctFaults(runs))/used
	return f, err
}

// run runs a command with a --name. It returns the CPU seconds of all its processes, and the
// records of its runs, of which there is at least one.
func (b build) run(ctx context.Context, name string, args ...string) (cpu float64, runs []*history.Run, err error) {
	const exitFailed = 3 // the lower ones are verdicts
	fmt.Fprintf(os.Stderr, "%s %s: %s\n", b.rift, b.system, name)
	cmd := tool.Command(ctx, b.rift, append(args, "--system", b.system, "--name", name, "--store", b.store)...)
	out, err := cmd.CombinedOutput()
	tests, _ := filepath.Glob(filepath.Join(b.store, name, "*", history.TestFile)) // without any, the command has failed
	if code := cmd.ProcessState.ExitCode(); code < 0 || code >= exitFailed || len(tests) == 0 || ctx.Err() != nil {
		return 0, nil, fmt.Errorf("%s: %v\n%s", cmd, err, out)
	}
	for _, test := range tests {
		runs = append(runs, history.LoadRecords(filepath.Dir(test)))
	}
	return (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds(), runs, nil
}

// A fault is what tells one injection from another. Times, lengths and nodes do not.
type fault struct {
	kind, target  string
	loss, failure string             // the arguments that say what a power failure loses, and how a call fails
	point         history.CrashPoint // if it has waited for one
}

// distinctFaults counts the different faults that took effect in some runs.
func distinctFaults(runs []*history.Run) int {
	seen := make(map[fault]bool)
	for _, run := range runs {
		for _, e := range run.Evidence {
			at := slices.IndexFunc(run.Plan.Faults, func(p history.PlannedFault) bool { return p.ID == e.Fault })
			if at < 0 || e.Step != history.StepInject || !e.Proven {
				continue
			}
			p := run.Plan.Faults[at]
			f := fault{kind: p.Kind, target: p.Target, loss: p.Args["loss"], failure: p.Args["error"]}
			if e.Event != nil && !e.Event.Nearest {
				f.point = e.Event.Point
			}
			seen[f] = true
		}
	}
	return len(seen)
}
