package ledger

import (
	"fmt"

	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/guarantee"
	"rift/internal/search/ledger/tally"
)

// A Retry says that a run repeats one that has failed, with only some classes of its faults.
type Retry struct {
	Run    int            `json:"run"`
	Faults faultclass.Set `json:"faults"`
	// Promised means that those are all the classes for which the store promises anything.
	Promised bool `json:"promised,omitempty"`
	// Control means that it has all the faults instead.
	Control bool `json:"control,omitempty"`
	// Attempt counts the earlier runs like it. Each has other timing.
	Attempt int `json:"attempt,omitempty"`
}

// An experiment tests whether a failure needs the faults that some retries leave out. A rare bug
// passes most retries whatever their faults are, so they count only next to controls that fail.
type experiment struct {
	retry             Retry // its first attempt
	retries, controls trials
}

// trials counts some runs of an experiment.
type trials struct {
	tally.Tally
	begun, running int
}

// The limits of an experiment.
const (
	maxControls, maxRetries = 10, 20
	// It ends early if so many controls have all passed, or so many retries all lack a verdict.
	maxFruitless = 4
)

// repeats has the retries and the controls of a soak, by the number of the run that they repeat.
type repeats map[int][]*Run

func repeatsOf(s *Soak) repeats {
	all := make(repeats)
	for i := range s.Runs {
		if r := &s.Runs[i]; r.Retry.Run > 0 && r.Outcome != OutcomeInterrupted {
			all[r.Retry.Run] = append(all[r.Retry.Run], r)
		}
	}
	return all
}

// experiment returns the state of the one that begins with a retry, for a failure.
func (all repeats) experiment(retry Retry, f finding.Failure) experiment {
	e := experiment{retry: retry}
	for _, r := range all[retry.Run] {
		switch {
		case r.Retry.Control:
			e.controls.add(r, f)
		case r.Retry.Promised == retry.Promised && (retry.Promised || r.Retry.Faults == retry.Faults):
			e.retries.add(r, f)
		}
	}
	return e
}

func (t *trials) add(r *Run, f finding.Failure) {
	if t.begun = max(t.begun, r.Retry.Attempt+1); r.Ended() {
		t.Add(finding.JudgeRecorded(Troubles(*r), Checked(*r), f))
	} else {
		t.running++
	}
}

// proven reports whether the failure has been shown to need the faults that the retries lack.
func (e experiment) proven() bool {
	return tally.OfCause(e.retries.Tally, e.controls.Tally) == tally.Absent
}

// next returns the experiment's next run. It returns false if the experiment is over.
func (e experiment) next() (Retry, bool) {
	r, c := e.retries, e.controls
	switch {
	case r.Failed > 0, e.proven(), r.begun >= maxRetries, r.Passed() == 0 && r.begun >= maxFruitless, c.Failed == 0 && c.begun >= maxFruitless:
		return Retry{}, false
	case r.Passed() > 0 && c.begun < maxControls && (c.Failed < 2 || r.Passed() > c.begun+c.Passed()):
		return Retry{Run: e.retry.Run, Control: true, Attempt: c.begun}, true
	case c.begun >= maxControls && c.Failed < maxFruitless:
		return Retry{}, false
	}
	e.retry.Attempt = r.begun
	return e.retry, true
}

// questions counts the experiments on each question. One runs at a time, and a few are enough.
type questions map[string]int

// next returns the next run of an experiment, if it is its turn at a question. It has none while a
// run is in progress, whose result decides the next. With always, its first needs no turn.
func (had questions) next(e experiment, always bool, question ...any) (_ Retry, ok bool) {
	const enough = 4
	q, busy := fmt.Sprintln(question...), e.retries.running+e.controls.running > 0
	retry, open := e.next()
	ok = open && !busy && (had[q] < enough || always && e.retries.Passed() == 0)
	if had[q]++; open || busy {
		had[q] = enough
	}
	return retry, ok
}

// failureOf returns the failure of a case.
func failureOf(s *Soak, c guarantee.Case) finding.Failure {
	return lists.First(Troubles(RunOf(s, c.Run)), func(f finding.Failure) bool { return finding.Harm(f) == c.Harm })
}

// NextToClear returns the runs that may show that a violation needs more than some milder class,
// whose cell cannot hold until then.
func NextToClear(s *Soak) (next []Retry) {
	all, had := repeatsOf(s), make(questions)
	for _, c := range Cases(s) {
		if len(c.Suspects) == 0 || c.Excused() || c.Tentative || c.Misbehaviour || c.Faults.Class() != c.Class() || RunOf(s, c.Run).Retry.Control {
			continue
		}
		e := all.experiment(Retry{Run: c.Run, Faults: c.Faults.Only(c.Suspects[len(c.Suspects)-1])}, failureOf(s, c))
		if retry, ok := had.next(e, false, c.Guarantee, c.Symptom, c.Class()); ok {
			next = append(next, retry)
		}
	}
	return next
}
