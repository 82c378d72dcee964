package fix

import (
	"context"
	"encoding/json"

	"rift/harness/history"
	"rift/internal/search/trial"
)

// A Measurement holds the tries of the build that a simulated run tested, and what they have shown.
type Measurement struct {
	Bug    json.RawMessage `json:"bug"`    // see [Subject]
	Failed []bool          `json:"failed"` // for each try with other timing
}

// Rate returns how often the build failed.
func (m Measurement) Rate() Rate { return Rate{failures(m.Failed), len(m.Failed)} }

// Measure tries the build that a simulated run tested with other timing, unless the run's [Record]
// already has enough such tries. If old is nil, the result has only what the run itself shows.
func Measure(ctx context.Context, p *trial.Pool, run *history.Run, s Subject, old *trial.Build) (Measurement, error) {
	t, record, giveUp := newTest(p, s, run.Test), recordOf(run), s.Limits().Tries/giveUpShare
	t.old = old
	if err := t.resume(ctx, run, record.Old); err != nil || old == nil || giveUp == 0 {
		return t.measured(), err
	}
	for len(t.tally.old) < giveUp && failures(t.tally.old) < simulatedProof {
		t.pool.Showf("the old build: try %d of at most %d", len(t.tally.old)+1, giveUp)
		// It takes at least this many, so the result does not depend on the number of processors.
		more := min(t.pool.Jobs, simulatedProof-failures(t.tally.old), giveUp-len(t.tally.old))
		if err := t.tryOld(ctx, len(t.tally.old)+more); err != nil {
			return Measurement{}, err
		}
	}
	record.Old = t.measurement()
	record.save(p.Err, run)
	return *record.Old, nil
}

// resume continues from an earlier measurement of the old build, or else describes the bug anew.
func (t *test) resume(ctx context.Context, run *history.Run, earlier *Measurement) error {
	if earlier == nil {
		t.pool.Showf("looking at the old build's file calls")
		return t.Study(ctx, run, t.old)
	}
	t.tally.old = earlier.Failed
	return json.Unmarshal(earlier.Bug, t.Bug())
}

// measurement returns what the test has measured, or nil if that cannot be used again.
func (t *test) measurement() *Measurement {
	if !t.simulated() || len(t.tally.old) == 0 {
		return nil
	}
	return new(t.measured())
}

func (t *test) measured() Measurement {
	bug, _ := json.Marshal(t.Bug()) // it has only plain values
	return Measurement{bug, t.tally.old}
}
