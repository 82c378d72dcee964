package fix

import (
	"context"
	"fmt"
	"slices"

	"rift/harness/history"
	"rift/internal/harness/repro/replay"
	"rift/internal/harness/trial"
)

// The most variations that a fix gets.
const (
	maxSimulatedVariations = 60
	maxRealVariations      = 12
)

// A search tries the faults around those of a bug. What one variation shows decides which follow.
type search struct {
	*test
	queue []variation
	// survived has the steps at which a fault was aimed, and whether one hit it in a passing run.
	survived map[Step]bool
	derived  map[derivedMove]bool
}

// A derivedMove identifies a move that has been derived from another, whatever its occurrence.
type derivedMove struct {
	fault int
	what  string
}

// tryAround runs the new build with the faults around those of the bug, until it has a violation.
func (t *test) tryAround(ctx context.Context, work survey) error {
	s := search{t, slices.Concat(t.longer(), t.anywhere()), make(map[Step]bool), make(map[derivedMove]bool)}
	limit := maxRealVariations
	if t.simulated() {
		limit = maxSimulatedVariations
	}
	if t.old != nil && t.tries > 0 && t.tries < proof { // so few cannot confirm a fix anyway
		limit = t.tries
	}
	s.add(t.firstMoves(work)...)
	for tried := 0; len(s.queue) > 0 && tried < limit && !t.tally.violated() && (t.tally.around > 0 || tried < alike); {
		t.pool.Showf("other faults: try %d of at most %d", tried+1, limit)
		tests := make([]history.Test, min(t.pool.Jobs, len(s.queue), limit-tried))
		for i := range tests {
			tests[i] = s.queue[i].test
		}
		outcomes, err := t.tryAll(ctx, t.new, tests)
		if err != nil {
			return fmt.Errorf("run the new build: %w", err)
		}
		for _, made := range outcomes {
			v := s.queue[0]
			s.queue, tried = s.queue[1:], tried+1
			if err := s.learn(ctx, v, made); err != nil || t.tally.violated() {
				return err
			}
		}
	}
	t.tally.untried, t.tally.spared = len(s.queue), s.spared(workAt(work.calm))
	return nil
}

// add queues the variations for some moves, except for those that do not apply to the system.
func (s *search) add(moves ...move) {
	for _, m := range moves {
		v, err := s.moved(m)
		if err == nil {
			_, err = replay.Of(v.test, *s.new).Spec()
		}
		key := derivedMove{m.plan[m.index].ID, v.what}
		if err != nil || m.derived && s.derived[key] {
			continue
		}
		s.queue, s.derived[key] = append(s.queue, v), s.derived[key] || m.derived
	}
}

// learn counts the outcome of a variation, and queues those that follow from it.
func (s *search) learn(ctx context.Context, v variation, made trial.Outcome) error {
	result := trial.Classify(made.Report, s.symptoms)
	switch result {
	case trial.Failed:
		s.tally.failedWith = v.what
		return s.keep(ctx, result, made, v.test)
	case trial.FailedOtherwise:
		s.tally.otherWith = v.what
		return s.keep(ctx, result, made, v.test)
	case trial.Passed:
		s.tally.around++
	}
	if v.move == nil {
		return nil
	}
	m, step := *v.move, stepAt(v.move.point.CrashPoint)
	e, reached := m.reached(made.Run)
	s.survived[step] = s.survived[step] || reached && result == trial.Passed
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
	return nil
}

// spared returns a step that the bug needs, if faults were aimed at it or its counterparts, but
// none hit in a run with a verdict. Only the steps of calm count, since others depend on a fault.
func (s *search) spared(calm Work) *Step {
	for _, need := range s.bug.Needs {
		if need.Fault != "" || need.Held != "" {
			continue
		}
		aimed, survived := false, false
		for _, step := range append(s.change.counterparts(need.Step), need.Step) {
			hit, tried := s.survived[step]
			aimed, survived = aimed || tried && calm.has(step), survived || hit
		}
		if aimed && !survived {
			return &need.Step
		}
	}
	return nil
}
