package fix

import (
	"context"
	"encoding/json"

	"rift/harness/history"
	"rift/internal/search/ledger/tally"
	"rift/internal/search/trial"
)

// A Measurement holds the tries of the build that a simulated run tested, and what they have shown.
type Measurement struct {
	Bug    json.RawMessage `json:"bug"`    // see [Subject]
	Failed []bool          `json:"failed"` // for each try with other timing
}

// Rate returns how often the build failed.
func (m Measurement) Rate() tally.Tally { return plus(tally.Tally{}, m.Failed...) }

// Measure tries the build that a simulated run tested with other timing, unless the run's [Record]
// already has enough such tries. If old is nil, the result has only what the run itself shows.
func Measure(ctx context.Context, p *trial.Pool, run *history.Run, s Subject, old *trial.Build) (Measurement, error) {
	t, record, giveUp := newTest(p, s, run.Test, nil, old), recordOf(run), s.Limits().Tries/giveUpShare
	if err := t.resume(ctx, run, record.Old); err != nil || old == nil || giveUp == 0 {
		return t.measured(), err
	}
	err := t.Run(ctx, giveUp, func(c Counts) bool {
		p.Showf("the old build: try %d of at most %d", c.Control.Tries+1, giveUp)
		return c.Control.Failed >= simulatedProof
	})
	if err != nil {
		return Measurement{}, err
	}
	record.Old = t.measurement()
	record.save(p.Err, run)
	return *record.Old, nil
}

// resume continues from an earlier measurement of the old build, or else describes the bug anew.
func (t *test) resume(ctx context.Context, run *history.Run, earlier *Measurement) error {
	if earlier == nil {
		t.Pool.Showf("looking at the old build's file calls")
		return t.Study(ctx, run, t.Control)
	}
	t.failed = earlier.Failed
	return json.Unmarshal(earlier.Bug, t.Bug())
}

// measurement returns what the test has measured, or nil if that cannot be used again.
func (t *test) measurement() *Measurement {
	if !t.simulated() || len(t.failed) == 0 {
		return nil
	}
	return new(t.measured())
}

func (t *test) measured() Measurement {
	bug, _ := json.Marshal(t.Bug()) // it has only plain values
	return Measurement{bug, t.failed}
}
