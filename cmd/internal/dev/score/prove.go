package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/cmd/internal/dev/tool"
	"rift/harness/history"
	"rift/reports"
)

// proofSeeds returns how many seeds the bug's proof may need. Which ones fail depends on the
// compiler, and on the versions of Debian's packages. Runs of replicated stores are expensive, so
// they get only -seeds.
func (b bug) proofSeeds() int {
	if b.replicated {
		return *seeds
	}
	return 20
}

// proveAll runs the proofs of the bugs that have one. One that fails does not stop the rest.
func proveAll(ctx context.Context, program string, bugs []bug) (err error) {
	bugs = slices.DeleteFunc(slices.Clone(bugs), func(b bug) bool { return b.Proof == "" })
	if len(bugs) == 0 {
		return errors.New("none of the bugs has a proof")
	}
	for _, b := range bugs {
		seed, failed := b.prove(ctx, program, filepath.Join(*dir, "proofs", b.Name))
		if failed != nil {
			fmt.Printf("%s: not proven; the error follows at the end\n", b.Name)
			err = errors.Join(err, fmt.Errorf("%s: %w", b.Name, failed))
		} else {
			fmt.Printf("%s: proven with seed %d\n", b.Name, seed)
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return err
}

// prove returns the first seed with which the bug's proof shows it. If the bug has a control, that
// must have a verdict with the same seed, and pass. The last runs are left in dir.
func (b bug) prove(ctx context.Context, program, dir string) (seed int, err error) {
	if seed, err = b.find(ctx, program, filepath.Join(dir, "bug")); err != nil || b.Control == "" {
		return seed, err
	}
	r, err := b.simulate(ctx, program, fmt.Sprint(b.Control, " --seed ", seed), filepath.Join(dir, "control"))
	if err == nil && (r.Outcome == reports.OutcomeUnknown || b.failsControl(r)) {
		err = fmt.Errorf("the control is %s: %s", r.Outcome, r.Dir)
	}
	return seed, err
}

// find builds the bug's programs, and returns the first seed with which its proof shows it.
func (b bug) find(ctx context.Context, program, store string) (int, error) {
	if err := runMake(ctx, b.Make); err != nil {
		return 0, err
	}
	for seed := 1; ; seed++ {
		r, err := b.simulate(ctx, program, fmt.Sprint(b.Flags, " --seed ", seed), store)
		if err != nil || b.shownBy(r) {
			return seed, err
		}
		if seed >= b.proofSeeds() {
			return 0, fmt.Errorf("no seed up to %d shows the bug; the last run is %s: %s", seed, r.Outcome, r.Dir)
		}
	}
}

// simulate runs the bug's proof with some flags, in a store that it empties first.
func (b bug) simulate(ctx context.Context, program, flags, store string) (run, error) {
	if err := os.RemoveAll(store); err != nil {
		return run{}, err
	}
	dir, report, err := untilChecked(ctx, program, store, strings.Fields("sim "+flags+" "+b.Proof))
	if err != nil {
		return run{}, err
	}
	r := run{Outcome: reports.OutcomeUnknown, Dir: dir}
	switch report.Verdict {
	case checker.Valid:
		r.Outcome = reports.OutcomeValid
	case checker.Invalid:
		records := history.LoadRecords(dir)
		s := reports.SoakRun{Alike: reports.Causes(report), Reason: report.Reason, Workload: records.Test.Workload, Nodes: records.Test.Nodes}
		for _, e := range records.Evidence {
			if !slices.Contains(s.Faults, e.Kind) {
				s.Faults = append(s.Faults, e.Kind)
			}
		}
		r.Outcome = reports.OutcomeInvalid
		r.describeFailure(dir, s, []bug{b})
	}
	return r, nil
}

// untilChecked runs a test in an empty store, and returns its directory and its results. It stops
// the program once it has a verdict, since repeating a violation would take as long again.
func untilChecked(ctx context.Context, program, store string, args []string) (dir string, report checker.Report, err error) {
	running, stop := context.WithCancel(ctx)
	defer stop()
	var output bytes.Buffer
	cmd := tool.Command(running, program, append(args, "--store", store, "--name", "proof")...)
	cmd.Stdout, cmd.Stderr = &output, &output
	if err := cmd.Start(); err != nil {
		return "", report, err
	}
	exited := make(chan error)
	go func() { exited <- cmd.Wait() }()
	checked := func() bool {
		dirs, _ := filepath.Glob(filepath.Join(store, "proof", "[0-9]*"))
		if len(dirs) == 0 {
			return false
		}
		dir = dirs[0]
		report, err = reports.ReadResults(dir)
		return err == nil
	}
	for {
		select {
		case <-time.After(200 * time.Millisecond):
			if checked() {
				stop()
				<-exited
				return dir, report, nil
			}
		case failed := <-exited:
			if checked() {
				return dir, report, nil
			}
			return "", report, fmt.Errorf("%s has no results: %w\n%s", cmd, failed, output.Bytes())
		}
	}
}
