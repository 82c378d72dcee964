package fix

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"rift/cmd/internal/check/judge"
	"rift/cmd/internal/repro/replay"
	"rift/cmd/internal/run/runspec"
	"rift/harness/history"
	"rift/nemesis"
	"rift/reports/store"
)

// A survey has the two runs that show a build's work. Both are empty without a lossy disk.
type survey struct {
	own *history.Run // of the test itself
	// calm has the workload's own load, and nothing that interrupts a step.
	calm *history.Run
}

func (s survey) points() history.CrashPoints { return s.own.Points.Merge(s.calm.Points) }

// survey runs a build to see its work. own is its run of the test, if there is one already.
func (t *test) survey(ctx context.Context, b *replay.Build, own *history.Run) (survey, error) {
	plain := t.plain()
	if plain.Disk == "" {
		return survey{new(history.Run), new(history.Run)}, nil
	}
	calm := t.with(slices.DeleteFunc(slices.Clone(t.faults), movable))
	calm.Time = t.bug.Length + history.Duration(time.Second)
	calm, err := replay.Neighbour(calm, ownLoad(0))
	if err != nil {
		return survey{}, err
	}
	tests := []history.Test{calm}
	if own == nil || own.Test.Disk == "" {
		tests = append(tests, plain)
	}
	made, err := t.tryAll(ctx, b, tests)
	if err != nil {
		return survey{}, err
	}
	if len(made) > 1 {
		own = made[1].Run
	}
	return survey{own, made[0].Run}, nil
}

// ownLoad returns the number of the nth neighbour, from 0, that has the workload's own load.
func ownLoad(n int) int { return 2 * (n + 1) }

// plain returns the test on the disk of the tries.
func (t *test) plain() history.Test {
	plain := t.pattern
	plain.Disk = cmp.Or(plain.Disk, t.bug.Disk)
	return plain
}

// with is like plain, with other faults.
func (t *test) with(faults []history.PlannedFault) history.Test {
	changed := t.plain()
	changed.Plan = nemesis.Text(faults)
	return changed
}

// describe fills in the bug from a failing run. old is the build that it tested, or nil.
func (t *test) describe(ctx context.Context, run *history.Run, old *replay.Build) error {
	start, end := store.MainPhase(run)
	*t.bug = Bug{Length: history.Duration((end - start).Round(time.Millisecond)), Needs: conditionsOf(run)}
	own := run
	if run.Test.Plan == "" { // the faults of the pattern have other IDs
		own = nil
	}
	if old == nil {
		if t.bug.Work = workAt(run.Points); own != nil {
			t.bug.Hits = hitsOf(own)
		}
		return nil
	}
	if run.Test.Engine == history.Native && run.Test.Disk == "" {
		t.bug.Disk = runspec.DefaultDisk
	}
	s, err := t.survey(ctx, old, own)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case t.bug.Disk != "" && (err != nil || len(s.points()) == 0): // a lossy disk is of no use
		t.bug.Disk = ""
		return nil
	case err != nil:
		return fmt.Errorf("run the old build: %w", err)
	}
	t.bug.Work, t.bug.Hits = workAt(s.points()), hitsOf(s.own)
	if t.bug.Disk != "" { // the run has recorded no steps, so only the tries can tell which it took
		steps := conditionsOf(&history.Run{Points: s.points()})
		t.bug.Needs = append(steps, t.bug.Needs...)
	}
	return nil
}

// assume fills in the bug of a case that has not stored one, from a run of the new build.
func (t *test) assume(own judge.Outcome) {
	start, end := store.MainPhase(own.Run)
	*t.bug = Bug{Length: history.Duration((end - start).Round(time.Millisecond)), Hits: hitsOf(own.Run)}
	for i := range t.bug.Hits {
		t.bug.Hits[i].Complete = false // the old build may have lost more
	}
	if len(t.faults) > 0 {
		t.bug.Needs = []Condition{{Fault: anyFault}}
	}
}
