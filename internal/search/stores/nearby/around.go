package nearby

import (
	"context"
	"fmt"
	"slices"

	"rift/harness/history"
	"rift/internal/search/fix"
	"rift/internal/search/ledger/tally"
	"rift/internal/search/replay"
	"rift/internal/search/trial"
)

// A search tries the faults around those of a bug. What one variation shows decides which follow.
type search struct {
	*Subject
	calm  Work // see spared
	queue []fix.Variation
	// survived has the steps at which a fault was aimed, and whether one hit it in a passing run.
	survived map[Step]bool
	derived  map[string]bool // the moves that were derived from others, whatever their occurrence
}

// Around implements [fix.Subject].
func (t *Subject) Around(ctx context.Context, b *trial.Build, own *history.Run) (fix.Variations, error) {
	if t.new = b; t.bug.Length == 0 && t.bug.Needs == nil && own != nil {
		t.assume(own)
	}
	work, err := t.surveyNew(ctx, own)
	if err != nil {
		return nil, err
	}
	s := &search{t, workAt(work.calm), slices.Concat(t.longer(), t.anywhere(), t.repeated()), make(map[Step]bool), make(map[string]bool)}
	s.add(t.firstMoves(work)...)
	return s, nil
}

func (s *search) Next() (fix.Variation, bool) {
	if len(s.queue) == 0 {
		return fix.Variation{}, false
	}
	v := s.queue[0]
	s.queue = s.queue[1:]
	return v, true
}

func (s *search) Left() (n int, untested string) {
	if step := s.spared(); step != nil {
		untested = fmt.Sprintf("No run with a verdict had a fault while the new build was %s, which the old one did in every failure.", step)
	}
	return len(s.queue), untested
}

// add queues the variations for some moves, except for those that do not apply to the system.
func (s *search) add(moves ...move) {
	for _, m := range moves {
		v, err := s.moved(m)
		if err == nil {
			_, err = replay.Of(v.Test, *s.new).Spec()
		}
		key := fmt.Sprint(m.plan[m.index].ID, v.What)
		if err != nil || m.derived && s.derived[key] {
			continue
		}
		v.Learn = func(made trial.Outcome, r tally.Result) { s.learn(m, made, r) }
		s.queue, s.derived[key] = append(s.queue, v), s.derived[key] || m.derived
	}
}

// learn queues the variations that follow from the outcome of a move.
func (s *search) learn(m move, made trial.Outcome, result tally.Result) {
	step := stepAt(m.point.CrashPoint)
	e, reached := m.reached(made.Run)
	s.survived[step] = s.survived[step] || reached && result == tally.Passed
	switch {
	case m.derived:
	case reached:
		s.add(m.others(e)...)
		if later, ok := m.later(s.change.new); ok {
			s.add(later)
		}
	case m.nth == 1 && m.index == 0 && !m.early && !m.exact && step.Stage == history.StageServing:
		m.early = true
		s.add(m)
	}
}

// spared returns a step that the bug needs, if faults were aimed at it or its counterparts, but
// none hit in a run with a verdict. Only the steps of calm count, since others depend on a fault.
func (s *search) spared() *Step {
	for _, need := range s.bug.Needs {
		if need.Fault != "" || need.Held != "" {
			continue
		}
		aimed, survived := false, false
		for _, step := range append(s.change.counterparts(need.Step), need.Step) {
			hit, tried := s.survived[step]
			aimed, survived = aimed || tried && s.calm.has(step), survived || hit
		}
		if aimed && !survived {
			return &need.Step
		}
	}
	return nil
}
