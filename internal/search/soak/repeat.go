package soak

import (
	"context"
	"slices"

	"rift/internal/search/ledger"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/guarantee"
	"rift/internal/search/trial"
)

// A simulated run with a new symptom runs a second time, from boot. That checks that it repeats
// exactly, and that no snapshot has caused the violation. It takes as long as the run and a boot,
// so a soak of a store shows the violation first, and continues with its opening.

// A repeat is the second run of one that has ended.
type repeat struct {
	number int
	trial  trial.Trial
}

// hasNewSymptom reports whether a run has a symptom like none that has been confirmed.
func (s *Soak) hasNewSymptom(run ledger.Run) bool {
	return slices.ContainsFunc(run.Failures, func(f finding.Failure) bool { return !slices.ContainsFunc(s.symptoms, f.Like) })
}

// nextRepeat returns the repeat that should begin now. shrinks is the number of the run that would
// be shrunk otherwise, or 0. After the soak's time, only those remain that decide the verdict.
func (s *Soak) nextRepeat(shrinks int) (next repeat, ok bool) {
	s.repeats = slices.DeleteFunc(s.repeats, func(r repeat) bool {
		at, listed := ledger.IndexOf(s.Record, r.number)
		return !listed || !s.hasNewSymptom(s.Record.Runs[at]) || s.Record.Runs[at].Thinned || (s.overtime() || s.blamed()) && !r.trial.Repeat.Of.Restored
	})
	at := slices.IndexFunc(s.repeats, func(r repeat) bool { return r.number == shrinks })
	if at < 0 {
		repeating := slices.ContainsFunc(s.shrinking, func(one shrinking) bool { return one.repeats }) // it may settle the others
		if at = slices.IndexFunc(s.repeats, s.isDue); at < 0 || repeating || s.wanted() && isOpening(s.Subject.Sources()) {
			return next, false
		}
	}
	next = s.repeats[at]
	s.repeats = slices.Delete(s.repeats, at, at+1)
	return next, true
}

// isDue reports whether it is time for a repeat. Once a young soak has seen that its store repeats
// exactly, it postpones those of runs that began from boot.
func (s *Soak) isDue(r repeat) bool {
	if s.shrinkingOf(r.number) >= 0 {
		return false
	}
	return r.trial.Repeat.Of.Restored || !s.wanted() || !ledger.IsYoung(s.Record) ||
		!slices.ContainsFunc(s.Record.Runs, func(r ledger.Run) bool { return r.Repeated && r.Difference == "" })
}

// repeatJob returns the job that repeats a run, and updates its entry.
func (s *Soak) repeatJob(r repeat) job {
	run := *s.run(r.number)
	s.shrinking = append(s.shrinking, shrinking{Place: ledger.Place{Run: r.number}, repeats: true})
	r.trial.Repeat.Later = false
	return job{purpose: "confirmation", of: run, ends: endIf(run.Unconfirmed), do: func(ctx context.Context, pool *trial.Pool) func() error {
		made, err := pool.Run(ctx, r.trial)
		replaced := made.Dir != "" && made.Dir != r.trial.Repeat.Of.Dir
		if replaced {
			s.note(ctx, &run, made, err)
			run.Evidence = guarantee.Evidence{} // it was that of another history
		} else if err == nil {
			run.Repeated, run.Difference = made.Run.Simulation.Repeated, made.Run.Simulation.Difference
		}
		run.Unconfirmed = run.Unconfirmed && !replaced && !run.Repeated
		return func() error {
			s.release(r.number)
			if s.addSymptoms(run); replaced {
				s.printRun(&run)
			}
			s.unreviewed++
			return s.ledger.Append(ledger.Entry{Run: &run})
		}
	}}
}
