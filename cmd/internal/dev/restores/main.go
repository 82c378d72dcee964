// Restores checks that runs from snapshots equal those from boot, and measures both.
//
//	go run ./cmd/internal/dev/restores [-n 100] RUN_DIR...
//
// It takes simulated runs of unmodified programs. It runs a few branches of each from boot, and
// then takes turns at them from snapshots, so that each restore follows a different future.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"rift/harness/history"
	"rift/harness/sim"
	"rift/harness/sim/native"
	"rift/internal/search/trial/runner"
	"rift/internal/search/trial/runspec"
	"rift/reports/store"
)

// The branches leave a run at these shares of its main phase.
var shares = []float64{0.25, 0.25, 0.75, 0.75}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if len(os.Args) == 2 && os.Args[1] == runner.GuestWord {
		runner.Guest(ctx)
		return
	}
	n := flag.Int("n", 100, "restores for each run")
	flag.Parse()
	fmt.Println("| System | Restores, all equal | CPU seconds from boot | From a snapshot |\n|---|--:|--:|--:|")
	for _, dir := range flag.Args() {
		if err := check(ctx, dir, *n); err != nil {
			fmt.Fprintf(os.Stderr, "restores: %s: %v\n", dir, err)
			os.Exit(1)
		}
	}
}

// A branch is a test, and its run from boot.
type branch struct {
	spec runspec.Spec
	run  *history.Run
}

func check(ctx context.Context, dir string, n int) error {
	run, spec, err := runspec.LoadSame(dir, "")
	if err != nil {
		return err
	}
	if run.Test.Engine != history.Native {
		return errors.New("it is not a simulated run of unmodified programs")
	}
	r, began := runner.Runner{Out: io.Discard, Progress: io.Discard, Err: os.Stderr, HasSiblings: true}, cpuTime()
	start, end := store.MainPhase(run)
	var all []branch
	for i, share := range shares {
		spec.Test.Branch = &history.Branch{At: history.Duration(start + time.Duration(share*float64(end-start))), Seed: int64(i + 1)}
		dir, err := simulate(ctx, r, spec)
		defer os.RemoveAll(dir)
		if err == nil {
			run, err = history.Load(dir)
		}
		if err != nil {
			return err
		}
		all = append(all, branch{spec, run})
	}
	fromBoot := (cpuTime() - began) / time.Duration(len(all))
	began, r.Snapshots = cpuTime(), new(native.Snapshots)
	defer r.Snapshots.Close()
	for i := range n + 1 { // the first saves the world
		if err := all[i%len(all)].repeat(ctx, r); err != nil {
			return fmt.Errorf("restore %d: %w", i, err)
		}
		if r.Snapshots.Restores() != i {
			return fmt.Errorf("run %d has started from boot", i)
		}
	}
	r.Snapshots.Close() // only then does its time count
	restored := (cpuTime() - began - fromBoot) / time.Duration(n)
	fmt.Printf("| %s | %d | %.2f | %.2f |\n", run.Test.System, n, fromBoot.Seconds(), restored.Seconds())
	return nil
}

// repeat runs the branch again, and returns an error if it differs.
func (b branch) repeat(ctx context.Context, r runner.Runner) error {
	dir, err := simulate(ctx, r, b.spec)
	defer os.RemoveAll(dir)
	if err != nil {
		return err
	}
	difference, err := runner.Compare(b.run, dir)
	if difference != "" {
		return fmt.Errorf("it differs at %s", difference)
	}
	return err
}

// simulate runs a test in a new directory, which the caller must remove.
func simulate(ctx context.Context, r runner.Runner, s runspec.Spec) (dir string, err error) {
	if dir, err = runner.ScratchDir(); err == nil {
		_, err = r.Try(ctx, s, sim.Spec{Dir: dir})
	}
	return dir, err
}

// cpuTime returns that of this process and of its children that have exited.
func cpuTime() (sum time.Duration) {
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var used syscall.Rusage
		_ = syscall.Getrusage(who, &used) // it cannot fail
		sum += time.Duration(used.Utime.Nano() + used.Stime.Nano())
	}
	return sum
}
