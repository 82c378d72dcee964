package nearby

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
)

// A Step is a kind of file call on a kind of file, in a stage of a node's life. It has a crash
// point before it and one after it.
type Step struct {
	Call  string `json:"call"`
	Path  string `json:"path"`
	Stage string `json:"stage"`
}

func stepAt(p history.CrashPoint) Step { return Step{p.Call, p.Path, p.Stage} }

// String describes the step: `renaming "snap/#.tmp" during recovery`.
func (s Step) String() string {
	before := history.CrashPoint{When: history.OnBefore, Call: s.Call, Path: s.Path, Stage: s.Stage}
	return strings.TrimPrefix(before.String(), history.OnBefore+" ")
}

// A StepCount says how often a build took a step.
type StepCount struct {
	Step
	// Share is its count, divided by that of the most frequent step of its stage.
	Share float64          `json:"share"`
	First history.Duration `json:"first"` // since the start of a run
}

// frequent reports whether the step is part of the work that most writes take.
func (c StepCount) frequent() bool { return c.Share >= 0.25 }

// Work is what a build does to its files, the rarest step first.
type Work []StepCount

// workAt returns the work of a build that has passed some crash points.
func workAt(points history.CrashPoints) (w Work) {
	most := make(map[string]int) // by stage
	for _, p := range points {
		most[p.Stage] = max(most[p.Stage], p.Count)
	}
	for _, p := range points {
		if p.When == history.OnBefore && p.Count > 0 {
			w = append(w, StepCount{stepAt(p.CrashPoint), float64(p.Count) / float64(most[p.Stage]), history.Duration(p.First)})
		}
	}
	slices.SortStableFunc(w, func(a, b StepCount) int { return cmp.Or(cmp.Compare(a.Share, b.Share), cmp.Compare(a.First, b.First)) })
	return w
}

func (w Work) find(s Step) (StepCount, bool) {
	return lists.Find(w, func(c StepCount) bool { return c.Step == s })
}

func (w Work) has(s Step) bool {
	_, ok := w.find(s)
	return ok
}

// A change compares the work of two builds.
type change struct {
	old Work // nil if it is not known
	new Work
	// eventually is the new build's work in a longer run than any try, if there was such a run.
	eventually Work
}

// added reports whether only the new build takes a step.
func (c change) added(s Step) bool { return c.old != nil && !c.old.has(s) }

// counterparts returns the other steps of the new build that belong to the same work as a step of
// the old one. A fix may drop a step, replace it or rename its file, so these stand in for it:
//
//   - steps that the old build took together with it: as often, and first at about the same time;
//   - steps that only the new build takes, roughly as often.
//
// A step that the new build merely puts off has none. If the old build's work is not known, any
// rare step of the same stage may be a counterpart.
func (c change) counterparts(s Step) (all []Step) {
	const together, asOften, roughly = 250 * time.Millisecond, 1.5, 4
	if !c.new.has(s) && c.eventually.has(s) {
		return nil
	}
	own, known := c.old.find(s)
	within := func(ratio float64, other StepCount) bool {
		return max(own.Share, other.Share) <= ratio*min(own.Share, other.Share)
	}
	for _, now := range c.new {
		was, shared := c.old.find(now.Step)
		switch {
		case now.Step == s || now.Stage != s.Stage:
		case c.old == nil && !now.frequent(),
			known && shared && within(asOften, was) && time.Duration(was.First-own.First).Abs() <= together,
			known && !shared && within(roughly, now):
			all = append(all, now.Step)
		}
	}
	return all
}

// closest returns those counterparts of a step that make the same call, or else all of them.
func (c change) closest(s Step) []Step {
	all := c.counterparts(s)
	if same := slices.DeleteFunc(slices.Clone(all), func(other Step) bool { return other.Call != s.Call }); len(same) > 0 {
		return same
	}
	return all
}
