package shrinker

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"rift/harness/history"
	"rift/harness/shrink"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
)

// Two bugs often need the same kind of fault. To tell them apart, a few more runs find out which
// file the smallest run must lose, or how early its crash may come. They do not replace that run,
// which should test a fix as broadly as it can.

// maxProbes limits the runs for each of those questions.
const maxProbes = 12

// A prober runs variations of the smallest case.
type prober struct {
	*Shrinker
	ctx context.Context
	try tryFunc
	err error // of the first variation that could not run
}

// findCause describes the result of shrinking, which ended with a case and its run.
func (s *Shrinker) findCause(ctx context.Context, try tryFunc, c shrink.Case, made trial.Outcome) finding.Shrinking {
	const minTime = 20 * time.Second
	result := finding.Shrinking{Symptom: s.symptom, From: s.run, To: made.Run, Report: made.Report, Minimal: s.settled}
	if !s.settled || s.failure.Shrunk == "." && s.failure.Cause != nil || s.run.Test.OnWasm() {
		return result
	}
	ctx, cancel := context.WithTimeout(ctx, max(s.Budget, minTime))
	defer cancel()
	s.Pool.Showf("looking for the cause")
	p := &prober{Shrinker: s, ctx: ctx, try: try}
	var onDisk bool
	if result.Narrowed, onDisk = p.narrowOnDisk(c, made.Run); !onDisk {
		result.Window = p.window(c, made.Run)
	}
	result.Minimal = p.err == nil
	return result
}

// fails returns the run of a case if it has the failure, and otherwise nil.
func (p *prober) fails(c shrink.Case) *history.Run {
	t, err := p.trialOf(c)
	if err != nil || p.err != nil {
		return nil
	}
	made, err := p.try(p.ctx, t)
	if p.err = cmp.Or(err, p.ctx.Err()); p.err != nil || !p.shows(made) {
		return nil
	}
	return made.Run
}

// withoutDiskErrors returns a case without them if it has a power failure, and still fails then
// with some seed. A needless error would pass for the cause, and give the finding another ID.
func (p *prober) withoutDiskErrors(c shrink.Case) shrink.Case {
	fewer := c
	fewer.Faults = lists.Filter(c.Faults, func(f history.PlannedFault) bool { return nemesis.ClassOf(f.Kind) != faultclass.DiskErrors })
	if len(fewer.Faults) == len(c.Faults) || !slices.ContainsFunc(c.Faults, func(f history.PlannedFault) bool { return nemesis.BaseOf(f.Kind) == power }) {
		return c
	}
	for n := range maxProbes {
		if fewer.Seed = runspec.LaterSeed(p.run.Test, n); p.fails(fewer) != nil {
			return fewer
		}
	}
	return c
}

// losses returns the files and the names that the power failures of a run have changed.
func losses(run *history.Run) (files, names []string) {
	for _, e := range run.Evidence {
		files, names = append(files, e.LostFiles...), append(names, e.LostNames...)
	}
	slices.Sort(files)
	return slices.Compact(files), names
}

// narrowOnDisk is like narrow, but also reports whether the case has a loss or a disk error.
func (p *prober) narrowOnDisk(c shrink.Case, run *history.Run) (*history.Run, bool) {
	if slices.ContainsFunc(c.Faults, func(f history.PlannedFault) bool { return f.Kind == diskError }) {
		return nil, true
	}
	files, names := losses(run)
	return p.narrow(c, run), len(files)+len(names) > 0
}

// narrow lets the power failures of a case keep one file after the other, if it still fails then.
// It returns the last run that failed, or nil if no file could be kept.
func (p *prober) narrow(c shrink.Case, run *history.Run) (narrowed *history.Run) {
	files, _ := losses(run)
	for _, file := range files[:min(len(files), maxProbes)] {
		if left, names := losses(cmp.Or(narrowed, run)); !slices.Contains(left, file) || len(left) == 1 && len(names) == 0 {
			continue
		}
		kept := c
		kept.Faults = slices.Clone(c.Faults)
		for i, f := range kept.Faults {
			if nemesis.BaseOf(f.Kind) == power {
				kept.Faults[i].Args = WithArg(f.Args, keep, finding.KeepPatterns(f.Args[keep], file))
			}
		}
		if failed := p.fails(kept); failed != nil {
			c, narrowed = kept, failed
		}
	}
	return narrowed
}

// WithArg returns the arguments of a fault, with one of them changed.
func WithArg(args map[string]string, name, value string) map[string]string {
	changed := make(map[string]string)
	maps.Copy(changed, args)
	changed[name] = value
	return changed
}

// window moves the last crash of a case to earlier and earlier points of the same work, for as long
// as it still fails. It returns the points from the earliest to the crash's own, or nil if the
// crash comes during ordinary work.
func (p *prober) window(c shrink.Case, run *history.Run) []history.CrashPoint {
	at, own := -1, history.CrashPoint{}
	for i, f := range c.Faults {
		if point, hit := pointHit(run, f); hit && slices.Contains([]string{kill, power}, nemesis.BaseOf(f.Kind)) && f.Trigger != nil && !finding.Ordinary(point, p.run.Points) {
			at, own = i, point
		}
	}
	if at < 0 {
		return nil
	}
	work, trigger := p.workBefore(run, own), *c.Faults[at].Trigger
	c.Faults = slices.Clone(c.Faults)
	earliest, probes := len(work), 0
	for i, point := range slices.Backward(work) {
		if point.When != history.OnAfter { // the state before a call is that after the one before it
			continue
		}
		t := trigger
		t.On, t.Call, t.Match, t.Stage, t.Anyway = point.When, point.Call, nemesis.Literal(point.Path), point.Stage, false
		if t.Nth = 0; trigger.Match != "" {
			t.Nth = trigger.Nth * countOf(p.run, point) / max(1, countOf(p.run, own))
		}
		if c.Faults[at].Trigger, probes = &t, probes+1; probes > maxProbes || p.fails(c) == nil {
			break
		}
		earliest = i
	}
	return append(work[earliest:], own)
}

// workBefore returns the rare points that a run passed without a pause before some point, in order.
func (s *Shrinker) workBefore(run *history.Run, own history.CrashPoint) (work []history.CrashPoint) {
	const pause = 250 * time.Millisecond
	points := slices.DeleteFunc(slices.Clone(run.Points), func(c history.PointCount) bool {
		return c.Stage != own.Stage || finding.Ordinary(c.CrashPoint, s.run.Points)
	})
	slices.SortStableFunc(points, func(a, b history.PointCount) int {
		return cmp.Or(cmp.Compare(a.First, b.First), cmp.Compare(b.When, a.When)) // before, then after
	})
	for i := slices.IndexFunc(points, func(c history.PointCount) bool { return c.CrashPoint == own }); i > 0; i-- {
		if points[i].First-points[i-1].First >= pause {
			break
		}
		work = slices.Insert(work, 0, points[i-1].CrashPoint)
	}
	return work
}

// countOf returns how often the nodes of a run passed a crash point.
func countOf(run *history.Run, p history.CrashPoint) int {
	return lists.First(run.Points, func(c history.PointCount) bool { return c.CrashPoint == p }).Count
}

// pointHit returns the crash point at or just after which a fault of a run's case was injected.
func pointHit(run *history.Run, f history.PlannedFault) (history.CrashPoint, bool) {
	for _, planned := range run.Plan.Faults {
		if keyOf(planned) != keyOf(f) {
			continue
		}
		for _, e := range run.Evidence {
			if e.Fault == planned.ID && e.Step == history.StepInject && e.Event != nil && e.Event.Point.Call != "" {
				return e.Event.Point, true
			}
		}
	}
	return history.CrashPoint{}, false
}

// A faultKey identifies a fault in a case and in the plan of its run, which numbers it anew.
type faultKey struct {
	kind    string
	at      history.Duration
	trigger history.Trigger
}

func keyOf(f history.PlannedFault) faultKey {
	return faultKey{f.Kind, f.At, *cmp.Or(f.Trigger, &history.Trigger{})}
}
