package trial

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"rift/checker"
	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/lists"
	"rift/internal/history/testlog"
)

// Most trials of a command pass, and nobody reads their files. So they run in memory, in a
// supervisor that stays. Any other runs again from boot. So does a sample of those that pass, to
// check that it makes no difference.

// screening is the state of that.
type screening struct {
	passed     atomic.Int64
	errors     atomic.Int64 // in a row
	distrusted atomic.Bool  // all further trials start from boot
}

// isSampled reports whether the nth trial that has passed in memory, from 0, runs again.
func isSampled(n int64) bool {
	const second, every = 32, 256
	return n == 0 || n%every == second
}

// screen runs a trial in memory, and from boot if that is needed.
func (p *Pool) screen(ctx context.Context, t Trial) (Outcome, error) {
	const maxErrors = 3
	first, err := p.InMemory(ctx, t)
	failed := first.Report.Verdict == checker.Invalid
	switch {
	case errors.Is(err, harness.ErrInterrupted), errors.Is(err, ErrTimeout):
		failed = failed || slices.ContainsFunc(first.Tests.With(testlog.Failed), func(test testlog.Test) bool {
			return !slices.Contains(t.Test.Exec.Ignored, test.Name)
		})
		return Outcome{Suspected: failed}, err
	case err != nil: // the run from boot reports the error, if it has one too
		if p.screening.errors.Add(1) == maxErrors {
			p.distrust(fmt.Sprint("runs in memory keep failing: ", err))
		}
		return p.runInDirectory(ctx, t)
	}
	if p.screening.errors.Store(0); first.Report.Verdict == checker.Valid && !isSampled(p.screening.passed.Add(1)-1) {
		return first, nil
	}
	if failed {
		var stop func()
		ctx, stop = withoutDeadline(ctx)
		defer stop()
	}
	made, err := p.runInDirectory(ctx, t)
	if made.Suspected = failed && made.Report.Verdict != checker.Invalid; err != nil {
		return made, err
	}
	if how := Difference(first, made); how != "" {
		p.distrust(fmt.Sprintf("seed %d ran differently in memory: %s", t.Test.Seed, how))
	}
	return made, nil
}

// withoutDeadline returns a context that ends if another is cancelled, but not if its time is up.
func withoutDeadline(parent context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(parent))
	unlink := context.AfterFunc(parent, func() {
		if !errors.Is(parent.Err(), context.DeadlineExceeded) {
			cancel()
		}
	})
	return ctx, func() {
		unlink()
		cancel()
	}
}

func (c *crew) distrust(reason string) {
	if !c.screening.distrusted.Swap(true) {
		c.display.warn("rift: every run will start from boot, which is slower, since " + terminal.Escape(reason))
	}
}

// InMemory runs the test of a command only in memory. Its outcome has no logs.
func (p *Pool) InMemory(ctx context.Context, t Trial) (Outcome, error) {
	return p.sendInMemory(ctx, request{Trial: t, InMemory: true})
}

// ListDisks runs a command that has a check, without faults and without that check. The outcome has
// the disks that a crash can leave.
func (p *Pool) ListDisks(ctx context.Context, t Trial) (Outcome, error) {
	return p.sendInMemory(ctx, request{Trial: t, InMemory: true, ListsDisks: true})
}

func (p *Pool) sendInMemory(ctx context.Context, r request) (Outcome, error) {
	result, err := p.send(ctx, r)
	made := result.InMemory
	if made == nil {
		return Outcome{}, err
	}
	made.Run.Test = r.Test
	p.spent.Add(int64(Cost(made.Run)))
	return *made, err
}

// Difference says how a run in memory differs from the same one from boot, or returns "". Each
// system call takes simulated time, so the times show almost any other course.
func Difference(inMemory, fromBoot Outcome) string {
	describe := func(made Outcome) string {
		return fmt.Sprint(made.Report.Verdict, lists.Map(made.Run.Executions, func(e history.Execution) string {
			return fmt.Sprintf("%s at %s", e.Status(), e.End)
		}))
	}
	if a, b := describe(inMemory), describe(fromBoot); a != b {
		return a + ", but from boot " + b
	}
	return ""
}
