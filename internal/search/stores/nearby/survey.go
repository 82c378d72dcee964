package nearby

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/history/injection"
	"rift/internal/search/replay"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
	"rift/reports/store"
)

// A survey holds what some runs have shown of a build's work. It is empty without a lossy disk.
type survey struct {
	own *history.Run // of the test itself
	// calm has the points of a run with the workload's own load, in which nothing interrupts a
	// step. It has passed them within span.
	calm history.CrashPoints
	span history.Duration
}

func (s survey) points() history.CrashPoints { return s.own.Points.Merge(s.calm) }

// cleansUp reports whether a step deals with what the last fault has left behind: the build took it
// only after that fault, on a file that is part of its usual work. The bug does not need it.
func (s survey) cleansUp(step Step) bool {
	var last time.Duration
	for _, e := range injection.Effective(s.own.Evidence) {
		last = max(last, e.Time)
	}
	calm := workAt(s.calm)
	taken, _ := workAt(s.own.Points).find(step)
	return step.Stage == history.StageServing && time.Duration(taken.First) > last && !calm.has(step) &&
		slices.ContainsFunc(calm, func(usual StepCount) bool { return usual.Path == step.Path })
}

// survey runs a build to see its work. own is its run of the test, if there is one already.
func (t *Subject) survey(ctx context.Context, b *trial.Build, own *history.Run) (survey, error) {
	s := survey{own: new(history.Run), span: t.bug.Length + history.Duration(time.Second)}
	if t.plain().Disk == "" {
		return s, nil
	}
	if s.own = own; own == nil || own.Test.Disk == "" {
		made, err := t.pool.Run(ctx, replay.Of(t.plain(), *b))
		if err != nil {
			return s, err
		}
		s.own = made.Run
	}
	calm, err := t.runCalm(ctx, b, s.span)
	if err != nil {
		return s, err
	}
	s.calm = calm.Points
	return s, nil
}

// runCalm runs a build for some time under the workload's own load, without crashes or disk errors.
func (t *Subject) runCalm(ctx context.Context, b *trial.Build, length history.Duration) (*history.Run, error) {
	calm := t.with(slices.DeleteFunc(slices.Clone(t.faults), movable))
	calm.Time = length
	calm, err := replay.Neighbour(calm, ownLoad(0))
	if err != nil {
		return nil, err
	}
	made, err := t.pool.Run(ctx, replay.Of(calm, *b))
	return made.Run, err
}

// longSurvey is how long a build runs to show that it has dropped a step, and not put it off.
const longSurvey = history.Duration(30 * time.Second)

// surveyNew runs the new build to see its work, and compares that with the old build's. If a step
// that the bug needs is missing, it looks for that in a longer run.
func (t *Subject) surveyNew(ctx context.Context, own *history.Run) (survey, error) {
	s, err := t.survey(ctx, t.new, own)
	if err != nil {
		return s, err
	}
	t.change = change{old: t.bug.Work, new: workAt(s.points())}
	// A try may wait for its faults for this long.
	reach := max(s.span, min(t.pattern.Time, longSurvey)+history.Duration(time.Second))
	length, calm := s.span, workAt(s.calm)
	for _, need := range t.bug.Needs {
		if need.Step.Stage != history.StageServing || calm.has(need.Step) {
			continue
		}
		if length = max(length, reach); !t.change.new.has(need.Step) && len(t.change.counterparts(need.Step)) > 0 {
			length = max(length, longSurvey)
		}
	}
	if length == s.span {
		return s, nil
	}
	long, err := t.runCalm(ctx, t.new, length)
	if err != nil {
		return s, err
	}
	start, _ := store.MainPhase(long)
	s.span, s.calm = reach, slices.DeleteFunc(slices.Clone(long.Points), func(p history.PointCount) bool {
		return p.First > start+time.Duration(reach)
	})
	t.change.new, t.change.eventually = workAt(s.points()), workAt(long.Points)
	return s, nil
}

// ownLoad returns the number of the nth neighbour, from 0, that has the workload's own load.
func ownLoad(n int) int { return 2 * (n + 1) }

// plain returns the test on the disk of the tries.
func (t *Subject) plain() history.Test {
	plain := t.pattern
	plain.Disk = cmp.Or(plain.Disk, t.bug.Disk)
	return plain
}

// with is like plain, with other faults.
func (t *Subject) with(faults []history.PlannedFault) history.Test {
	changed := t.plain()
	changed.Plan = nemesis.Text(faults)
	return changed
}

// Study implements [fix.Subject].
func (t *Subject) Study(ctx context.Context, run *history.Run, old *trial.Build) error {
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
	t.bug.Needs = slices.DeleteFunc(t.bug.Needs, func(c Condition) bool { return c.Fault == "" && s.cleansUp(c.Step) })
	return nil
}

// assume fills in the bug of a case that has not stored one, from a run of the new build.
func (t *Subject) assume(own *history.Run) {
	start, end := store.MainPhase(own)
	*t.bug = Bug{Length: history.Duration((end - start).Round(time.Millisecond)), Hits: hitsOf(own)}
	for i := range t.bug.Hits {
		t.bug.Hits[i].Complete = false // the old build may have lost more
	}
	if len(t.faults) > 0 {
		t.bug.Needs = []Condition{{Fault: anyFault}}
	}
}
